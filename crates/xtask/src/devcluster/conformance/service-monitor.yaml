apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: server}
spec: {selector: {matchLabels: {app: server}}, endpoints: [{port: http, interval: 30s}]}
