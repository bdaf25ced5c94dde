use onepod_status::routing::Route;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::super::token::Token;
use super::handover::{Health, Incumbent, MESSAGE_LIFETIME, Obstacle, Step, Successor};
use super::*;

mod giving_way;

const STEP: Duration = Duration::from_millis(250);
const SHORT: Duration = Duration::from_secs(7);

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

fn row(renewals: u64, token: &str, place: &str, is_expired: bool) -> Row {
    Row {
        generation: 7,
        renewals,
        phase: 0,
        accepts_canary: false,
        token: Token(token.to_owned()),
        valid_for: if is_expired { Duration::ZERO } else { STEP },
        holder: at(place),
    }
}

fn at(place: &str) -> Holder {
    Holder {
        place: place.to_owned(),
        ..Holder::default()
    }
}

/// Returns after how many seconds a front-end that keeps reading this unchanged row may claim it, and why.
fn first_claim(row: &Row, place: &str) -> (u64, Verdict) {
    let mut candidate = Candidate::new(Timing::new(SHORT));
    let start = Instant::now();
    (0..1000)
        .map(|time| (time, candidate.observe(row, &at(place), start + seconds(time))))
        .find(|(_, verdict)| *verdict != Verdict::Wait)
        .unwrap()
}

#[test]
fn the_default_durations_have_the_timing_of_earlier_releases() {
    for (duration, lengths) in [(15, [10, 3, 12]), (7, [4, 1, 6])] {
        let timing = Timing::new(seconds(duration));
        assert_eq!(
            [timing.deadline, timing.interval, timing.session],
            lengths.map(seconds)
        );
    }
    for timing in (5..=300).map(seconds).map(Timing::new) {
        assert!(timing.interval * 2 <= timing.deadline);
        assert!(timing.deadline + seconds(3) <= timing.duration);
        assert!(timing.interval < timing.session);
        assert!(timing.session < timing.duration);
    }
}

#[test]
fn a_lease_is_claimed_when_its_holder_has_ended_or_has_had_its_chance() {
    assert_eq!(first_claim(&row(1, "", "a", true), "b"), (0, Verdict::Vacant));
    assert_eq!(first_claim(&row(1, "aa", "a", false), "a"), (0, Verdict::Vacant));
    assert_eq!(first_claim(&Row::default(), ""), (0, Verdict::Vacant));
    assert_eq!(first_claim(&row(1, "aa", "a", true), "b"), (3, Verdict::Expired));
}

#[test]
fn with_a_clock_that_was_set_back_a_row_expires_after_twice_its_holders_duration() {
    assert_eq!(first_claim(&row(1, "aa", "", false), ""), (14, Verdict::Expired));
    let long = Token::new(true, seconds(120));
    assert_eq!(
        first_claim(&row(1, &long.0, "", false), ""),
        (240, Verdict::Expired)
    );
}

#[test]
fn after_a_reconnection_neither_the_named_lock_nor_a_new_row_continues_the_lease() {
    let start = Instant::now();
    let mut tenure = Tenure::new(Timing::new(SHORT), start);
    assert!(tenure.may_claim_again(start));
    assert!(!tenure.may_claim_again(tenure.deadline()));
    tenure.set_confirmed(false);
    assert!(!tenure.may_claim_again(start));
    assert!(!tenure.kept_lock(start + STEP));
    assert_eq!(tenure.deadline(), start + seconds(4));
}

/// A fault that the simulation injects for some steps, into one front-end or into all of them.
#[derive(Debug, Clone, Copy)]
enum Trouble {
    /// Requests to the server fail. `are_executed` says whether the server still carries them out.
    Errors { are_executed: bool },
    /// Requests and answers are delayed in the network until the fault ends.
    Delay,
    /// The front-end's process is frozen, and does nothing until the fault ends.
    Pause,
}

#[derive(Debug)]
enum Role {
    Candidate(Box<Candidate>),
    /// The front-end holds the lease. The number is the lease's count of claims, including this one.
    Holder(Tenure, u64),
    Dead,
}

#[derive(Debug)]
enum Request {
    Read,
    Claim(Row),
    Renew,
}

/// A request and the time when it was sent. Once the server has executed the request, the last field has the
/// answer: the lease's row, and whether the request changed the row.
type InFlight = (Request, Instant, Option<(Row, bool)>);

#[derive(Debug)]
struct FrontEnd {
    role: Role,
    timing: Timing,
    token: Token,
    in_flight: Option<InFlight>,
    condition: Condition,
    sides: (Incumbent, Successor),
    /// This front-end's last request to be replaced, or offer to take over: the lease's token, the reason
    /// why the lease holder cannot serve its clients, and the time of writing.
    message: Option<(Token, Obstacle, Instant)>,
}

