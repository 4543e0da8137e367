"""Runs the samples of cluster/integrations against loopback counterparts.

Prints the path of the node's configuration, and then reads the node's address from standard input.
"""

import json
import re
import subprocess
import sys
import threading
import time
import urllib.parse
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import openai
import slack_sdk

SAMPLES = Path(__file__).parents[3] / "cluster/integrations"
TOKEN = "s3cret-of-the-operator"
WAIT_SECONDS_MAX = 60


@dataclass
class Request:
    method: str
    path: str
    headers: Message
    body: Any

    def essence(self) -> tuple:
        """Everything that a provider's API reads."""
        content_type = self.headers["Content-Type"].replace(" ", "")
        return self.method, self.path, self.headers["Authorization"], content_type, self.body


received: list[Request] = []


def slack(request: Request) -> tuple[int, Any]:
    if request.body and request.body["channel"] == "CGONE":
        return 200, {"ok": False, "error": "channel_not_found"}
    return 200, {"ok": True}


def crm(request: Request) -> tuple[int, Any]:
    if request.method == "POST":
        return 201, {"id": "51"}
    if "denied" in request.path:
        return 400, {"message": f"{request.headers['Authorization']} may not change this contact"}
    return 404, {"message": "no such contact"}


def model(request: Request) -> tuple[int, Any]:
    comment = request.body["messages"][1]["content"]
    if "busy" in comment and len(requests_with("busy")) == 1:
        return 429, {"error": {"code": "rate_limit_exceeded"}}
    if "too long" in comment:
        return 400, {"error": {"code": "context_length_exceeded"}}
    message = {"role": "assistant", "content": "Billing." if "charged" in comment else "bug"}
    choice = {"index": 0, "message": message, "finish_reason": "stop"}
    return 200, {"id": "c1", "object": "chat.completion", "created": 1, "model": "m", "choices": [choice]}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = Request(self.command, self.path, self.headers, json.loads(sent or "null"))
        received.append(request)
        status, answer = {"slack": slack, "crm": crm, "model": model}[self.path.split("/")[1]](request)
        body = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PATCH = do_POST

    def log_message(self, *arguments: Any) -> None:
        pass


def requests_with(text: str) -> list[Request]:
    return [it for it in received if text in it.path or text in json.dumps(it.body)]


def write_config(directory: Path, url: str) -> Path:
    """The sample connectors, changed only in their URL, token and rate."""
    (directory / "token").write_text(TOKEN + "\n")
    parts = []
    for name in ("slack", "crm", "model"):
        text = (SAMPLES / f"{name}.toml").read_text()
        text, n_urls = re.subn(r"(?m)^url = .*", f'url = "{url}/{name}"\nallow-private = true', text)
        assert n_urls == 1
        text = re.sub(r"(?m)^token-file = .*", f'token-file = "{directory / "token"}"', text)
        parts.append(re.sub(r"(?m)^rate = .*", "", text))
    (directory / "node.toml").write_text("\n".join(parts))
    return directory / "node.toml"


