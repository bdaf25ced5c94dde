//! Metrics in Prometheus' text format.

use std::fmt::Write as _;
use std::sync::Arc;

use one_xmlrpc::Object;

/// A metric with its samples. As text they would take ten times the memory.
#[derive(Debug)]
pub(crate) struct Gauge {
    name: &'static str,
    help: &'static str,
    /// The labels are as between the braces, and shared by all metrics of an object.
    samples: Vec<(Arc<str>, f64)>,
}

impl Gauge {
    pub(super) fn new(name: &'static str, help: &'static str) -> Self {
        Self {
            name,
            help,
            samples: Vec::new(),
        }
    }

    /// A metric with one sample.
    pub(super) fn single(name: &'static str, help: &'static str, labels: &str, value: f64) -> Self {
        let samples = vec![(labels.into(), value)];
        Self { name, help, samples }
    }

    pub(super) fn add(&mut self, labels: impl Into<Arc<str>>, value: f64) {
        self.samples.push((labels.into(), value));
    }

    /// Nothing without samples.
    pub(super) fn text(&self) -> String {
        let Self { name, help, samples } = self;
        if samples.is_empty() {
            return String::new();
        }
        // Some ten thousand samples: formatting with `write!` alone would take twice the time.
        let mut text = String::with_capacity(samples.len() * (name.len() + 50) + 200);
        let _ = write!(text, "# HELP {name} {help}\n# TYPE {name} gauge\n");
        for (labels, value) in samples {
            text.push_str(name);
            if !labels.is_empty() {
                text.push('{');
                text.push_str(labels);
                text.push('}');
            }
            text.push(' ');
            let _ = match whole(*value) {
                Some(number) => write!(text, "{number}"),
                None => write!(text, "{value}"),
            };
            text.push('\n');
        }
        text
    }
}

/// Text as the value of a label.
pub(super) fn quoted(text: &str) -> String {
    text.replace('\\', "\\\\")
        .replace('"', "\\\"")
        .replace('\n', "\\n")
}

/// A whole number, times `unit`. Other values have no sample.
pub(super) fn number(value: Option<&str>, unit: f64) -> Option<f64> {
    value?.parse::<i64>().ok().map(|value| float(value) * unit)
}

#[expect(clippy::cast_precision_loss, reason = "Prometheus has no other numbers")]
pub(super) fn float(value: i64) -> f64 {
    value as f64
}

/// The same number as an integer, which is written faster.
#[expect(
    clippy::cast_possible_truncation,
    clippy::float_cmp,
    reason = "the result is compared with the value"
)]
fn whole(value: f64) -> Option<i64> {
    let number = value as i64;
    (float(number) == value).then_some(number)
}

/// How often something occurs.
pub(super) fn count(number: usize) -> f64 {
    float(i64::try_from(number).unwrap_or(i64::MAX))
}

pub(super) const KIB: f64 = 1024.0;
pub(super) const MIB: f64 = 1024.0 * 1024.0;

/// Where the samples of a metric come from. Each `usize` is a field of the object, as `fields!` declares it.
#[derive(Clone, Copy)]
pub(super) enum Sample {
    /// The field, times a unit.
    Number(usize, f64),
    /// The field, or a default if the object lacks it.
    NumberOr(usize, f64),
    /// The field, which may have decimals.
    Decimal(usize),
    /// How often these fields occur.
    Count(&'static [usize]),
}

/// Metrics with a sample for each object, and the number of objects.
pub(super) struct Table {
    gauges: Vec<(Gauge, Sample)>,
    total: usize,
}

impl Table {
    pub(super) fn new(gauges: Vec<(Gauge, Sample)>) -> Self {
        Self { gauges, total: 0 }
    }

    pub(super) fn add(&mut self, labels: &str, object: &Object) {
        self.total += 1;
        let labels: Arc<str> = labels.into();
        for (gauge, sample) in &mut self.gauges {
            let value = match *sample {
                Sample::Number(wanted, unit) => number(object.get(wanted), unit),
                Sample::NumberOr(wanted, other) => Some(number(object.get(wanted), 1.0).unwrap_or(other)),
                Sample::Decimal(wanted) => object.parse::<f64>(wanted).filter(|value| value.is_finite()),
                Sample::Count(elements) => {
                    Some(count(elements.iter().map(|wanted| object.count(*wanted)).sum()))
                }
            };
            if let Some(value) = value {
                gauge.add(Arc::clone(&labels), value);
            }
        }
    }

    /// The metrics; the last one, of this name, is the number of objects.
    pub(super) fn end(self, name: &'static str, help: &'static str) -> Vec<Gauge> {
        let total = Gauge::single(name, help, "", count(self.total));
        let gauges = self.gauges.into_iter().map(|(mut gauge, _)| {
            gauge.samples.shrink_to_fit();
            gauge
        });
        gauges.chain([total]).collect()
    }
}
