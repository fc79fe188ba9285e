# Build the image from a checkout with docker/Dockerfile, and push it to your registry.
image:
  repository: ledger-node
  # Default: the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Three or five; with more, the further nodes are learners.
replicas: 3
# How many nodes begin the cluster together. Never change it afterwards.
bootstrapExpect: 3
# Keeps clusters apart that can reach each other. Default: the release's name.
clusterName: ''
clusterDomain: cluster.local
# Further host names by which programs reach the nodes, such as that of a load balancer.
extraHosts: []

# Set `secret` or `certManager`; see docs/deployment.md.
tls:
  # A Secret with the certificates of all nodes.
  secret: ''
  certManager:
    enabled: false
    # Signs the certificates that nodes show to clients. Every client certificate of its authority is accepted.
    serverIssuer: { name: '', kind: Issuer, group: cert-manager.io }
    # Signs the certificates that nodes show to each other. Use it for nothing else.
    peerIssuer: { name: '', kind: Issuer, group: cert-manager.io }
    # A Secret whose key `gossip.key` is the output of `ledger-node keygen`.
    gossipSecret: ''
    # Gets each pod's keys from cert-manager's CSI driver, so that they are in no Secret.
    csi: false
# Allows a cluster without TLS, on a network where you trust every pod.
insecure: false

database:
  # Default: each node embeds its own Postgres. `off`: none.
  url: ''
  # A Secret whose key `url` is postgres://USER:PASSWORD@HOST/$(NODE_NAME). Each node needs a database of its own,
  # so it replaces $(NODE_NAME) with its name.
  secret: ''

# Further settings of ledger-node, by the name of their flag, such as `retention-age: 90d` or `non-voter: false`.
settings: {}

storage:
  size: 20Gi
  # A local disk answers faster than one over the network. Default: the cluster's default class.
  className: ''

resources:
  requests:
    cpu: '1'
    memory: 2Gi
  limits:
    memory: 4Gi

podAnnotations: {}
nodeSelector: {}
tolerations: []
# Default: nodes prefer different machines.
affinity: {}

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  # Under TLS: a Secret with `tls.crt`, `tls.key` and `ca.crt` of the client certificate for Prometheus. By default, that is
  # NAME-metrics, which cert-manager fills if it is enabled.
  clientSecret: ''
  # Further fields of the endpoint, such as `authorization` for a token instead of the certificate.
  endpoint: {}
