# Samples that the full board of the tests must have.

start time seconds:
  series: 'onepod_start_time_seconds'
  value: 1795442400.25

phase, running:
  series: 'onepod_phase{phase="running"}'
  value: 1

ready:
  series: 'onepod_ready'
  value: 1

interrupted operations, VM:
  series: 'onepod_interrupted_operations{object="VM"}'
  value: 0

interrupted operations, image:
  series: 'onepod_interrupted_operations{object="image"}'
  value: 1

declared state, drifted:
  series: 'onepod_declared_state{state="drifted"}'
  value: 1

declared differences:
  series: 'onepod_declared_differences'
  value: 3

database size bytes, vm_pool:
  series: 'onepod_database_size_bytes{table="vm_pool"}'
  value: 4096

database finished vms:
  series: 'onepod_database_finished_vms'
  value: 12

raft skipped records:
  series: 'onepod_raft_skipped_records'
  value: 5

quiesced:
  series: 'onepod_quiesced'
  value: 1

service state, oned, ready:
  series: 'onepod_service_state{service="oned",state="ready"}'
  value: 1

service state, oned, backoff:
  series: 'onepod_service_state{service="oned",state="backoff"}'
  value: 0

a service whose name needs escapes:
  series: 'onepod_service_state{service="odd\"\\\nname",state="off"}'
  value: 1

service restarts total, oned:
  series: 'onepod_service_restarts_total{service="oned"}'
  value: 3

probe seconds bucket, 0.001, oned:
  series: 'onepod_probe_seconds_bucket{le="0.001",service="oned"}'
  value: 1

probe seconds bucket, 0.005, oned:
  series: 'onepod_probe_seconds_bucket{le="0.005",service="oned"}'
  value: 2

probe seconds bucket, 3.0, oned:
  series: 'onepod_probe_seconds_bucket{le="3.0",service="oned"}'
  value: 3

probe seconds bucket, +Inf, oned:
  series: 'onepod_probe_seconds_bucket{le="+Inf",service="oned"}'
  value: 4

probe seconds count, oned:
  series: 'onepod_probe_seconds_count{service="oned"}'
  value: 4

probe failures total, oned:
  series: 'onepod_probe_failures_total{service="oned"}'
  value: 1

timer runs total, showback:
  series: 'onepod_timer_runs_total{timer="showback"}'
  value: 2

timer failures total, showback:
  series: 'onepod_timer_failures_total{timer="showback"}'
  value: 1

database lock held:
  series: 'onepod_database_lock_held'
  value: 1

role, active:
  series: 'onepod_role{role="active"}'
  value: 1

role, standby:
  series: 'onepod_role{role="standby"}'
  value: 0

lease generation:
  series: 'onepod_lease_generation'
  value: 7

takeover timestamp seconds, expired:
  series: 'onepod_takeover_timestamp_seconds{reason="expired"}'
  value: 0

takeover downtime seconds:
  series: 'onepod_takeover_downtime_seconds'
  value: 42

backup added bytes:
  series: 'onepod_backup_added_bytes'
  value: 7

backup drill passed:
  series: 'onepod_backup_drill_passed'
  value: 1

backup drill inconsistencies:
  series: 'onepod_backup_drill_inconsistencies'
  value: 3

database dumps:
  series: 'onepod_database_dumps'
  value: 2

remotes differences:
  series: 'onepod_remotes_differences'
  value: 1

stage notes, layout:
  series: 'onepod_stage_notes{stage="layout"}'
  value: 1

log lines dropped total:
  series: 'onepod_log_lines_dropped_total'
  value: 0

volume state, /var/log/one, full:
  series: 'onepod_volume_state{path="/var/log/one",state="full"}'
  value: 1

log records total, oned:
  series: 'onepod_log_records_total{service="oned"}'
  value: 1

orphans reaped total:
  series: 'onepod_orphans_reaped_total'
  value: 0

zone state, edge, behind:
  series: 'onepod_zone_state{zone="edge",state="behind"}'
  value: 1

zone lag records, edge:
  series: 'onepod_zone_lag_records{zone="edge"}'
  value: 7

zone lag seconds, edge:
  series: 'onepod_zone_lag_seconds{zone="edge"}'
  value: 90
