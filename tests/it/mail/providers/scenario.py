"""Sends email through every provider preset, and posts the receipts.

Arguments: a directory, the executable with all programs, and the node's public address. The script writes node.toml
into the directory, prints a line, and reads the address of the started node from standard input.
"""

import datetime
import json
import socket
import subprocess
import sys
import time
from pathlib import Path

import receipts
import requests
from counterparts import CLIENT_SECRET, OWN_CERTIFICATE, PASSWORD, REGION, Counterparts

DIRECTORY, PROGRAMS, PUBLIC = Path(sys.argv[1]), sys.argv[2], sys.argv[3]
KINDS = ["delivered", "dead", "blocked", "complained", "unsubscribed"]
# Each connector has the workspace of its name. These also have a webhook of that name, and log in as this user.
USERS = {"ses": "u", "ses_api": "AKID", "sendgrid": "apikey", "postmark": PASSWORD, "mailgun": "u", "resend": "resend"}
JOURNEY = """
policy: house
purposes: { marketing: { default: granted } }
channels: { email: { address: customer.traits.email, suppress_on: [bounced, complained] } }
---
journey: hello
policy: { purpose: marketing }
entry: [ { event: signed_up } ]
steps: { greet: { message: { content: hi, channels: [email], await: delivered }, on_error: end } }
---
content: hi
variants: [ { channel: email, subject: Hello, body: Welcome } ]
"""


def file(name: str, text: str) -> str:
    (DIRECTORY / name).write_text(text)
    return str(DIRECTORY / name)


def configuration() -> str:
    """Every host is replaced by one of our own servers."""
    untrusted = {"kind": "smtp", "server": f"localhost:{servers.smtp_port}"}
    smtp = untrusted | {"ca-file": str(DIRECTORY / "ca.pem")}
    login = smtp | {"password-file": file("password", PASSWORD)}
    wrong, secret = file("wrong", "wrong"), file("secret", receipts.SECRET)
    client = {"oauth.token-url": f"{servers.url}/token", "oauth.client-secret-file": file("client", CLIENT_SECRET)}
    oauth = smtp | client | {"user": "hello@shop.example", "provider": "microsoft-365"}
    gmail = oauth | {"provider": "gmail", "oauth.refresh-token-file": file("refresh", "first")}
    api = {"kind": "ses", "region": REGION, "endpoint": servers.url, "configuration-set": "receipts"}
    api["credentials-file"] = file("aws", f"aws_access_key_id = AKID\naws_secret_access_key = {PASSWORD}")
    hook = {"kind": "webhook", "secret-file": secret, "allow-private": True}
    connectors: dict[str, dict] = {
        "ses": login | {"provider": "ses", "user": "u", "configuration-set": "receipts"},
        "ses_api": api,
        "mailgun": login | {"provider": "mailgun", "user": "u"},
        **{name: login | {"provider": name} for name in ("sendgrid", "postmark", "resend")},
        "microsoft": oauth | {"oauth.client-id": "microsoft"},
        "gmail": gmail | {"oauth.client-id": "expiring"},
        "bad_client": oauth | {"oauth.client-id": "a", "oauth.client-secret-file": wrong},
        "bad_password": smtp | {"provider": "sendgrid", "password-file": wrong},
        "bad_key": api | {"credentials-file": file("aws2", "aws_access_key_id = AKID\naws_secret_access_key = no")},
        "bad_sender": api | {"from": "hello@other.example"},
        "untrusted": untrusted,
        "closed": hook | {"url": f"http://127.0.0.1:{closed.getsockname()[1]}/"},
    }
    sns = {"verify": "ses", "topic": topic, "endpoint": servers.url}
    webhooks = {name: {"verify": name, "secret-file": secret} for name in USERS} | {"ses": sns, "ses_api": sns}
    webhooks["sendgrid"]["secret-file"] = file("sendgrid", receipts.SENDGRID_PUBLIC_KEY)
    sender = {"from": "hello@shop.example", "retry.pause-first": "10ms"}
    sections = {f"inbound-webhooks.{name}": keys | {"workspace": name} for name, keys in webhooks.items()}
    for name, keys in connectors.items():
        sections[f"connectors.{name}"] = ({} if name == "closed" else sender) | keys | {"workspace": name}
    sections["public"] = {"listen": PUBLIC, "url": f"http://{PUBLIC}"}
    return "".join(
        f"[{section}]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())
        for section, keys in sections.items()
    )


def ctl(*arguments: str, code: int = 0) -> str:
    command = [PROGRAMS, "journeyctl", "--address", address, *arguments]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == code, (arguments, done.stdout, done.stderr)
    return done.stdout + done.stderr


def call(method: str, **request) -> dict:
    response = requests.post(f"http://{console}/journey.v1.{method}", json=request)
    assert response.ok, response.text
    return response.json()


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.02)


