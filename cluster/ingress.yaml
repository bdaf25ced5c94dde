# The Ingress controller: HTTP on port 30080 of the node, HTTPS on 30443. It uses the certificate of an Ingress' TLS Secret if the
# name matches, or else its own. gateway.yaml configures it for the Gateway API.
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: traefik
  annotations: {ingressclass.kubernetes.io/is-default-class: "true"}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: traefik, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: traefik}
rules:
- {apiGroups: [""], resources: [services, secrets, nodes], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [get, list, watch]}
- {apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: traefik}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik}
subjects: [{kind: ServiceAccount, name: traefik, namespace: kube-system}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: traefik, namespace: kube-system, labels: {app: traefik}}
spec:
  selector: {matchLabels: {app: traefik}}
  template:
    metadata: {labels: {app: traefik}}
    spec:
      serviceAccountName: traefik
      containers:
      - name: traefik
        image: localhost/traefik:local
        imagePullPolicy: Never
        args:
        - --global.checknewversion=false
        - --global.sendanonymoususage=false
        - --ping
        - --providers.kubernetesingress
        - --providers.kubernetesingress.ingressendpoint.ip=NODE_ADDRESS
        - --providers.kubernetesgateway
        - --providers.kubernetesgateway.experimentalchannel # TCPRoute
        - --providers.kubernetesgateway.statusaddress.ip=NODE_ADDRESS
        - --entrypoints.web.address=:8000
        - --entrypoints.web.transport.respondingtimeouts.readtimeout=0 # uploading an image can take longer than a minute
        - --entrypoints.websecure.address=:8443
        - --entrypoints.websecure.http.tls
        - --entrypoints.websecure.transport.respondingtimeouts.readtimeout=0
        - --entrypoints.tcp-2633.address=:2633
        - --entrypoints.tcp-2474.address=:2474
        - --entrypoints.tcp-5030.address=:5030
        ports:
        - {name: web, containerPort: 8000}
        - {name: websecure, containerPort: 8443}
        - {name: tcp-2633, containerPort: 2633}
        - {name: tcp-2474, containerPort: 2474}
        - {name: tcp-5030, containerPort: 5030}
        - {name: traefik, containerPort: 8080}
        # The only replica must stay in its Service while tests keep the processors busy.
        resources: {requests: {cpu: 20m}}
        readinessProbe: {httpGet: {path: /ping, port: traefik}, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 30}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
          readOnlyRootFilesystem: true
          runAsNonRoot: true
          runAsUser: 65532
          seccompProfile: {type: RuntimeDefault}
---
apiVersion: v1
kind: Service
metadata: {name: traefik, namespace: kube-system}
spec:
  type: NodePort
  selector: {app: traefik}
  ports:
  - {name: web, port: 80, targetPort: web, nodePort: 30080}
  - {name: websecure, port: 443, targetPort: websecure, nodePort: 30443}
  - {name: tcp-2633, port: 2633, targetPort: tcp-2633, nodePort: 30633}
  - {name: tcp-2474, port: 2474, targetPort: tcp-2474, nodePort: 30474}
  - {name: tcp-5030, port: 5030, targetPort: tcp-5030, nodePort: 30530}
