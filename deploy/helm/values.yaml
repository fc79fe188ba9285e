# Build the image from a checkout with docker/Dockerfile, and push it to your registry.
image:
  repository: ledger-node
  # Default: the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Three or five. Any additional nodes are learners. Before you lower it, see "Add and remove nodes" in docs/kubernetes.md.
replicas: 3
# The number of nodes that bootstrap the cluster. Never change it afterwards. With 1, confirm the new ledger as `helm install` says.
bootstrapExpect: 3
# Separates clusters that share a network. Default: the release's name.
clusterName: ''
clusterDomain: cluster.local
# Additional host names that clients use to reach the nodes, such as that of a load balancer.
extraHosts: []
# Set this in a dual-stack cluster whose primary family is IPv6. Nodes detect a cluster that has only IPv6.
ipv6: false
# How long an idle HTTP connection stays open, such as 620s. It must exceed the load balancer's timeout. Default: 75s.
httpKeepAlive: ''
# Keeps newer rules of money from taking effect, so that you can go back after an upgrade. It is 9 or more, or 0 for
# no limit. An upgrade of a release that holds back newer rules must have a value, so that it cannot end the hold by accident.
maxRulesVersion: null
# How long a stopping pod keeps serving, so that Services and load balancers can take it out of rotation first.
drainSeconds: 5
# How long a new pod must be ready before a rollout stops the next one. Kubernetes 1.33 and earlier ignore it for this chart.
minReadySeconds: 0
# How long a new container waits for its first readiness probe.
readinessDelaySeconds: 0

# Set `secret` or `certManager`; see docs/kubernetes.md.
tls:
  # A Secret with the certificates of all nodes.
  secret: ''
  certManager:
    enabled: false
    # Signs the certificates that nodes present to clients. The policy names clients by the common names of their certificates from this CA.
    serverIssuer: { name: '', kind: Issuer, group: cert-manager.io }
    # Signs the certificates that nodes present to each other. Use it for nothing else.
    peerIssuer: { name: '', kind: Issuer, group: cert-manager.io }
    # A Secret whose key `gossip.key` is the output of `ledger-node keygen`.
    gossipSecret: ''
    # Gets each pod's keys from cert-manager's CSI driver, so that they are not stored in a Secret.
    csi: false
# Allows a cluster without TLS and without a policy, on a network where you trust every pod.
insecure: false

database:
  # Default: each node embeds its own Postgres. `off`: none.
  url: ''
  # A Secret whose key `url` is postgres://USER:PASSWORD@HOST/$(NODE_NAME). Each node replaces
  # $(NODE_NAME) with its name, and so gets a database of its own. Without it, the nodes share one database.
  secret: ''

# The continuous archive; see docs/archive.md.
archive:
  # s3://BUCKET/PREFIX?region=NAME, or with ?endpoint=URL for another S3-compatible server. Default: no archive.
  url: ''
  # A Secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`. To use a role instead, add
  # credentials=chain to the URL and set serviceAccountName.
  credentialsSecret: ''
  # A Secret whose key `archive.key` is the output of `ledger-node keygen`. Default: the archive is not encrypted.
  keySecret: ''

# Additional ledger-node settings by flag name, such as `retention-age: 90d` or `non-voter: false`.
settings: {}

storage:
  # To change this later, see "Grow the volumes" in docs/kubernetes.md.
  size: 20Gi
  # Local disks are faster than network disks. Default: the cluster's default class.
  className: ''

resources:
  requests:
    cpu: '1'
    memory: 2Gi
  limits:
    memory: 4Gi

# An existing ServiceAccount for the pods, such as one with an AWS role for the archive.
serviceAccountName: ''
podAnnotations: {}
nodeSelector: {}
tolerations: []
# Default: nodes prefer different machines.
affinity: {}
# Spreads the pods evenly over zones, and takes each node's --zone from the pod label topology.kubernetes.io/zone.
# Kubernetes 1.35 and later set that label. Without it, a node has no zone, and only the pods are spread.
spreadOverZones: false

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  # Under TLS: a Secret with `tls.crt`, `tls.key` and `ca.crt` of the client certificate `prometheus`. By default, that is
  # NAME-metrics, which cert-manager fills if it is enabled.
  clientSecret: ''
  # Additional endpoint fields, such as `authorization` to use a token instead of the certificate.
  endpoint: {}
