# DNS names for peer discovery. They resolve before a pod is ready, because nodes must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: journeyd
  labels:
    app.kubernetes.io/name: journeyd
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: journeyd
  ports:
    - name: peers
      port: 7703
      targetPort: peers
---
# A single address for clients. A client discovers all nodes from any one node, then connects to them directly.
apiVersion: v1
kind: Service
metadata:
  name: journeyd-api
  labels:
    app.kubernetes.io/name: journeyd
spec:
  selector:
    app.kubernetes.io/name: journeyd
  ports:
    - name: api
      port: 7701
      targetPort: api
    - name: http
      port: 7702
      targetPort: http
