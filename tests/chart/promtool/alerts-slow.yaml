# The same as alerts.yaml for alerts that need hours or weeks: rules are evaluated once an hour.

rule_files:
  - ../../../charts/opennebula/files/alerts.yaml

evaluation_interval: 1h

tests:
  - name: a copy takes five hours, and another one does not end
    interval: 1m
    input_series:
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1"}
        values: 1x300 2x1 3x200
      - series: opennebula_vm_lcm_state{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2"}
        values: 1x8 stale _x1 1x500
    alert_rule_test:
      - {alertname: OpenNebulaVmsStuck, eval_time: 5h}
      - alertname: OpenNebulaVmsStuck
        eval_time: 7h
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Operations of virtual machines in the cloud NAMESPACE/FULLNAME-0 do not end
              description: >-
                1 have been booting, stopping or changing for 15 minutes, or copying for 6 hours. A front-end that was killed leaves
                them so. To find them: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onevm list".

  - name: weekly backups end after two; one before a change was never meant to be repeated
    interval: 1h
    input_series:
      - series: opennebula_vm_backup_last_timestamp{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="1", one_vm_name="weekly"}
        values: 0x167 604800x500
      - series: opennebula_vm_backup_last_timestamp{namespace="NAMESPACE", pod="FULLNAME-0", one_vm_id="2", one_vm_name="once"}
        values: _x168 604800x500
    alert_rule_test:
      - {alertname: OpenNebulaVmBackupsOverdue, eval_time: 14d}
      - alertname: OpenNebulaVmBackupsOverdue
        eval_time: 16d
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: Virtual machines of the cloud NAMESPACE/FULLNAME-0 are no longer backed up
              description: >-
                1 had regular backups, but none for eight days. The metric opennebula_vm_backup_last_timestamp names them. For the
                schedules: "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onebackupjob list".

  - name: the database doubles on its ninth day, and terminated machines pile up until they are purged
    interval: 1h
    input_series:
      - series: onepod_database_size_bytes{namespace="NAMESPACE", pod="FULLNAME-0", table="vm_pool"}
        values: 1073741824x199 3221225472x200
      - series: onepod_database_size_bytes{namespace="NAMESPACE", pod="FULLNAME-0", table="other"}
        values: 1073741824x400
      - series: onepod_database_finished_vms{namespace="NAMESPACE", pod="FULLNAME-0"}
        values: 90000x199 120000x9 500x190
    alert_rule_test:
      - {alertname: OpenNebulaDatabaseGrows, eval_time: 199h}
      - alertname: OpenNebulaDatabaseGrows
        eval_time: 205h
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The database of the cloud NAMESPACE/FULLNAME-0 has grown by more than half in a week
              description: >-
                It has 4GiB. For the size of each table, see growth in "kubectl -n NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status --json".
      - {alertname: OpenNebulaDatabaseGrows, eval_time: 350h}
      - {alertname: OpenNebulaFinishedVmsPileUp, eval_time: 199h}
      - alertname: OpenNebulaFinishedVmsPileUp
        eval_time: 205h
        exp_alerts:
          - exp_labels: {severity: warning, namespace: NAMESPACE, pod: FULLNAME-0}
            exp_annotations:
              summary: The database of the cloud NAMESPACE/FULLNAME-0 has over 100,000 terminated virtual machines
              description: >-
                They slow down accounting, backups and upgrades. Set purge.afterDays to delete the old ones, and check its timer with "kubectl -n
                NAMESPACE exec FULLNAME-0 -c opennebula -- onepod status".
      - {alertname: OpenNebulaFinishedVmsPileUp, eval_time: 212h}
