"""Push to several devices, and their registration over the public listener.

The workspace `devices` has an FCM and a Web Push connector. The Web Push connector of the workspace `guarded` has the
default guard against private addresses. A fixture's script is keyed by the name of a device.
"""

import json
import subprocess
import time
from collections.abc import Callable
from typing import Any

import jwt
import requests
from cases import FALLBACK
from customer import Customer, ingest, wait_for
from kind_fcm import FOREIGN, MALFORMED
from kind_web_push import public_part
from kit import Reply

WORKSPACE = "devices"
# The name, the kind and the keys of each connector.
CONNECTORS: list[tuple[str, str, dict]] = [
    ("devices_fcm", "fcm", {"workspace": WORKSPACE}),
    ("devices_web", "web-push", {"workspace": WORKSPACE}),
    ("fragile", "web-push", {"breaker.failures": 2, "breaker.open-for": "10m"}),
    ("foreign", "fcm", {"breaker.failures": 2, "breaker.open-for": "10m"}),
    ("guarded", "web-push", {"allow-private": False}),
]


class DeviceCases:
    def __init__(self, fcm: Any, web: Any, journeyctl: list[str]):
        self.fcm, self.web, self.site, self.journeyctl = fcm, web, fcm.site, journeyctl
        self.keys = {
            scope: self.site.call("AccessService/CreateWriteKey", name=scope, workspace=WORKSPACE, scope=name)
            for scope, name in [("browser", "WRITE_KEY_SCOPE_BROWSER"), ("server", "WRITE_KEY_SCOPE_SERVER")]
        }

    def all(self) -> list[Callable[[], None]]:
        return [
            self.several_devices,
            self.device_stays_down,
            self.shared_browser,
            self.public_key_alone,
            self.private_address,
            self.broken_subscription,
            self.foreign_tokens,
            self.worker,
            self.connector_test,
        ]

    def ctl(self, *arguments: str, workspace: str = WORKSPACE) -> str:
        done = subprocess.run([*self.journeyctl, "--workspace", workspace, *arguments], capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def me(self, customer: str, path: str, body: dict | None = None) -> requests.Response:
        key = self.keys["browser"]
        token = jwt.encode({"sub": customer, "exp": int(time.time()) + 600}, key["signingSecret"])
        url, headers = f"{self.site.public_url}/v1/me/{path}", {"Authorization": f"Bearer {token}"}
        method = "GET" if body is None else "POST"
        return requests.request(method, url, params={"writeKey": key["text"]}, json=body, headers=headers, timeout=60)

    def track(self, scope: str, **call: Any) -> requests.Response:
        login = (self.keys[scope]["text"], "")
        return requests.post(f"{self.site.public_url}/v1/track", json=call, auth=login, timeout=60)

    def platforms(self, customer: str, workspace: str = WORKSPACE) -> list[str]:
        found = self.site.call("CustomerService/GetCustomer", workspace=workspace, customerId=customer)["customer"]
        return sorted(it.get("platform", "") for it in found.get("devices", []))

    def n_requests(self, *devices: str) -> list[int]:
        return [len(self.fcm.attempts[it]) for it in devices]

    def several_devices(self) -> None:
        """A backend, an app and a mobile SDK register devices. Only dead ones go, and none gets a message twice."""
        dora = Customer("dora", WORKSPACE, "send_fcm", self.fcm)
        context = {"device": {"token": "dora-busy", "type": "ios"}}
        assert self.track("server", userId="dora", event="Application Opened", context=context).ok
        assert self.track("server", userId="dora", event="device_registered", properties={"token": "dora-dead"}).ok
        assert self.me("dora", "devices", {"token": f"{MALFORMED}-dora", "platform": "typo"}).ok
        self.fcm.script |= {"dora-busy": [Reply.RETRY] * 2, "dora-dead": [Reply.DEAD_ADDRESS]}
        dora.send()
        dora.expect("push sent")
        assert self.n_requests("dora", "dora-busy", "dora-dead", f"{MALFORMED}-dora") == [1, 3, 1, 1]
        assert self.platforms("dora") == ["android", "ios"]
        shown = self.ctl("customer", "show", "dora") + self.ctl("customer", "timeline", "dora")
        assert " on push android, registered " in shown and "removed: UNREGISTERED" in shown, shown
        assert "dora-dead" not in shown
        exported = json.loads(self.ctl("customer", "export", "dora"))["export"]["devices"]
        assert sorted(it["token"] for it in exported) == ["dora", "dora-busy"]

    def device_stays_down(self) -> None:
        eve = Customer("eve", WORKSPACE, "send_fcm", self.fcm)
        assert self.me("eve", "devices", {"token": "eve-down"}).ok
        self.fcm.script["eve-down"] = [Reply.RETRY] * 1000
        eve.send()
        eve.expect("push sent")
        assert self.n_requests("eve")[0] == 1 and 2 <= self.n_requests("eve-down")[0] <= 5

    def shared_browser(self) -> None:
        fay, gus = (Customer(name, WORKSPACE, "send_web_push", self.fcm) for name in ("fay", "gus"))
        assert self.me("fay", "web-push-key").json() == {"publicKey": public_part(self.web.vapid_key)}
        assert self.me("fay", "web-push-key?channel=push").status_code == 404
        tablet = self.web.subscription("tablet")
        assert self.me("fay", "devices", tablet).ok
        fay.send()
        fay.expect("web_push sent")
        assert self.me("gus", "devices", tablet).ok
        wait_for(lambda: self.platforms("fay"), ["android"])
        # Only the customer who has a device can remove it.
        assert self.me("fay", "devices/remove", tablet).ok
        fay.send()
        gus.send()
        fay.expect("web_push sent", FALLBACK)
        gus.expect("web_push sent")
        assert self.me("gus", "devices/remove", {"endpoint": tablet["endpoint"]}).ok
        gus.send()
        gus.expect("web_push sent", FALLBACK)
        assert len(self.web.attempts["tablet"]) == 2

    def public_key_alone(self) -> None:
        Customer("hal", WORKSPACE, "send_fcm", self.fcm)
        call = {"event": "device_registered", "properties": {"token": "intruder"}}
        for sender in ({"userId": "hal"}, {"anonymousId": "visitor"}):
            response = self.track("browser", **sender, **call)
            assert (response.status_code, response.json().get("code")) == (403, "token_required"), response.text
        for visitor in ("anonymous:visitor", "device:kiosk"):
            assert self.me(visitor, "devices", {"token": "intruder"}).status_code == 403
        for body in ({}, {"token": 7}, {"token": "t", "channel": "sms"}, {"endpoint": self.web.url, "keys": {}}):
            response = self.me("hal", "devices", body)
            assert (response.status_code, response.json()["code"]) == (400, "invalid_device"), response.text
        assert self.platforms("hal") == ["android"]

    def private_address(self) -> None:
        ida = Customer("ida", "guarded", "send_web_push", self.web)
        ida.send()
        ida.expect("web_push failed", FALLBACK)
        assert not self.web.attempts["ida"] and self.platforms("ida", "guarded") == ["web"]

    def broken_subscription(self) -> None:
        """An open breaker would stop the retries for longer than the test waits."""
        self.web.script["kai"] = [Reply.ACCOUNT_TROUBLE, Reply.RETRY] * 3
        kai = Customer("kai", "fragile", "send_web_push", self.web)
        kai.send()
        kai.expect("web_push sent")
        assert len(self.web.attempts["kai"]) == 7
        # The first failure of a second message would reach the breaker's threshold.
        self.web.script["kai"] = [Reply.RETRY]
        kai.send()
        kai.expect("web_push sent", "web_push sent")
        assert len(self.web.attempts["kai"]) == 9

    def foreign_tokens(self) -> None:
        """The tokens of another project must not open the breaker for all other customers."""
        names = [f"{FOREIGN}{number}" for number in range(3)]
        for name in names:
            Customer(name, "foreign", "send_fcm", self.fcm).send()
        wait_for(lambda: min(self.n_requests(*names)) >= 2, True)
        lea = Customer("lea", "foreign", "send_fcm", self.fcm)
        lea.send()
        lea.expect("push sent")
        assert self.platforms(names[0], "foreign") == ["android"]

    def worker(self) -> None:
        """The workspace `own` has no connector."""
        subscription = self.web.subscription("jo")
        ingest(self.site, "own", "jo", [("device_registered", subscription), ("send_web_push", {})])
        effect = self.ctl("worker", "--channel", "web_push", "--limit", "1", "--wait", "60s", workspace="own")
        [device] = json.loads(effect)["devices"]
        assert device["token"] == subscription["endpoint"] and subscription["keys"].items() <= device.items()

    def connector_test(self) -> None:
        assert "FAILED" not in self.ctl("connector", "test", "devices_fcm", "--to", "test-phone")
        self.ctl("connector", "test", "devices_web", "--to", json.dumps(self.web.subscription("test-browser")))
        assert self.n_requests("test-phone") == [1] and len(self.web.attempts["test-browser"]) == 1
