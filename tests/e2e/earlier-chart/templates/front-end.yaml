apiVersion: apps/v1
kind: StatefulSet
metadata: {name: opennebula}
spec:
  serviceName: opennebula
  selector: {matchLabels: {app: opennebula}}
  template:
    metadata: {labels: {app: opennebula}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 9869, runAsGroup: 9869, fsGroup: 9869, seccompProfile: {type: RuntimeDefault}}
      enableServiceLinks: false
      containers:
        - name: opennebula
          image: {{ .Values.image | quote }}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          env:
            - {name: ONEADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: opennebula-credentials, key: oneadmin-password}}}
            {{- if .Values.databaseImage }}
            - {name: DB_BACKEND, value: mysql}
            - {name: DB_HOST, value: opennebula-mariadb}
            - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: opennebula-credentials, key: database-password}}}
            {{- else }}
            - {name: DB_BACKEND, value: sqlite}
            {{- end }}
          readinessProbe: {httpGet: {path: /readyz, port: 8080}, periodSeconds: 1}
          volumeMounts:
            - {name: data, mountPath: /var/lib/one}
            - {name: etc, mountPath: /etc/one}
            - {name: run, mountPath: /run}
            - {name: log, mountPath: /var/log/one}
            - {name: tmp, mountPath: /tmp}
            - {name: var-tmp, mountPath: /var/tmp}
      volumes:
        - {name: etc, emptyDir: {}}
        - {name: run, emptyDir: {}}
        - {name: log, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: var-tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
