"""Sends valid and invalid requests, which Schemathesis generates from a node's OpenAPI description, to that node.

Fails after a status of 500 or above, or a response that does not match the description. The working directory must be
the test's temporary directory, because every field that names a location is pinned to it.
"""

import collections
import pathlib
import random
import re
import sys
from typing import Any

import hypothesis
import requests
import schemathesis

private, public, token, server_key, browser_key, webhook_secret, n_examples, seed = sys.argv[1:]
chance = random.Random(int(seed))

# The node reads from the locations in these fields, so they never get a generated value.
PINNED = {
    "journey.v1.ListBackupsRequest": "place",
    "journey.v1.GetErasuresRequest": "backups",
    "journey.v1.ReadSourceRecordRequest": "place",
}
# Any other request field with such a name stops the test, until it is pinned or listed as harmless.
LOCATION = re.compile(r"(?i)^(to|from)$|(place|dir|file|uri)$|backups|path|directory|url|host|endpoint|address|bucket")
HARMLESS = {
    "journey.v1.ListSuppressionsRequest.address",
    "journey.v1.NewSuppression.address",
    "journey.v1.RemoveSuppressionsRequest.addresses",
    "journey.v1.ResumeSourceRequest.from",
    "journey.v1.SetAsideRecord.place",
    # These are dates.
    "journey.v1.ReportRange.from",
    "journey.v1.ReportRange.to",
    # These are recipients. The node under test has no connector that could send to them.
    "journey.v1.SendMessageRequest.to",
    "journey.v1.SendTestMessageRequest.address",
    "journey.v1.TestConnectorRequest.to",
}
# Most requests use the test's own objects. Random names would rarely get past the first check.
KNOWN: dict[str, list[Any]] = {
    "workspace": ["", "default", "shop"],
    "customerId": ["ann", "bob"],
    "otherId": ["bob", "cy"],
    "userId": ["ann", "bob"],
    "subject": ["ann", "bob"],
    "journey": ["hello"],
    "id": ["hello"],
    "step": ["rest"],
    "name": ["signed_up", "identify", "hello"],
    "pageToken": [""],
    "partition": [0, 1],
    "node": ["1"],
}
KNOWN_SHARE = 0.7
# A node waits for these positions. It cannot distinguish one that does not exist from one that has yet to reach it, so
# status 503 is the correct response after the wait. The fuzzer therefore sends only positions that exist.
AWAITED = {"minIndex": ["0", "1"], "revision": ["0", "1", "2"]}
# These run last, because other calls cannot do much after them.
DISRUPTIVE = re.compile(r"Erase|StopJourney|SetQuota|DeleteWorkspace|Drain|RemoveNode|Replica|SetLogLevel")

session = requests.Session()
session.trust_env = False
session.max_redirects = 0
document = session.get(f"http://{private}/openapi.json").json()
schemas = document["components"]["schemas"]
statuses: collections.Counter[int] = collections.Counter()
failures: dict[str, str] = {}


def name_in(schema: dict[str, Any]) -> str:
    """The name of the schema that a field, its items or its values refer to."""
    inner = schema.get("items") or schema.get("additionalProperties")
    return name_in(inner) if isinstance(inner, dict) else schema.get("$ref", "").rpartition("/")[2]


def request_of(path: str) -> str:
    if not path.startswith("/journey."):
        return ""
    return name_in(document["paths"][path]["post"]["requestBody"]["content"]["application/json"]["schema"])


def check_locations(name: str, is_request: bool) -> None:
    for field, schema in schemas.get(name, {}).get("properties", {}).items():
        is_safe = f"{name}.{field}" in HARMLESS or (is_request and PINNED.get(name) == field)
        if LOCATION.search(field) and not is_safe:
            sys.exit(f"{name}.{field} may name a file or a server; add it to PINNED or HARMLESS")
        check_locations(name_in(schema), is_request=False)


