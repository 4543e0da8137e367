"""TLS, API tokens, customer tokens, and the signatures of webhooks."""

import contextlib
import hmac
import http.client
import json
import time
from datetime import UTC, datetime

import pytest
from conftest import SECRET, run
from nodes import CLIENTS, PATIENCE, Node, Wire, command


@pytest.fixture(scope="module")
def closed(programs, tmp_path_factory):
    """A node with TLS and tokens, whose certificate has the name `localhost` and not its address."""
    folder = tmp_path_factory.mktemp("closed")
    for certs in ("certs", "other"):
        run(*command(programs, "journeyd"), "certs", "localhost", "--dir", folder / certs)
    certs = folder / "certs"
    config = f"""
        tls = {{ cert-file = "{certs}/localhost.crt", key-file = "{certs}/localhost.key", ca-file = "{certs}/ca.crt" }}
        auth = {{ admin-token-file = "{certs}/admin.token" }}
    """
    with Node(programs, folder, config=config) as node:
        node.way = {"address": by_name(node.address), "ca_file": f"{certs}/ca.crt"}
        node.ctl_flags = ["--address", by_name(node.address), "--ca-file", certs / "ca.crt"]
        node.ctl_flags += ["--token-file", certs / "admin.token"]
        node.publish(CLIENTS / "cases/journeys.yaml")
        yield node


def by_name(address):
    return address.replace("127.0.0.1", "https://localhost")


def token(node, role, workspace):
    return node.run("token", "create", f"{role}-{workspace}", "--role", role, "--only-workspace", workspace).stdout


def test_tokens_open_what_their_role_allows(driver, closed, workspace):
    driver.do("connect", **closed.way, workspace=workspace, token=token(closed, "ingest", workspace))
    assert driver.do("track", customer_id="ann", name="note", properties={"n": 1})["status"] == "accepted"
    assert driver.refused("traits", customer_id="ann").kind == "PermissionDeniedError"
    assert driver.refused("work", channels=["push"]).kind == "PermissionDeniedError"

    driver.do("connect", **closed.way, workspace=workspace, token_of_function=token(closed, "worker", workspace))
    working = driver.begin("work", channels=["push"])
    driver.answer(driver.effect())
    [made] = [made for made in closed.ctl("token", "list") if made["name"] == f"worker-{workspace}"]
    closed.ctl("token", "revoke", made["id"])
    assert working.exception(PATIENCE).kind == "UnauthenticatedError"


@pytest.mark.parametrize("shown", [None, "not-a-token"])
def test_an_unknown_caller_is_refused_and_not_sent_again(driver, closed, shown):
    driver.do("connect", **closed.way, token=shown, retry_for=2 * PATIENCE)
    for error in (driver.refused("track", customer_id="ann", name="seen"), driver.refused("work", channels=["push"])):
        assert (error.kind, error.reason, error.retry) == ("UnauthenticatedError", "UNAUTHENTICATED", False)


def test_a_certificate_of_another_authority_or_name_is_not_trusted(driver, closed):
    ways = [
        {"ca_file": str(closed.folder / "other/ca.crt")},
        {"ca_file": None},
        {"address": f"https://{closed.address}"},
    ]
    for way in ways:
        driver.do("connect", **closed.way | way, retry_for=2 * PATIENCE)
        error = driver.refused("track", customer_id="ann", name="seen")
        assert (error.kind, error.reason) == ("UnauthenticatedError", "CERTIFICATE"), way
    driver.do("connect", address=closed.address, retry_for=2 * PATIENCE)
    assert driver.refused("track", customer_id="ann", name="seen").reason == "TLS_REQUIRED"


def test_a_node_that_was_heard_of_may_be_certified_by_the_first_ones_name(driver, closed, workspace):
    with Wire(closed.address) as wire:
        way = closed.way | {"address": by_name(wire.address)}
        driver.do("connect", **way, workspace=workspace, token=token(closed, "ingest", workspace))
        driver.do("track", customer_id="ann", name="seen")
    assert driver.do("track", customer_id="ann", name="seen")["status"] == "accepted"


def signed(body, at, secret=SECRET):
    return f"t={int(at)},v1=" + hmac.digest(secret.strip().encode(), f"{int(at)}.{body}".encode(), "sha256").hex()


def test_a_webhook_of_the_node_is_verified_and_no_other(driver, node, webhooks):
    given = {"order_id": 1795292668348461056, "paid_at": datetime(2026, 1, 5, tzinfo=UTC), "name": "Zoë"}
    driver.do("connect", address=node.address)
    driver.do("track", customer_id="2026-01-05T00:00:00Z", name="hook", properties=given)
    signature, body = webhooks[1].get(timeout=PATIENCE)
    delivery = driver.do("verify", body=body, signature=signature, secret=SECRET)
    assert (delivery["kind"], delivery["customer_id"]) == ("call", "2026-01-05T00:00:00Z")
    assert delivery["input"] == {"given": given} and isinstance(delivery["created_at"], datetime)

    now = time.time()
    for change, reason in [
        ({"body": body.replace("Zoë", "Zoe")}, "SIGNATURE_WRONG"),
        ({"secret": "another secret, as long"}, "SIGNATURE_WRONG"),
        ({"signature": signature.replace("t=", "t=1")}, "SIGNATURE_WRONG"),
        ({"signature": signed(body, now - 3_600)}, "SIGNATURE_EXPIRED"),
        ({"signature": signed(body, now + 3_600)}, "SIGNATURE_EXPIRED"),
        ({"signature": None}, "SIGNATURE_MISSING"),
        ({"signature": signature[:-1] + "é"}, "SIGNATURE_MISSING"),
        ({"signature": signed(body, now, ""), "secret": "\n"}, "INVALID_ARGUMENT"),
    ]:
        assert (
            driver.refused("verify", **{"body": body, "signature": signature, "secret": SECRET} | change).reason
            == reason
        )


def test_a_signed_token_lets_a_browser_key_identify_its_customer(library, node, workspace):
    key = node.ctl("write-key", "create", "web", "--scope", "browser", "--workspace", workspace)

    def identify(customer_id, token):
        call = {"userId": customer_id, "traits": {"email": "a@example.org"}, "context": {"journeyd": {"token": token}}}
        with contextlib.closing(http.client.HTTPConnection(node.public, timeout=PATIENCE)) as connection:
            connection.request("POST", "/v1/identify", json.dumps(call | {"writeKey": key["text"]}))
            return connection.getresponse().status

    valid = {"secret": key["signingSecret"] + "\n", "customer_id": "Zoë"}
    changes: list[dict] = [{}, {"customer_id": 1795292668348461056}, {"customer_id": "ann", "lifetime": 86_400}]
    for change in changes:
        arguments = valid | change
        token = library.do("sign", **arguments)
        assert (identify(arguments["customer_id"], token), identify("another", token)) == (200, 403)
        assert library.do("traits", customer_id=arguments["customer_id"]) == {"email": "a@example.org"}
    mistakes: list[dict] = [{"secret": key["text"]}, {"customer_id": ""}, {"lifetime": 0}, {"lifetime": 86_401}]
    for change in mistakes:
        assert library.refused("sign", **valid | change).reason == "INVALID_ARGUMENT"
