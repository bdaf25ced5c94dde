//! The tenants of examples/production.yaml in two zones with TLS, through a seeded series of everyday and bad events.
//! `SERIES_SEED` selects another series.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use anyhow::{Context as _, Result, anyhow, ensure};
use rand::prelude::*;
use support::certificates::Authority;
use support::opennebula::Value::{Int, Text};
use support::testbed::TestBed;

use self::tenant::{QUOTAS, User};
use super::tenants::{DATASTORE_INTERVAL, declare};
use super::tls;
use super::zone::{self, Zone};
use crate::declared::tenants::example;
use crate::{fault, fault_within};

mod tenant;

const STEPS: usize = 100;

/// More of them would only make each check longer.
const MAX_GROUPS: usize = 7;

/// They join the group analysts, whose quota must have room for a VM of each member.
const MAX_USERS_BY_HAND: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Master,
    Slave,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    DeclareTenant,
    DeclareQuota,
    UserByHand,
    KeepVm(Side),
    BackUp(Side),
    Restore(Side),
    RestoreAfterLoss(Side),
    Partition,
    Reconnect,
    Sync,
}

#[derive(Clone)]
struct Backup {
    id: String,
    users: Vec<User>,
    /// See [`Site::timeline`].
    timeline: u32,
}

struct Site {
    zone: Zone,
    /// Those who must be able to work here.
    users: Vec<User>,
    /// The number of VMs that the zone's declaration gives to each group.
    quotas: BTreeMap<String, usize>,
    backups: Vec<Backup>,
    /// Each restore of the master begins a new one. A slave with another timeline needs a sync.
    timeline: u32,
}

struct Series<'a> {
    bed: &'a TestBed,
    random: StdRng,
    master: Site,
    slave: Site,
    declared: Vec<User>,
    /// All users who have ever existed.
    everybody: Vec<User>,
    is_connected: bool,
}

fn with_an_hour<T: Copy>(test: T, body: impl FnOnce(&mut TestBed) -> Result<()>) -> Result<()> {
    fault_within(Duration::from_hours(1), test, body)
}

#[fault(with_an_hour)]
fn tenants_stay_apart(bed: &mut TestBed) -> Result<()> {
    zone::prepare(bed)?;
    let seed = env::var("SERIES_SEED").map_or(Ok(1), |seed| seed.parse())?;
    let mut series = Series::start(bed, seed)?;
    let began = Instant::now();
    let mut counts: BTreeMap<Step, usize> = BTreeMap::new();
    for number in 1..=STEPS {
        let step = series.choose()?;
        println!("{:>5.0?} step {number}: {step:?}", began.elapsed());
        let done = series.take(step).and_then(|()| series.check());
        done.with_context(|| format!("step {number} of seed {seed}, {step:?}"))?;
        *counts.entry(step).or_default() += 1;
    }
    println!("{} users; {counts:?}", series.everybody.len());
    Ok(())
}

impl Site {
    fn new(mut zone: Zone) -> Result<Self> {
        // A slave reads changed ACL rules at the interval of the timer. Each check starts VMs, which oned would collect for 10 s
        // before it asks the scheduler.
        zone.configure(&format!(
            "MANAGER_TIMER: 1, SCHED_MAX_WND_TIME: 1, {DATASTORE_INTERVAL}"
        ))?;
        let quotas = ["developers", "analysts"]
            .map(|group| (group.to_owned(), *QUOTAS.start()))
            .into();
        let mut site = Self {
            zone,
            users: Vec::new(),
            quotas,
            backups: Vec::new(),
            timeline: 0,
        };
        site.write_declaration()?;
        Ok(site)
    }

    fn write_declaration(&mut self) -> Result<()> {
        let mut cloud = example();
        for (name, quota) in &self.quotas {
            match name.as_str() {
                "developers" => cloud = cloud.replace("VMS: 20,", &format!("VMS: {quota},")),
                "analysts" => cloud = cloud.replace("VMS: 5,", &format!("VMS: {quota},")),
                _ => {
                    cloud = with_tenant(cloud, name, *quota);
                    fs::write(
                        self.zone.pod.path("-cloud/logins").join(name),
                        User::of_tenant(name).password(),
                    )?;
                }
            }
        }
        declare(&mut self.zone, &cloud)
    }

    /// Returns the output of the command.
    fn apply(&mut self) -> Result<String> {
        self.write_declaration()?;
        self.zone.onepod(&["cloud", "apply"])?.success()
    }

