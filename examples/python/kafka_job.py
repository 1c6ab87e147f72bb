"""Runs an analysis job through Kafka and prints its result. Needs confluent-kafka (Debian: python3-confluent-kafka)."""

import argparse
import json
import sys
import time
import uuid
from contextlib import closing
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition


def assign_at_end(consumer: Consumer, topic: str, timeout_s: float) -> None:
    """Assigns all partitions. With subscribe(), a fast result could arrive before the consumer has its offsets."""
    metadata = consumer.list_topics(topic, timeout=timeout_s).topics[topic]
    if metadata.error is not None:
        raise KafkaException(metadata.error)
    partitions = [TopicPartition(topic, number) for number in metadata.partitions]
    for partition in partitions:
        _, partition.offset = consumer.get_watermark_offsets(partition, timeout=timeout_s)
    consumer.assign(partitions)


def send(servers: str, topic: str, request: dict[str, Any], timeout_s: float) -> None:
    def report(error: KafkaError | None, _: Message) -> None:
        if error is not None:
            raise KafkaException(error)

    producer = Producer({"bootstrap.servers": servers, "acks": "all", "message.timeout.ms": int(timeout_s * 1000)})
    producer.produce(topic, key=request["request_id"], value=json.dumps(request), on_delivery=report)
    producer.flush()


def receive(consumer: Consumer, request_id: str, timeout_s: float) -> dict[str, Any] | None:
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        message = consumer.poll(0.5)
        if message is None:
            continue
        if message.error() is not None:
            raise KafkaException(message.error())
        # The topic has the results of all clients. Each record's key is its request_id.
        if message.key() == request_id.encode():
            return dict(json.loads(message.value()))
    return None


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("servers", help="Kafka's bootstrap servers, such as 127.0.0.1:9092")
    parser.add_argument("algorithm", help="such as median")
    parser.add_argument("values", nargs="+", type=float)
    parser.add_argument("--requests-topic", default="analysis.requests")
    parser.add_argument("--results-topic", default="analysis.results")
    parser.add_argument("--timeout-s", type=float, default=60, help="how long to wait for the result")
    parser.add_argument("--kafka-timeout-s", type=float, default=30, help="how long each request to Kafka may take")
    args = parser.parse_args()

    request_id = str(uuid.uuid4())
    request = {"request_id": request_id, "algorithm": args.algorithm, "input": {"values": args.values}}
    # The library requires a group id, but this consumer never joins the group or commits an offset.
    config = {"bootstrap.servers": args.servers, "group.id": "kafka-job-example", "enable.auto.commit": False}
    try:
        with closing(Consumer(config)) as consumer:
            assign_at_end(consumer, args.results_topic, args.kafka_timeout_s)
            send(args.servers, args.requests_topic, request, args.kafka_timeout_s)
            response = receive(consumer, request_id, args.timeout_s)
    except KafkaException as error:
        sys.exit(f"Kafka at {args.servers}: {error.args[0].str()}")
    if response is None:
        sys.exit(f"No result within {args.timeout_s:g} s. The job may still run: see GET /api/v1/task/{request_id}")
    if response["status"] != "completed":
        sys.exit(f"{response['error']['code']}: {response['error']['message']}")
    print(json.dumps(response["result"]))


if __name__ == "__main__":
    main()
