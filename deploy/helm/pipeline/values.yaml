# The guide is docs/install/kubernetes.md. values.schema.json rejects unknown names.

image:
  # No public image exists. Push the one from `./dev release` to your registry.
  repository: pipeline
  # Default: the chart's version. Use a new tag for every build, because the upgrade order depends on it.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The prefix of all object names. Default: the release's name, followed by -pipeline unless it contains that word.
fullnameOverride: ""

# The chart installs no servers. Each `existingSecret` names a Secret in the release's namespace, and `key` its entry.
kafka:
  # Required: host:port pairs, separated by commas.
  bootstrapServers: ""
  # Turns on SASL_SSL with SCRAM-SHA-512. To change those, set Pipeline__Kafka__Client__security_protocol and
  # Pipeline__Kafka__Client__sasl_mechanism in `settings`.
  existingSecret: ""
  usernameKey: kafka-username
  passwordKey: kafka-password
postgres:
  existingSecret: pipeline
  # The connection string.
  key: postgres
  # The connection string of a read replica for statistics. Default: none.
  replicaKey: ""
rabbitmq:
  # Recommended. Default: run without RabbitMQ, so failed analysis jobs aren't retried and long ones delay others.
  existingSecret: ""
  # The amqp:// or amqps:// URI.
  key: rabbitmq
influx:
  # Default: run without InfluxDB.
  url: ""
  existingSecret: ""
  # The token.
  key: influx
# The key that encrypts the tokens of connectors: at least 32 characters. Without it, you can't add a connector.
connectors:
  # Default: postgres.existingSecret.
  existingSecret: ""
  key: connector-key

# Environment variables of every pod (docs/reference/settings.md). A group's own `settings` override them.
settings:
  Pipeline__Auth__Mode: Keys
# Settings whose values are in Secrets. They are mounted as files.
#   Pipeline__Audit__Key: { secret: pipeline, key: audit-key }
secretSettings: {}

ingest:
  replicas: 2
  # The Service's port and type.
  port: 8080
  serviceType: ClusterIP
  resources:
    # An import is buffered in /tmp, and can have 1 GiB.
    requests: { cpu: 100m, ephemeral-storage: 2Gi }
    limits: { memory: 1Gi }
  settings: {}
  secretSettings: {}
  # `metrics` takes the metrics of a HorizontalPodAutoscaler. Default: 70% of the requested CPU.
  autoscaling: { enabled: false, minReplicas: 2, maxReplicas: 6, metrics: [] }
  release:
    # rolling, canary or blueGreen. The last two run image.tag in a second Deployment, the candidate.
    strategy: rolling
    # Keeps the stable Deployment on this tag. Default: image.tag.
    stableTag: ""
    # canary: the number of candidate pods. They get their share of the connections.
    canaryReplicas: 1
    # blueGreen: sends all new connections to the candidate.
    promoted: false
    # The health gate fails the upgrade unless all candidate pods stay healthy for healthySeconds within timeoutSeconds.
    healthySeconds: 30
    timeoutSeconds: 240

processors:
  replicas: 2
  roles: [events-postgres, events-influx, failures, results-postgres, schedules]
  resources:
    requests: { cpu: 100m }
    limits: { memory: 1Gi }
  settings: {}
  secretSettings: {}
  autoscaling: { enabled: false, minReplicas: 2, maxReplicas: 4, metrics: [] }

# Ingest sends analyses to the pods of every group with the role analysis or engine. The number of Python workers
# follows the memory limit: 3Gi allows two.
analysis:
  enabled: true
  replicas: 1
  roles: [analysis]
  resources:
    requests: { cpu: 100m }
    limits: { memory: 3Gi }
  settings: {}
  secretSettings: {}
  autoscaling: { enabled: false, minReplicas: 1, maxReplicas: 4, metrics: [] }

# More groups of processors, with the same fields as `processors`.
#   points: { replicas: 1, roles: [events-influx] }
extraProcessors: {}

ingress:
  enabled: false
  className: ""
  host: ""
  # The Secret with the host's certificate.
  tlsSecret: ""
  annotations: {}

networkPolicy:
  enabled: false
  # The peers that may reach Ingest, such as your Ingress controller. Default: all.
  ingestFrom: []
  # The peers that may reach every pod, such as Prometheus.
  monitoringFrom: []
  # Egress rules for your servers and tools. If there are any, only they, DNS and the release's own pods are allowed.
  egress: []

# For the Prometheus Operator. `labels` must match your Prometheus's selectors.
serviceMonitor:
  enabled: false
  labels: {}
  # An API key with the scope metrics for all tenants.
  existingSecret: ""
  key: key
prometheusRule:
  enabled: false
  labels: {}
  # Where your team can read docs/alerts.md.
  runbookUrl: docs/alerts.md
# ConfigMaps for Grafana's dashboard sidecar.
dashboards:
  enabled: false
  labels: { grafana_dashboard: "1" }

backup:
  enabled: false
  # The PersistentVolumeClaim for the files.
  existingClaim: ""
  # Both schedules are in UTC.
  schedule: "0 2 * * *"
  erasuresSchedule: "*/5 * * * *"
  keepDays: 14
  resources:
    requests: { cpu: 100m }
    limits: { memory: 512Mi }
restore:
  # The name of a backup in backup.existingClaim. While it is set, the processors are stopped.
  file: ""
  # The entry of postgres.existingSecret with the connection string of an empty database.
  postgresKey: restored

# The following values apply to every pod.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
serviceAccountName: ""
# At least StopDelay + StopBudget + 7 seconds. The chart sets StopDelay to 5 seconds, and StopBudget is 15 by default.
terminationGracePeriodSeconds: 60
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