/// The simulated facts that decide whether a front-end could serve clients.
#[derive(Debug, Clone, Copy)]
struct Condition {
    /// The simulated front-end's health. A standby runs no oned, so only `NoConnection` (it cannot connect to
    /// the database) matters there: it keeps the standby from offering to take over.
    health: Health,
    route: Route,
    reaches_kubernetes: bool,
}

const WELL: Condition = Condition {
    health: Health::Ready,
    route: Route::Routed,
    reaches_kubernetes: true,
};

/// Simulates a lease row, and front-ends that behave like the modules `acquire` and `renew`. As in a database
/// cluster, no named lock helps them.
struct World {
    now: Instant,
    row: Row,
    valid_until: Instant,
    front_ends: Vec<FrontEnd>,
}

impl World {
    fn new(durations: &[u64]) -> Self {
        let front_end = |duration: &u64| FrontEnd {
            role: Role::Candidate(Box::new(Candidate::new(Timing::new(seconds(*duration))))),
            timing: Timing::new(seconds(*duration)),
            token: Token::new(true, seconds(*duration)),
            in_flight: None,
            condition: WELL,
            sides: Default::default(),
            message: None,
        };
        Self {
            now: Instant::now(),
            row: Row::default(),
            valid_until: Instant::now(),
            front_ends: durations.iter().map(front_end).collect(),
        }
    }

    /// Runs the simulation with `trouble` for the front-end `whom`, or for all front-ends. Checks after each
    /// step that at most one front-end may write.
    fn run(&mut self, steps: u32, trouble: Option<Trouble>, whom: Option<usize>) {
        for _ in 0..steps {
            self.now += STEP;
            for index in 0..self.front_ends.len() {
                self.step(index, trouble.filter(|_| whom.is_none_or(|whom| whom == index)));
            }
            for front_end in &self.front_ends {
                if let Role::Holder(tenure, generation) = &front_end.role {
                    let may_write = self.now < tenure.deadline();
                    assert!(
                        !may_write || *generation == self.row.generation,
                        "a writer after its successor"
                    );
                }
            }
        }
    }

    fn writer(&self) -> Option<usize> {
        let may_write = |front_end: &FrontEnd| matches!(&front_end.role, Role::Holder(tenure, _) if self.now < tenure.deadline());
        self.front_ends.iter().position(may_write)
    }

    fn step(&mut self, index: usize, trouble: Option<Trouble>) {
        let now = self.now;
        let is_paused = matches!(trouble, Some(Trouble::Pause));
        let front_end = &mut self.front_ends[index];
        let (request, sent_at, answer) = match (front_end.in_flight.take(), &front_end.role) {
            (Some(in_flight), _) => in_flight,
            (None, _) if is_paused => return,
            (None, Role::Candidate(_)) => (Request::Read, now, None),
            (None, Role::Holder(tenure, _))
                if now
                    >= tenure
                        .next_renewal()
                        .min(tenure.renewed_at() + handover::EXCHANGE_INTERVAL) =>
            {
                (Request::Renew, now, None)
            }
            (None, _) => return,
        };
        let next = match (trouble, answer) {
            (Some(Trouble::Errors { are_executed }), answer) => {
                if are_executed && answer.is_none() {
                    self.execute(index, &request);
                }
                if let Role::Candidate(candidate) = &mut self.front_ends[index].role {
                    candidate.interrupted();
                }
                None
            }
            (Some(Trouble::Delay), answer) | (Some(Trouble::Pause), answer @ Some(_)) => {
                Some((request, sent_at, answer))
            }
            (_, None) => {
                let answer = self.execute(index, &request);
                Some((request, sent_at, Some(answer)))
            }
            (None, Some(answer)) => {
                let next = self.front_ends[index].receive(&request, sent_at, answer, now);
                self.exchange(index);
                next
            }
        };
        self.front_ends[index].in_flight = next;
    }

    /// Simulates `lease::handover`: the holder asks to be replaced, or a standby offers to take over.
    fn exchange(&mut self, index: usize) {
        let now = self.now;
        let lease = self.row.token.clone();
        let holder = self
            .front_ends
            .iter()
            .position(|front_end| front_end.token == lease);
        let messages: Vec<Obstacle> = (self.front_ends.iter().enumerate())
            .filter(|(other, _)| (Some(*other) == holder) != (Some(index) == holder))
            .filter_map(|(_, other)| other.message.clone())
            .filter(|(about, _, written)| *about == lease && now <= *written + MESSAGE_LIFETIME)
            .map(|(_, obstacle, _)| obstacle)
            .collect();
        let holders_route = holder.map(|holder| self.front_ends[holder].condition.route);
        let front_end = &mut self.front_ends[index];
        let Condition {
            health,
            route,
            reaches_kubernetes,
        } = front_end.condition;
        let known = |route: Option<Route>| route.filter(|_| reaches_kubernetes);
        let written = match front_end.role {
            Role::Holder(..) => match front_end
                .sides
                .0
                .observe(health, known(Some(route)), &messages, now)
            {
                Step::Stay => None,
                Step::Ask(obstacle) => Some(obstacle),
                // Simulate the worst case: the holder ends without being able to release the lease.
                Step::GiveWay(_) => {
                    front_end.role = Role::Dead;
                    None
                }
            },
            Role::Candidate(_) => (front_end.sides.1)
                .observe(
                    messages.first().copied(),
                    known(Some(route)),
                    known(holders_route),
                    now,
                )
                .filter(|_| health != Health::NoConnection),
            Role::Dead => None,
        };
        if let Some(obstacle) = written {
            front_end.message = Some((lease, obstacle, now));
        }
    }

