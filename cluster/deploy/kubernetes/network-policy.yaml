# Only nodes can reach the peer port. The API, health checks and the console are open to this namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: journeyd
  labels:
    app.kubernetes.io/name: journeyd
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: journeyd
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: journeyd
      ports:
        - port: peers
        - port: api
    - from:
        - podSelector: {}
      ports:
        - port: api
        - port: http
