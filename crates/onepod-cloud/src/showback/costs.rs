//! The costs of one virtual machine in one month, as oned calculates them (7.0.2 to 7.4.0, `calculate_showback`). Pure.

use std::ops::Range;

use jiff::civil::Date;
use one_objects::xml::Node;
use oned_conf::Document;

const SECONDS_PER_HOUR: f32 = 3600.0;

/// From `oned.conf`. The prices are for an hour, and apply where a template has none.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Tariff {
    cpu: f32,
    memory: f32,
    disk: f32,
    /// Whether processors and memory cost nothing while a guest does not run.
    is_only_running: bool,
}

/// oned's numbers have 32 bits too.
#[derive(Debug, Default)]
struct Costs {
    cpu: f32,
    memory: f32,
    disk: f32,
    hours: f32,
    running_hours: f32,
}

impl Tariff {
    pub(super) fn read(oned: &Document) -> Self {
        let price = |key| {
            oned.get_in("DEFAULT_COST", key)
                .and_then(|price| price.parse().ok())
                .unwrap_or(0.0)
        };
        Self {
            cpu: price("CPU_COST"),
            memory: price("MEMORY_COST"),
            disk: price("DISK_COST"),
            is_only_running: oned
                .get("SHOWBACK_ONLY_RUNNING")
                .is_some_and(|text| text.eq_ignore_ascii_case("YES")),
        }
    }

    /// The XML of the row in `vm_showback`, or `None` if no record has begun. `time` is the month's past, in Unix seconds.
    pub(super) fn bill(
        self,
        id: i32,
        records: &[Node<'_>],
        month: Date,
        time: &Range<i64>,
    ) -> Option<String> {
        let mut total: Option<Costs> = None;
        for record in records {
            if let Some(hours) = hours(*record, ["STIME", "ETIME"], time) {
                let running_hours = self::hours(*record, ["RSTIME", "RETIME"], time).unwrap_or(0.0);
                self.add(*record, hours, running_hours, total.get_or_insert_default());
            }
        }
        let Costs {
            cpu,
            memory,
            disk,
            hours,
            running_hours,
        } = total?;
        let last = records.last()?;
        // oned allows no markup in these names.
        let [name, user, group] = ["VM/NAME", "VM/UNAME", "VM/GNAME"].map(|path| last.string(path));
        let [uid, gid] = ["VM/UID", "VM/GID"].map(|path| last.number(path).unwrap_or(-1));
        let [cpu, memory, disk, sum, hours, running_hours] =
            [cpu, memory, disk, cpu + memory + disk, hours, running_hours].map(rounded);
        Some(format!(
            "<SHOWBACK><VMID>{id}</VMID><VMNAME>{name}</VMNAME><UID>{uid}</UID><GID>{gid}</GID><UNAME>{user}</UNAME>\
             <GNAME>{group}</GNAME><YEAR>{}</YEAR><MONTH>{}</MONTH><CPU_COST>{cpu}</CPU_COST><MEMORY_COST>{memory}</MEMORY_COST>\
             <DISK_COST>{disk}</DISK_COST><TOTAL_COST>{sum}</TOTAL_COST><HOURS>{hours}</HOURS><RHOURS>{running_hours}</RHOURS></SHOWBACK>",
            month.year(),
            month.month()
        ))
    }

    fn add(self, record: Node<'_>, hours: f32, running_hours: f32, total: &mut Costs) {
        let number =
            |name: &str, default: f32| record.number(&format!("VM/TEMPLATE/{name}")).unwrap_or(default);
        let sizes = ["SIZE", "DISK_SNAPSHOT_TOTAL_SIZE"]
            .map(|name| record.numbers::<f32>(&format!("VM/TEMPLATE/DISK/{name}")));
        let billed_hours = if self.is_only_running {
            running_hours
        } else {
            hours
        };
        total.cpu += number("CPU_COST", self.cpu) * number("CPU", 0.0) * billed_hours;
        total.memory += number("MEMORY_COST", self.memory) * number("MEMORY", 0.0) * billed_hours;
        total.disk +=
            number("DISK_COST", self.disk) * sizes.iter().flatten().fold(0.0, |sum, size| sum + size) * hours;
        total.hours += hours;
        total.running_hours += running_hours;
    }
}

/// How long a period of the record lies in `time`. A start of 0 has not happened, and an end of 0 is still to come.
#[expect(
    clippy::cast_precision_loss,
    reason = "a month has fewer seconds than 24 bits hold"
)]
fn hours(record: Node<'_>, period: [&str; 2], time: &Range<i64>) -> Option<f32> {
    let [start, end] = period.map(|name| record.number::<i64>(name).unwrap_or(0));
    let end = if end == 0 { time.end } else { end.min(time.end) };
    (start != 0 && start <= time.end && end > time.start)
        .then(|| (end - start.max(time.start)) as f32 / SECONDS_PER_HOUR)
}

fn rounded(number: f32) -> String {
    let digits = if number.fract() == 0.0 { 0 } else { 2 };
    format!("{number:.digits$}")
}

#[test]
fn only_the_hours_of_the_month_cost_and_a_template_has_its_own_prices() {
    let xml = "<HISTORY><STIME>1</STIME><ETIME>0</ETIME><RSTIME>5400</RSTIME><RETIME>7200</RETIME><VM><TEMPLATE><CPU>2</CPU>\
               <CPU_COST>3</CPU_COST><MEMORY>10</MEMORY><DISK><SIZE>4</SIZE></DISK><DISK><SIZE>1</SIZE></DISK></TEMPLATE></VM></HISTORY>";
    let record = one_objects::xml::Document::parse(xml).unwrap();
    for (only_running, expected) in [
        ("no", ["12", "20", "10", "42", "2", "0.50"]),
        ("yes", ["3", "5", "10", "18", "2", "0.50"]),
    ] {
        let text = format!(
            "DEFAULT_COST = [CPU_COST = 9, MEMORY_COST = 1, DISK_COST = 1]\nSHOWBACK_ONLY_RUNNING = \"{only_running}\"\n"
        );
        let tariff = Tariff::read(&Document::parse(text.into_bytes()).unwrap());
        let bill = tariff
            .bill(7, &[record.root()], Date::ZERO, &(3600..10_800))
            .unwrap();
        let bill = one_objects::xml::Document::parse(&bill).unwrap();
        let names = [
            "CPU_COST",
            "MEMORY_COST",
            "DISK_COST",
            "TOTAL_COST",
            "HOURS",
            "RHOURS",
        ];
        assert_eq!(names.map(|name| bill.root().string(name)), expected);
    }
}
