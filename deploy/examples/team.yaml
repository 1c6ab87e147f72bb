# A larger team on one machine, with all four servers. Analyses have their own process, so they can't delay events.
# Renders for Compose and systemd.
machine: { cpu: 8, memory: 16Gi }

settings: # For every service. See docs/reference/settings.md.
  Pipeline:Retention:Rows: 400d

services:
  ingest:
    replicas: 2 # On ports 8080 and 8081. Put a proxy in front of them.
    port: 8080
    resources: { cpu: 2, memory: 1Gi }
    depends_on: [postgres, kafka, influx]
    settings:
      Pipeline:Ingest:AllowedOrigins: [https://label.example]
  processors:
    roles: [events-postgres, events-influx, failures, results-postgres, schedules]
    replicas: 2
    port: 8090
    resources: { cpu: 2, memory: 1Gi }
    depends_on: [postgres, kafka, rabbitmq, influx]
  analysis:
    roles: [analysis]
    port: 8100
    resources: { cpu: 2, memory: 3Gi } # Enough for two Python workers.
    depends_on: [postgres, kafka, rabbitmq]

servers:
  postgres:
    connections: 250
    resources: { memory: 4Gi }
  kafka:
    partitions: 12
    resources: { memory: 2Gi }
  rabbitmq:
    resources: { memory: 512Mi }
  influx:
    resources: { memory: 2Gi }