def wait_for(what: str, find: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (found := find()):
        assert time.monotonic() < deadline, f"waited for {what}; received: {received}"
        time.sleep(0.05)
    return found


class Node:
    def __init__(self, journeyctl: list[str], address: str):
        self.command = [*journeyctl, "--address", address]

    def run(self, *arguments: str, stdin: str = "", succeeds: bool = True) -> str:
        done = subprocess.run([*self.command, *arguments], input=stdin, capture_output=True, text=True)
        assert (done.returncode == 0) == succeeds, f"{arguments}: {done.stdout}{done.stderr}"
        return done.stdout if succeeds else done.stdout + done.stderr

    def send(self, customer: str, traits: dict, name: str, **properties: Any) -> None:
        events = [("identify", traits), (name, properties)]
        lines = [
            json.dumps({"customer_id": customer, "id": name, "name": name, "properties": properties} | self.now())
            for name, properties in events
        ]
        self.run("ingest", "-", stdin="\n".join(lines))

    def now(self) -> dict[str, str]:
        return {"occurred_at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}

    def wait_until_shown(self, customer: str, pattern: str) -> str:
        shown = [""]

        def find() -> bool:
            shown[0] = self.run("customer", "show", customer, "-o", "json")
            return re.search(pattern, shown[0]) is not None

        try:
            wait_for(f"{pattern} in {customer}", find)
        except AssertionError:
            print(shown[0], self.run("customer", "explain", customer), file=sys.stderr)
            raise
        return shown[0]


def check_slack(node: Node, url: str) -> None:
    node.send("ann", {"slack_channel": "CANN", "first_name": '<!channel> "Zoë" & co'}, "export_finished")
    [ours] = wait_for("Ann's message", lambda: requests_with("CANN"))
    link = re.search(r"<(https://links\.shop\.example/[^|]+)\|", ours.body["text"])
    token = ours.body["metadata"]["event_payload"]["token"]
    assert link and re.fullmatch("[a-z2-7]{48}", token), ours
    slack_sdk.WebClient(token=TOKEN, base_url=f"{url}/slack/").chat_postMessage(
        channel="CANN",
        text=f'Hi &lt;!channel&gt; "Zoë" &amp; co, your export is ready. <{link[1]}|Settings>',
        unfurl_links=False,
        metadata={"event_type": "journeyd_message", "event_payload": {"token": token}},
    )
    assert ours.essence() == received[-1].essence(), (ours.essence(), received[-1].essence())

    node.send("bob", {"slack_channel": "CGONE"}, "export_finished")
    wait_for("the dead channel's suppression", lambda: "cgone" in node.run("suppression", "list").lower())

    node.run("message", "test", "export_ready", "--channel", "slack", "--to", "CTEST")
    assert requests_with("CTEST")[0].body["channel"] == "CTEST"
    node.run("connector", "test", "slack")
    assert (received[-1].method, received[-1].path) == ("GET", "/slack/auth.test")


def check_crm(node: Node) -> None:
    stages = node.run("connector", "test", "crm")
    assert "set `test-path`" in stages and "--to" not in stages, stages

    email = "cat+a/b?c#d@example.com"
    node.send("cat", {"email": email}, "plan_changed", plan='te"am', seats=12)
    node.wait_until_shown("cat", r"crm_id\W+51")
    change, create = requests_with("/crm/")
    path = f"/crm/contacts/{urllib.parse.quote(email, safe='')}?idProperty=email"
    assert (change.method, change.path) == ("PATCH", path), change
    assert create.body == {"properties": {"email": email, "plan": 'te"am', "seats": 12}}, create
    assert uuid.UUID(change.headers["Idempotency-Key"]) != uuid.UUID(create.headers["Idempotency-Key"])

    node.send("dan", {"email": ".."}, "plan_changed")
    node.wait_until_shown("dan", "must not contain the segment")
    assert len(requests_with("/crm/")) == 2

    node.send("eve", {"email": "denied@example.com"}, "plan_changed")
    assert TOKEN not in node.wait_until_shown("eve", r"HTTP 400.*Bearer \[redacted\]")


def check_model(node: Node, url: str) -> None:
    comment = 'I was charged twice.\n"}], "model": "other'
    node.send("fay", {}, "feedback_given", text=comment)
    node.wait_until_shown("fay", r'"step": ?"billing"')
    [ours] = requests_with("charged")
    openai.OpenAI(api_key=TOKEN, base_url=f"{url}/model").chat.completions.create(
        model="gpt-4o-mini",
        temperature=0,
        max_completion_tokens=5,
        messages=[
            {"role": "system", "content": ours.body["messages"][0]["content"]},
            {"role": "user", "content": comment},
        ],
    )
    assert ours.essence() == received[-1].essence(), (ours.essence(), received[-1].essence())

    node.send("gus", {}, "feedback_given", text="The page is busy forever")
    node.send("hal", {}, "feedback_given", text="This is too long")
    node.wait_until_shown("gus", r'"step": ?"engineering"')
    node.wait_until_shown("hal", r'"step": ?"care"')
    first, retry = requests_with("busy")
    assert (first.body, first.headers["Idempotency-Key"]) == (retry.body, retry.headers["Idempotency-Key"])


def check_authoring(node: Node, directory: Path) -> None:
    node.run("journey", "test", str(SAMPLES))
    traits = '{"email": "ann@example.com"}'
    preview = node.run("journey", "preview", str(SAMPLES / "crm.yaml"), "--traits", traits)
    assert "step change of crm_sync calls crm" in preview and "/contacts/ann%40example.com?" in preview, preview

    wrong = directory / "wrong.yaml"
    wrong.write_text((SAMPLES / "crm.yaml").read_text().replace("plan: team, seats: 12 } } }", "plan: team } } }"))
    assert "request of create, json: expected" in node.run("journey", "test", str(wrong), succeeds=False)
    wrong.write_text("journey: j\nentry: [{ event: e }]\nsteps: { s: { call: { webhook: crm } } }\n")
    assert "write `http: crm`" in node.run("journey", "publish", str(wrong), succeeds=False)


def main() -> None:
    directory = Path(sys.argv[1])
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{server.server_port}"
    print(write_config(directory, url), flush=True)
    node = Node(**json.loads(sys.stdin.readline()))
    check_authoring(node, directory)
    node.run("journey", "publish", str(SAMPLES))
    check_slack(node, url)
    check_crm(node)
    check_model(node, url)


if __name__ == "__main__":
    main()
