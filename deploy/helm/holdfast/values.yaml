# docs/operating/kubernetes.md has the procedures.

# The names of all objects begin with NAME: that of the release, or RELEASE-holdfast in a parent chart. Another name is another cluster.
# These make it RELEASE-nameOverride, or fullnameOverride.
nameOverride: ""
fullnameOverride: ""
# Permit a new name though the release has a cluster, as for a second alias of this chart.
furtherCluster: false
# For all objects and pods.
commonLabels: {}

image:
  # Where you have pushed the image. The packaged chart of a release names its own.
  repository: registry.example/holdfast
  # Default: the version of the chart.
  tag: ""
  pullPolicy: ""
  # Names of Secrets. `imagePullSecrets: [{ name: registry }]` at the top level works too.
  pullSecrets: []

# The nodes, by the number of their pod: 1, 2, 3 and so on. A member id belongs to one disk for ever, so a pod with a new volume needs a new
# id. `options` go to `holdfast serve`, such as `--join --replace 2`.
members:
  "1": { id: 1 }
  "2": { id: 2 }
  "3": { id: 3 }

# Sections and keys of cluster.toml, but for the members and the files.
config:
  cluster:
    name: holdfast
    # IPv4 and IPv6.
    bind_host: "::"
  access:
    required: true
  tls:
    only: true
  orders:
    # A new cluster begins with it. `resources` and `storage.size` are for this number.
    max_orders: 10000000

# Set it only if your load balancer never sends a write twice: see docs/operating/load-balancer.md.
proxyNeverRepeatsWrites: false

# No limits: a throttled leader misses its heartbeats, and all nodes would reach a limit on memory at the same order.
resources:
  requests: { cpu: "2", memory: 4Gi }

# Of each node. Kubernetes refuses a later change of these two.
storage:
  size: 20Gi
  # Default: the cluster's default class.
  class: ""

# Spread the nodes evenly by the label topology.kubernetes.io/zone. Pods stay Pending if the machines lack it.
zones: true

# `job`, `backup`, `shop` and each entry of `webhooks` take `resources` and the following nine values too.
# Here, these four apply only to the nodes. A changed annotation restarts them.
nodeSelector: {}
affinity: {}
topologySpreadConstraints: []
podAnnotations: {}
# These five apply to all pods. The two contexts override single fields of the chart's, which meet the Pod Security Standard "restricted".
tolerations: []
priorityClassName: ""
podLabels: {}
podSecurityContext: {}
securityContext: {}

# Let OpenShift choose user and groups. Otherwise they are 10001.
openShift: false
# The Service NAME takes no new connections, which keeps all buyers away.
closed: false
# How long a deleted pod goes on selling, until the Service and your load balancer have dropped it.
preStopSeconds: 10
# How long the Job waits for a healthy cluster before each step.
patience: 10m

# The pods that check a change, make the Secrets and restart the nodes. They request 10m of a core and 64Mi.
job:
  # When the CronJob NAME-upkeep looks for a certificate to renew, and under `helm template` for outdated pods.
  schedule: "*/5 * * * *"

tls:
  # Further names for the certificate.
  names: []
  clusterDomain: cluster.local
  # An issuer of cert-manager, such as { name: internal, kind: ClusterIssuer }. It must fill in ca.crt, as an issuer of the type CA does.
  # Default: the Job makes an authority, unless the Secret NAME-tls exists.
  issuerRef: {}
  # Of each new certificate from the Job's authority. The CronJob renews it after half of this time.
  lifetime: 730d

networkPolicy:
  # Who may reach the admin listeners, besides pods of this namespace with the label holdfast-admin=true: peers of a NetworkPolicy.
  adminFrom: []

backup:
  enabled: true
  # Room for five bases, and for the log files of two weeks. Choose a class whose volumes outlive those of the nodes.
  storage: { size: 50Gi, class: "" }
  # For `holdfast backup --follow`, such as ["--keep", "30d"].
  options: []
  resources:
    requests: { cpu: 100m, memory: 256Mi }

# One sender for each entry. It signs with the key `secret` of the Secret NAME-webhook-ENTRY, which the Job makes if it is missing.
# If an order has been paid, a new sender must know where to begin: the options [--from, "0"] send all earlier events.
#   shop: { url: "https://shop.example/hooks", options: [], storageClass: "" }
webhooks: {}

# A PodMonitor and a PrometheusRule, for the Prometheus Operator.
prometheus:
  enabled: false
  # Where Prometheus runs. Its pods may reach the admin listeners.
  namespace: monitoring
  # The labels by which your Prometheus selects both objects.
  labels: {}
  # The alerts cover all clusters, so one release is enough.
  rules: true

# The public shop page: HAProxy behind the Service NAME-shop, which passes on only what buyers need.
shop:
  enabled: false
  image: docker.io/library/haproxy:3.2
  replicas: 2
  # The page's settings.json: see docs/shop-page.md.
  settings: {}
  resources:
    requests: { cpu: 100m, memory: 128Mi }
  # With a host, an Ingress sends its paths /shop/ and /v1/ to that Service. It needs tlsSecret, or tlsElsewhere if your load balancer or
  # controller has the certificate. From the Ingress to HAProxy, requests cross the cluster's network without TLS.
  ingress: { host: "", className: "", tlsSecret: "", tlsElsewhere: false, annotations: {} }
