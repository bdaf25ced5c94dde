# Prometheus Operator and Grafana.
metrics:
  serviceMonitor:
    enabled: true
    labels: {release: prometheus}
  prometheusRule:
    enabled: true
  dashboard:
    enabled: true
mariadb:
  metrics:
    enabled: true
    podMonitor:
      enabled: true
networkPolicy:
  metrics:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