    fn execute(&mut self, index: usize, request: &Request) -> (Row, bool) {
        let FrontEnd { token, timing, .. } = &self.front_ends[index];
        let is_changed = match request {
            Request::Claim(seen) if seen.is_unchanged(&self.row) => {
                self.row.generation += 1;
                self.row.renewals = 0;
                self.row.token = token.clone();
                self.row.holder = at(&index.to_string());
                true
            }
            Request::Renew if self.row.token == *token => {
                self.row.renewals += 1;
                true
            }
            _ => false,
        };
        if is_changed {
            self.valid_until = self.now + timing.duration;
        }
        self.row.valid_for = self.valid_until.saturating_duration_since(self.now);
        (self.row.clone(), is_changed)
    }
}

impl FrontEnd {
    fn receive(
        &mut self,
        request: &Request,
        sent_at: Instant,
        (row, is_changed): (Row, bool),
        now: Instant,
    ) -> Option<InFlight> {
        match (request, &mut self.role) {
            (Request::Read, Role::Candidate(candidate)) => {
                let is_claimable = candidate.observe(&row, &Holder::default(), now) != Verdict::Wait;
                return is_claimable.then_some((Request::Claim(row), now, None));
            }
            (Request::Claim(_), Role::Candidate(_)) if is_changed => {
                self.role = Role::Holder(Tenure::new(self.timing, sent_at), row.generation);
            }
            (Request::Renew, Role::Holder(tenure, _)) if is_changed => tenure.renewed(sent_at),
            // The holder has lost the lease, so its container restarts and waits for the lease with a new
            // token.
            (Request::Renew, Role::Holder(..)) => {
                self.role = Role::Candidate(Box::new(Candidate::new(self.timing)));
                self.token = Token::new(true, self.timing.duration);
            }
            _ => {}
        }
        None
    }
}

fn trouble() -> impl Strategy<Value = Trouble> {
    prop_oneof![
        any::<bool>().prop_map(|are_executed| Trouble::Errors { are_executed }),
        Just(Trouble::Delay),
        Just(Trouble::Pause),
    ]
}

fn durations() -> impl Strategy<Value = Vec<u64>> {
    prop::collection::vec(prop_oneof![Just(5), Just(7), Just(15), Just(40)], 2..=3)
}

/// Enough steps for any takeover: the longest lease (40 s), `FIRST_CHANCE` (3 s) and 2 s, at 4 steps a
/// second.
const SETTLING_STEPS: u32 = (40 + 3 + 2) * 4;

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, rng_seed: RngSeed::Fixed(34), ..ProptestConfig::default() })]

    #[test]
    fn there_is_one_writer_at_most_and_a_healthy_standby_takes_over(
        durations in durations(),
        troubles in prop::collection::vec((1..90_u32, prop::option::of(trouble()), prop::option::of(0..3_usize)), 0..25),
    ) {
        let mut world = World::new(&durations);
        for (steps, trouble, whom) in troubles {
            world.run(steps, trouble, whom);
        }
        world.run(SETTLING_STEPS, None, None);
        let first = world.writer().expect("nobody has the lease");
        world.front_ends[first].role = Role::Dead;
        world.run(SETTLING_STEPS, None, None);
        prop_assert!(world.writer().is_some());
    }

    #[test]
    fn after_a_stall_of_everybody_the_holder_continues(
        durations in durations(),
        before in 8..40_u32,
        steps in 1..400_u32,
        trouble in trouble(),
        head_start in 0..4_u32,
    ) {
        let mut world = World::new(&durations);
        world.run(before, None, None);
        let holder = world.writer();
        world.run(steps, Some(trouble), None);
        // The fault lasts longer for the holder, so the standbys reach the server again first.
        world.run(head_start, Some(trouble), holder);
        world.run(16, None, None);
        prop_assert_eq!((world.writer(), world.row.generation), (holder, 1));
    }
}
