"""SMS and WhatsApp: requests, phone numbers, replies and keywords. Two connectors serve the workspace `texts`."""

import datetime
import json
import subprocess
import xml.etree.ElementTree as ElementTree
from collections.abc import Callable
from typing import Any

import requests
from customer import Customer, ingest, wait_for
from kind_twilio import SENDER, assert_library_sends, form_of, inbound_form, post_signed
from kit import Request, phone_of

WORKSPACE = "texts"
HELP = "Tom & Jerry's <shop>"
KEYS = {"workspace": WORKSPACE, "channels": ["sms", "whatsapp"], "whatsapp-replies": {"help": HELP}}
REGIONAL_KEYS = {"workspace": WORKSPACE, "channels": ["regional", "sms_eu"]}
TEMPLATE = "HX" + "ab" * 16
DOCUMENTS = """
policy: texts
workspace: texts
purposes: { texts_news: { default: granted } }
channels:
  whatsapp: { address: "customer.traits.phone.contains('+') ? customer.traits.phone : '+1' + customer.traits.phone" }
---
journey: texts_news
workspace: texts
entry: [ { event: texts_news } ]
policy: { purpose: texts_news, quiet_hours: { zone: UTC, from: "QUIET_FROM", to: "QUIET_TO" } }
steps: { send: { message: { content: texts_news, channels: [sms] } } }
---
content: texts_news
workspace: texts
variants: [ { channel: sms, body: "Sale! Opt out: {{ unsubscribe_url }}", link: "https://shop.example/?a=1&b=2" } ]
---
journey: texts_note
workspace: texts
entry: [ { event: texts_note } ]
policy: { purpose: service }
steps: { send: { message: { content: texts_note, channels: [sms, whatsapp] } } }
---
content: texts_note
workspace: texts
variants:
  - { channel: sms, image: "https://shop.example/a.png" }
  - channel: whatsapp
    template_id: TEMPLATE
    variables: { 1: "{{ customer.id }}", note: "say \\"hi\\"\\n\\tnow" }
---
journey: texts_regional
workspace: texts
entry: [ { event: texts_regional } ]
policy: { purpose: service }
steps: { send: { message: { content: texts_regional, channels: [regional, sms_eu, backup] } } }
---
content: texts_regional
workspace: texts
variants: [ { channel: regional, body: Hi }, { channel: sms_eu, body: Hi }, { channel: backup, body: Hi } ]
---
journey: texts_ask
workspace: texts
entry: [ { event: texts_ask } ]
policy: { purpose: service }
steps:
  listen:
    wait_until:
      - { event: message_received, match_key: false, next: echo }
      - { after: 1d, next: end }
  echo: { message: { content: texts_echo, channels: [sms] } }
---
content: texts_echo
workspace: texts
variants: [ { channel: sms, body: "{{ customer.id }} said {{ vars.listen.properties.text | default('') }}" } ]
"""