    /// Each user can work within a quota, and none of `everybody` sees the objects of others.
    fn check(&self, is_as_declared: bool, everybody: &[User], admin: &str) -> Result<()> {
        let Self {
            zone, users, quotas, ..
        } = self;
        for user in users {
            let quota = user.fill_quota(zone, admin)?;
            let is_right = if is_as_declared {
                quota == quotas[&user.group]
            } else {
                QUOTAS.contains(&quota)
            };
            ensure!(
                is_right,
                "{user:?} can have {quota} VMs in {}, where {quotas:?} is declared",
                zone.name
            );
        }
        let mut started = Vec::new();
        for user in users {
            started.push((user, user.start_vm(zone)?));
        }
        for user in everybody {
            user.expect_nothing_of_others(zone, admin)?;
        }
        for (user, vm) in &started {
            user.wait_for_vm(zone, *vm, tenant::RUNNING)?;
            user.call(zone, "one.vm.action", &[Text("terminate-hard"), Int(*vm)])?;
        }
        started
            .iter()
            .try_for_each(|(user, vm)| user.wait_for_vm(zone, *vm, tenant::DONE))
    }
}

/// Adds a tenant whose objects all have the same name.
fn with_tenant(cloud: String, name: &str, quota: usize) -> String {
    let private = format!("group: {name}, permissions: '640'");
    let network = "VN_MAD: dummy, BRIDGE: br1, AR: [{TYPE: ETHER, SIZE: 50}], clusters: [production]";
    let objects = [
        (
            "networks",
            format!("{network}, SECURITY_GROUPS: [{name}], {private}"),
        ),
        (
            "securityGroups",
            format!("RULE: [{{RULE_TYPE: outbound, PROTOCOL: ALL}}], {private}"),
        ),
        (
            "vdcs",
            format!("hosts: ['*'], datastores: [default, system], networks: [{name}]"),
        ),
        ("groups", format!("vdcs: [{name}], VM_QUOTA: {{VMS: {quota}}}")),
        (
            "users",
            format!("groups: [{name}], password: {{secretKeyRef: {{name: logins, key: {name}}}}}"),
        ),
    ];
    objects.iter().fold(cloud, |cloud, (kind, attributes)| {
        let heading = format!("\n  {kind}:\n");
        cloud.replace(&heading, &format!("{heading}    {name}: {{{attributes}}}\n"))
    })
}

impl<'a> Series<'a> {
    fn start(bed: &'a TestBed, seed: u64) -> Result<Self> {
        let (main, edge) = tls::zones(bed, &Authority::new()?)?;
        let mut master = Site::new(main)?;
        let mut slave = Site::new(edge)?;
        let declared = vec![User::new("alice", "developers", "services"), User::analyst("bob")];
        master.zone.start(bed)?;
        master.apply()?;
        master.users.clone_from(&declared);
        slave.zone.make_slave(&master.zone.link(&slave.zone)?)?;
        slave.zone.start(bed)?;
        let mut series = Self {
            bed,
            random: StdRng::seed_from_u64(seed),
            master,
            slave,
            everybody: declared.clone(),
            declared,
            is_connected: true,
        };
        series.let_slave_follow()?;
        series.check()?;
        series.take(Step::BackUp(Side::Master))?;
        series.take(Step::BackUp(Side::Slave))?;
        Ok(series)
    }

    fn is_slave_following(&self) -> bool {
        self.is_connected && self.slave.timeline == self.master.timeline
    }

    fn choose(&mut self) -> Result<Step> {
        let by_hand = self.master.users.len() - self.declared.len();
        let mut weights = vec![(Step::DeclareQuota, 2)];
        if self.declared.len() < MAX_GROUPS {
            weights.push((Step::DeclareTenant, 2));
        }
        if by_hand < MAX_USERS_BY_HAND {
            weights.push((Step::UserByHand, 5));
        }
        for side in [Side::Master, Side::Slave] {
            weights.extend([
                (Step::KeepVm(side), 4),
                (Step::BackUp(side), 1),
                (Step::Restore(side), 1),
                (Step::RestoreAfterLoss(side), 1),
            ]);
        }
        if self.is_connected {
            weights.extend([
                (Step::Partition, 2),
                (Step::Sync, if self.is_slave_following() { 1 } else { 12 }),
            ]);
        } else {
            weights.push((Step::Reconnect, 5));
        }
        Ok(weights
            .choose_weighted(&mut self.random, |(_, weight)| *weight)?
            .0)
    }

    fn site(&mut self, side: Side) -> (&mut Site, &mut StdRng) {
        match side {
            Side::Master => (&mut self.master, &mut self.random),
            Side::Slave => (&mut self.slave, &mut self.random),
        }
    }

