# docs/operate/kubernetes.md has the installation steps.

image:
  # Required. Build docker/Dockerfile, and push the image to a registry of yours.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The first three nodes are the voters of the metadata quorum. A node's ID is the ordinal of its pod.
replicas: 3

# Turns off TLS, SASL and ACLs: whoever reaches a pod can read and change everything.
plaintext: false

tls:
  # A Secret with tls.crt, tls.key and ca.crt. The nodes reload all three.
  secretName: ""
  # An entry of that Secret with both the private key and the certificate chain, such as cert-manager's tls-combined.pem.
  # It replaces tls.crt and tls.key.
  combinedPem: ""

sasl:
  # A Secret with node-password and admin-password. Neither may contain a double quote, a backslash or a line break.
  secretName: ""

mirrorKey:
  # A Secret with mirror-secrets.key, which encrypts the credentials of mirrors. Optional with plaintext.
  secretName: ""

# Continuous backup. The other bucket keys, such as bucket.history.ms, go in config.
bucket:
  # s3://BUCKET/PREFIX
  url: ""
  # The URL of an S3-compatible server. Empty selects Amazon S3.
  endpoint: ""
  region: ""
  # A Secret whose entry credentials is an AWS credentials file. The nodes reload it.
  secretName: ""
  # Uses the AWS SDK's default provider chain instead, such as for the role of the service account.
  credentialsChain: false
  # A ReadWriteMany claim that takes the backup instead of S3. Kubernetes starts no pod while it cannot mount the claim.
  claimName: ""

# Recovers a lost cluster from the bucket. The release then has a Job and no nodes; the next upgrade without this value starts them.
recovery:
  enabled: false
  # Further options of kagami bucket recover, such as [--at, 2h ago].
  options: []

serviceAccountAnnotations: {}

# Broker configs. They are stored in a ConfigMap, so refer to a secret as ${env:NAME} or ${directory:DIR:FILE}.
config: {}

# A Job applies these mirrors after each installation, upgrade and rollback.
mirrors:
  # The text of a file for kagami mirrors apply: --set-file mirrors.file=mirrors.yaml
  file: ""
  # A Secret with the passwords and stores of the sources. The Job has it in /run/kagami/sources.
  secretName: ""
  # Environment variables of the Job, for ${env:NAME}.
  env: []

storage:
  size: 100Gi
  # Empty selects the default StorageClass.
  className: ""

# The image uses 3/8 of the memory limit as heap, but at most 1 GiB. Set KAGAMI_HEAP_OPTS for more.
resources:
  requests:
    cpu: "1"
    memory: 4Gi
  limits:
    memory: 4Gi

ports:
  client: 9092
  controller: 9093
  broker: 9094
  external: 9095
  metrics: 9464

clusterDomain: cluster.local

zones:
  # The label of the Kubernetes nodes that names their zone.
  label: topology.kubernetes.io/zone
  # DoNotSchedule keeps a pod pending rather than spread the pods unevenly.
  whenUnsatisfiable: ScheduleAnyway
  # Sets broker.rack to the zone. This creates a ClusterRole that may get nodes.
  rack: true
  # An image with bash, sed and curl for the init container that reads the zone. Defaults to Kagami's.
  image: ""

# Keeps two pods off the same Kubernetes node, so the cluster needs as many hosts as replicas.
onePodPerHost: true

# A listener for clients outside Kubernetes, with one Service for each pod.
external:
  # One entry for each pod, with the host and port that clients connect to, and optional annotations of its Service.
  # With the type NodePort, the port is the node port.
  addresses: []
  type: LoadBalancer
  loadBalancerSourceRanges: []

# Both need the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
alerts:
  enabled: false
  labels: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# An update waits this long after a pod is ready, because a Java client keeps the pod's former IP address for 30 seconds.
minReadySeconds: 30

terminationGracePeriodSeconds: 120
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
