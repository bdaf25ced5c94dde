//! The tests that need real OpenNebula. Two rules keep each of them running somewhere: a test that skips anything for want of real
//! packages must be in a [`Part`] or in [`LONG_SERIES`], and `make test-real` runs the parts and allows no such skip.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use clap::ValueEnum;

/// The parts of `make test-real`. Each must take at most 40 minutes on two cores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Part {
    /// The faults of which the simulator skips something, and those of the status
    Faults,
    /// The faults of tenants' input and of hosts
    Hosts,
    /// The faults of hardened, full and badly connected hosts, and of fencing
    Sites,
    /// The faults of a federation
    Federation,
    /// The seeded series of tenants in two zones
    Isolation,
    /// The scenarios of several zones
    Zones,
    /// The scenarios of joining hosts, the tutorial, and upgrades beside guests
    Guests,
    /// The scenarios of restores beside guests, and of tenants who restore their guests
    Restores,
    /// The scenarios of two front-ends with the same hosts
    Ownership,
    /// The seeded series of tenants' work and restores
    Series,
    /// The scenarios of old clouds that move in
    Move,
    /// The same with kills, going back and a second attempt
    Undo,
    /// The scenario in examples/production.yaml
    Production,
    /// Good and bad upgrades of that example
    Upgrades,
}

