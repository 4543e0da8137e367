/** What a worker has to say of its effects, kept until a node has recorded it. */

import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';

import { create } from '@bufbuild/protobuf';
import { durationFromMs } from '@bufbuild/protobuf/wkt';

import { batches, sizeOfTexts } from './batches.js';
import { DELIVERED, type Effect, FailForGood, FailForNow, GiveBack } from './effect.js';
import { invalid } from './errors.js';
import {
  type Outcome,
  Outcome_Result as Result,
  type OutcomeResult,
  OutcomeResult_Cause as Cause,
  OutcomeResult_Status as Status,
  OutcomeSchema,
} from './generated/journey/v1/workers_pb.js';
import * as limits from './limits.js';
import { toJson } from './values.js';

/** Told of what goes wrong while the worker goes on. */
export type Warn = (message: string, cause?: unknown) => void;

export class Outcomes {
  #unsent: Outcome[] = [];
  readonly #sent = new Map<string, Outcome>();

  /** @param ready Called when `enough` are to be sent, or no more keep coming. */
  constructor(
    private readonly ready: () => void,
    private readonly enough: number,
    private readonly warn: Warn,
  ) {}

  get isEmpty(): boolean {
    return this.#unsent.length + this.#sent.size === 0;
  }

  giveBack(effect: Effect): void {
    this.#add(outcomeOf(effect, Result.RETURNED));
  }

  /** A handler has returned. */
  returned(effect: Effect, value: unknown): void {
    if (effect.channel) return this.#add(outcomeOf(effect, value === DELIVERED ? Result.DELIVERED : Result.SENT));
    const outcome = outcomeOf(effect, Result.COMPLETED);
    try {
      outcome.answerJson = toJson(value, 'answer');
      if (sizeOfTexts(outcome) > limits.BATCH_SIZE_BYTES_MAX)
        throw invalid('answer', 'is above the size limit; return less');
      this.#add(outcome);
    } catch (error) {
      this.#addUnusable(outcome, error instanceof Error ? error.message : String(error));
    }
  }

  /** A handler has thrown. */
  thrown(effect: Effect, error: unknown): void {
    if (error instanceof GiveBack) return this.giveBack(effect);
    const outcome = outcomeOf(effect, error instanceof FailForGood ? Result.FAILED_FOR_GOOD : Result.FAILED_FOR_NOW);
    const isMeant = error instanceof FailForGood || error instanceof FailForNow;
    if (!isMeant) this.warn(`the handler of ${effect.journey}.${effect.step} failed; the effect is retried`, error);
    outcome.reason = shortened(isMeant ? error.message : error instanceof Error ? String(error) : inspect(error));
    // Such as `Number()` makes of a `Retry-After` that is a date.
    if (error instanceof FailForNow && Number.isSafeInteger(Math.ceil(error.retryAfterMs))) {
      outcome.retryAfter = durationFromMs(Math.ceil(error.retryAfterMs));
    }
    this.#add(outcome);
  }

  /** What is to be sent now, as messages. */
  take(): Outcome[][] {
    const taken = this.#unsent;
    this.#unsent = [];
    for (const outcome of taken) this.#sent.set(nameOf(outcome), outcome);
    return [...batches(taken, sizeOfTexts)];
  }

  /** What has no result is to be sent again: its stream has ended. */
  forgetSending(): void {
    for (const outcome of this.#sent.values()) this.#add(outcome);
    this.#sent.clear();
  }

  takeResults(results: OutcomeResult[]): void {
    for (const result of results) {
      const name = nameOf(result);
      if (result.retry) {
        setTimeout(() => this.#again(name), limits.RETRY_PAUSE_MAX_MS);
        continue;
      }
      const outcome = this.#sent.get(name);
      this.#sent.delete(name);
      if (!outcome || result.status !== Status.REJECTED) continue;
      const rejectsAnswer = result.cause === Cause.INVALID_ANSWER;
      if (outcome.answerJson && rejectsAnswer) this.#addUnusable(outcome, result.reason);
      else this.warn(`the outcome of an effect is not recorded: ${result.reason}`);
    }
  }

  #again(name: string): void {
    const outcome = this.#sent.get(name);
    this.#sent.delete(name);
    if (outcome) this.#add(outcome);
  }

  /** The work is done, and doing it again would give the same answer: the step fails, and says why. */
  #addUnusable(outcome: Outcome, reason: string): void {
    this.warn(`a handler's answer is invalid, so its step fails: ${reason}`);
    this.#add({ ...outcome, result: Result.FAILED_FOR_GOOD, answerJson: '', reason: shortened(reason) });
  }

  #add(outcome: Outcome): void {
    const nUnsent = this.#unsent.push(outcome);
    if (nUnsent === this.enough) setImmediate(this.ready);
    else if (nUnsent === 1) void this.#gather(this.#unsent);
  }

  async #gather(unsent: Outcome[]): Promise<void> {
    for (let [nLingers, nBefore] = [0, 0]; nLingers < limits.LINGERS_MAX && unsent.length > nBefore; nLingers++) {
      nBefore = unsent.length;
      await sleep(limits.LINGER_MS);
    }
    if (unsent === this.#unsent) this.ready();
  }
}

function outcomeOf({ id, attempt }: Effect, result: Result): Outcome {
  return create(OutcomeSchema, { effectId: id, attempt, result });
}

function nameOf({ effectId, attempt }: Outcome | OutcomeResult): string {
  return `${attempt} ${effectId}`;
}

function shortened(reason: string): string {
  // As a stream, so that half a character at the end is left out.
  return new TextDecoder().decode(Buffer.from(reason).subarray(0, limits.REASON_SIZE_BYTES_MAX), { stream: true });
}
