# Each alert of the chart, without its prefix. `report` changes the /status of a healthy cloud, whose summary must then have the `finding`.
# `unknown` says why a pod cannot know the alert's condition. The time is 2027-01-15T08:00:00Z.

Absent: {unknown: No pod answers.}
NotReady: {report: {reasons: ["oned: unready"]}, finding: onepod logs oned}
PodRestarts: {unknown: Only Kubernetes counts the earlier containers. The first line has the uptime.}
StartWaitsForDatabase: {report: {phase: preparing, reasons: ["database: refused"]}, finding: "database: refused"}
MigrationRunsLong: {report: {phase: preparing, reasons: ["migrate: running"]}, finding: "migrate: running"}
StartStuck: {report: {phase: preparing, reasons: ["layout: running"]}, finding: "layout: running"}
StartWarnings:
  report: {started_at: "2027-01-15T08:00:00Z", stages: [{name: ssh, state: done, seconds: 0, notes: [a new key]}]}
  finding: "the stage ssh: a new key"
OperationsInterrupted:
  report: {interrupted: {since: "2027-01-15T07:00:00Z", operations: [{object: VM, id: 7, state: PROLOG}]}}
  finding: was interrupted
HostFencing: {report: {hosts: {fencing: [{host: 3, state: not-fenced, reason: why}]}}, finding: "3 is not fenced, and its guests stay: why"}
OtherFrontEnd:
  report: {ownership: {other_front_ends: [{role: manager, description: production, hosts: [3], is_answering: true}]}}
  finding: "manages host 3: production"
NotAsDeclared:
  report: {declared: {state: failed, checked_at: "2027-01-15T08:00:00Z", differing: 1, objects: []}}
  finding: not as declared
DatabaseGrows: {unknown: It needs the size of a week ago.}
FinishedVmsPileUp: {report: {growth: {bytes: {}, finished_vms: 100001}}, finding: finished VMs}
ServiceNotReady:
  report: {services: [{name: oneflow, state: backoff, since: "2027-01-15T07:00:00Z", restarts: 1, essential: false}]}
  finding: oneflow is failing
ServiceRestarts: {report: {checks: {trends: {restarting_services: [oneflow]}}}, finding: "again and again: oneflow"}
CredentialsNotReconciled:
  report: {services: [{name: credentials, state: backoff, since: "2027-01-15T07:00:00Z", restarts: 1, essential: false}]}
  finding: credentials is failing
ApiSlow: {report: {checks: {trends: {is_api_slow: true}}}, finding: answers slowly}
LogLinesDropped: {report: {checks: {trends: {drops_log_lines: true}}}, finding: being dropped}
PodVolumeFull: &full {report: {storage: {volumes: {/var: {state: full, bytes: {free: 0}}}}}, finding: is full}
TimerFails: {report: {failed_timers: [showback]}, finding: timer showback}
BackupOverdue: {report: {backup: {due: "2027-01-15T04:00:00Z"}}, finding: overdue by 4h}
BackupNotChecked: {report: {backup: {last_check: "2026-12-01T00:00:00Z"}}, finding: onepod restart backup-check}
BackupDrillFailed:
  report: {backup: {last_drill: {backup: a, time: "2027-01-15T07:00:00Z", seconds: 1, problem: damaged}}}
  finding: drill of a backup has failed
DatabaseUnprotected: {report: {database: {backend: mysql, server: db, class: current, lock: lost}}, finding: cannot renew its lease}
Quiesced: {report: {quiesced: {until: later, message: quiesced}}, finding: quiesced}
RaftDiverged: {report: {raft_skipped_records: 1}, finding: Raft}
ZoneNotInSync: {report: {zones: [{name: a, state: behind, lag_seconds: 61, reason: ""}]}, finding: not in sync}
BackupNotDrilled: {unknown: Only the chart knows whether drills are scheduled. The section BACKUP has the last one.}
NoStandby: {report: {checks: {trends: {lacks_standby: true}}}, finding: No standby}
FrequentTakeovers: {unknown: Each takeover starts another front-end. The section LEASE has the last one.}
PodOnLostNode: {unknown: A pod may not read nodes. A lost standby or database has its own finding.}
VolumeNearlyFull: {report: {storage: {volumes: {/var: {state: nearly-full, bytes: {free: 2000000000}}}}}, finding: nearly full}
VolumeFull: *full
ClusterMetricsMissing: {unknown: It is about Prometheus.}
DatabaseMetricsMissing: {unknown: It is about Prometheus.}
DatabaseDown: {report: {reasons: ["database: refused"]}, finding: docs/restore.md}
DatabaseConnectionsNearLimit: {report: {checks: {progress: {connections_percent: 91}}}, finding: connection limit}
HostDown: &host {report: {inventory: {counts: {hosts: {error: 1}}}}, finding: 1 host in error}
IdleHostDown: *host
NoHostAvailable: {report: {inventory: {counts: {hosts: {"on": 0, disabled: 2}}}}, finding: every host is disabled}
CapacityNearlyAllocated: {report: {inventory: {counts: {allocated_percent: 91}}}, finding: is allocated}
VmsFailed: {report: {inventory: {counts: {vms: {failed: 1}}}}, finding: 1 VM failed}
VmsStuck: {report: {checks: {progress: {overdue: [7]}}}, finding: "does not end: ID 7"}
VmsPending: {report: {checks: {progress: {long_pending: [7]}}}, finding: "15 minutes: ID 7"}
VmBackupsFailed: {report: {inventory: {counts: {failed_vm_backups: [7]}}}, finding: "backup has failed: ID 7"}
VmBackupsOverdue: {report: {inventory: {counts: {overdue_vm_backups: [7]}}}, finding: "8 days: ID 7"}
DatastoreNearlyFull: {report: {inventory: {counts: {datastores: [{total: 100, free: 9, reserve: 5}]}}}, finding: datastore nearly full}
DatastoreFull: {report: {inventory: {counts: {datastores: [{total: 100, free: 2, reserve: 5}]}}}, finding: datastore full}
NetworkNearlyFull: {report: {inventory: {counts: {nearly_full_networks: [7]}}}, finding: "address range: ID 7"}
CloudMetricsMissing: {report: {inventory: {counts: null}}, finding: a call to oned has failed}
