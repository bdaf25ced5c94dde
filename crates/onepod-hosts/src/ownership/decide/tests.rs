//! Single situations, and what holds for every series of starts, stops and takeovers of several installations.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde::Deserialize;

use super::*;

fn id(installation: &str) -> FrontEndId {
    FrontEndId::new("192.0.2.1", 4124, installation, None)
}

fn reply(run: &str, installation: &str, wants_host: bool) -> Answer {
    Answer::Other(Reply {
        run: run.to_owned(),
        wants_host,
        front_end: id(installation),
    })
}

fn sighting(record: Option<Record>, answer: Answer) -> Sighting {
    Sighting {
        first_word: String::new(),
        record,
        asked: Some(id("")),
        answer,
        unanswered: Duration::ZERO,
    }
}

#[derive(Deserialize)]
struct Situation {
    #[serde(default)]
    set_back: bool,
    hosts: Vec<Host>,
}

/// `situations.yaml` explains the fields.
#[derive(Deserialize)]
struct Host {
    record: Option<String>,
    answer: String,
    #[serde(default)]
    unanswered: u64,
    #[serde(default)]
    waited: u64,
    #[serde(default)]
    new: bool,
    #[serde(default)]
    outdated: bool,
    #[serde(default)]
    yielded: Option<String>,
    verdict: String,
}

impl Host {
    fn case(&self) -> Case {
        let record = self.record.as_ref().map(|text| {
            let words: Vec<_> = text.split(' ').map(str::to_owned).collect();
            Record {
                run: words[0].clone(),
                host: 0,
                front_end: id(&words[1]),
                replaced: words[2..].to_vec(),
            }
        });
        let answer = match self.answer.split(' ').collect::<Vec<_>>()[..] {
            ["myself"] => Answer::Myself,
            ["listener"] => Answer::Listener,
            [installation, relation] => reply("its-run", installation, relation == "manages"),
            _ => Answer::Nobody,
        };
        let mut found = sighting(record, answer);
        found.unanswered = Duration::from_secs(self.unanswered);
        found.asked.take_if(|_| self.answer == "no-agent");
        Case {
            sighting: (self.answer != "no-login").then_some(found),
            is_new: self.new,
            yielded_to: self.yielded.as_deref().map(id),
            was_outdated: self.outdated,
            waited: Duration::from_secs(self.waited),
        }
    }
}

#[test]
fn situations() {
    let me = Me {
        id: id("own"),
        run: "now".to_owned(),
        earlier_runs: vec!["earlier".to_owned()],
        has_relay: true,
    };
    cases::check(include_str!("situations.yaml"), |situation: Situation| {
        let moment = if situation.set_back {
            Moment::SetBack
        } else {
            Moment::Running
        };
        let cases = (0..).zip(situation.hosts.iter().map(Host::case)).collect();
        let word = |verdict| match verdict {
            Verdict::Claim(basis) => format!("{basis:?}"),
            Verdict::Wait(_) => "Wait".to_owned(),
            Verdict::StandBack { .. } => "StandBack".to_owned(),
            other => format!("{other:?}"),
        };
        let found: Vec<_> = all(&cases, false, moment, &me).into_values().map(word).collect();
        let expected: Vec<_> = situation.hosts.iter().map(|host| host.verdict.clone()).collect();
        assert_eq!(found, expected);
    });
}

#[derive(Debug, Clone, Copy)]
enum Event {
    Start,
    Stop,
    /// Into another installation, with a new id.
    Restore,
    /// The same with the id and the runs, as in a copy of the volumes to another cluster.
    Copy,
    TakeOver,
}

#[derive(Debug, Clone)]
struct Installation {
    me: Me,
    is_up: bool,
    yielded_to: Option<FrontEndId>,
}

/// One host, and installations whose addresses are their positions.
#[derive(Default)]
struct World {
    installations: Vec<Installation>,
    record: Option<Record>,
    runs: usize,
}

impl World {
    fn add(
        &mut self,
        installation: &str,
        earlier_runs: Vec<String>,
        yielded_to: Option<FrontEndId>,
    ) -> usize {
        let index = self.installations.len();
        let me = Me {
            id: FrontEndId::new(&index.to_string(), 4124, installation, None),
            run: "unborn".to_owned(),
            earlier_runs,
            has_relay: true,
        };
        self.installations.push(Installation {
            me,
            is_up: false,
            yielded_to,
        });
        index
    }

