# Three nodes: kubectl apply --kustomize cluster/deploy/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - statefulset.yaml
  - services.yaml
  - budget.yaml
  - network-policy.yaml
# The ConfigMap name includes a hash of its content, so a configuration change triggers a rolling restart.
configMapGenerator:
  - name: journeyd
    files:
      - node.toml
images:
  - name: journeyd
    newTag: 0.5.0
