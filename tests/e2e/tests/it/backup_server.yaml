# An SFTP server for backups, as any machine with OpenSSH is one. backup.rs sets the image, and creates the Secret `keys`.
apiVersion: v1
kind: Service
metadata: {name: backup}
spec:
  selector: {app: backup}
  ports: [{port: 2222, protocol: TCP}]
---
apiVersion: v1
kind: Pod
metadata: {name: backup, labels: {app: backup}}
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 9869, runAsGroup: 9869, fsGroup: 9869, seccompProfile: {type: RuntimeDefault}}
  terminationGracePeriodSeconds: 1
  containers:
    - name: sshd
      image: "IMAGE"
      command:
        - sh
        - -c
        - >-
          exec /usr/sbin/sshd -D -e -p 2222 -f /dev/null -h /keys/host -o PidFile=none -o UsePAM=no -o StrictModes=no
          -o AuthorizedKeysFile=/keys/authorized -o 'Subsystem=sftp internal-sftp'
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      readinessProbe: {tcpSocket: {port: 2222}, periodSeconds: 1}
      volumeMounts: [{name: keys, mountPath: /keys}, {name: data, mountPath: /data}]
  volumes:
    - {name: keys, secret: {secretName: keys, defaultMode: 288}} # 0440
    - {name: data, emptyDir: {}}