    fn start(&mut self, index: usize, moment: Moment) {
        self.runs += 1;
        let Installation { me, is_up, .. } = &mut self.installations[index];
        let last = std::mem::replace(&mut me.run, self.runs.to_string());
        me.earlier_runs.push(last);
        *is_up = true;
        self.look(index, moment);
    }

    fn manager(&self) -> Option<usize> {
        self.record.as_ref()?.front_end.address.parse().ok()
    }

    fn sighting(&self, index: usize) -> Sighting {
        let answer = match self
            .manager()
            .map(|manager| (manager, &self.installations[manager]))
        {
            Some((manager, _)) if manager == index => Answer::Myself,
            Some((_, Installation { me, is_up: true, .. })) => {
                reply(&me.run, me.id.installation.as_ref().unwrap(), true)
            }
            _ => Answer::Nobody,
        };
        sighting(self.record.clone(), answer)
    }

    /// It has waited long enough for a manager that is down.
    fn look(&mut self, index: usize, moment: Moment) {
        let Installation { me, yielded_to, .. } = &self.installations[index];
        let case = Case {
            sighting: Some(self.sighting(index)),
            is_new: false,
            yielded_to: yielded_to.clone(),
            was_outdated: false,
            waited: GONE_AFTER,
        };
        match one(&case, moment, me) {
            Verdict::Claim(basis) => self.claim(index, basis),
            Verdict::StandBack { other, .. } => self.installations[index].yielded_to = Some(other),
            _ => self.installations[index].yielded_to = None,
        }
    }

    fn claim(&mut self, index: usize, basis: Basis) {
        let me = &self.installations[index].me;
        self.record = Some(Record {
            run: me.run.clone(),
            host: 0,
            front_end: me.id.clone(),
            replaced: self.sighting(index).replaced_after(basis, me),
        });
        self.installations[index].yielded_to = None;
    }

    fn apply(&mut self, event: Event, index: usize) {
        let Installation {
            me,
            is_up,
            yielded_to,
        } = self.installations[index].clone();
        match event {
            Event::Start => self.start(index, Moment::Running),
            Event::Stop => self.installations[index].is_up = false,
            Event::Restore => {
                let new = self.add(&format!("restored-{}", self.runs), Vec::new(), yielded_to);
                self.start(new, Moment::SetBack);
            }
            Event::Copy => {
                let runs = [me.earlier_runs, vec![me.run]].concat();
                let new = self.add(&me.id.installation.unwrap(), runs, yielded_to);
                self.start(new, Moment::Running);
            }
            Event::TakeOver if is_up && yielded_to.is_some() => {
                self.claim(index, Basis::Outdated);
                self.start(index, Moment::SetBack);
            }
            Event::TakeOver => {}
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_host_has_one_manager_and_changes_hands_only_for_a_reason(
        events in prop::collection::vec(
            (prop::sample::select(&[Event::Start, Event::Stop, Event::Restore, Event::Copy, Event::TakeOver][..]), 0..4_usize),
            0..40,
        )
    ) {
        let mut world = World::default();
        world.add("first", Vec::new(), None);
        world.start(0, Moment::Running);
        for (event, choice) in events {
            let index = world.installations.len().saturating_sub(choice + 1);
            let before = world.manager().unwrap();
            let had_yielded = world.installations[index].yielded_to.is_some();
            world.apply(event, index);
            let running: Vec<_> = (0..world.installations.len()).filter(|index| world.installations[*index].is_up).collect();
            for index in &running {
                world.look(*index, Moment::Running);
            }
            let manager = world.manager().unwrap();
            for index in running {
                prop_assert_eq!(world.installations[index].yielded_to.is_some(), index != manager, "only the manager acts");
            }
            if manager != before && !matches!(event, Event::TakeOver) {
                prop_assert!(!world.installations[before].is_up, "a running manager has lost its host");
                prop_assert!(matches!(event, Event::Restore) || !had_yielded, "it had stood back");
            }
            if matches!(event, Event::Restore) && !world.installations[before].is_up {
                prop_assert_eq!(manager, world.installations.len() - 1, "a restore needs no step");
            }
        }
    }
}