class TextCases:
    def __init__(self, twilio: Any, journeyctl: list[str]):
        self.twilio, self.site, self.journeyctl = twilio, twilio.site, journeyctl
        self.url = f"{self.site.public_url}/v1/connectors/texts/inbound"
        now = datetime.datetime.now(datetime.UTC).replace(second=0, microsecond=0)
        self.quiet_at = now + datetime.timedelta(hours=2)
        documents = DOCUMENTS.replace("TEMPLATE", TEMPLATE).replace("QUIET_FROM", f"{self.quiet_at:%H:%M}")
        quiet_to = self.quiet_at + datetime.timedelta(hours=1)
        self.path = self.site.file("texts.yaml", documents.replace("QUIET_TO", f"{quiet_to:%H:%M}"))

    def all(self) -> list[Callable[[], None]]:
        return [
            self.publish,
            self.sms_request,
            self.national_number,
            self.replies,
            self.keywords,
            self.missed_stop,
            self.other_channel_names,
            self.unregistered_sender,
            self.signatures,
            self.other_spellings,
            self.connector_test,
        ]

    def ctl(self, *arguments: str, succeeds: bool = True) -> str:
        done = subprocess.run([*self.journeyctl, "--workspace", WORKSPACE, *arguments], capture_output=True, text=True)
        assert (done.returncode == 0) == succeeds, done.stdout + done.stderr
        return done.stdout if succeeds else done.stderr

    def customer(self, name: str, journey: str, phone: str = "") -> Customer:
        customer = Customer(name, WORKSPACE, journey, self.twilio)
        if phone:
            ingest(self.site, WORKSPACE, name, [("identify", {"phone": phone})])
        return customer

    def last_request(self, name: str) -> Request:
        request: Request = self.twilio.attempts[name][-1]
        return request

    def receive(self, form: dict[str, str]) -> list[str | None]:
        """Posts an incoming message, and returns the node's answers to it."""
        response = post_signed(self.url, form)
        assert response.status_code == 200, response.text
        return [it.text for it in ElementTree.fromstring(response.text)]

    def entry_of(self, number: str) -> dict:
        found = self.site.call("SuppressionService/ListSuppressions", workspace=WORKSPACE, address=number)
        entry: dict = (found.get("entries") or [{}])[0]
        return entry

    def opt_outs(self, number: str) -> list[str]:
        suppressions = self.entry_of(number).get("suppressions", [])
        return [it["channel"] for it in suppressions if it["reason"] == "SUPPRESSION_REASON_OPTED_OUT"]

    def publish(self) -> None:
        self.ctl("journey", "publish", self.path)

    def sms_request(self) -> None:
        number = phone_of("tia")
        tia = self.customer("tia", "texts_news", f"\u202a+1 ({number[2:5]}) {number[5:8]}-{number[8:]}\u202c")
        before = datetime.datetime.now(datetime.UTC)
        tia.send()
        tia.expect("sms sent")
        form = form_of(self.last_request("tia"))
        validity = datetime.timedelta(seconds=int(form["ValidityPeriod"]) + 1)
        after = datetime.datetime.now(datetime.UTC)
        assert self.quiet_at - after <= validity <= self.quiet_at - before + datetime.timedelta(seconds=2), form
        link = form["Body"].split()[3]
        assert link.startswith(self.site.public_url) and requests.get(link, timeout=60).ok, form
        assert_library_sends(
            self.last_request("tia"),
            to=number,
            from_=SENDER,
            body=f"Sale! Opt out: {link}\nhttps://shop.example/?a=1&b=2",
            validity_period=form["ValidityPeriod"],
            status_callback=form["StatusCallback"],
        )
        data = ["--public-url", self.site.public_url, "--vars", '{"listen": {"properties": {}}}']
        preview = self.ctl("journey", "preview", self.path, *data)
        assert f"{len(form['Body'])} characters, 2 SMS segments (GSM-7)." in preview, preview

    def national_number(self) -> None:
        """The policy completes the number only on WhatsApp."""
        number = phone_of("nat")
        nat = self.customer("nat", "texts_note", f"({number[2:5]}) {number[5:]}")
        nat.send()
        nat.expect("sms failed", "whatsapp sent")
        explained = self.ctl("customer", "explain", "nat", "--journey", "texts_note")
        assert "the phone number has no country code" in explained, explained
        [request] = self.twilio.attempts["nat"]
        assert_library_sends(
            request,
            to=f"whatsapp:{number}",
            from_=f"whatsapp:{SENDER}",
            content_sid=TEMPLATE,
            content_variables=json.dumps({"1": "nat", "note": 'say "hi" now'}, separators=(",", ":")),
            status_callback=form_of(request)["StatusCallback"],
        )
        self.twilio.post_status(request, MessageStatus="read")
        nat.expect("sms failed", "whatsapp delivered")
        self.receive(inbound_form(f"whatsapp:{number}", "Stop promotions", ButtonText="Stop promotions"))
        nat.send()
        nat.expect("sms failed", "whatsapp delivered", "sms failed")

    def replies(self) -> None:
        number = phone_of("rae")
        family = [self.customer("rae", "texts_ask"), self.customer("rob", "texts_ask", number)]
        wait_for(lambda: self.entry_of(number).get("customerIds"), ["rae", "rob"])
        first, second = inbound_form(number, "Ja, 100% & 1+1 🙂"), inbound_form(number, "again")
        for member in family:
            member.send()
        self.receive(first)
        for member in family:
            member.expect("sms sent")
        family[0].send()
        self.receive(first)
        self.receive(second)
        family[0].expect("sms sent", "sms sent")
        bodies = sorted(form_of(it)["Body"] for it in self.twilio.attempts["rae"])
        assert bodies == [f"rae said {first['Body']}", "rae said again", f"rob said {first['Body']}"], bodies

        stranger = "+4915550100"
        self.receive(inbound_form(stranger, "JOIN"))
        assert "message_received" in self.ctl("customer", "timeline", f"phone:{stranger}")

    def keywords(self) -> None:
        number = phone_of("kim")
        start = inbound_form(number, "yes")
        assert self.receive(inbound_form(number, "Arrêt", OptOutType="STOP")) == []
        kim = self.customer("kim", "texts_note")
        wait_for(lambda: "opted_out" in self.ctl("customer", "timeline", "kim"), True)
        kim.send()
        kim.expect("whatsapp sent")
        self.receive(start)
        kim.send()
        kim.expect("whatsapp sent", "sms sent")
        assert form_of(self.last_request("kim"))["MediaUrl"] == "https://shop.example/a.png"
        self.receive(inbound_form(number, "Stop."))
        self.receive(start)
        assert self.opt_outs(number) == ["sms"]
        for test in (["message", "test", "texts_note", "--channel", "sms"], ["connector", "test", "texts"]):
            assert "has opted out of `sms`" in self.ctl(*test, "--to", number, succeeds=False)

        # Twilio has answered in the first two cases.
        assert self.receive(inbound_form(number, "HELP")) == []
        assert self.receive(inbound_form(f"whatsapp:{number}", "help", OptOutType="HELP")) == []
        assert self.receive(inbound_form(f"whatsapp:{number}", "help")) == [HELP]

        self.ctl("suppression", "remove", number, "--reason", "opted_out")
        assert self.opt_outs(number) == []

    def other_spellings(self) -> None:
        """WhatsApp names a Mexican sender with an additional digit."""
        stored, reported = "+52 55 5555 0123 ext. 7", "whatsapp:+5215555550123"
        self.customer("lupe", "texts_note", stored)
        wait_for(lambda: self.entry_of(reported).get("customerIds"), ["lupe"])
        self.receive(inbound_form(reported, "STOP"))
        assert "opted_out" in self.ctl("customer", "timeline", "lupe")
        assert self.opt_outs(stored) == ["whatsapp"]
        self.ctl("suppression", "add", stored, "--channel", "whatsapp", "--reason", "opted_out")
        self.receive(inbound_form(reported, "START"))
        assert self.opt_outs(stored) == []

    def missed_stop(self) -> None:
        max_ = self.customer("max", "texts_note")
        max_.send()
        max_.expect("sms sent")
        self.twilio.post_status(self.last_request("max"), MessageStatus="failed", ErrorCode="21610")
        max_.expect("sms bounced", "whatsapp sent")
        wait_for(lambda: self.opt_outs(phone_of("max")), ["sms"])

        self.twilio.opted_out.add(phone_of("mia"))
        mia = self.customer("mia", "texts_note")
        mia.send()
        mia.expect("sms bounced", "whatsapp sent")
        wait_for(lambda: self.opt_outs(phone_of("mia")), ["sms"])

    def other_channel_names(self) -> None:
        """`sms_eu` is SMS by its name, and thus has an address. `regional` has neither."""
        eli = self.customer("eli", "texts_regional")
        eli.send()
        eli.expect("regional failed", "sms_eu sent")
        explained = self.ctl("customer", "explain", "eli", "--journey", "texts_regional")
        assert "set `kind` or `address` for this channel" in explained, explained
        url = self.url.replace("/texts/", "/texts_regional/")
        assert post_signed(url, inbound_form(phone_of("eli"), "STOP")).status_code == 200
        eli.send()
        eli.expect("regional failed", "sms_eu sent", "backup queued")
        assert len(self.twilio.attempts["eli"]) == 1

    def unregistered_sender(self) -> None:
        """`conformance.rs` expects one warning for both messages."""
        for name in ("una", "uri"):
            customer = self.customer(name, "texts_note")
            customer.send()
            customer.expect("sms sent")
            self.twilio.post_status(self.last_request(name), MessageStatus="undelivered", ErrorCode="30034")
            customer.expect("sms failed", "whatsapp sent")
            assert not self.entry_of(phone_of(name)).get("suppressions")

    def signatures(self) -> None:
        number = phone_of("sig")
        form = inbound_form(number, "STOP")
        assert post_signed(self.url, form, token="0" * 32).status_code == 401
        assert post_signed(self.url + "?a=1", form, signed_url=self.url).status_code == 401
        assert post_signed(self.url, form | {"SmsStatus": "delivered"}).status_code == 400
        assert self.opt_outs(number) == []
        without_port = self.url.replace(self.site.public_url, self.site.public_url.rpartition(":")[0])
        assert post_signed(self.url, form, signed_url=without_port).status_code == 200
        assert self.opt_outs(number) == ["sms"]

    def connector_test(self) -> None:
        self.twilio.events("tester")
        self.ctl("connector", "test", "texts")
        self.ctl("connector", "test", "texts", "--to", phone_of("tester"))
        assert len(self.twilio.attempts["tester"]) == 1
