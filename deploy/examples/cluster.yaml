# Kubernetes, with API keys and servers that you run yourself. Renders for Helm.
cluster: { cpu: 32, memory: 48Gi }

settings: # For every service. See docs/reference/settings.md.
  Pipeline:Auth:Mode: Keys
  Pipeline:Kafka:ReplicationFactor: 3
  # Required with API keys. Allow only Ingest and the processors to write to these topics.
  Pipeline:Kafka:EventTopics:
    - { Name: efficiency.events, TrustHeaders: true }
  Pipeline:Kafka:RequestTopics:
    - { Name: analysis.requests, TrustHeaders: true }

services:
  ingest:
    replicas: 3
    port: 8080
    resources: { cpu: 2, memory: 1Gi }
    depends_on: [postgres, kafka, influx]
  processors:
    roles: [events-postgres, failures, results-postgres, schedules]
    replicas: 4
    resources: { cpu: 2, memory: 1Gi }
    depends_on: [postgres, kafka, rabbitmq, influx]
  points:
    roles: [events-influx]
    replicas: 2
    resources: { cpu: 1, memory: 512Mi }
    depends_on: [postgres, kafka, influx]
  analysis:
    roles: [analysis]
    replicas: 2
    resources: { cpu: 4, memory: 6Gi } # Enough for four Python workers.
    depends_on: [postgres, kafka, rabbitmq]

servers: # secret is the name of a Kubernetes Secret.
  postgres: { secret: pipeline, connections: 500 }
  kafka: { address: "kafka-1.example:9092,kafka-2.example:9092,kafka-3.example:9092", partitions: 24 }
  rabbitmq: { secret: pipeline }
  influx: { secret: pipeline, address: "https://influx.example:8086" }
