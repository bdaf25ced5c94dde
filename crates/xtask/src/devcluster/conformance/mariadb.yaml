apiVersion: k8s.mariadb.com/v1alpha1
kind: MariaDB
metadata: {name: server}
spec: {replicas: 3, galera: {enabled: true}, storage: {size: 1Gi}}
