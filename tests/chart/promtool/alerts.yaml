# The alerts against invented hours of a front-end: what must be told, and what must not. For
#
#   promtool test rules tests/chart/promtool/alerts.yaml
#
# which tests/charts/alerts.rs runs where there is a promtool. The words in capitals are those of the rules, taken as they are.

rule_files:
  - ../../../charts/opennebula/files/alerts.yaml

evaluation_interval: 1m

tests:
  - name: a front-end that starts, works and rotates its secrets says nothing
    interval: 30s
    input_series:
      - series: up{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080"}
        values: 1x240
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080"}
        values: 0x3 1x236
      - series: onepod_start_time_seconds{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080"}
        values: 0x240
      - series: onepod_phase{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", phase="preparing"}
        values: 1x2 0x237
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", stage="remotes"}
        values: 0.2x240
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", stage="database"}
        values: _x2 40x237
      - series: onepod_stage_notes{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", stage="remotes"}
        values: 2x240
      - series: onepod_stage_notes{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", stage="database"}
        values: 0x240
      - series: onepod_service_essential{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", service="oned"}
        values: 1x240
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", service="fireedge", state="starting"}
        values: 1x8 0x231
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", service="fireedge", state="ready"}
        values: 0x8 1x231
      - series: onepod_service_restarts_total{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", service="fireedge"}
        values: 0x100 1x20 2x119
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", service="credentials", state="running"}
        values: 1x2 0x237
      - series: onepod_database_lock_held{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080"}
        values: 1x240
      - series: onepod_log_lines_dropped_total{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080"}
        values: 0x100 300x139
      - series: onepod_timer_runs_total{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", timer="rotate-logs"}
        values: 0+0.5x240
      - series: onepod_timer_failures_total{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", timer="rotate-logs"}
        values: 0x100 1x139
      - series: onepod_probe_seconds_bucket{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", service="oned", le="0.002"}
        values: 0+6x240
      - series: onepod_probe_seconds_bucket{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", service="oned", le="0.25"}
        values: 0+7x240
      - series: onepod_probe_seconds_bucket{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080", service="oned", le="+Inf"}
        values: 0+7x240
    # Of each alert of the front-end that could be raised by these series, at the moments that are nearest to it.
    alert_rule_test:
      - {alertname: OpenNebulaAbsent, eval_time: 30m}
      - {alertname: OpenNebulaNotReady, eval_time: 10m}
      - {alertname: OpenNebulaPodRestarts, eval_time: 1h}
      - {alertname: OpenNebulaStartWaitsForDatabase, eval_time: 10m}
      - {alertname: OpenNebulaStartStuck, eval_time: 10m}
      - {alertname: OpenNebulaMigrationRunsLong, eval_time: 1h}
      - {alertname: OpenNebulaStartWarnings, eval_time: 10m}
      - {alertname: OpenNebulaServiceNotReady, eval_time: 12m}
      - {alertname: OpenNebulaServiceRestarts, eval_time: 65m}
      - {alertname: OpenNebulaCredentialsNotReconciled, eval_time: 10m}
      - {alertname: OpenNebulaDatabaseUnprotected, eval_time: 30m}
      - {alertname: OpenNebulaLogLinesDropped, eval_time: 60m}
      - {alertname: OpenNebulaLogLinesDropped, eval_time: 66m}
      - {alertname: OpenNebulaTimerFails, eval_time: 60m}
      - {alertname: OpenNebulaApiSlow, eval_time: 1h}

  - name: nobody answers
    interval: 30s
    input_series:
      - series: up{namespace="NAMESPACE", pod="FULLNAME-0", instance="10.0.0.1:8080"}
        values: 1x10 0x100
      - series: up{namespace="NAMESPACE", pod="DATABASE-0", instance="10.0.0.2:9104"}
        values: 1x110
    alert_rule_test:
      - {alertname: OpenNebulaAbsent, eval_time: 14m}
      - alertname: OpenNebulaAbsent
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE}
            exp_annotations:
              summary: No OpenNebula front-end responds in NAMESPACE
              description: >-
                Prometheus has not reached pod FULLNAME-0 in namespace NAMESPACE for ten minutes: it is not running, or not scraped. Check with "kubectl -n NAMESPACE get pod FULLNAME-0".

  - name: a container that keeps ending is not ready all the time, although Prometheus sees it in parts, and two monitors make one alert
    interval: 30s
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0", job="service"}
        values: 1x4 0x2 stale _x6 0x2 stale _x8 0x2 stale _x8 0x20
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0", job="pod"}
        values: 1x4 0x2 stale _x6 0x2 stale _x8 0x2 stale _x8 0x20
      - series: onepod_start_time_seconds{namespace="NAMESPACE", pod="FULLNAME-0", job="service"}
        values: 10x6 stale _x6 300x2 stale _x8 700x2 stale _x8 1000x20
    alert_rule_test:
      - {alertname: OpenNebulaNotReady, eval_time: 11m}
      - alertname: OpenNebulaNotReady
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: OpenNebula in NAMESPACE/FULLNAME-0 is not ready
              description: >-
                The API and the web interface are not available; virtual machines keep running. For the reasons: "kubectl -n NAMESPACE exec
                FULLNAME-0 -c opennebula -- onepod probe ready".
      - {alertname: OpenNebulaPodRestarts, eval_time: 13m}
      - alertname: OpenNebulaPodRestarts
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The front-end NAMESPACE/FULLNAME-0 restarts repeatedly
              description: >-
                It was started 3 times within an hour. For the reason of the last restart, see "kubectl -n NAMESPACE describe pod FULLNAME-0"
                under Last State.

  - name: one of two front-ends is ready, then none
    interval: 30s
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x40 stale
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-1"}
        values: 0x80
      - series: onepod_role{namespace="NAMESPACE", pod="FULLNAME-1", role="standby"}
        values: 1x80
    alert_rule_test:
      - {alertname: OpenNebulaNotReady, eval_time: 20m}
      - {alertname: OpenNebulaNoStandby, eval_time: 20m}
      - alertname: OpenNebulaNotReady
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-1}
            exp_annotations:
              summary: OpenNebula in NAMESPACE/FULLNAME-1 is not ready
              description: >-
                The API and the web interface are not available; virtual machines keep running. For the reasons: "kubectl -n NAMESPACE exec
                FULLNAME-1 -c opennebula -- onepod probe ready".

  - name: the standby cannot reach the database, from its start and later
    interval: 30s
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x80
      - series: onepod_phase{namespace="NAMESPACE", pod="FULLNAME-1", phase="preparing"}
        values: 1x30 0x50
      - series: onepod_role{namespace="NAMESPACE", pod="FULLNAME-1", role="unavailable"}
        values: 1x30 0x10 1x40
      - series: onepod_role{namespace="NAMESPACE", pod="FULLNAME-1", role="standby"}
        values: 0x30 1x10 0x40
    alert_rule_test:
      - {alertname: OpenNebulaStartStuck, eval_time: 12m}
      - {alertname: OpenNebulaNoStandby, eval_time: 9m}
      - {alertname: OpenNebulaNoStandby, eval_time: 17m}
      - alertname: OpenNebulaStartWaitsForDatabase
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-1}
            exp_annotations:
              summary: The front-end NAMESPACE/FULLNAME-1 waits for its database
              description: >-
                It has been waiting for five minutes, and continues by itself. For the reason: "kubectl -n NAMESPACE exec
                FULLNAME-1 -c opennebula -- onepod probe ready".
      - alertname: OpenNebulaNoStandby
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE}
            exp_annotations:
              summary: No standby in NAMESPACE can take over
              description: >-
                OpenNebula works, but if its active front-end is lost, nobody continues. The other pods are missing or cannot reach the database:
                "kubectl -n NAMESPACE get pods --label-columns opennebula-role".

  - name: two upgrades within an hour, and then a front-end that is lost again and again
    interval: 1m
    input_series:
      - series: onepod_lease_generation{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 7x9 8x1 9x29 10x1 11x60 12x2 13x2 14x2 15x2 16x10
    alert_rule_test:
      - {alertname: OpenNebulaFrequentTakeovers, eval_time: 50m}
      - alertname: OpenNebulaFrequentTakeovers
        eval_time: 120m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE}
            exp_annotations:
              summary: The active front-end in NAMESPACE changes repeatedly
              description: >-
                A front-end became active 5 times within an hour, and each time the API was away for seconds. For the reasons: "kubectl
                -n NAMESPACE describe pods FULLNAME", under Last State.

  - name: a start that waits for its database
    interval: 30s
    input_series:
      - series: onepod_phase{namespace="NAMESPACE", pod="FULLNAME-0", phase="preparing"}
        values: 1x60
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="layout"}
        values: 0.1x60
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="remotes"}
        values: 0.1x60
    alert_rule_test:
      - {alertname: OpenNebulaStartWaitsForDatabase, eval_time: 4m}
      - {alertname: OpenNebulaStartStuck, eval_time: 20m}
      - {alertname: OpenNebulaMigrationRunsLong, eval_time: 20m}
      - alertname: OpenNebulaStartWaitsForDatabase
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The front-end NAMESPACE/FULLNAME-0 waits for its database
              description: >-
                It has been waiting for five minutes, and continues by itself. For the reason: "kubectl -n NAMESPACE exec
                FULLNAME-0 -c opennebula -- onepod probe ready".

  - name: a migration that takes long is not stuck
    interval: 30s
    input_series:
      - series: onepod_phase{namespace="NAMESPACE", pod="FULLNAME-0", phase="preparing"}
        values: 1x100
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="remotes"}
        values: 0.1x100
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="database"}
        values: 0.1x100
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="render"}
        values: 0.1x100
    alert_rule_test:
      - {alertname: OpenNebulaMigrationRunsLong, eval_time: 29m}
      - {alertname: OpenNebulaStartStuck, eval_time: 40m}
      - {alertname: OpenNebulaStartWaitsForDatabase, eval_time: 40m}
      - alertname: OpenNebulaMigrationRunsLong
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The front-end NAMESPACE/FULLNAME-0 has been migrating its database for half an hour
              description: >-
                Do not stop the pod: it would restore the dump and start again. For the progress: "kubectl -n NAMESPACE logs
                FULLNAME-0 -c opennebula --tail 50".

  - name: a volume that another pod uses
    interval: 30s
    input_series:
      - series: onepod_phase{namespace="NAMESPACE", pod="FULLNAME-0", phase="preparing"}
        values: 1x100
    alert_rule_test:
      - {alertname: OpenNebulaStartWaitsForDatabase, eval_time: 20m}
      - {alertname: OpenNebulaMigrationRunsLong, eval_time: 40m}
      - {alertname: OpenNebulaStartStuck, eval_time: 4m}
      - alertname: OpenNebulaStartStuck
        eval_time: 6m
        exp_alerts: &stuck
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The start of NAMESPACE/FULLNAME-0 is stuck
              description: >-
                The front-end has been preparing its volume for five minutes. For the stage and the reason: "kubectl -n NAMESPACE
                exec FULLNAME-0 -c opennebula -- onepod status".

  - name: keys that take long come after the migration
    interval: 30s
    input_series:
      - series: onepod_phase{namespace="NAMESPACE", pod="FULLNAME-0", phase="preparing"}
        values: 1x100
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="remotes"}
        values: 0.1x100
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="database"}
        values: 0.1x100
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="render"}
        values: 0.1x100
      - series: onepod_stage_seconds{namespace="NAMESPACE", pod="FULLNAME-0", stage="migrate"}
        values: 0.1x100
    alert_rule_test:
      - {alertname: OpenNebulaStartWaitsForDatabase, eval_time: 40m}
      - {alertname: OpenNebulaMigrationRunsLong, eval_time: 40m}
      - alertname: OpenNebulaStartStuck
        eval_time: 6m
        exp_alerts: *stuck

  - name: a warning of the start is told for an hour
    interval: 1m
    input_series:
      - series: onepod_start_time_seconds{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 0x120
      - series: onepod_stage_notes{namespace="NAMESPACE", pod="FULLNAME-0", stage="ssh"}
        values: 1x120
    alert_rule_test:
      - {alertname: OpenNebulaStartWarnings, eval_time: 61m}
      - alertname: OpenNebulaStartWarnings
        eval_time: 59m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, stage: ssh}
            exp_annotations:
              summary: The start of NAMESPACE/FULLNAME-0 has warned in the stage ssh
              description: >-
                For example another database than before, or a different key. The front-end continues. For the warning:
                "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".

  - name: a request that restores nothing is told
    interval: 1m
    input_series:
      - series: onepod_start_time_seconds{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 0x5
      - series: onepod_stage_notes{namespace="NAMESPACE", pod="FULLNAME-0", stage="restore"}
        values: 1x5
    alert_rule_test:
      - alertname: OpenNebulaStartWarnings
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, stage: restore}
            exp_annotations:
              summary: The start of NAMESPACE/FULLNAME-0 has warned in the stage restore
              description: >-
                For example another database than before, or a different key. The front-end continues. For the warning:
                "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".

  - name: a service that keeps failing is told once, an essential one by the pod's readiness
    interval: 30s
    input_series:
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", service="fireedge", state="starting"}
        values: 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", service="fireedge", state="backoff"}
        values: 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", service="fireedge", state="ready"}
        values: 0x30
      - series: onepod_service_restarts_total{namespace="NAMESPACE", pod="FULLNAME-0", service="fireedge"}
        values: 0+1x30
      - series: onepod_service_essential{namespace="NAMESPACE", pod="FULLNAME-0", service="fireedge"}
        values: 0x30
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", service="oned", state="unready"}
        values: 1x30
      - series: onepod_service_essential{namespace="NAMESPACE", pod="FULLNAME-0", service="oned"}
        values: 1x30
    alert_rule_test:
      - {alertname: OpenNebulaServiceNotReady, eval_time: 9m}
      - {alertname: OpenNebulaServiceRestarts, eval_time: 12m}
      - alertname: OpenNebulaServiceNotReady
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, service: fireedge}
            exp_annotations:
              summary: fireedge in NAMESPACE/FULLNAME-0 is not ready
              description: >-
                It has not been ready for ten minutes; the other services are not affected. For its last log lines: "kubectl -n NAMESPACE exec FULLNAME-0
                -c opennebula -- onepod logs fireedge".

  - name: a service that comes back and ends again, and the tasks after it
    interval: 1m
    input_series:
      - series: onepod_service_restarts_total{namespace="NAMESPACE", pod="FULLNAME-0", service="oned"}
        values: 0x10 1 1 2 2 3 3 4 4 5 5x10
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", service="oned", state="ready"}
        values: 1x10 1 0 1 0 1 0 1 0 1 1x10
      - series: onepod_service_restarts_total{namespace="NAMESPACE", pod="FULLNAME-0", service="credentials"}
        values: 0x10 1 1 2 2 3 3 4 4 5 5x10
    alert_rule_test:
      - {alertname: OpenNebulaServiceRestarts, eval_time: 14m}
      - alertname: OpenNebulaServiceRestarts
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, service: oned}
            exp_annotations:
              summary: oned in NAMESPACE/FULLNAME-0 restarts repeatedly
              description: >-
                It was started 4 times within half an hour. For the exit code: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod
                status".
      - alertname: OpenNebulaServiceRestarts
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, service: oned}
            exp_annotations:
              summary: oned in NAMESPACE/FULLNAME-0 restarts repeatedly
              description: >-
                It was started 5 times within half an hour. For the exit code: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod
                status".

  - name: passwords that do not fit
    interval: 30s
    input_series:
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", service="credentials", state="running"}
        values: 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0
      - series: onepod_service_state{namespace="NAMESPACE", pod="FULLNAME-0", service="credentials", state="backoff"}
        values: 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1
    alert_rule_test:
      - {alertname: OpenNebulaCredentialsNotReconciled, eval_time: 4m}
      - {alertname: OpenNebulaServiceNotReady, eval_time: 8m}
      - alertname: OpenNebulaCredentialsNotReconciled
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The passwords of NAMESPACE/FULLNAME-0 differ from those in OpenNebula
              description: >-
                The passwords in the Secret, on the volume and in the database differ, so the web interface and other services do not start. For the details: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod logs onepod".

  - name: a slow API, only while it is ready
    interval: 1m
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x40 0x20
      - series: onepod_probe_seconds_bucket{namespace="NAMESPACE", pod="FULLNAME-0", service="oned", le="0.025"}
        values: 0+6x60
      - series: onepod_probe_seconds_bucket{namespace="NAMESPACE", pod="FULLNAME-0", service="oned", le="0.25"}
        values: 0+12x60
      - series: onepod_probe_seconds_bucket{namespace="NAMESPACE", pod="FULLNAME-0", service="oned", le="3.0"}
        values: 0+15x60
      - series: onepod_probe_seconds_bucket{namespace="NAMESPACE", pod="FULLNAME-0", service="oned", le="+Inf"}
        values: 0+15x60
    alert_rule_test:
      - {alertname: OpenNebulaApiSlow, eval_time: 14m}
      - {alertname: OpenNebulaApiSlow, eval_time: 42m}
      - alertname: OpenNebulaApiSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: OpenNebula's API in NAMESPACE/FULLNAME-0 responds slowly
              description: >-
                One call in ten takes longer than 1.625s. Check the CPU time of oned, and the database: "kubectl -n NAMESPACE
                exec FULLNAME-0 -c opennebula -- onepod status".

  - name: log lines that are lost all the time
    interval: 1m
    input_series:
      - series: onepod_log_lines_dropped_total{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 0+10x60
    alert_rule_test:
      - {alertname: OpenNebulaLogLinesDropped, eval_time: 14m}
      - alertname: OpenNebulaLogLinesDropped
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: NAMESPACE/FULLNAME-0 loses log lines
              description: >-
                150 lines within 15 minutes: the container runtime does not read them fast enough. Find the node with "kubectl -n
                NAMESPACE get pod FULLNAME-0 -o wide", and the service that logs most with sum by (service) (rate(onepod_log_records_total[5m])).

  - name: the volume of the logs is full for ten minutes
    interval: 1m
    input_series:
      - series: onepod_volume_state{namespace="NAMESPACE", pod="FULLNAME-0", path="/var/log/one", state="full"}
        values: 1x10 0x5
      - series: onepod_volume_state{namespace="NAMESPACE", pod="FULLNAME-0", path="/var/lib/one", state="ok"}
        values: 1x15
    alert_rule_test:
      - {alertname: OpenNebulaPodVolumeFull, eval_time: 4m}
      - {alertname: OpenNebulaPodVolumeFull, eval_time: 13m}
      - alertname: OpenNebulaPodVolumeFull
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: A volume of NAMESPACE/FULLNAME-0 is full
              description: >-
                Virtual machines cannot start or move, or images, uploads or log lines are lost. For the volume:
                "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".

  - name: a backup that does not succeed
    interval: 5m
    input_series:
      - series: onepod_backup_due_timestamp_seconds{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 3600x72 108000x12
    alert_rule_test:
      - {alertname: OpenNebulaBackupOverdue, eval_time: 4h}
      - alertname: OpenNebulaBackupOverdue
        eval_time: 5h
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The backup of NAMESPACE/FULLNAME-0 is overdue
              description: >-
                It should have succeeded 4h 0m 0s ago. For the reason: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".
      - {alertname: OpenNebulaBackupOverdue, eval_time: 7h}

  # The time begins at 0, so 15 days ago is a negative number.
  - name: a repository that nobody checks, and a drill that has failed
    interval: 1m
    input_series:
      - series: onepod_backup_last_check_timestamp_seconds{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: -1296000x30
      - series: onepod_backup_last_drill_timestamp_seconds{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: -1296000x30
      - series: onepod_backup_drill_passed{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x10 0x20
    alert_rule_test:
      - {alertname: OpenNebulaBackupNotChecked, eval_time: 10m}
      - alertname: OpenNebulaBackupNotChecked
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The backups of NAMESPACE/FULLNAME-0 were not checked for two weeks
              description: >-
                The last successful check of the repository was 15d 0h 20m 0s ago: backups in it may be damaged. For the reason: "kubectl -n
                NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".
      - {alertname: OpenNebulaBackupNotDrilled, eval_time: 10m}
      - alertname: OpenNebulaBackupNotDrilled
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: No backup of NAMESPACE/FULLNAME-0 was restored on trial for two weeks
              description: >-
                No drill has given a result for 15d 0h 20m 0s. For the CronJob: "kubectl -n NAMESPACE get cronjobs,jobs,pods".
      - {alertname: OpenNebulaBackupDrillFailed, eval_time: 10m}
      - alertname: OpenNebulaBackupDrillFailed
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The last backup of NAMESPACE/FULLNAME-0 could not be restored on trial
              description: >-
                If the database were lost now, the backup might be of no use. For the reason: "kubectl -n NAMESPACE exec FULLNAME-0 -c
                opennebula -- onepod status".

  - name: metrics that have never existed
    interval: 1m
    input_series:
      - series: onepod_backup_configured_timestamp_seconds{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: -1296000x40
      - series: kube_pod_info{namespace="NAMESPACE", pod="FULLNAME-0", node="a"}
        values: 1x40
    alert_rule_test:
      - alertname: OpenNebulaBackupNotDrilled
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: No backup of NAMESPACE/FULLNAME-0 was restored on trial for two weeks
              description: >-
                No drill has given a result for 15d 0h 20m 0s. For the CronJob: "kubectl -n NAMESPACE get cronjobs,jobs,pods".
      - {alertname: OpenNebulaDatabaseMetricsMissing, eval_time: 10m}
      - alertname: OpenNebulaDatabaseMetricsMissing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE}
            exp_annotations:
              summary: Prometheus has no metrics of the database server in NAMESPACE
              description: The alerts about the database cannot fire. Check "kubectl -n NAMESPACE get pods,podmonitors".
      - {alertname: OpenNebulaClusterMetricsMissing, eval_time: 20m}
      - alertname: OpenNebulaClusterMetricsMissing
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE}
            exp_annotations:
              summary: Prometheus has no metrics of the kubelet or of kube-state-metrics for OpenNebula in NAMESPACE
              description: >-
                The alerts about full volumes need the kubelet's metrics, and the alert about lost nodes needs kube-state-metrics. For the
                volumes' classes: "kubectl -n NAMESPACE get pvc".

  - name: a nightly run that failed is told until the next night
    interval: 5m
    input_series:
      - series: onepod_timer_runs_total{namespace="NAMESPACE", pod="FULLNAME-0", timer="showback"}
        values: 0x11 1x288 2x60
      - series: onepod_timer_failures_total{namespace="NAMESPACE", pod="FULLNAME-0", timer="showback"}
        values: 0x11 1x288 1x60
    alert_rule_test:
      - {alertname: OpenNebulaTimerFails, eval_time: 50m}
      - {alertname: OpenNebulaTimerFails, eval_time: 26h}
      - alertname: OpenNebulaTimerFails
        eval_time: 20h
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, timer: showback}
            exp_annotations:
              summary: The timer showback in NAMESPACE/FULLNAME-0 fails
              description: >-
                More than half of its runs have failed. For its log: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod
                logs showback".

  - name: a database without a lock while the front-end works
    interval: 30s
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 0x40 1x60
      - series: onepod_database_lock_held{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 0x100
    alert_rule_test:
      - {alertname: OpenNebulaDatabaseUnprotected, eval_time: 19m}
      - {alertname: OpenNebulaDatabaseUnprotected, eval_time: 29m}
      - alertname: OpenNebulaDatabaseUnprotected
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: A second front-end could write to the database of NAMESPACE/FULLNAME-0
              description: >-
                The front-end has no lease on its database, and two front-ends on one database destroy it. For the reason: "kubectl -n
                NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".

  - name: operations are interrupted by a start, and one is left; two monitors
    interval: 1m
    input_series:
      - series: onepod_interrupted_operations{namespace="NAMESPACE", pod="FULLNAME-0", object="VM", job="service"}
        values: 0x9 4x9 1x40 0x20
      - series: onepod_interrupted_operations{namespace="NAMESPACE", pod="FULLNAME-0", object="VM", job="pod"}
        values: 0x9 4x9 1x40 0x20
      - series: onepod_interrupted_operations{namespace="NAMESPACE", pod="FULLNAME-0", object="image", job="service"}
        values: 0x9 1x50 0x20
    alert_rule_test:
      - {alertname: OpenNebulaOperationsInterrupted, eval_time: 20m}
      - alertname: OpenNebulaOperationsInterrupted
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Operations in the cloud NAMESPACE/FULLNAME-0 were interrupted when OpenNebula ended
              description: >-
                2 virtual machines or images wait for drivers that are gone. For the commands that continue them: "kubectl -n NAMESPACE
                exec FULLNAME-0 -c opennebula -- onepod recover".
      - {alertname: OpenNebulaOperationsInterrupted, eval_time: 65m}

  - name: a host is fenced and returns
    interval: 1m
    input_series:
      - series: onepod_host_fencing{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="3", state="fenced"}
        values: _x5 1x10 stale
    alert_rule_test:
      - {alertname: OpenNebulaHostFencing, eval_time: 4m}
      - alertname: OpenNebulaHostFencing
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, one_host_id: "3", state: fenced}
            exp_annotations:
              summary: Host 3 of the cloud NAMESPACE/FULLNAME-0 does not answer, and is fenced
              description: >-
                For the reason and its guests: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".
      - {alertname: OpenNebulaHostFencing, eval_time: 20m}

  - name: a restore waits for a silent manager, and stands back when that one answers
    interval: 1m
    input_series:
      - series: onepod_other_front_ends{namespace="NAMESPACE", pod="FULLNAME-0", role="awaited"}
        values: 1x2 0x17
      - series: onepod_other_front_ends{namespace="NAMESPACE", pod="FULLNAME-0", role="manager"}
        values: 0x2 1x7 0x9
    alert_rule_test:
      - {alertname: OpenNebulaOtherFrontEnd, eval_time: 2m}
      - alertname: OpenNebulaOtherFrontEnd
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, role: manager}
            exp_annotations:
              summary: Another installation is the manager on hosts of the cloud NAMESPACE/FULLNAME-0
              description: >-
                For its name and the hosts: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".
      - {alertname: OpenNebulaOtherFrontEnd, eval_time: 15m}

  - name: a download fails and is repeated, then the zone is quiesced
    interval: 1m
    input_series:
      - series: onepod_declared_state{namespace="NAMESPACE", pod="FULLNAME-0", state="pending"}
        values: 1x19 0x40
      - series: onepod_declared_state{namespace="NAMESPACE", pod="FULLNAME-0", state="failed"}
        values: 0x19 1x19 0x20
      - series: onepod_declared_state{namespace="NAMESPACE", pod="FULLNAME-0", state="paused"}
        values: 0x39 1x20
    alert_rule_test:
      - {alertname: OpenNebulaNotAsDeclared, eval_time: 29m}
      - alertname: OpenNebulaNotAsDeclared
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Objects in the cloud NAMESPACE/FULLNAME-0 are not as its values declare them
              description: >-
                A change has failed, or somebody has changed an object by hand. For the objects and the reasons: "kubectl -n NAMESPACE
                exec FULLNAME-0 -c opennebula -- onepod status".
      - {alertname: OpenNebulaNotAsDeclared, eval_time: 45m}

  - name: quiesced for an upgrade, and later forgotten
    interval: 1m
    input_series:
      - series: onepod_quiesced{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x9 0x9 1x20 0x5
    alert_rule_test:
      - {alertname: OpenNebulaQuiesced, eval_time: 9m}
      - {alertname: OpenNebulaQuiesced, eval_time: 34m}
      - alertname: OpenNebulaQuiesced
        eval_time: 36m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: OpenNebula in NAMESPACE/FULLNAME-0 refuses changes
              description: >-
                It was quiesced more than 15 minutes ago. To accept changes again: "kubectl -n NAMESPACE exec
                FULLNAME-0 -c opennebula -- onepod resume".
      - {alertname: OpenNebulaQuiesced, eval_time: 43m}

  - name: one of three servers with Raft has lost changes, until it is seeded again
    interval: 1m
    input_series:
      - series: onepod_raft_skipped_records{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 0x9 3x30 0x20
    alert_rule_test:
      - {alertname: OpenNebulaRaftDiverged, eval_time: 8m}
      - alertname: OpenNebulaRaftDiverged
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The database of NAMESPACE/FULLNAME-0 differs from those of the other servers
              description: >-
                3 changes that OpenNebula has confirmed are missing in it, and never come. For the servers: "kubectl -n NAMESPACE exec
                FULLNAME-0 -c opennebula -- onezone show 0".
      - {alertname: OpenNebulaRaftDiverged, eval_time: 45m}

  - name: a zone cannot be asked, has diverged when it answers again, and is synchronized
    interval: 1m
    input_series:
      - series: onepod_zone_state{namespace="NAMESPACE", pod="FULLNAME-0", zone="b", state="in-sync"}
        values: 1x9 0x19 1x10
      - series: onepod_zone_state{namespace="NAMESPACE", pod="FULLNAME-0", zone="b", state="unknown"}
        values: 0x9 1x5 0x24
      - series: onepod_zone_state{namespace="NAMESPACE", pod="FULLNAME-0", zone="b", state="diverged"}
        values: 0x15 1x13 0x10
    alert_rule_test:
      - {alertname: OpenNebulaZoneNotInSync, eval_time: 19m}
      - alertname: OpenNebulaZoneNotInSync
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, zone: b}
            exp_annotations:
              summary: Zone b is not in sync with the master of its federation
              description: >-
                For 10 minutes, the zone has diverged, could not be compared, or has been more than a minute behind. For the reason:
                "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".
      - {alertname: OpenNebulaZoneNotInSync, eval_time: 31m}

  - name: one zone stays far behind, one is always a little behind, and one is away for five minutes
    interval: 1m
    input_series:
      - series: onepod_zone_state{namespace="NAMESPACE", pod="FULLNAME-0", zone="b", state="behind"}
        values: 1x30
      - series: onepod_zone_lag_seconds{namespace="NAMESPACE", pod="FULLNAME-0", zone="b"}
        values: 0+60x30
      - series: onepod_zone_state{namespace="NAMESPACE", pod="FULLNAME-0", zone="c", state="behind"}
        values: 1x30
      - series: onepod_zone_lag_seconds{namespace="NAMESPACE", pod="FULLNAME-0", zone="c"}
        values: 60x30
      - series: onepod_zone_state{namespace="NAMESPACE", pod="FULLNAME-0", zone="d", state="unknown"}
        values: 0x8 1x4 0x16
    alert_rule_test:
      - {alertname: OpenNebulaZoneNotInSync, eval_time: 11m}
      - alertname: OpenNebulaZoneNotInSync
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, zone: b}
            exp_annotations:
              summary: Zone b is not in sync with the master of its federation
              description: >-
                For 10 minutes, the zone has diverged, could not be compared, or has been more than a minute behind. For the reason:
                "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".

  - name: volumes, and those of others
    interval: 1m
    input_series:
      - series: kubelet_volume_stats_available_bytes{namespace="NAMESPACE", persistentvolumeclaim="CLAIMS", node="a"}
        values: 20x10 9x30 2x20
      - series: kubelet_volume_stats_capacity_bytes{namespace="NAMESPACE", persistentvolumeclaim="CLAIMS", node="a"}
        values: 100x60
      - series: kubelet_volume_stats_inodes_free{namespace="NAMESPACE", persistentvolumeclaim="CLAIMS", node="a"}
        values: 0x60
      - series: kubelet_volume_stats_inodes{namespace="NAMESPACE", persistentvolumeclaim="CLAIMS", node="a"}
        values: 0x60
      - series: kubelet_volume_stats_available_bytes{namespace="NAMESPACE", persistentvolumeclaim="other", node="a"}
        values: 0x60
      - series: kubelet_volume_stats_capacity_bytes{namespace="NAMESPACE", persistentvolumeclaim="other", node="a"}
        values: 100x60
    alert_rule_test:
      - {alertname: OpenNebulaVolumeNearlyFull, eval_time: 24m}
      - {alertname: OpenNebulaVolumeFull, eval_time: 40m}
      - {alertname: OpenNebulaVolumeFull, eval_time: 45m}
      - alertname: OpenNebulaVolumeNearlyFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, persistentvolumeclaim: CLAIMS}
            exp_annotations:
              summary: The volume NAMESPACE/CLAIMS is nearly full
              description: >-
                9% of its space is left. Increase its size (persistence.size, mariadb.persistence.size), or remove images and old dumps.
      - alertname: OpenNebulaVolumeFull
        eval_time: 50m
        exp_alerts: &full
          - exp_labels: {severity: critical, namespace: NAMESPACE, persistentvolumeclaim: CLAIMS}
            exp_annotations:
              summary: The volume NAMESPACE/CLAIMS is full
              description: >-
                2% of its space or files is left. OpenNebula fails when the volume is full. Increase its size now (persistence.size, mariadb.persistence.size), or remove images and old dumps.

  - name: a volume without room for one more file
    interval: 1m
    input_series:
      - series: kubelet_volume_stats_available_bytes{namespace="NAMESPACE", persistentvolumeclaim="CLAIMS"}
        values: 60x20
      - series: kubelet_volume_stats_capacity_bytes{namespace="NAMESPACE", persistentvolumeclaim="CLAIMS"}
        values: 100x20
      - series: kubelet_volume_stats_inodes_free{namespace="NAMESPACE", persistentvolumeclaim="CLAIMS"}
        values: 2x20
      - series: kubelet_volume_stats_inodes{namespace="NAMESPACE", persistentvolumeclaim="CLAIMS"}
        values: 100x20
    alert_rule_test:
      - {alertname: OpenNebulaVolumeNearlyFull, eval_time: 18m}
      - {alertname: OpenNebulaVolumeFull, eval_time: 10m, exp_alerts: *full}

  - name: the database's exporter
    interval: 1m
    input_series:
      - series: mysql_up{namespace="NAMESPACE", pod="DATABASE-0"}
        values: 1x10 0x20
      - series: mysql_global_status_threads_connected{namespace="NAMESPACE", pod="DATABASE-0"}
        values: 42x5 190x25
      - series: mysql_global_variables_max_connections{namespace="NAMESPACE", pod="DATABASE-0"}
        values: 200x30
    alert_rule_test:
      - {alertname: OpenNebulaDatabaseDown, eval_time: 14m}
      - {alertname: OpenNebulaDatabaseConnectionsNearLimit, eval_time: 10m}
      - alertname: OpenNebulaDatabaseDown
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: DATABASE-0}
            exp_annotations:
              summary: The database server NAMESPACE/DATABASE-0 accepts no logins
              description: >-
                OpenNebula does not work without it; virtual machines keep running. Check "kubectl -n NAMESPACE logs DATABASE-0 -c mariadb
                --tail 50".
      - alertname: OpenNebulaDatabaseConnectionsNearLimit
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: DATABASE-0}
            exp_annotations:
              summary: The database server NAMESPACE/DATABASE-0 has almost no free connections
              description: >-
                95% of its connections are in use. Raise mariadb.options.max-connections, or lower config.oned.DB/CONNECTIONS.

  - name: a node that is rebooted, and one that is lost
    interval: 30s
    input_series:
      - series: kube_pod_info{namespace="NAMESPACE", pod="FULLNAME-0", node="worker-1", uid="1"}
        values: 1x60
      - series: kube_pod_info{namespace="NAMESPACE", pod="DATABASE-0", node="worker-2", uid="2"}
        values: 1x60
      - series: kube_pod_info{namespace="NAMESPACE", pod="other-0", node="worker-2", uid="3"}
        values: 1x60
      - series: kube_node_status_condition{node="worker-1", condition="Ready", status="true"}
        values: 1x10 0x4 1x45
      - series: kube_node_status_condition{node="worker-1", condition="Ready", status="unknown"}
        values: 0x10 1x4 0x45
      - series: kube_node_status_condition{node="worker-1", condition="Ready", status="false"}
        values: 0x60
      - series: kube_node_status_condition{node="worker-2", condition="Ready", status="unknown"}
        values: 0x20 1x39
      - series: kube_node_status_condition{node="worker-2", condition="MemoryPressure", status="false"}
        values: 1x60
    alert_rule_test:
      - {alertname: OpenNebulaPodOnLostNode, eval_time: 8m}
      - {alertname: OpenNebulaPodOnLostNode, eval_time: 13m}
      - alertname: OpenNebulaPodOnLostNode
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: DATABASE-0, node: worker-2}
            exp_annotations:
              summary: NAMESPACE/DATABASE-0 is on the lost node worker-2
              description: >-
                Kubernetes does not start it on another node automatically. Power off worker-2 , then run "kubectl taint nodes worker-2
                node.kubernetes.io/out-of-service=nodeshutdown:NoExecute".

  - name: a cloud at work has no alerts, also after a restart of the front-end
    interval: 1m
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x60 0x2 1x100
      - series: onepod_pool_success{namespace="NAMESPACE", pod="FULLNAME-0", pool="vms"}
        values: 1x60 stale _x2 1x100
      - series: opennebula_host_total{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 2x60 stale _x2 2x100
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 2x60 stale _x2 2x100
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1"}
        values: 4x60 stale _x2 8x100
      - series: opennebula_host_vms{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 5x60 stale _x2 5x100
      - series: opennebula_host_mem_usage_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 80x60 stale _x2 80x100
      - series: opennebula_host_mem_maximum_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 100x60 stale _x2 100x100
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1"}
        values: 1x60 stale _x2 1x100
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2"}
        values: 3x60 stale _x2 69x100
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="3"}
        values: 0x60 stale _x2 0x100
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="3"}
        values: 8x60 stale _x2 8x100
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="4"}
        values: 2x60 stale _x2 2x100
      - series: opennebula_datastore_free_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="0", one_datastore_name="system", one_datastore_type="SYSTEM"}
        values: 0x162
      - series: opennebula_datastore_total_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="0", one_datastore_name="system", one_datastore_type="SYSTEM"}
        values: 0x162
      - series: opennebula_vnet_free_lease_ratio{namespace="NAMESPACE", pod="FULLNAME-0", vnet_id="7", vnet_name="reserved", ar_id="0"}
        values: 0.25x60 stale _x2 0x100
    alert_rule_test:
      - {alertname: OpenNebulaHostDown, eval_time: 70m}
      - {alertname: OpenNebulaIdleHostDown, eval_time: 2h}
      - {alertname: OpenNebulaNoHostAvailable, eval_time: 75m}
      - {alertname: OpenNebulaCapacityNearlyAllocated, eval_time: 150m}
      - {alertname: OpenNebulaVmsFailed, eval_time: 2h}
      - {alertname: OpenNebulaVmsStuck, eval_time: 80m}
      - {alertname: OpenNebulaVmsStuck, eval_time: 150m}
      - {alertname: OpenNebulaVmsPending, eval_time: 2h}
      - {alertname: OpenNebulaDatastoreNearlyFull, eval_time: 2h}
      - {alertname: OpenNebulaDatastoreFull, eval_time: 2h}
      - {alertname: OpenNebulaNetworkNearlyFull, eval_time: 150m}
      - {alertname: OpenNebulaCloudMetricsMissing, eval_time: 63m}
      - {alertname: OpenNebulaCloudMetricsMissing, eval_time: 80m}

  - name: 'a host with virtual machines dies: one alert, with two monitors, that survives a restart of the front-end'
    interval: 1m
    input_series:
      - series: opennebula_host_total{namespace="NAMESPACE", pod="FULLNAME-0", job="service"}
        values: 2x60
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0", job="service"}
        values: 2x60
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1", job="service"}
        values: 2x9 3x20 stale _x1 3x30
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1", job="pod"}
        values: 2x9 3x20 stale _x1 3x30
      - series: opennebula_host_vms{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1", job="service"}
        values: 2x30 stale _x1 2x30
      - series: opennebula_host_vms{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1", job="pod"}
        values: 2x30 stale _x1 2x30
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1"}
        values: 3x9 16x50
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2"}
        values: 3x9 16x50
    alert_rule_test:
      - {alertname: OpenNebulaHostDown, eval_time: 13m}
      - alertname: OpenNebulaHostDown
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-0, one_host_id: "1"}
            exp_annotations:
              summary: Host 1 of the cloud NAMESPACE/FULLNAME-0 is down
              description: >-
                Its 2 virtual machines may be down too. For the reason: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onehost
                show 1".
      - alertname: OpenNebulaHostDown
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-0, one_host_id: "1"}
            exp_annotations:
              summary: Host 1 of the cloud NAMESPACE/FULLNAME-0 is down
              description: >-
                Its 2 virtual machines may be down too. For the reason: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onehost
                show 1".
      - {alertname: OpenNebulaIdleHostDown, eval_time: 50m}
      - {alertname: OpenNebulaNoHostAvailable, eval_time: 50m}
      - {alertname: OpenNebulaVmsFailed, eval_time: 50m}
      - {alertname: OpenNebulaVmsStuck, eval_time: 50m}

  - name: the last host dies after its virtual machines were moved
    interval: 1m
    input_series:
      - series: opennebula_host_total{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 2x60
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 4x60
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1"}
        values: 2x9 3x50
      - series: opennebula_host_vms{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1"}
        values: 2x9 0x50
    alert_rule_test:
      - {alertname: OpenNebulaHostDown, eval_time: 50m}
      - {alertname: OpenNebulaNoHostAvailable, eval_time: 18m}
      - {alertname: OpenNebulaIdleHostDown, eval_time: 24m}
      - alertname: OpenNebulaNoHostAvailable
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: No host of the cloud NAMESPACE/FULLNAME-0 can run virtual machines
              description: >-
                All 2 hosts are in error, disabled or offline. For their states: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula
                -- onehost list".
      - alertname: OpenNebulaIdleHostDown
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, one_host_id: "1"}
            exp_annotations:
              summary: Host 1 of the cloud NAMESPACE/FULLNAME-0 is down, without virtual machines
              description: >-
                Its capacity is missing. For the reason: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onehost show 1".

  - name: the free processors of a disabled host do not count
    interval: 1m
    input_series:
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 2x200
      - series: opennebula_host_state{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1"}
        values: 2x20 4x180
      - series: opennebula_host_mem_usage_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 50x200
      - series: opennebula_host_mem_maximum_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 100x200
      - series: opennebula_host_mem_usage_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1"}
        values: 0x200
      - series: opennebula_host_mem_maximum_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1"}
        values: 100x200
      - series: opennebula_host_cpu_usage_ratio{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 760x200
      - series: opennebula_host_cpu_maximum_ratio{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="0"}
        values: 800x200
      - series: opennebula_host_cpu_usage_ratio{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1"}
        values: 0x200
      - series: opennebula_host_cpu_maximum_ratio{namespace="NAMESPACE", pod="FULLNAME-0", one_host_id="1"}
        values: 800x200
    alert_rule_test:
      - {alertname: OpenNebulaCapacityNearlyAllocated, eval_time: 75m}
      - alertname: OpenNebulaCapacityNearlyAllocated
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The hosts of the cloud NAMESPACE/FULLNAME-0 are nearly full
              description: >-
                95% of their memory or processors are allocated, so new virtual machines may stay pending. For each host: "kubectl -n
                NAMESPACE exec FULLNAME-0 -c opennebula -- onehost list".

  - name: failed virtual machines cause one alert with their number
    interval: 1m
    input_series:
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1"}
        values: 3x9 36x50
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2"}
        values: 43x9 44x50
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="3"}
        values: 60x9 61x50
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="4"}
        values: 10x9 11x50
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="5"}
        values: 45x59
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="4"}
        values: 0x59
    alert_rule_test:
      - {alertname: OpenNebulaVmsFailed, eval_time: 18m}
      - alertname: OpenNebulaVmsFailed
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Virtual machines of the cloud NAMESPACE/FULLNAME-0 have failed
              description: >-
                4 wait for "onevm recover". To list them: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onevm list --filter
                STAT=fail".
      - {alertname: OpenNebulaVmsStuck, eval_time: 55m}

  - name: many virtual machines, of which each boots quickly, are not one that is stuck
    interval: 1m
    input_series:
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="0"}
        values: 1x9 3x20
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1"}
        values: _x8 1x9 3x20
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2"}
        values: _x16 1x9 3x20
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="3"}
        values: _x24 1x9 3x20
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="4"}
        values: _x32 1x9 3x20
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="5"}
        values: _x40 1x9 3x20
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="0"}
        values: 2x9 3x20
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1"}
        values: _x8 2x9 3x20
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2"}
        values: _x16 2x9 3x20
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="3"}
        values: _x24 2x9 3x20
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="4"}
        values: _x32 2x9 3x20
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="5"}
        values: _x40 2x9 3x20
    alert_rule_test:
      - {alertname: OpenNebulaVmsPending, eval_time: 30m}
      - {alertname: OpenNebulaVmsStuck, eval_time: 30m}
      - {alertname: OpenNebulaVmsPending, eval_time: 45m}
      - {alertname: OpenNebulaVmsStuck, eval_time: 45m}

  - name: virtual machines that wait for a host or for their boot, also with a restart of the front-end in between
    interval: 1m
    input_series:
      - series: opennebula_vm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1"}
        values: 1x8 stale _x1 1x30
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2"}
        values: 2x8 stale _x1 2x30
    alert_rule_test:
      - {alertname: OpenNebulaVmsPending, eval_time: 12m}
      - {alertname: OpenNebulaVmsStuck, eval_time: 12m}
      - alertname: OpenNebulaVmsPending
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Virtual machines of the cloud NAMESPACE/FULLNAME-0 do not get a host
              description: >-
                1 have been pending for 15 minutes. To list them: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onevm list
                --filter STAT=pend"; "onevm show" has the scheduler's reason.
      - alertname: OpenNebulaVmsStuck
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Operations of virtual machines in the cloud NAMESPACE/FULLNAME-0 do not end
              description: >-
                1 have been booting, stopping or changing for 15 minutes, or copying for 6 hours. A front-end that was killed leaves
                them so. To find them: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onevm list".

  - name: datastores fill up; those for files share the volume of the images, and a full one for backups stops no virtual machine
    interval: 1m
    input_series:
      - series: opennebula_datastore_free_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="1", one_datastore_name="default", one_datastore_type="IMAGE"}
        values: 30x9 8x50 2x50
      - series: opennebula_datastore_total_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="1", one_datastore_name="default", one_datastore_type="IMAGE"}
        values: 100x109
      - series: opennebula_datastore_free_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="2", one_datastore_name="files", one_datastore_type="FILE"}
        values: 30x9 8x50 2x50
      - series: opennebula_datastore_total_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="2", one_datastore_name="files", one_datastore_type="FILE"}
        values: 100x109
      - series: opennebula_datastore_free_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="100", one_datastore_name="backups", one_datastore_type="BACKUP"}
        values: 1x109
      - series: opennebula_datastore_total_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="100", one_datastore_name="backups", one_datastore_type="BACKUP"}
        values: 100x109
      - series: opennebula_datastore_free_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="0", one_datastore_name="system", one_datastore_type="SYSTEM"}
        values: 0x109
      - series: opennebula_datastore_total_bytes{namespace="NAMESPACE", pod="FULLNAME-0", one_datastore_id="0", one_datastore_name="system", one_datastore_type="SYSTEM"}
        values: 0x109
    alert_rule_test:
      - {alertname: OpenNebulaDatastoreNearlyFull, eval_time: 10m}
      - alertname: OpenNebulaDatastoreNearlyFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, one_datastore_id: "1", one_datastore_name: default}
            exp_annotations:
              summary: Datastore default of the cloud NAMESPACE/FULLNAME-0 is nearly full
              description: >-
                8% of its space is left. For its images: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- oneimage list --filter
                DATASTORE=default".
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, one_datastore_id: "100", one_datastore_name: backups}
            exp_annotations:
              summary: Datastore backups of the cloud NAMESPACE/FULLNAME-0 is nearly full
              description: >-
                1% of its space is left. For its images: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- oneimage list --filter
                DATASTORE=backups".
      - {alertname: OpenNebulaDatastoreFull, eval_time: 55m}
      - alertname: OpenNebulaDatastoreFull
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: NAMESPACE, pod: FULLNAME-0, one_datastore_id: "1", one_datastore_name: default}
            exp_annotations:
              summary: Datastore default of the cloud NAMESPACE/FULLNAME-0 is full
              description: >-
                2% of its space is left. Virtual machines with disks in it stop when they write. For its driver and path: "kubectl -n
                NAMESPACE exec FULLNAME-0 -c opennebula -- onedatastore show 1".

  - name: a network loses its last addresses; another has a second range, and a third is a reservation of one address
    interval: 1m
    input_series:
      - series: opennebula_vnet_free_lease_ratio{namespace="NAMESPACE", pod="FULLNAME-0", vnet_id="1", vnet_name="public", ar_id="0"}
        values: 0.2x9 0.05x50 0x100
      - series: opennebula_vnet_free_lease_ratio{namespace="NAMESPACE", pod="FULLNAME-0", vnet_id="2", vnet_name="private", ar_id="0"}
        values: 0.05x159
      - series: opennebula_vnet_free_lease_ratio{namespace="NAMESPACE", pod="FULLNAME-0", vnet_id="2", vnet_name="private", ar_id="1"}
        values: 0.9x159
      - series: opennebula_vnet_free_lease_ratio{namespace="NAMESPACE", pod="FULLNAME-0", vnet_id="3", vnet_name="reserved", ar_id="0"}
        values: 1x9 0x150
    alert_rule_test:
      - {alertname: OpenNebulaNetworkNearlyFull, eval_time: 20m}
      - alertname: OpenNebulaNetworkNearlyFull
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, vnet_id: "1", vnet_name: public}
            exp_annotations:
              summary: The network public of the cloud NAMESPACE/FULLNAME-0 has almost no free addresses
              description: >-
                5% are free. Without an address no virtual machine can be created in it. For its leases: "kubectl -n NAMESPACE exec
                FULLNAME-0 -c opennebula -- onevnet show 1".
      - alertname: OpenNebulaNetworkNearlyFull
        eval_time: 150m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0, vnet_id: "1", vnet_name: public}
            exp_annotations:
              summary: The network public of the cloud NAMESPACE/FULLNAME-0 has almost no free addresses
              description: >-
                0% are free. Without an address no virtual machine can be created in it. For its leases: "kubectl -n NAMESPACE exec
                FULLNAME-0 -c opennebula -- onevnet show 1".

  - name: a backup fails, and the next one succeeds
    interval: 1m
    input_series:
      - series: opennebula_vm_backup_last_status{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1", one_vm_name="a"}
        values: 1x9 0x50 1x50
      - series: opennebula_vm_backup_last_status{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2", one_vm_name="b"}
        values: 1x109
    alert_rule_test:
      - {alertname: OpenNebulaVmBackupsFailed, eval_time: 20m}
      - alertname: OpenNebulaVmBackupsFailed
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Backups of virtual machines in the cloud NAMESPACE/FULLNAME-0 have failed
              description: >-
                The last backup of 1 virtual machines failed. The metric opennebula_vm_backup_last_status names them. For the reason:
                "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onevm show ID".
      - {alertname: OpenNebulaVmBackupsFailed, eval_time: 70m}

  - name: a pool cannot be read
    interval: 1m
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x60
      - series: onepod_pool_success{namespace="NAMESPACE", pod="FULLNAME-0", pool="hosts"}
        values: 1x60
      - series: onepod_pool_success{namespace="NAMESPACE", pod="FULLNAME-0", pool="vms"}
        values: 1x9 0x50
    alert_rule_test:
      - {alertname: OpenNebulaCloudMetricsMissing, eval_time: 20m}
      - alertname: OpenNebulaCloudMetricsMissing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Metrics of the cloud NAMESPACE/FULLNAME-0 are missing
              description: >-
                Hosts, virtual machines, datastores or networks cannot be read, and have no alerts. For the reason: "kubectl -n
                NAMESPACE exec FULLNAME-0 -c opennebula -- onepod logs onepod".

  - name: the metrics of the cloud are not scraped
    interval: 1m
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x60
    alert_rule_test:
      - {alertname: OpenNebulaCloudMetricsMissing, eval_time: 10m}
      - alertname: OpenNebulaCloudMetricsMissing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Metrics of the cloud NAMESPACE/FULLNAME-0 are missing
              description: >-
                Hosts, virtual machines, datastores or networks cannot be read, and have no alerts. For the reason: "kubectl -n
                NAMESPACE exec FULLNAME-0 -c opennebula -- onepod logs onepod".

  - name: a front-end without its database has another alert
    interval: 1m
    input_series:
      - series: onepod_ready{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 1x9 0x50
      - series: onepod_pool_success{namespace="NAMESPACE", pod="FULLNAME-0", pool="vms"}
        values: 1x9 0x50
    alert_rule_test:
      - {alertname: OpenNebulaCloudMetricsMissing, eval_time: 50m}