/// The suite of a part, with a filterset of nextest.
pub(crate) enum Tests {
    Faults(&'static str),
    Scenarios(&'static str),
}

impl Part {
    pub(crate) fn tests(self) -> Tests {
        match self {
            Self::Faults => Tests::Faults(FAULTS),
            Self::Hosts => {
                Tests::Faults("test(/^(tenants|hosts::(firmware|following|ownership|reports|strangers))::/)")
            }
            Self::Sites => Tests::Faults("test(/^hosts::(dead|sites)::/)"),
            Self::Federation => Tests::Faults("test(/^federation::/) - test(/::series::/)"),
            Self::Isolation => Tests::Faults("test(/^federation::series::/)"),
            Self::Zones => Tests::Scenarios("test(/^federation::/)"),
            Self::Guests => Tests::Scenarios(
                "test(/^hypervisors::/) - test(/::(moves|ordinary_work|ownership|production|restores|tenants)::/)",
            ),
            Self::Restores => {
                Tests::Scenarios("test(/^hypervisors::(restores|tenants)::/) - test(/::series::/)")
            }
            Self::Ownership => Tests::Scenarios("test(/^hypervisors::ownership::/)"),
            Self::Series => Tests::Scenarios("test(/^hypervisors::restores::series::/)"),
            Self::Move => Tests::Scenarios("test(/^hypervisors::moves::/) - test(is_undone)"),
            Self::Undo => Tests::Scenarios("test(/^hypervisors::moves::/) & test(is_undone)"),
            Self::Production => Tests::Scenarios("test(/^hypervisors::production::/) - test(upgrades)"),
            Self::Upgrades => Tests::Scenarios("test(/^hypervisors::production::/) & test(upgrades)"),
        }
    }
}

/// They take up to an hour each, so only `make test-all` runs them.
const LONG_SERIES: &str = "(package(e2e) & test(/^(hypervisors::ordinary_work|nodes::api_proxy)::/))";

/// The filterset of all tests that some command runs with real packages.
pub(super) fn all_tests() -> String {
    let filterset = |part: &Part| match part.tests() {
        Tests::Faults(tests) => format!("(package(faults) & ({tests}))"),
        Tests::Scenarios(tests) => format!("(package(e2e) & ({tests}))"),
    };
    Part::value_variants()
        .iter()
        .map(filterset)
        .chain([LONG_SERIES.to_owned()])
        .collect::<Vec<_>>()
        .join(" | ")
}

const FAULTS: &str = "\
    test(/^(disks::churn|setback::documents|setback::writers|status_summary::faults|vocabulary)::/) \
    | test(=archive::a_clone_leaves_its_original_alone) \
    | test(=cache::a_machine_is_read_once_and_never_stale) \
    | test(=cache::changes_of_a_login_count_at_the_next_call) \
    | test(=declared::downloads::failures_are_repeated) \
    | test(=declared::guests::a_dollar_in_a_context_changes_nothing_silently) \
    | test(=declared::guests::a_private_security_group) \
    | test(=declared::guests::a_tightened_network) \
    | test(=declared::guests::the_warnings_about_a_context_agree_with_oned) \
    | test(=declared::guests::units_and_numbers) \
    | test(=declared::meaning::corrections_arrive) \
    | test(=declared::tenants::two_tenants) \
    | test(=disks::each_full_volume_is_in_the_status) \
    | test(=disks::imports::a_killed_pod_leaves_no_partial_file) \
    | test(=disks::imports::images_leave_the_reserve) \
    | test(=hung_start::a_single_front_end_starts_oned_again) \
    | test(=hung_start::a_standby_takes_over) \
    | test(=monitoring::showback_by_months_equals_that_of_the_whole_history) \
    | test(=monitoring::showback_uses_the_login_and_the_url_of_its_variables) \
    | test(=protected_paths::no_context_has_a_secret) \
    | test(=protected_paths::no_datastore_gives_a_tenant_a_secret) \
    | test(=recover::guests_that_a_hook_has_not_moved_are_named) \
    | test(=setback::a_detached_image_gets_its_real_size) \
    | test(=setback::a_forgotten_guest_keeps_its_address_vlan_and_image) \
    | test(=setback::interrupted::an_adoption_can_be_repeated_after_a_failed_fsck) \
    | test(=setback::interrupted::only_a_guest_that_never_booted_is_retried) \
    | test(=setback::orders::oneflow_terminates_nothing) \
    | test(=setback::orders::scheduled_actions_and_retention_wait) \
    | test(=setback::persistent_copies::a_datastore_without_its_times_loses_no_data) \
    | test(=stalls::clients_read_while_the_server_is_read_only) \
    | test(=stored_recovery::an_open_recovery_of_2931480f_continues) \
    | test(=stored_recovery::an_open_recovery_of_4469da95_continues) \
    | test(=stored_recovery::orders_on_hold_are_listed_without_their_record) \
    | test(=stored_recovery::the_orders_of_4469da95_wait_and_can_be_released) \
    | test(=sunstone::a_link_leads_to_its_page) \
    | test(=sunstone::only_a_long_list_gets_a_process) \
    | test(=unfinished::a_resumed_service_gets_its_owner_back) \
    | test(=uploads::failed_uploads_give_their_space_back) \
    | test(=writes::a_mistake_in_oneadmins_sql_is_only_an_error)";

/// Whether this reason for a skip is the want of real packages.
pub(super) fn is_reason(reason: &str) -> bool {
    reason.contains("real packages")
}

/// The first rule. `listed` are the tests that match [`all_tests`].
pub(super) fn require_listed(skipping: &BTreeSet<String>, listed: &BTreeSet<String>) -> Result<()> {
    let unlisted: Vec<_> = skipping.difference(listed).collect();
    ensure!(
        unlisted.is_empty(),
        "these tests need real packages, but `make test-real` does not run them: add {unlisted:?} to a part in {}",
        file!()
    );
    Ok(())
}

/// The second rule.
pub(crate) fn require_none_skipped(skipping: &BTreeSet<String>) -> Result<()> {
    ensure!(
        skipping.is_empty(),
        "ONE_REPOSITORY must have real OpenNebula, for want of which these tests were skipped wholly or in part: {skipping:?}"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::nextest::report;

    #[test]
    fn nightly_runs_every_part() {
        let workflow: serde_json::Value =
            serde_saphyr::from_str(include_str!("../../../../.github/workflows/nightly.yml")).unwrap();
        let names = workflow["jobs"]["test"]["strategy"]["matrix"]["part"]
            .as_array()
            .unwrap();
        let parts: Vec<_> = names
            .iter()
            .map(|name| Part::from_str(name.as_str().unwrap(), false).unwrap())
            .collect();
        assert_eq!(parts, Part::value_variants());
    }

    #[test]
    fn a_skip_for_real_packages_must_be_listed_and_fails_the_real_run() {
        let mut counts = report::results(include_str!("junit.xml")).unwrap();
        counts += report::skipped(vec![
            ("real packages: set ONE_REPOSITORY", ["whole".to_owned()].into()),
            ("MySQL", ["other".to_owned()].into()),
        ]);
        let skipping = &counts.without_real_packages;
        assert_eq!(Vec::from_iter(skipping), ["e2e::it a", "whole"]);

        require_listed(skipping, skipping).unwrap();
        let error = require_listed(skipping, &["whole".to_owned()].into()).unwrap_err();
        assert!(error.to_string().contains(r#"add ["e2e::it a"] to"#), "{error}");

        require_none_skipped(&BTreeSet::new()).unwrap();
        let error = require_none_skipped(skipping).unwrap_err();
        assert!(error.to_string().contains("whole"), "{error}");
    }
}