def make_plausible(value: Any, name: str) -> Any:
    """Puts in known names, and keeps one field of each oneof."""
    if isinstance(value, list):
        return [make_plausible(item, name) for item in value]
    if not isinstance(value, dict):
        return value
    fields = schemas.get(name, {}).get("properties", {})
    result, oneofs = {}, set()
    for field in chance.sample(sorted(value), len(value)):
        oneof = fields.get(field, {}).get("x-oneof")
        if not (oneof and oneof in oneofs):
            result[field] = make_plausible(value[field], name_in(fields.get(field, {})))
        oneofs.add(oneof)
    for field in sorted(KNOWN.keys() & (fields.keys() if name else value.keys())):
        if chance.random() < KNOWN_SHARE:
            result[field] = chance.choice(KNOWN[field])
    for field in sorted(AWAITED.keys() & result.keys()):
        result[field] = chance.choice(AWAITED[field])
    return result


def send(case: schemathesis.Case) -> None:
    request = request_of(case.path)
    case.body = make_plausible(case.body, request)
    if request in PINNED:
        fields = case.body if isinstance(case.body, dict) else {}
        case.body = fields | {PINNED[request]: str(pathlib.Path.cwd() / "backups")}
    if case.path.startswith("/v1/webhooks/") and chance.random() < KNOWN_SHARE:
        is_signed = "{secret}" not in case.path
        case.path_parameters = {"name": "signed"} if is_signed else {"name": "hook", "secret": webhook_secret}
    address, secret = (private, token) if request else (public, chance.choice([server_key, server_key, browser_key]))
    arguments = case.as_transport_kwargs(base_url=f"http://{address}", headers={"Authorization": f"Bearer {secret}"})
    if not arguments["url"].startswith(f"http://{address}/"):
        sys.exit(f"{arguments['url']} is not on the test's node")
    try:
        response = session.request(**arguments, allow_redirects=False, timeout=60)
    except (requests.exceptions.InvalidHeader, requests.exceptions.InvalidJSONError, UnicodeError):
        return  # The generated value cannot be sent.
    statuses[response.status_code] += 1
    problem = f"status {response.status_code}" if response.status_code >= 500 else ""
    if not problem and response.headers.get("Content-Type") == "application/json":
        try:
            case.operation.validate_response(response)
        except (AssertionError, BaseExceptionGroup) as error:
            problem = repr(error)
    if problem:
        failures.setdefault(case.operation.label, f"{problem}: {case.body!r:.2000} -> {response.text:.2000}")


def fuzz(operation: schemathesis.APIOperation, mode: schemathesis.GenerationMode) -> None:
    @hypothesis.seed(chance.getrandbits(64))
    @hypothesis.settings(
        max_examples=int(n_examples),
        deadline=None,
        database=None,
        phases=[hypothesis.Phase.generate],
        suppress_health_check=list(hypothesis.HealthCheck),
    )
    @hypothesis.given(operation.as_strategy(generation_mode=mode))
    def run(case: schemathesis.Case) -> None:
        send(case)

    try:
        run()
    except hypothesis.errors.Unsatisfiable:
        # An operation without input has no invalid requests.
        if mode == schemathesis.GenerationMode.POSITIVE:
            raise


for path, item in document["paths"].items():
    check_locations(request_of(path), is_request=True)
    item.pop("servers", None)
    for operation in item.values():
        operation.pop("security")
for name, schema in schemas.items():
    if name.startswith("journey.") and "properties" in schema:
        schema["additionalProperties"] = False

description = schemathesis.openapi.from_dict(document)
description.validate()
for path in sorted(document["paths"], key=lambda it: (bool(DISRUPTIVE.search(it)), it.startswith("/journey."))):
    for method in document["paths"][path]:
        for mode in schemathesis.GenerationMode:
            fuzz(description[path][method], mode)

print(f"{len(document['paths'])} paths, responses by status: {sorted(statuses.items())}")
if statuses[200] < len(document["paths"]):
    failures["all operations"] = "too few requests succeeded, so the fuzzer does not reach the services"
sys.exit("\n".join(f"{label}: {problem}" for label, problem in failures.items()) or None)
