# The mapping of examples/python/transforms/backend.py, from Kafka to Kafka. Mapper.cs also sets GOGC.
# This was the fastest variant. The input kafka_franz, larger batches and mapping in the pipeline were slower.
http: { enabled: false }
logger: { level: ERROR }
metrics: { none: {} }
input:
  kafka:
    addresses: ["${KAFKA}"]
    target_version: 3.3.1
    topics: ["${TOPIC}"]
    consumer_group: "${EVENTS_TOPIC}"
    checkpoint_limit: 2000
    fetch_buffer_cap: 2048
    batching:
      count: 250
      period: 100ms
      processors:
        - mapping: |
            meta user = this.actor.id
            root = if this.kind != "box.drawn" { deleted() } else {
              {
                "event_id": this.id,
                "event_type": "annotation",
                "timestamp": this.at,
                "user_id": this.actor.id,
                "project_id": this.dataset,
                "task_id": this.item,
                "data": {"type": "create", "annotationType": "box", "duration": this.seconds * 1000, "success": true}
              }
            }
output:
  kafka_franz:
    seed_brokers: ["${KAFKA}"]
    topic: "${EVENTS_TOPIC}"
    key: ${! @user }
    # Idempotent writes imply acks=all.
    idempotent_write: true
    compression: lz4
    max_in_flight: 32
