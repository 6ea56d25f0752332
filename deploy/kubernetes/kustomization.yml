# The image of all nodes in windtunnel.yaml. Build it from a release, and push it where your cluster can pull it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - windtunnel.yaml
images:
  - name: windtunnel
    newName: registry.example.com/windtunnel
    newTag: cd3ad208
