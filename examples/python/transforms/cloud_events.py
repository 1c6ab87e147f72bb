"""Maps CloudEvents of any type to custom events of that name, in both the structured and the binary Kafka mode."""

from typing import Any


def transform(record: dict[str, Any], meta: dict[str, Any]) -> dict[str, Any]:
    if "ce_specversion" in meta["headers"]:
        event = {name[3:]: value for name, value in meta["headers"].items() if name.startswith("ce_")}
        event["data"] = record
    else:
        event = record
    data = event.get("data")
    fields = dict(data) if isinstance(data, dict) else {} if data is None else {"value": data}
    if "name" in fields:
        fields["data_name"] = fields["name"]
    return {
        # The source and the id together identify a CloudEvent.
        "event_id": f"{event['source']} {event['id']}",
        "event_type": "custom",
        "timestamp": event.get("time") or meta["time"],
        # An id that ends in ":nobody" is no person.
        "user_id": fields.pop("user_id", None) or "service:nobody",
        "project_id": fields.pop("project_id", None) or "services",
        "data": {**fields, "name": event["type"]},
    }
