{{- if .Values.databaseImage }}
apiVersion: v1
kind: Service
metadata: {name: opennebula-mariadb}
spec:
  selector: {app: opennebula-mariadb}
  ports: [{port: 3306}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: opennebula-mariadb}
spec:
  serviceName: opennebula-mariadb
  selector: {matchLabels: {app: opennebula-mariadb}}
  template:
    metadata: {labels: {app: opennebula-mariadb}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999, seccompProfile: {type: RuntimeDefault}}
      enableServiceLinks: false
      containers:
        - name: mariadb
          image: {{ .Values.databaseImage | quote }}
          command:
            - sh
            - -c
            # Newer images of MariaDB have `mysqldump` under another name than Bitnami's.
            - >-
              mkdir -p /tmp/bin && ln -s "$(command -v mariadb-dump || command -v mysqldump)" /tmp/bin/mysqldump &&
              exec docker-entrypoint.sh mariadbd --character-set-server=utf8mb3 --collation-server=utf8mb3_general_ci
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          env:
            - {name: PATH, value: "/tmp/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
            - {name: MARIADB_DATABASE, value: opennebula}
            - {name: MARIADB_USER, value: oneadmin}
            - {name: MARIADB_INITDB_SKIP_TZINFO, value: "1"}
            - {name: MARIADB_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: opennebula-credentials, key: database-password}}}
            - {name: MARIADB_PASSWORD, valueFrom: {secretKeyRef: {name: opennebula-credentials, key: database-password}}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/mysql}
            - {name: run, mountPath: /run/mysqld}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: run, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
{{- end }}
