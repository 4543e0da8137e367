# Draining Kubernetes nodes evicts at most one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: journeyd
  labels:
    app.kubernetes.io/name: journeyd
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: journeyd
