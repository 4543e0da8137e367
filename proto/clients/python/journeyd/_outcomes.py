"""What a worker has to say of its effects, kept until a node has recorded it."""

import asyncio
import inspect
import logging
from collections import deque
from collections.abc import Iterable

from journeyd import _limits as limits
from journeyd import api
from journeyd._batches import batches
from journeyd._effect import DELIVERED, FailForGood, FailForNow, GiveBack
from journeyd._errors import JourneydError, invalid
from journeyd._values import to_json

log = logging.getLogger("journeyd")


class Outcomes:
    """Any thread may say something; the rest belongs to the loop that it was made in."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._unsent: deque[api.Outcome] = deque()
        self._sent: dict[tuple[str, int], api.Outcome] = {}
        self._is_told = False
        #: Set while there is something to send.
        self.ready = asyncio.Event()

    def __len__(self) -> int:
        return len(self._unsent) + len(self._sent)

    def give_back(self, effect: api.Effect) -> None:
        self._add(api.Outcome(effect_id=effect.effect_id, attempt=effect.attempt, result=api.Outcome.RESULT_RETURNED))

    def returned(self, effect: api.Effect, value: object) -> None:
        """A handler has returned."""
        if value is not None and inspect.isawaitable(value):
            self.raised(effect, TypeError("the handler returned an awaitable, which requires an AsyncClient"))
            return
        outcome = api.Outcome(effect_id=effect.effect_id, attempt=effect.attempt)
        if effect.kind == "message":
            outcome.result = api.Outcome.RESULT_DELIVERED if value is DELIVERED else api.Outcome.RESULT_SENT
        else:
            try:
                outcome.result, outcome.answer_json = api.Outcome.RESULT_COMPLETED, _answer(value)
            except JourneydError as error:
                outcome = _unusable(outcome, error.message)
        self._add(outcome)

    def raised(self, effect: api.Effect, error: BaseException) -> None:
        """A handler has raised."""
        outcome = api.Outcome(effect_id=effect.effect_id, attempt=effect.attempt, reason=_shortened(str(error)))
        outcome.result = api.Outcome.RESULT_FAILED_FOR_NOW
        if isinstance(error, GiveBack):
            outcome.result = api.Outcome.RESULT_RETURNED
        elif isinstance(error, FailForGood):
            outcome.result = api.Outcome.RESULT_FAILED_FOR_GOOD
        elif isinstance(error, FailForNow):
            outcome.retry_after.FromTimedelta(error.retry_after)
        else:
            log.error(
                "the handler of %s.%s failed; the effect is retried", effect.journey, effect.step, exc_info=error
            )
            outcome.reason = _shortened(f"{type(error).__name__}: {error}")
        self._add(outcome)

    async def gather(self, enough: int) -> None:
        """Waits for something to send, and then for a moment while more keeps coming."""
        await self.ready.wait()
        for _ in range(limits.LINGERS_MAX):
            n_before = len(self._unsent)
            if n_before >= enough:
                return
            await asyncio.sleep(limits.LINGER)
            if len(self._unsent) == n_before:
                return

    def take(self) -> list[list[api.Outcome]]:
        """What is to be sent now, as messages."""
        self.ready.clear()
        self._is_told = False
        taken = [self._unsent.popleft() for _ in range(len(self._unsent))]
        for outcome in taken:
            self._sent[outcome.effect_id, outcome.attempt] = outcome
        return list(batches(taken, api.Outcome.ByteSize))

    def forget_sending(self) -> None:
        """What has no result is to be sent again: its stream has ended."""
        sent, self._sent = self._sent, {}
        for outcome in sent.values():
            self._add(outcome)

    def take_results(self, results: Iterable[api.OutcomeResult]) -> None:
        for result in results:
            name = (result.effect_id, result.attempt)
            if result.retry:
                self._loop.call_later(limits.RETRY_PAUSE_MAX, self._again, name)
                continue
            outcome = self._sent.pop(name, None)
            if outcome is None or result.status != api.OutcomeResult.STATUS_REJECTED:
                continue
            if outcome.answer_json and result.cause == api.OutcomeResult.CAUSE_INVALID_ANSWER:
                self._add(_unusable(outcome, result.reason))
            else:
                log.warning("the outcome of an effect is not recorded: %s", result.reason)

    def _again(self, name: tuple[str, int]) -> None:
        if outcome := self._sent.pop(name, None):
            self._add(outcome)

    def _add(self, outcome: api.Outcome) -> None:
        self._unsent.append(outcome)
        if not self._is_told:
            self._is_told = True
            self._loop.call_soon_threadsafe(self.ready.set)


def _answer(value: object) -> str:
    text = to_json(value, "answer")
    if len(text) > limits.BATCH_SIZE_BYTES_MAX:
        raise invalid("answer", f"takes {len(text)} bytes, above the size limit; return less")
    return text


def _unusable(outcome: api.Outcome, reason: str) -> api.Outcome:
    """The work is done, and doing it again would give the same answer: the step fails, and says why."""
    log.error("a handler's answer is invalid, so its step fails: %s", reason)
    result = api.Outcome.RESULT_FAILED_FOR_GOOD
    return api.Outcome(effect_id=outcome.effect_id, attempt=outcome.attempt, result=result, reason=_shortened(reason))


def _shortened(reason: str) -> str:
    return reason.encode(errors="replace")[: limits.REASON_SIZE_BYTES_MAX].decode(errors="ignore")
