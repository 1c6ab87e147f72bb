# Turns on every optional object.
image: { repository: registry.example/pipeline, tag: "2" }
imagePullSecrets: [{ name: registry }]
kafka: { bootstrapServers: "kafka.example:9093", existingSecret: kafka }
postgres: { replicaKey: replica }
rabbitmq: { existingSecret: pipeline }
influx: { url: "https://influx.example:8086", existingSecret: pipeline }
settings:
  Pipeline__Kafka__Partitions: 24
  Pipeline__Kafka__Client__ssl_ca_location: /etc/pipeline/ca.pem
secretSettings:
  Pipeline__Audit__Key: { secret: pipeline, key: audit-key }
ingest:
  port: 80
  autoscaling: { enabled: true }
  secretSettings:
    Pipeline__Privacy__PseudonymKey: { secret: pipeline, key: pseudonym-key }
  release: { strategy: canary, stableTag: "1" }
processors:
  roles: [events-postgres, failures, results-postgres, schedules]
  autoscaling: { enabled: true, maxReplicas: 24 }
analysis: { autoscaling: { enabled: true } }
extraProcessors:
  points: { roles: [events-influx] }
ingress: { enabled: true, className: traefik, host: pipeline.example, tlsSecret: pipeline-tls }
networkPolicy:
  enabled: true
  ingestFrom: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: traefik } } }]
  monitoringFrom: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
  egress: [{ to: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: servers } } }] }]
serviceMonitor: { enabled: true, existingSecret: pipeline-metrics, labels: { release: prometheus } }
prometheusRule: { enabled: true, runbookUrl: "https://wiki.example/alerts" }
dashboards: { enabled: true }
backup: { enabled: true, existingClaim: pipeline-backups }
extraEnv: [{ name: TZ, value: UTC }]
extraVolumes: [{ name: files, configMap: { name: pipeline-files } }]
extraVolumeMounts: [{ name: files, mountPath: /etc/pipeline }]
podLabels: { team: data }
podAnnotations: { owner: data }
nodeSelector: { kubernetes.io/os: linux }
tolerations: [{ key: data, operator: Exists }]
priorityClassName: important
