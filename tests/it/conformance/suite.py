"""Runs the conformance cases for every kind of connector, the fallback story and the signature checks on one node.

Arguments: a directory, the node's public address and the kinds. The script writes node.toml into the directory, prints
its path, and reads the node's gRPC address, its HTTP address and the executable with all programs from standard input.
"""

import importlib
import json
import subprocess
import sys
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import requests
import story
import texts
from cases import Cases
from customer import Customer, wait_for
from devices import CONNECTORS, DeviceCases
from kind_webhook import SECRET
from kit import Fixture, Site
from standardwebhooks import Webhook

PUBLIC, KINDS = sys.argv[2], sys.argv[3:]
COMMON = {"timeout": "60s", "retry.pause-first": "10ms", "retry.pause-max": "20ms", "retry.attempts-max": 1000}
STRICT = {"lost-answer": "assume-sent", "breaker.failures": 2, "breaker.open-for": "100ms"}
# The events of connectors have other properties than these, and must be accepted anyway.
SCHEMA_EVENTS = {
    "message_received": {"text": "text"},
    "device_removed": {"endpoint": "text", "keys": "map"},
    "device_reached": {"distance": "int"},
}


def name_of(kind: str) -> str:
    return kind.replace("-", "_")


def toml(value: Any) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{json.dumps(key)} = {toml(it)}" for key, it in value.items()) + " }"
    return "[" + ", ".join(map(toml, value)) + "]" if isinstance(value, list) else json.dumps(value)


def configuration() -> str:
    sections: dict[str, dict] = {"public": {"listen": PUBLIC, "url": site.public_url}, "stream": {"retention": "1d"}}

    def add(name: str, kind: str, keys: dict) -> None:
        fixture = fixtures[kind]
        own = {"kind": kind, "channels": [fixture.channel], "workspace": name, "breaker.failures": 1000}
        sections[f"connectors.{name}"] = fixture.connector() | COMMON | own | keys
        if webhook := fixture.inbound_webhook():
            sections[f"inbound-webhooks.{name}"] = webhook | {"workspace": keys.get("workspace", name)}

    for kind in KINDS:
        add(name_of(kind), kind, {})
        add(f"{name_of(kind)}_strict", kind, STRICT)
    for kind in story.KINDS:
        add(f"story_{kind}", kind, {"workspace": "story"})
    for connector in CONNECTORS:
        add(*connector)
    add("texts", "twilio", texts.KEYS)
    add("texts_regional", "twilio", texts.REGIONAL_KEYS)
    add("signed", "http", {"signature": "standard-webhooks", "secret-file": site.file("whsec", SECRET)})
    add("stream", "webhook", {"workspace": "signed", "channels": [], "stream": {}})
    return "".join(
        f"[{section}]\n" + "".join(f"{key} = {toml(value)}\n" for key, value in keys.items())
        for section, keys in sections.items()
    )


def documents() -> str:
    def journey(name: str, variants: list[dict]) -> list[dict]:
        step = {"message": {"content": name, "channels": [it["channel"] for it in variants]}}
        entry = {"entry": [{"event": name}], "policy": {"purpose": "service"}}
        return [{"journey": name, **entry, "steps": {"send": step}}, {"content": name, "variants": variants}]

    variants = {kind: {"channel": it.channel} | it.variant for kind, it in fixtures.items()}
    found = [{"policy": "house", "channels": {it.channel: it.policy for it in fixtures.values() if it.policy}}]
    found.append({"schema": "shop", "events": SCHEMA_EVENTS})
    for kind in KINDS:
        found += journey(f"send_{name_of(kind)}", [variants[kind], {"channel": "backup", "body": "Hello"}])
    found += journey("story", [variants[kind] for kind in story.KINDS])
    return "\n---\n".join(map(json.dumps, found))


def standard_webhooks() -> None:
    """The webhook's fixture verifies every request, which includes those of the stream."""
    http: Fixture = fixtures["http"]
    customer = Customer("signed", "signed", "send_http", http)
    customer.send()
    customer.expect(f"{http.channel} {http.accepted_status}")
    [request] = http.attempts["signed"]
    Webhook(SECRET).verify(request.body, dict(request.headers))
    wait_for(lambda: bool(fixtures["webhook"].stream_records), True)


def rejected_callbacks() -> None:
    for path, status in [("twilio/status", 401), ("twilio/other", 404), ("smtp/status", 404), ("none/status", 404)]:
        response = requests.post(f"{site.public_url}/v1/connectors/{path}", data={"MessageStatus": "sent"}, timeout=60)
        assert response.status_code == status, (path, response.text)


def run(name: str, cases: list[Callable[[], None]]) -> bool:
    """Stops at the first failure, which would delay or disturb the later cases."""
    for case in cases:
        try:
            case()
        except Exception:
            print(f"FAILED {name}: {case.__name__}\n{traceback.format_exc()}", file=sys.stderr)
            return False
    print(f"passed {name}: {', '.join(case.__name__ for case in cases)}", file=sys.stderr)
    return True


def fallback_story() -> None:
    story.fallback_story(*(fixtures[kind] for kind in story.KINDS))


site = Site(Path(sys.argv[1]), f"http://{PUBLIC}")
fixtures: dict[str, Any] = {}
try:
    for each in KINDS:
        fixtures[each] = importlib.import_module(f"kind_{name_of(each)}").KindFixture(site)
    print(site.file("node.toml", configuration()), flush=True)
    address, site.api_url, programs = input(), f"http://{input()}", input()
    publish = [programs, "journeyctl", "--address", address, "journey", "publish", site.file("all.yaml", documents())]
    published = subprocess.run(publish, capture_output=True, text=True)
    assert published.returncode == 0, published.stdout + published.stderr
    groups = {kind: Cases(name_of(kind), fixture).all() for kind, fixture in fixtures.items()}
    groups |= {"story": [fallback_story], "requests": [standard_webhooks, rejected_callbacks]}
    groups["devices"] = DeviceCases(fixtures["fcm"], fixtures["web-push"], publish[:4]).all()
    groups["texts"] = texts.TextCases(fixtures["twilio"], publish[:4]).all()
    with ThreadPoolExecutor(len(groups)) as pool:
        results = list(pool.map(run, groups, groups.values()))
    failures = {kind: it.failures for kind, it in fixtures.items() if getattr(it, "failures", None)}
    assert all(results) and not failures, failures
finally:
    for opened in fixtures.values():
        for hold in opened.holds.values():
            hold.set()
        opened.close()