def sign_up(workspace: str, *customers: str):
    events, now = [], (receipts.NOW - datetime.timedelta(seconds=1)).isoformat()
    for customer in customers:
        common = {"workspace": workspace, "customerId": customer, "source": "shop", "occurredAt": now}
        traits = {"email": f"{customer}@{workspace.replace('_', '-')}.example"}
        events.append(common | {"id": "1", "name": "identify", "properties": traits})
        events.append(common | {"id": "2", "name": "signed_up"})
    call("IngestService/Ingest", events=events)
    wait_until(lambda: all(mail_of(workspace, customer) for customer in customers))


def mail_of(workspace: str, customer: str):
    return servers.mails.get(f"{customer}@{workspace.replace('_', '-')}.example")


def status(workspace: str, customer: str) -> str:
    explained = call("CustomerService/ExplainCustomer", workspace=workspace, customerId=customer, journey="hello")
    return explained["journeys"][0]["messages"][0]["status"].removeprefix("MESSAGE_STATUS_").lower()


def suppressed(workspace: str) -> set[str]:
    names, token = set(), ""
    while True:
        page = call("SuppressionService/ListSuppressions", workspace=workspace, pageToken=token)
        names |= {entry["address"].split("@")[0] for entry in page.get("entries", [])}
        if not (token := page.get("nextPageToken", "")):
            return names


def receipt(workspace: str, customer: str, kind: str):
    return getattr(receipts, workspace.removesuffix("_api"))(kind, *mail_of(workspace, customer)[1:])


def post(path: str, headers: dict[str, str], body: str) -> str:
    """Returns the counts of new and duplicate events, such as `1+0`, or the error."""
    response = requests.post(f"http://{PUBLIC}/v1/webhooks/{path}", headers=headers, data=body)
    answer = response.json()
    return f"{answer['accepted']}+{answer['duplicates']}" if response.ok else f"{response.status_code} {answer['code']}"


def sns(**fields: str) -> dict[str, str]:
    return receipts.sign_sns(servers.key, {"TopicArn": topic, "Message": "text"} | fields)


def report(name: str, event) -> str:
    if name == "postmark":
        return post(f"postmark/{receipts.SECRET}", {}, json.dumps(event))
    if name.startswith("ses"):
        return post(name, {}, json.dumps(sns(Message=json.dumps(event), Subject="Amazon SES Email Event Notification")))
    return post(name, *getattr(receipts, f"sign_{name}")(event))


def check_connector_test():
    for name in [*USERS, "microsoft", "gmail"]:
        output = ctl("connector", "test", name, "--to", f"test@{name.replace('_', '-')}.example")
        assert mail_of(name, "test")[1]["Subject"] == "journeyd connector test"
        assert (f"http://{PUBLIC}/v1/webhooks/{name}" in output) == (name in USERS), output
    n_mails = len(servers.mails)
    assert "shop.example is verified" in ctl("connector", "test", "ses_api")
    assert "pass --to" in ctl("connector", "test", "resend") and len(servers.mails) == n_mails
    assert "valid email address" in ctl("connector", "test", "resend", "--to", "nobody", code=1)
    for name, stage, text in [
        ("closed", "connect", "firewall"),
        ("untrusted", "tls", "ca-file"),
        ("bad_client", "credentials", "the client id or secret is wrong"),
        ("bad_password", "login", "Mail Send"),
        ("bad_key", "login", "InvalidSignatureException"),
        ("bad_sender", "sender", "hello@other.example is not verified"),
    ]:
        output = ctl("connector", "test", name, code=1)
        assert [line.split()[0] for line in output.splitlines() if "FAILED" in line] == [stage], output
        assert text in output and "fix: " in output, output


def check_receipts(name: str):
    kinds = KINDS[:-1] if name == "resend" else KINDS
    sign_up(name, *kinds)
    assert mail_of(name, "dead")[0] == USERS[name]
    # A soft bounce, a hard bounce and a delivery, in the wrong order.
    assert report(name, receipt(name, "dead", "blocked")) == "1+0"
    for kind in kinds:
        assert [report(name, receipt(name, kind, kind)) for _ in range(2)] == ["1+0", "0+1"], (name, kind)
    assert report(name, receipt(name, "dead", "delivered")) == "1+0"
    assert [status(name, it) for it in kinds[:3]] == ["delivered", "bounced", "bounced"], name
    wait_until(lambda: len(suppressed(name)) >= 2)
    assert suppressed(name) == {"dead", "complained"}, name
    if "unsubscribed" in kinds:
        consents = [ctl("customer", "consent", it, "--workspace", name) for it in ("unsubscribed", "delivered")]
        assert ["no to other purposes except service on email" in it for it in consents] == [True, False], consents


