//! Tests with a lease holder that cannot serve clients. They use the simulation of the parent module, which
//! checks after each step that at most one front-end may write.

use super::*;

const STEPS_PER_SECOND: u32 = 4;

impl World {
    /// Front-ends with a lease of 7 s, after 30 s without faults, so that the standbys are ready to take
    /// over. Also returns the index of the lease holder.
    fn settled(front_ends: usize) -> (Self, usize) {
        let mut world = Self::new(&vec![7; front_ends]);
        world.pass(30);
        let holder = world.writer().unwrap();
        (world, holder)
    }

    fn pass(&mut self, seconds: u32) {
        self.run(seconds * STEPS_PER_SECOND, None, None);
    }

    fn set_all(&mut self, condition: Condition) {
        for front_end in &mut self.front_ends {
            front_end.condition = condition;
        }
    }
}

fn condition() -> impl Strategy<Value = Condition> {
    let health = prop::sample::select(vec![
        Health::Ready,
        Health::Busy,
        Health::NoConnection,
        Health::Stopping,
    ]);
    let route = prop::sample::select(vec![
        Route::Routed,
        Route::Unrouted,
        Route::NodeLost,
        Route::Deleted,
    ]);
    (health, route, any::<bool>()).prop_map(|(health, route, reaches_kubernetes)| Condition {
        health,
        route,
        reaches_kubernetes,
    })
}

/// Each problem that keeps a lease holder from serving clients, with the seconds within which the holder
/// gives the lease up (docs/failover.md). The takeover needs up to 8 s more: 7 s until the lease expires, and
/// 1 s for a standby to read the lease and claim it.
fn obstacle() -> impl Strategy<Value = (Health, Route, u32)> {
    prop::sample::select(vec![
        (Health::Ready, Route::Deleted, 3),
        (Health::Busy, Route::NodeLost, 3),
        (Health::NoConnection, Route::Routed, 7),
        (Health::NoConnection, Route::Unrouted, 7),
        (Health::Hung, Route::Unrouted, 13),
        (Health::Ready, Route::Unrouted, 48),
    ])
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, rng_seed: RngSeed::Fixed(53), ..ProptestConfig::default() })]

    #[test]
    fn a_healthy_standby_replaces_a_holder_that_cannot_serve(
        front_ends in 2..=3_usize,
        (health, route, seconds) in obstacle(),
        reaches_kubernetes: bool,
    ) {
        let (mut world, holder) = World::settled(front_ends);
        world.front_ends[holder].condition = Condition { health, route, reaches_kubernetes };
        world.pass(seconds + 8);
        let successor = world.writer().expect("nobody has the lease");
        prop_assert_ne!(successor, holder);
        world.pass(120);
        prop_assert_eq!((world.writer(), world.row.generation), (Some(successor), 2));
    }

    /// A problem of all front-ends must not move the lease, even if the standbys recover first: up to 3 s
    /// earlier from refused database connections, and up to 15 s earlier from any other problem.
    #[test]
    fn trouble_of_all_front_ends_causes_no_takeover(
        front_ends in 1..=3_usize,
        mut common in condition(),
        seconds in 1..200_u32,
        head_start in 0..=15_u32,
    ) {
        common.route = if common.route == Route::Deleted { Route::NodeLost } else { common.route };
        let (mut world, holder) = World::settled(front_ends);
        world.set_all(common);
        world.pass(seconds);
        world.set_all(WELL);
        world.front_ends[holder].condition = common;
        world.pass(if common.health == Health::NoConnection { head_start.min(3) } else { head_start });
        world.set_all(WELL);
        world.pass(60);
        prop_assert_eq!((world.writer(), world.row.generation), (Some(holder), 1));
    }

    #[test]
    fn a_holder_gives_way_to_no_standby_that_is_as_badly_off(of_holder in condition(), mut of_standby in condition()) {
        let (mut world, holder) = World::settled(2);
        of_standby.reaches_kubernetes = true;
        prop_assume!(of_standby.route != Route::Routed || of_standby.health == Health::NoConnection);
        world.set_all(of_standby);
        world.front_ends[holder].condition = of_holder;
        world.pass(120);
        prop_assert_eq!(world.writer(), Some(holder));
    }

    #[test]
    fn there_is_one_writer_at_most_whoever_gives_way(
        durations in durations(),
        phases in prop::collection::vec((1..90_u32, prop::option::of(trouble()), 0..3_usize, condition()), 0..25),
    ) {
        let mut world = World::new(&durations);
        for (steps, trouble, whom, condition) in phases {
            world.front_ends[whom % durations.len()].condition = condition;
            world.run(steps, trouble, Some(whom));
        }
        world.set_all(WELL);
        world.run(SETTLING_STEPS, None, None);
        prop_assert!(world.writer().is_some(), "the last front-end has given way");
    }
}
