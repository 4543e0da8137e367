"""Sends CloudEvents with the CloudEvents SDK in each content mode, and prints the responses."""

import json
import sys

import requests
from cloudevents.core.bindings.http import to_binary_event, to_structured_event
from cloudevents.core.v1.event import CloudEvent
from cloudevents.v1 import conversion, http

url, key = sys.argv[1:]
DATA = {"order": 1795292668348461057, "city": "Köln"}


def attributes(event_id: str) -> dict[str, str]:
    return {
        "specversion": "1.0",
        "id": event_id,
        "source": "https://shop.example/orders",
        "type": "order placed",
        "subject": "ann",
        "region": "north",
    }


def event(event_id: str) -> CloudEvent:
    return CloudEvent({**attributes(event_id), "datacontenttype": "application/json"}, DATA)


structured, binary = to_structured_event(event("structured")), to_binary_event(event("binary ü"))
batch = b"[" + b",".join(to_structured_event(event(it)).body for it in ["batch", "structured"]) + b"]"
messages = [
    (structured.headers, structured.body),
    (binary.headers, binary.body),
    ({"content-type": "application/cloudevents-batch+json"}, batch),
    # The SDK's earlier interface sends no Content-Type in binary mode, and does not encode headers.
    conversion.to_binary(http.CloudEvent(attributes("100% binary"), DATA)),
]
session = requests.Session()
session.trust_env = False
print(json.dumps([session.post(url, body, headers=headers, auth=(key, "")).json() for headers, body in messages]))