def check_receipt_before_reply():
    early = {"early1": "delivered", "early2": "dead"}
    sign_up("sendgrid", *early)
    for customer, kind in early.items():
        assert status("sendgrid", customer) == "dispatched"
        assert report("sendgrid", receipt("sendgrid", customer, kind)) == "1+0"
    servers.release.set()
    wait_until(lambda: all("to deliver  0" in ctl("customer", "show", it, "--workspace", "sendgrid") for it in early))
    assert [status("sendgrid", it) for it in early] == ["delivered", "bounced"]
    wait_until(lambda: "early2" in suppressed("sendgrid"))


def check_ignored_receipts():
    [event] = receipt("sendgrid", "delivered", "dead")
    foreign = mail_of("mailgun", "delivered")[1]["X-Journeyd-Message-Token"]
    others = [event | {"journeyd-token": token} for token in (None, "a" * 48, foreign)]
    # SendGrid's largest batches exceed the limit of other webhooks.
    opens = [event | {"event": "open", "useragent": "x" * 150}] * 2000
    assert report("sendgrid", others + opens + receipt("sendgrid", "dead", "dead")) == "0+1"
    ctl("customer", "erase", "delivered", "--workspace", "sendgrid", "--yes")
    assert report("sendgrid", [event]) == "0+0"
    assert status("mailgun", "delivered") == "delivered"


def check_signatures():
    invalid = "401 signature_invalid"
    for name, age in [("sendgrid", 90_000), ("mailgun", 90_000), ("resend", 600)]:
        sign, event = getattr(receipts, f"sign_{name}"), receipt(name, "complained", "complained")
        assert post(name, *sign(event, age)) == "401 signature_expired", name
        assert post(name, {}, json.dumps(event)).startswith("401"), name
        headers, body = sign(event)
        assert post(name, headers, body) == post(name, headers, body) == "0+1", name
        changed = post(name, headers, body.replace("complained@", "other@"))
        assert changed == ("401 signature_reused" if name == "mailgun" else invalid), name
    assert post("mailgun", {}, receipts.sign_mailgun({})[1].replace('"token": "', '"token": "0')) == invalid
    assert post("postmark/" + "a" * 40, {}, "{}") == invalid


def check_sns():
    url = f"{receipts.SNS_HOST}/?Action=ConfirmSubscription&Token=1"
    confirmation = {"Type": "SubscriptionConfirmation", "Token": "1"}
    own = f"{servers.url}/{OWN_CERTIFICATE}"
    for message in [
        sns(TopicArn=topic + "2"),
        sns() | {"Message": "changed"},
        sns() | {"SignatureVersion": "2"},
        sns() | {"SigningCertURL": own},
        sns() | {"SigningCertURL": f"{receipts.SNS_HOST}/?a={OWN_CERTIFICATE}"},
        sns(**confirmation, SubscribeURL=own),
        sns(**confirmation, SubscribeURL=url) | {"Token": "2"},
    ]:
        assert post("ses", {}, json.dumps(message)) == "401 signature_invalid", message
    assert post("ses", {}, json.dumps(sns())) == "0+0"
    assert post("ses", {}, json.dumps(sns(**confirmation, SubscribeURL=url))) == "0+0"
    # Each of the two webhooks has fetched the certificate once.
    assert servers.sns_paths == [f"/{OWN_CERTIFICATE}"] * 2 + [url.removeprefix(receipts.SNS_HOST)]
    sign_up("ses_api", "moto")
    client = servers.aws("sns")
    client.subscribe(TopicArn=topic, Protocol="http", Endpoint=f"http://{PUBLIC}/v1/webhooks/ses_api")
    client.publish(TopicArn=topic, Message=json.dumps(receipt("ses_api", "moto", "delivered")))
    assert status("ses_api", "moto") == "delivered"


def check_oauth():
    def requests_of(client: str) -> list[dict[str, str]]:
        return [form for form in servers.token_requests if form["client_id"] == client]

    # The token of the connector test is still cached.
    sign_up("microsoft", "ann", "ben")
    [form] = requests_of("microsoft")
    assert (form["grant_type"], form["scope"]) == ("client_credentials", "https://outlook.office365.com/.default")
    assert mail_of("microsoft", "ann")[0] == "hello@shop.example"
    servers.valid_tokens.clear()
    sign_up("microsoft", "cem")
    assert len(requests_of("microsoft")) == 2
    sign_up("gmail", "ann")
    grants = [(form["grant_type"], form["refresh_token"]) for form in requests_of("expiring")]
    assert grants == [("refresh_token", "first"), ("refresh_token", "rotated")]


servers = Counterparts(DIRECTORY)
servers.verify_domain("shop.example")
topic = servers.aws("sns").create_topic(Name="receipts")["TopicArn"]
closed = socket.socket()
closed.bind(("127.0.0.1", 0))
print(file("node.toml", configuration()), flush=True)
address, console = input().split()
ctl("journey", "publish", file("hello.yaml", JOURNEY))
try:
    check_connector_test()
    for provider in USERS:
        check_receipts(provider)
    check_receipt_before_reply()
    check_signatures()
    check_ignored_receipts()
    check_sns()
    check_oauth()
finally:
    servers.release.set()