    fn take(&mut self, step: Step) -> Result<()> {
        let bed = self.bed;
        match step {
            Step::DeclareTenant => {
                // A restored master creates the missing objects in the order of their names, not in the former order.
                let user = User::of_tenant(&format!("t{}", self.random.random::<u32>()));
                self.declare_quota(&user.group)?;
                self.declared.push(user.clone());
                self.add(user);
            }
            Step::DeclareQuota => {
                let group = self
                    .declared
                    .choose(&mut self.random)
                    .context("no tenant")?
                    .group
                    .clone();
                self.declare_quota(&group)?;
            }
            Step::UserByHand => self.add_user_by_hand()?,
            Step::KeepVm(side) => {
                let (site, random) = self.site(side);
                // The newest user is the one that a restore most likely loses.
                let user = if random.random() {
                    site.users.last()
                } else {
                    site.users.choose(random)
                };
                return user.context("no user")?.keep_vm(&site.zone, &bed.session());
            }
            Step::BackUp(side) => {
                let (site, _) = self.site(side);
                site.backups.push(Backup {
                    id: site.zone.back_up()?,
                    users: site.users.clone(),
                    timeline: site.timeline,
                });
                return Ok(());
            }
            Step::Restore(side) => self.restore(side)?,
            Step::RestoreAfterLoss(side) => {
                self.site(side).0.zone.lose_everything(bed)?;
                self.restore(side)?;
            }
            Step::Partition | Step::Reconnect => {
                self.is_connected = step == Step::Reconnect;
                self.slave.zone.set_connected(self.is_connected)?;
            }
            Step::Sync => {
                let synced = self.slave.zone.onepod(&["zone", "sync"])?;
                ensure!(
                    !synced.stderr.contains("is now"),
                    "an id was given out twice: {}",
                    synced.stderr
                );
                synced.success()?;
                self.slave.timeline = self.master.timeline;
            }
        }
        self.let_slave_follow()
    }

    fn add(&mut self, user: User) {
        self.master.users.push(user.clone());
        self.everybody.push(user);
    }

    fn declare_quota(&mut self, group: &str) -> Result<()> {
        for site in [&mut self.master, &mut self.slave] {
            site.quotas
                .insert(group.to_owned(), self.random.random_range(QUOTAS));
        }
        self.master.apply().map(drop)
    }

    fn add_user_by_hand(&mut self) -> Result<()> {
        let user = User::analyst(&format!("user{}", self.everybody.len()));
        let site = if self.is_slave_following() && self.random.random() {
            &self.slave
        } else {
            &self.master
        };
        site.zone.container()?.run(&[
            "oneuser",
            "create",
            &user.name,
            &user.password(),
            "--group",
            &user.group,
        ])?;
        self.add(user);
        Ok(())
    }

    fn restore(&mut self, side: Side) -> Result<()> {
        let bed = self.bed;
        let (site, random) = self.site(side);
        let backup = site.backups.choose(random).context("no backup")?.clone();
        site.zone.restore(bed, &backup.id)?;
        site.users = backup.users;
        if side == Side::Slave {
            site.timeline = backup.timeline;
            return Ok(());
        }
        site.timeline += 1;
        site.apply()?;
        self.master.users.retain(|user| !self.declared.contains(user));
        self.master.users.extend(self.declared.clone());
        Ok(())
    }

    /// A slave that is cut off or has diverged keeps its users and its declaration.
    fn let_slave_follow(&mut self) -> Result<()> {
        if self.is_slave_following() {
            self.slave.zone.expect_tables_of(&self.master.zone, self.bed)?;
            let output = self.slave.apply()?;
            ensure!(
                !output.contains("cannot compare"),
                "unexpected `cannot compare`: {output}"
            );
            ensure!(!output.contains("unlimited"), "unexpected `unlimited`: {output}");
            self.slave.users.clone_from(&self.master.users);
        }
        Ok(())
    }

    /// A check changes nothing that the zones share, so both are checked at once.
    fn check(&self) -> Result<()> {
        let admin = self.bed.session();
        let Self {
            master,
            slave,
            everybody,
            ..
        } = self;
        thread::scope(|scope| {
            let of_master = scope.spawn(|| master.check(true, everybody, &admin));
            let of_slave = slave.check(self.is_slave_following(), everybody, &admin);
            of_master
                .join()
                .map_err(|_| anyhow!("the master's check panicked"))?
                .and(of_slave)
        })
    }
}
