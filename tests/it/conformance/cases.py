"""The cases that every kind of connector must pass.

Each kind has two connectors, each in the workspace of its name. The second has `lost-answer = "assume-sent"` and a
sensitive circuit breaker. Messages fall back to the channel `backup`, which nobody delivers.
"""

import threading
from collections.abc import Callable

from customer import Customer, wait_for
from kit import Fixture, Receipt, Reply

FALLBACK = "backup queued"


class Cases:
    def __init__(self, name: str, fixture: Fixture):
        self.name, self.strict, self.fixture = name, f"{name}_strict", fixture
        self.accepted, self.bounced = self.on_channel(fixture.accepted_status), self.on_channel("bounced")

    def all(self) -> list[Callable[[], None]]:
        """The cases that apply to the provider. Each provider must be able to report a dead address."""
        receipts = self.fixture.receipts
        assert self.fixture.rejects_dead_address or Receipt.DEAD_ADDRESS in receipts
        cases = [self.account_trouble, self.retry, self.bad_message, self.lost_answer, self.lost_answer_assumed_sent]
        if self.fixture.rejects_dead_address:
            cases.append(self.dead_address)
        if receipts:
            cases += [self.duplicate_receipts, self.reordered_receipts, self.early_bounce, self.receipt_without_answer]
        if Receipt.UNDELIVERED in receipts:
            cases.append(self.undelivered)
        return cases

    def on_channel(self, status: str) -> str:
        return f"{self.fixture.channel} {status}"

    def send(self, name: str, *replies: Reply, connector: str = "") -> Customer:
        self.fixture.script[name] = list(replies)
        customer = Customer(name, connector or self.name, f"send_{self.name}", self.fixture)
        customer.send()
        return customer

    def send_and_hold(self, name: str, reply: Reply) -> Customer:
        self.fixture.holds[name] = threading.Event()
        customer = self.send(name, reply)
        wait_for(lambda: self.n_attempts(customer), 1)
        return customer

    def n_attempts(self, customer: Customer) -> int:
        return len(self.fixture.attempts[customer.name])

    def report(self, customer: Customer, *receipts: Receipt) -> None:
        for receipt in receipts:
            self.fixture.post_receipt(self.name, self.fixture.attempts[customer.name][0], receipt)

    def connector(self, name: str) -> dict:
        connectors = self.fixture.site.call("DiagnosticsService/GetDeliveryStatus")["connectors"]
        return next(it for it in connectors if it["name"] == name)

    def release(self, customer: Customer) -> None:
        """Lets the provider reply, and waits until the node has processed the reply."""
        self.fixture.holds[customer.name].set()
        wait_for(lambda: self.connector(self.name).get("inFlight", 0), 0)

    def expect_one_attempt_and_reachable(self, customer: Customer) -> None:
        """Messages are dispatched in order, so a repeat of the first message would precede the next one."""
        before = customer.messages()
        customer.send()
        customer.expect(*before, self.accepted)
        assert self.n_attempts(customer) == 2

    def expect_unreachable(self, customer: Customer) -> None:
        customer.expect(self.bounced, FALLBACK)
        customer.send()
        customer.expect(self.bounced, FALLBACK, FALLBACK)
        assert self.n_attempts(customer) == 1

    def retry(self) -> None:
        customer = self.send("retry", Reply.RETRY, Reply.RETRY)
        customer.expect(self.accepted)
        assert self.n_attempts(customer) == 3

    def dead_address(self) -> None:
        self.expect_unreachable(self.send("dead", Reply.DEAD_ADDRESS))

    def bad_message(self) -> None:
        customer = self.send("bad", Reply.BAD_MESSAGE)
        # A mail server's rejection is a soft bounce.
        wait_for(customer.messages, [self.on_channel("failed"), FALLBACK], [self.bounced, FALLBACK])
        self.expect_one_attempt_and_reachable(customer)

    def account_trouble(self) -> None:
        """The breaker of Web Push counts each customer once, so this takes two customers."""
        replies = [Reply.ACCOUNT_TROUBLE] * 1000
        customers = [self.send(name, *replies, connector=self.strict) for name in ("account", "account2")]
        wait_for(lambda: self.connector(self.strict)["breaker"], "BREAKER_OPEN", "BREAKER_HALF_OPEN")
        # The alert SenderRejected selects these classes.
        assert self.connector(self.strict)["lastFailure"]["class"] in ("unauthorized", "forbidden", "blocked")
        for customer in customers:
            self.fixture.script[customer.name].clear()
        for customer in customers:
            customer.expect(self.accepted)

    def lost_answer(self) -> None:
        customer = self.send("lost", Reply.LOST_ANSWER)
        customer.expect(self.accepted)
        assert self.n_attempts(customer) == 2

    def lost_answer_assumed_sent(self) -> None:
        customer = self.send("assumed", Reply.LOST_ANSWER, connector=self.strict)
        customer.expect(self.on_channel("sent"))
        self.expect_one_attempt_and_reachable(customer)

    def duplicate_receipts(self) -> None:
        customer = self.send("duplicate")
        customer.expect(self.accepted)
        self.report(customer, Receipt.DELIVERED, Receipt.DELIVERED)
        assert customer.messages() == [self.on_channel("delivered")]

    def reordered_receipts(self) -> None:
        customer = self.send("reordered")
        customer.expect(self.accepted)
        self.report(customer, Receipt.DEAD_ADDRESS, Receipt.DELIVERED, Receipt.DEAD_ADDRESS)
        self.expect_unreachable(customer)

    def early_bounce(self) -> None:
        customer = self.send_and_hold("early", Reply.ACCEPT)
        self.report(customer, Receipt.DEAD_ADDRESS)
        self.release(customer)
        self.expect_unreachable(customer)

    def receipt_without_answer(self) -> None:
        customer = self.send_and_hold("unanswered", Reply.LOST_ANSWER)
        self.report(customer, Receipt.DELIVERED)
        self.release(customer)
        assert customer.messages() == [self.on_channel("delivered")]
        self.expect_one_attempt_and_reachable(customer)

    def undelivered(self) -> None:
        customer = self.send("undelivered")
        customer.expect(self.accepted)
        self.report(customer, Receipt.UNDELIVERED, Receipt.UNDELIVERED)
        customer.expect(self.bounced, FALLBACK)
        self.expect_one_attempt_and_reachable(customer)
