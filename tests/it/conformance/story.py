"""One customer's messages fall back from push to SMS to email, driven by the providers' replies and receipts."""

from typing import Any

from customer import Customer
from kit import Receipt, Reply

# The kinds, in the order of the message's channels. The journey and the workspace are both named `story`.
KINDS = ["fcm", "twilio", "smtp"]


def fallback_story(push: Any, sms: Any, mail: Any) -> None:
    ann = Customer("ann", "story", "story", push, sms, mail)

    # Ann has removed the app, and her phone is switched off.
    push.script["ann"] = [Reply.DEAD_ADDRESS]
    ann.send()
    ann.expect("push bounced", "sms sent")
    sms.post_receipt("story_twilio", sms.attempts["ann"][0], Receipt.UNDELIVERED)
    ann.expect("push bounced", "sms bounced", "email sent")
    mail.post_receipt("story_smtp", mail.attempts["ann"][0], Receipt.DELIVERED)
    first = ["push bounced", "sms bounced", "email delivered"]
    ann.expect(*first)

    # The device is gone, but the number is still good.
    ann.send()
    ann.expect(*first, "sms sent")
    sms.post_receipt("story_twilio", sms.attempts["ann"][1], Receipt.DELIVERED)

    sms.post_inbound("story_twilio", "ann", "STOP")
    ann.send()
    ann.expect(*first, "sms delivered", "email sent")
    assert [len(it.attempts["ann"]) for it in (push, sms, mail)] == [1, 2, 2]

    sms.post_inbound("story_twilio", "ann", "START")
    ann.send()
    ann.expect(*first, "sms delivered", "email sent", "sms sent")
