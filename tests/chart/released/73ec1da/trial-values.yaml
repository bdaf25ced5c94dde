# Nothing is kept, and nobody is kept out.
persistence: {enabled: false}
mariadb:
  persistence: {enabled: false}
  networkPolicy: {enabled: false}
networkPolicy: {enabled: false}
podDisruptionBudget: {enabled: false}
debug: true
