# The chart's alerts in Prometheus' format; `promtool check rules` accepts the file. The template prometheusrule.yaml replaces the words in
# capitals:
#
#   NAMESPACE  the release's namespace
#   FULLNAME   the front-end's StatefulSet; its pods are FULLNAME-0 …
#   DATABASE   the StatefulSet of the mariadb dependency
#   CLAIMS     the names of the release's volumes, separated by |
#
# and adds the URL of the runbook, docs/runbooks/NAME.md. It omits groups that do not apply to the release.
#
# Expressions keep only labels that identify the object, so that an alert survives a new address of the pod, and two monitors of one
# pod do not cause two alerts.

groups:
  - name: opennebula
    rules:
      # A new pod is scraped within two minutes, even if its image is pulled first. Ten minutes exclude drained nodes and slow volumes.
      - alert: OpenNebulaAbsent
        expr: absent(up{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"} == 1)
        for: 10m
        labels:
          severity: critical
          namespace: NAMESPACE
        annotations:
          summary: No OpenNebula front-end responds in NAMESPACE
          description: >-
            Prometheus has not reached pod FULLNAME-0 in namespace NAMESPACE for ten minutes: it is not running, or not scraped. Check with "kubectl -n NAMESPACE get pod FULLNAME-0".

      # Five minutes without a ready moment, and then five more: a restart takes less than one, and an update with a volume that moves
      # to another node two or three. The look back also bridges the pauses between the starts of a container that keeps ending. Of several
      # front-ends one must be ready: if none is, each has its reason.
      - alert: OpenNebulaNotReady
        expr: |-
          max by (namespace, pod) (max_over_time(onepod_ready{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) == 0
          unless on (namespace) max by (namespace) (max_over_time(onepod_ready{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: OpenNebula in {{ $labels.namespace }}/{{ $labels.pod }} is not ready
          description: >-
            The API and the web interface are not available; virtual machines keep running. For the reasons: "kubectl -n {{ $labels.namespace }}
            exec {{ $labels.pod }} -c opennebula -- onepod probe ready".

      # A pod that was moved starts at zero, because it has another address.
      - alert: OpenNebulaPodRestarts
        expr: |-
          max by (namespace, pod) (changes(onepod_start_time_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[1h])) > 2
        labels:
          severity: warning
        annotations:
          summary: The front-end {{ $labels.namespace }}/{{ $labels.pod }} restarts repeatedly
          description: >-
            It was started {{ $value }} times within an hour. For the reason of the last restart, see "kubectl -n {{ $labels.namespace }}
            describe pod {{ $labels.pod }}" under Last State.

  - name: opennebula-start
    rules:
      # MariaDB's first start takes a minute. One of several front-ends waits for it in its first stage.
      - alert: OpenNebulaStartWaitsForDatabase
        expr: |-
          max by (namespace, pod) (onepod_phase{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", phase="preparing"}) == 1
          and on (namespace, pod) (
            onepod_stage_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage="remotes"}
            or on (namespace, pod) onepod_role{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", role="unavailable"} == 1
          )
          unless on (namespace, pod) onepod_stage_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage="database"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The front-end {{ $labels.namespace }}/{{ $labels.pod }} waits for its database
          description: >-
            It has been waiting for five minutes, and continues by itself. For the reason: "kubectl -n
            {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod probe ready".

      # A large database takes long, which is not critical.
      - alert: OpenNebulaMigrationRunsLong
        expr: |-
          max by (namespace, pod) (onepod_phase{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", phase="preparing"}) == 1
          and on (namespace, pod) onepod_stage_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage="render"}
          unless on (namespace, pod) onepod_stage_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage="migrate"}
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The front-end {{ $labels.namespace }}/{{ $labels.pod }} has been migrating its database for half an hour
          description: >-
            Do not stop the pod: it would restore the dump and start again. For the progress: "kubectl -n {{ $labels.namespace }}
            logs {{ $labels.pod }} -c opennebula --tail 50".

      # The other stages take seconds. The first one also waits while another pod uses the volume.
      - alert: OpenNebulaStartStuck
        expr: |-
          max by (namespace, pod) (onepod_phase{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", phase="preparing"}) == 1
          unless on (namespace, pod) (
            onepod_stage_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage="remotes"}
            unless on (namespace, pod) onepod_stage_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage="database"}
          )
          unless on (namespace, pod) (
            onepod_stage_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage="render"}
            unless on (namespace, pod) onepod_stage_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage="migrate"}
          )
          unless on (namespace, pod) onepod_role{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", role="unavailable"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The start of {{ $labels.namespace }}/{{ $labels.pod }} is stuck
          description: >-
            The front-end has been preparing its volume for five minutes. For the stage and the reason: "kubectl -n
            {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

      # For an hour after the start, because only the next start can resolve a warning. Warnings of the stages layout and remotes are usual.
      - alert: OpenNebulaStartWarnings
        expr: |-
          max by (namespace, pod, stage) (onepod_stage_notes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", stage=~"restore|database|migrate|credentials|ssh"}) > 0
          and on (namespace, pod) time() - onepod_start_time_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"} < 3600
        labels:
          severity: warning
        annotations:
          summary: The start of {{ $labels.namespace }}/{{ $labels.pod }} has warned in the stage {{ $labels.stage }}
          description: >-
            For example another database than before, or a different key. The front-end continues. For the warning: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

  - name: opennebula-services
    rules:
      # Within minutes the hosts report virtual machines that have started or stopped, and OpenNebula continues these.
      - alert: OpenNebulaOperationsInterrupted
        expr: |-
          sum by (namespace, pod) (max by (namespace, pod, object) (onepod_interrupted_operations{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"})) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Operations in the cloud {{ $labels.namespace }}/{{ $labels.pod }} were interrupted when OpenNebula ended
          description: >-
            {{ $value }} virtual machines or images wait for drivers that are gone. For the commands that continue them: "kubectl -n {{ $labels.namespace }}
            exec {{ $labels.pod }} -c opennebula -- onepod recover".

      # OpenNebulaHostDown follows if guests stay on the host.
      - alert: OpenNebulaHostFencing
        expr: |-
          max by (namespace, pod, one_host_id, state) (onepod_host_fencing{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: Host {{ $labels.one_host_id }} of the cloud {{ $labels.namespace }}/{{ $labels.pod }} does not answer, and is {{ $labels.state }}
          description: >-
            For the reason and its guests: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

      - alert: OpenNebulaOtherFrontEnd
        expr: |-
          max by (namespace, pod, role) (onepod_other_front_ends{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", role=~"manager|newcomer"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Another installation is the {{ $labels.role }} on hosts of the cloud {{ $labels.namespace }}/{{ $labels.pod }}
          description: >-
            For its name and the hosts: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

      # Half an hour is enough for most downloads. A clone or a quiesced zone is paused, and has no alert.
      - alert: OpenNebulaNotAsDeclared
        expr: |-
          max by (namespace, pod) (onepod_declared_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", state!~"in-sync|paused"}) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Objects in the cloud {{ $labels.namespace }}/{{ $labels.pod }} are not as its values declare them
          description: >-
            A change has failed, or somebody has changed an object by hand. For the objects and the reasons: "kubectl -n {{ $labels.namespace }}
            exec {{ $labels.pod }} -c opennebula -- onepod status".

      # Another pod may have been active a week ago. The monitoring history reaches its size in the first 12 hours.
      - alert: OpenNebulaDatabaseGrows
        expr: |-
          sum by (namespace, pod) (max by (namespace, pod, table) (onepod_database_size_bytes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"})) > 1073741824
          > on (namespace) group_left ()
          1.5 * sum by (namespace) (max by (namespace, table) (max_over_time(onepod_database_size_bytes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[1d] offset 6d)))
        for: 3h
        labels:
          severity: warning
        annotations:
          summary: The database of the cloud {{ $labels.namespace }}/{{ $labels.pod }} has grown by more than half in a week
          description: >-
            It has {{ $value | humanize1024 }}B. For the size of each table, see growth in "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }}
            -c opennebula -- onepod status --json".

      - alert: OpenNebulaFinishedVmsPileUp
        expr: |-
          max by (namespace, pod) (onepod_database_finished_vms{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) > 100000
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The database of the cloud {{ $labels.namespace }}/{{ $labels.pod }} has over 100,000 terminated virtual machines
          description: >-
            They slow down accounting, backups and upgrades. Set purge.afterDays to delete the old ones, and check its timer with "kubectl -n
            {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

      # Ten minutes are two starts of a service (start_within_seconds in services.toml). A service that keeps failing alternates between these
      # states. Essential services and the task credentials have other alerts.
      - alert: OpenNebulaServiceNotReady
        expr: |-
          max by (namespace, pod, service) (onepod_service_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", service!="credentials", state=~"starting|unready|backoff|failed"}) == 1
          unless on (namespace, pod, service) onepod_service_essential{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.service }} in {{ $labels.namespace }}/{{ $labels.pod }} is not ready'
          description: >-
            It has not been ready for ten minutes; the other services are not affected. For its last log lines: "kubectl -n {{ $labels.namespace }} exec
            {{ $labels.pod }} -c opennebula -- onepod logs {{ $labels.service }}".

      # A changed Secret restarts a service once or twice. For services that are never ready there is the alert above. Tasks also run after
      # restarts of other services.
      - alert: OpenNebulaServiceRestarts
        expr: |-
          max by (namespace, pod, service) (increase(onepod_service_restarts_total{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", service!~"credentials|ssh-add"}[30m])) > 3
          and on (namespace, pod, service) max_over_time(onepod_service_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", state="ready"}[10m]) == 1
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.service }} in {{ $labels.namespace }}/{{ $labels.pod }} restarts repeatedly'
          description: >-
            It was started {{ $value | printf "%.0f" }} times within half an hour. For the exit code: "kubectl -n {{ $labels.namespace }} exec
            {{ $labels.pod }} -c opennebula -- onepod status".

      # The task takes a second, and is repeated until it succeeds. Services that log in wait for it.
      - alert: OpenNebulaCredentialsNotReconciled
        expr: |-
          max by (namespace, pod) (onepod_service_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", service="credentials", state=~"running|backoff|failed"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The passwords of {{ $labels.namespace }}/{{ $labels.pod }} differ from those in OpenNebula
          description: >-
            The passwords in the Secret, on the volume and in the database differ, so the web interface and other services do not start. For the details: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod logs onepod".

      # The probe is a small API call that usually takes a millisecond. At 0.25 s users wait for seconds.
      - alert: OpenNebulaApiSlow
        expr: |-
          histogram_quantile(0.9, sum by (namespace, pod, le) (rate(onepod_probe_seconds_bucket{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", service="oned"}[10m]))) > 0.25
          and on (namespace, pod) onepod_ready{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: OpenNebula's API in {{ $labels.namespace }}/{{ $labels.pod }} responds slowly
          description: >-
            One call in ten takes longer than {{ $value | humanizeDuration }}. Check the CPU time of oned, and the database:
            "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

      # Losses in two periods of 15 minutes exclude a single restart of the log reader.
      - alert: OpenNebulaLogLinesDropped
        expr: |-
          max by (namespace, pod) (increase(onepod_log_lines_dropped_total{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[15m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.pod }} loses log lines'
          description: >-
            {{ $value | printf "%.0f" }} lines within 15 minutes: the container runtime does not read them fast enough. Find the node with
            "kubectl -n {{ $labels.namespace }} get pod {{ $labels.pod }} -o wide", and the service that logs most with sum by (service)
            (rate(onepod_log_records_total[5m])).

      # The kubelet's metrics cover only claims. One alert stands for all mounts, because the emptyDirs share the node's disk.
      - alert: OpenNebulaPodVolumeFull
        expr: |-
          max by (namespace, pod) (onepod_volume_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", state="full"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A volume of {{ $labels.namespace }}/{{ $labels.pod }} is full
          description: >-
            Virtual machines cannot start or move, or images, uploads or log lines are lost. For the volume:
            "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

      # Showback, backups and the purge run once a day.
      - alert: OpenNebulaTimerFails
        expr: |-
          (
            max by (namespace, pod, timer) (increase(onepod_timer_failures_total{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", timer!~"showback|backup|backup-check|purge"}[1h]))
            / max by (namespace, pod, timer) (increase(onepod_timer_runs_total{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", timer!~"showback|backup|backup-check|purge"}[1h]))
            > 0.5
          ) or (
            max by (namespace, pod, timer) (increase(onepod_timer_failures_total{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", timer=~"showback|backup|backup-check|purge"}[25h]))
            / max by (namespace, pod, timer) (increase(onepod_timer_runs_total{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", timer=~"showback|backup|backup-check|purge"}[25h]))
            > 0.5
          )
        labels:
          severity: warning
        annotations:
          summary: The timer {{ $labels.timer }} in {{ $labels.namespace }}/{{ $labels.pod }} fails
          description: >-
            More than half of its runs have failed. For its log: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula
            -- onepod logs {{ $labels.timer }}".

      # The gauge is in the past from the moment at which a backup should have started until one has succeeded.
      - alert: OpenNebulaBackupOverdue
        expr: |-
          time() - max by (namespace, pod) (onepod_backup_due_timestamp_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) > 3 * 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The backup of {{ $labels.namespace }}/{{ $labels.pod }} is overdue
          description: >-
            It should have succeeded {{ $value | humanizeDuration }} ago. For the reason: "kubectl -n {{ $labels.namespace }} exec
            {{ $labels.pod }} -c opennebula -- onepod status".

      # The check runs once a week.
      - alert: OpenNebulaBackupNotChecked
        expr: |-
          time() - max by (namespace, pod) (onepod_backup_last_check_timestamp_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) > 15 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The backups of {{ $labels.namespace }}/{{ $labels.pod }} were not checked for two weeks
          description: >-
            The last successful check of the repository was {{ $value | humanizeDuration }} ago: backups in it may be damaged. For the reason:
            "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

      # The front-end reads the result with its next backup.
      - alert: OpenNebulaBackupDrillFailed
        expr: |-
          max by (namespace, pod) (onepod_backup_drill_passed{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) == 0
        labels:
          severity: critical
        annotations:
          summary: The last backup of {{ $labels.namespace }}/{{ $labels.pod }} could not be restored on trial
          description: >-
            If the database were lost now, the backup might be of no use. For the reason: "kubectl -n {{ $labels.namespace }} exec
            {{ $labels.pod }} -c opennebula -- onepod status".

      # After a lost connection the lease is renewed within seconds.
      - alert: OpenNebulaDatabaseUnprotected
        expr: |-
          max by (namespace, pod) (onepod_database_lock_held{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) == 0
          and on (namespace, pod) onepod_ready{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A second front-end could write to the database of {{ $labels.namespace }}/{{ $labels.pod }}
          description: >-
            The front-end has no lease on its database, and two front-ends on one database destroy it. For the reason: "kubectl -n
            {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

      # An upgrade ends it sooner by itself.
      - alert: OpenNebulaQuiesced
        expr: |-
          max by (namespace, pod) (onepod_quiesced{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: OpenNebula in {{ $labels.namespace }}/{{ $labels.pod }} refuses changes
          description: >-
            It was quiesced more than 15 minutes ago. To accept changes again: "kubectl -n {{ $labels.namespace }} exec
            {{ $labels.pod }} -c opennebula -- onepod resume".

      # Only where an administrator has set up OpenNebula's own Raft. onepod counts what two looks within a minute have found.
      - alert: OpenNebulaRaftDiverged
        expr: |-
          max by (namespace, pod) (onepod_raft_skipped_records{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) > 0
        labels:
          severity: critical
        annotations:
          summary: The database of {{ $labels.namespace }}/{{ $labels.pod }} differs from those of the other servers
          description: >-
            {{ $value }} changes that OpenNebula has confirmed are missing in it, and never come. For the servers: "kubectl -n {{ $labels.namespace }} exec
            {{ $labels.pod }} -c opennebula -- onezone show 0".

      # Only in a federation. The master reports every other zone, and a slave reports itself. A zone is behind for a moment after each change.
      - alert: OpenNebulaZoneNotInSync
        expr: |-
          max by (namespace, pod, zone) (onepod_zone_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", state=~"diverged|unknown"}) == 1
          or max by (namespace, pod, zone) (onepod_zone_lag_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Zone {{ $labels.zone }} is not in sync with the master of its federation
          description: >-
            For 10 minutes, the zone has diverged, could not be compared, or has been more than a minute behind. For the reason:
            "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onepod status".

  # Needs backup.drill.schedule.
  - name: opennebula-drills
    rules:
      # Drills run once a week. Until the first one has a result, the time counts from when the backups were set up.
      - alert: OpenNebulaBackupNotDrilled
        expr: |-
          time() - (
            max by (namespace, pod) (onepod_backup_last_drill_timestamp_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"})
            or max by (namespace, pod) (onepod_backup_configured_timestamp_seconds{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"})
          ) > 15 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: No backup of {{ $labels.namespace }}/{{ $labels.pod }} was restored on trial for two weeks
          description: >-
            No drill has given a result for {{ $value | humanizeDuration }}. For the CronJob: "kubectl -n {{ $labels.namespace }} get cronjobs,jobs,pods".

  # Only with several front-ends.
  - name: opennebula-standby
    rules:
      # A pod that is replaced is away for some minutes, if its image must be pulled. Without the API, OpenNebulaNotReady is raised instead.
      - alert: OpenNebulaNoStandby
        expr: |-
          absent(onepod_role{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", role="standby"} == 1)
          and on () max(onepod_ready{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) == 1
        for: 10m
        labels:
          severity: warning
          namespace: NAMESPACE
        annotations:
          summary: No standby in NAMESPACE can take over
          description: >-
            OpenNebula works, but if its active front-end is lost, nobody continues. The other pods are missing or cannot reach the database:
            "kubectl -n NAMESPACE get pods --label-columns opennebula-role".

      # An upgrade causes one or two changes.
      - alert: OpenNebulaFrequentTakeovers
        expr: |-
          max by (namespace) (changes(onepod_lease_generation{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[1h])) > 4
        labels:
          severity: warning
        annotations:
          summary: The active front-end in {{ $labels.namespace }} changes repeatedly
          description: >-
            A front-end became active {{ $value }} times within an hour, and each time the API was away for seconds. For the reasons: "kubectl
            -n {{ $labels.namespace }} describe pods FULLNAME", under Last State.

  # Needs kube-state-metrics.
  - name: opennebula-nodes
    rules:
      # Kubernetes reports a node as lost after 40 to 50 seconds; a reboot takes one to three minutes. After five minutes it marks the pods for
      # deletion, but does not replace them.
      - alert: OpenNebulaPodOnLostNode
        expr: |-
          max by (namespace, pod, node) (kube_pod_info{namespace="NAMESPACE", pod=~"(FULLNAME|DATABASE)-[0-9]+"})
          and on (node) max by (node) (kube_node_status_condition{condition="Ready", status=~"false|unknown"}) == 1
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.pod }} is on the lost node {{ $labels.node }}'
          description: >-
            Kubernetes does not start it on another node automatically. Power off {{ $labels.node }} , then run "kubectl taint nodes
            {{ $labels.node }} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute".

  # Needs the kubelet's metrics, which some kinds of volumes do not have.
  - name: opennebula-volumes
    rules:
      # 15 minutes exclude uploads that are moved to a datastore.
      - alert: OpenNebulaVolumeNearlyFull
        expr: |-
          min by (namespace, persistentvolumeclaim) (
            kubelet_volume_stats_available_bytes{namespace="NAMESPACE", persistentvolumeclaim=~"CLAIMS"}
            / kubelet_volume_stats_capacity_bytes{namespace="NAMESPACE", persistentvolumeclaim=~"CLAIMS"}
          ) < 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The volume {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is nearly full
          description: >-
            {{ $value | humanizePercentage }} of its space is left. Increase its size (persistence.size, mariadb.persistence.size), or remove images
            and old dumps.

      # File systems without a limit of files report 0 of 0, which causes no alert.
      - alert: OpenNebulaVolumeFull
        expr: |-
          min by (namespace, persistentvolumeclaim) (
            kubelet_volume_stats_available_bytes{namespace="NAMESPACE", persistentvolumeclaim=~"CLAIMS"}
            / kubelet_volume_stats_capacity_bytes{namespace="NAMESPACE", persistentvolumeclaim=~"CLAIMS"}
          ) < 0.03
          or
          min by (namespace, persistentvolumeclaim) (
            kubelet_volume_stats_inodes_free{namespace="NAMESPACE", persistentvolumeclaim=~"CLAIMS"}
            / kubelet_volume_stats_inodes{namespace="NAMESPACE", persistentvolumeclaim=~"CLAIMS"}
          ) < 0.03
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The volume {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is full
          description: >-
            {{ $value | humanizePercentage }} of its space or files is left. OpenNebula fails when the volume is full. Increase its size now (persistence.size, mariadb.persistence.size), or remove images and old dumps.

      # Without these metrics of other programs, the alerts about volumes and lost nodes would stay silent for ever.
      - alert: OpenNebulaClusterMetricsMissing
        expr: |-
          absent(kubelet_volume_stats_capacity_bytes{namespace="NAMESPACE", persistentvolumeclaim=~"CLAIMS"})
          or absent(kube_pod_info{namespace="NAMESPACE", pod=~"(FULLNAME|DATABASE)-[0-9]+"})
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Prometheus has no metrics of the kubelet or of kube-state-metrics for OpenNebula in NAMESPACE
          description: >-
            The alerts about full volumes need the kubelet's metrics, and the alert about lost nodes needs kube-state-metrics. For the
            volumes' classes: "kubectl -n NAMESPACE get pvc".

  # Needs mariadb.metrics.enabled.
  - name: opennebula-mariadb
    rules:
      # Also where the server's pod does not start, and its exporter with it.
      - alert: OpenNebulaDatabaseMetricsMissing
        expr: absent(mysql_up{namespace="NAMESPACE", pod=~"DATABASE-[0-9]+"})
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Prometheus has no metrics of the database server in NAMESPACE
          description: >-
            The alerts about the database cannot fire. Check "kubectl -n NAMESPACE get pods,podmonitors".

      # A restart takes less than a minute, crash recovery some minutes.
      - alert: OpenNebulaDatabaseDown
        expr: max by (namespace, pod) (mysql_up{namespace="NAMESPACE", pod=~"DATABASE-[0-9]+"}) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The database server {{ $labels.namespace }}/{{ $labels.pod }} accepts no logins
          description: >-
            OpenNebula does not work without it; virtual machines keep running. Check "kubectl -n {{ $labels.namespace }} logs
            {{ $labels.pod }} -c mariadb --tail 50".

      # oned and monitord use 42 connections.
      - alert: OpenNebulaDatabaseConnectionsNearLimit
        expr: |-
          max by (namespace, pod) (mysql_global_status_threads_connected{namespace="NAMESPACE", pod=~"DATABASE-[0-9]+"})
          / max by (namespace, pod) (mysql_global_variables_max_connections{namespace="NAMESPACE", pod=~"DATABASE-[0-9]+"})
          > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The database server {{ $labels.namespace }}/{{ $labels.pod }} has almost no free connections
          description: >-
            {{ $value | humanizePercentage }} of its connections are in use. Raise mariadb.options.max-connections, or lower
            config.oned.DB/CONNECTIONS.

  # Needs metrics.opennebula.enabled. last_over_time, and the slack in subqueries such as "15 of 20 minutes", bridge a restart of the front-end.
  # The duration of a state is measured for each virtual machine, because "for" would add up those of different ones; the alert counts them.
  # Numbers of states are those of VirtualMachine.h and Host.h.
  - name: opennebula-cloud
    rules:
      # OpenNebula reports a host as failed after some minutes. All its running machines become "unknown", which causes no other alert.
      - alert: OpenNebulaHostDown
        expr: |-
          max by (namespace, pod, one_host_id) (last_over_time(opennebula_host_vms{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) > 0
          and on (namespace, pod, one_host_id) last_over_time(opennebula_host_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) == 3
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Host {{ $labels.one_host_id }} of the cloud {{ $labels.namespace }}/{{ $labels.pod }} is down
          description: >-
            Its {{ $value }} virtual machines may be down too. For the reason: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula
            -- onehost show {{ $labels.one_host_id }}".

      # Nobody has to get up for a host without virtual machines. 15 minutes exclude a reboot.
      - alert: OpenNebulaIdleHostDown
        expr: |-
          max by (namespace, pod, one_host_id) (last_over_time(opennebula_host_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) == 3
          unless on (namespace, pod, one_host_id) last_over_time(opennebula_host_vms{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Host {{ $labels.one_host_id }} of the cloud {{ $labels.namespace }}/{{ $labels.pod }} is down, without virtual machines
          description: >-
            Its capacity is missing. For the reason: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onehost show
            {{ $labels.one_host_id }}".

      # A new cloud without hosts causes no alert.
      - alert: OpenNebulaNoHostAvailable
        expr: |-
          max by (namespace, pod) (last_over_time(opennebula_host_total{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) > 0
          unless on (namespace, pod) last_over_time(opennebula_host_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) == 2
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: No host of the cloud {{ $labels.namespace }}/{{ $labels.pod }} can run virtual machines
          description: >-
            All {{ $value }} hosts are in error, disabled or offline. For their states: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c
            opennebula -- onehost list".

      # Only hosts that can take virtual machines count. An hour excludes tests and migrations.
      - alert: OpenNebulaCapacityNearlyAllocated
        expr: |-
          sum by (namespace, pod) (
            max by (namespace, pod, one_host_id) (last_over_time(opennebula_host_mem_usage_bytes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]))
            and on (namespace, pod, one_host_id) last_over_time(opennebula_host_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) == 2
          ) / sum by (namespace, pod) (
            max by (namespace, pod, one_host_id) (last_over_time(opennebula_host_mem_maximum_bytes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]))
            and on (namespace, pod, one_host_id) last_over_time(opennebula_host_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) == 2
          ) > 0.9
          or
          sum by (namespace, pod) (
            max by (namespace, pod, one_host_id) (last_over_time(opennebula_host_cpu_usage_ratio{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]))
            and on (namespace, pod, one_host_id) last_over_time(opennebula_host_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) == 2
          ) / sum by (namespace, pod) (
            max by (namespace, pod, one_host_id) (last_over_time(opennebula_host_cpu_maximum_ratio{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]))
            and on (namespace, pod, one_host_id) last_over_time(opennebula_host_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) == 2
          ) > 0.9
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The hosts of the cloud {{ $labels.namespace }}/{{ $labels.pod }} are nearly full
          description: >-
            {{ $value | humanizePercentage }} of their memory or processors are allocated, so new virtual machines may stay pending. For each host:
            "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onehost list".

      # The states whose names end with FAILURE: OpenNebula waits for a decision. Ten minutes exclude hooks that recover them.
      - alert: OpenNebulaVmsFailed
        expr: |-
          count by (namespace, pod) (
            max by (namespace, pod, one_vm_id) (
              last_over_time(opennebula_vm_lcm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) >= 36 <= 50 != 43 != 45
              or last_over_time(opennebula_vm_lcm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) == 61
              or last_over_time(opennebula_vm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) == 11
            )
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Virtual machines of the cloud {{ $labels.namespace }}/{{ $labels.pod }} have failed
          description: >-
            {{ $value }} wait for "onevm recover". To list them: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onevm list
            --filter STAT=fail".

      # Boot, shutdown, cleanup and changes of network cards take at most minutes. Other operations copy disks or memory, which takes hours for
      # terabytes. Prometheus looks at four moments, because all samples of six hours are too many; the odd ones exclude hourly backups.
      - alert: OpenNebulaVmsStuck
        expr: |-
          count by (namespace, pod) (
            count_over_time(max by (namespace, pod, one_vm_id) (
              opennebula_vm_lcm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"} != 3 > 1 <= 35 != 4 != 5 != 6 != 7 != 8 != 9 != 10 != 11 != 16 != 17 != 21 != 22 != 24 != 26 != 27 != 28 != 30 != 31 != 33 != 34
            )[20m:1m]) >= 15
            or
            max by (namespace, pod, one_vm_id) (last_over_time(opennebula_vm_lcm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m]) != 3 > 0 != 16 != 36 != 37 != 38 != 39 != 40 != 41 != 42 != 44 != 46 != 47 != 48 != 49 != 50 != 61)
            == max by (namespace, pod, one_vm_id) (last_over_time(opennebula_vm_lcm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m] offset 100m))
            == max by (namespace, pod, one_vm_id) (last_over_time(opennebula_vm_lcm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m] offset 230m))
            == max by (namespace, pod, one_vm_id) (last_over_time(opennebula_vm_lcm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m] offset 6h))
          )
        labels:
          severity: warning
        annotations:
          summary: Operations of virtual machines in the cloud {{ $labels.namespace }}/{{ $labels.pod }} do not end
          description: >-
            {{ $value }} have been booting, stopping or changing for 15 minutes, or copying for 6 hours. A front-end that was killed leaves them so. To find them: "kubectl
            -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onevm list".

      # The scheduler needs less than a minute, and up to six for a new datastore.
      - alert: OpenNebulaVmsPending
        expr: |-
          count by (namespace, pod) (
            count_over_time(max by (namespace, pod, one_vm_id) (opennebula_vm_state{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"} == 1)[20m:1m]) >= 15
          )
        labels:
          severity: warning
        annotations:
          summary: Virtual machines of the cloud {{ $labels.namespace }}/{{ $labels.pod }} do not get a host
          description: >-
            {{ $value }} have been pending for 15 minutes. To list them: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onevm
            list --filter STAT=pend"; "onevm show" has the scheduler's reason.

      - alert: OpenNebulaVmBackupsFailed
        expr: |-
          count by (namespace, pod) (
            max by (namespace, pod, one_vm_id) (last_over_time(opennebula_vm_backup_last_status{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) == 0
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Backups of virtual machines in the cloud {{ $labels.namespace }}/{{ $labels.pod }} have failed
          description: >-
            The last backup of {{ $value }} virtual machines failed. The metric opennebula_vm_backup_last_status names them. For the reason: "kubectl -n
            {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onevm show ID".

      # Only virtual machines with several backups within two weeks, so that a single backup before a change causes no alert. Eight days are a
      # missed weekly backup.
      - alert: OpenNebulaVmBackupsOverdue
        expr: |-
          count by (namespace, pod) (
            time() - max by (namespace, pod, one_vm_id) (last_over_time(opennebula_vm_backup_last_timestamp{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) > 8 * 86400
            and on (namespace, pod, one_vm_id) changes(max by (namespace, pod, one_vm_id) (opennebula_vm_backup_last_timestamp{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"})[14d:12h]) > 0
          )
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Virtual machines of the cloud {{ $labels.namespace }}/{{ $labels.pod }} are no longer backed up
          description: >-
            {{ $value }} had regular backups, but none for eight days. The metric opennebula_vm_backup_last_timestamp names them. For the schedules:
            "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onebackupjob list".

      # OpenNebula reads the sizes every five minutes. It does not measure local system datastores, which report 0 of 0 and cause no alert. Those for files
      # usually share a volume with those for images.
      - alert: OpenNebulaDatastoreNearlyFull
        expr: |-
          min by (namespace, pod, one_datastore_id, one_datastore_name) (
            last_over_time(opennebula_datastore_free_bytes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", one_datastore_type!="FILE"}[5m])
            / last_over_time(opennebula_datastore_total_bytes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", one_datastore_type!="FILE"}[5m])
          ) < 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Datastore {{ $labels.one_datastore_name }} of the cloud {{ $labels.namespace }}/{{ $labels.pod }} is nearly full
          description: >-
            {{ $value | humanizePercentage }} of its space is left. For its images: "kubectl -n {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula --
            oneimage list --filter DATASTORE={{ $labels.one_datastore_name }}".

      # Running virtual machines stop when their datastore has no space. Backups do not.
      - alert: OpenNebulaDatastoreFull
        expr: |-
          min by (namespace, pod, one_datastore_id, one_datastore_name) (
            last_over_time(opennebula_datastore_free_bytes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", one_datastore_type=~"IMAGE|SYSTEM"}[5m])
            / last_over_time(opennebula_datastore_total_bytes{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+", one_datastore_type=~"IMAGE|SYSTEM"}[5m])
          ) < 0.03
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Datastore {{ $labels.one_datastore_name }} of the cloud {{ $labels.namespace }}/{{ $labels.pod }} is full
          description: >-
            {{ $value | humanizePercentage }} of its space is left. Virtual machines with disks in it stop when they write. For its driver and path: "kubectl -n
            {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onedatastore show {{ $labels.one_datastore_id }}".

      # Reservations and ranges of a few addresses are used up in normal operation. They never have between 0 and 10 % free, which larger networks
      # have before they are full.
      - alert: OpenNebulaNetworkNearlyFull
        expr: |-
          max by (namespace, pod, vnet_id, vnet_name) (last_over_time(opennebula_vnet_free_lease_ratio{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) < 0.1
          and on (namespace, pod, vnet_id) max_over_time((
            max by (namespace, pod, vnet_id) (opennebula_vnet_free_lease_ratio{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}) > 0 < 0.1
          )[3d:15m])
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The network {{ $labels.vnet_name }} of the cloud {{ $labels.namespace }}/{{ $labels.pod }} has almost no free addresses
          description: >-
            {{ $value | humanizePercentage }} are free. Without an address no virtual machine can be created in it. For its leases: "kubectl -n
            {{ $labels.namespace }} exec {{ $labels.pod }} -c opennebula -- onevnet show {{ $labels.vnet_id }}".

      # Without these metrics, none of the alerts above can be raised. Also while the endpoint cannot be scraped.
      - alert: OpenNebulaCloudMetricsMissing
        expr: |-
          max by (namespace, pod) (max_over_time(onepod_ready{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) == 1
          unless on (namespace, pod) min by (namespace, pod) (last_over_time(onepod_pool_success{namespace="NAMESPACE", pod=~"FULLNAME-[0-9]+"}[5m])) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Metrics of the cloud {{ $labels.namespace }}/{{ $labels.pod }} are missing
          description: >-
            Hosts, virtual machines, datastores or networks cannot be read, and have no alerts. For the reason: "kubectl -n {{ $labels.namespace }}
            exec {{ $labels.pod }} -c opennebula -- onepod logs onepod".
