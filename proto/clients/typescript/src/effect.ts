/** An action for the world as a handler sees it, and what a handler can say of it. */

import { fromBinary } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { timestampDate, TimestampSchema } from '@bufbuild/protobuf/wkt';

import { type Effect as WireEffect, EffectSchema } from './generated/journey/v1/workers_pb.js';
import { type Values, valuesFromJson } from './values.js';

/** Returned by the handler of a message: it is not only sent, it has arrived. */
export const DELIVERED = Symbol('delivered');

/** Thrown by a handler: the effect comes again after a growing pause, not before `retryAfterMs`. */
export class FailForNow extends Error {
  constructor(
    reason: string,
    readonly retryAfterMs = 0,
  ) {
    super(reason);
  }
}

/** Thrown by a handler: of a message the next channel is tried, of a call or task the step fails. */
export class FailForGood extends Error {}

/** Thrown by a handler that has done nothing: the effect comes again, and its retry budget stays whole. */
export class GiveBack extends Error {}

const FIELD = EffectSchema.field;

/** A message, a call or a task. What a worker needs of it is decoded at once, the rest when it is read. */
export class Effect {
  /** The same over all attempts: the idempotency key. */
  readonly id: string = '';
  readonly attempt: number = 0;
  /** Of a message. */
  readonly channel: string = '';
  /** Of a call or task. */
  readonly queue: string = '';
  /** Unless it is answered by then, it is offered again. */
  readonly until: Date = new Date(0);
  /** It is not worth sending later. */
  readonly sendBy?: Date;
  readonly #bytes: Uint8Array;
  #wire?: WireEffect;
  #traits?: Values;
  #input?: Values;

  /** @param bytes An encoded `Effect` of the API. */
  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    const reader = new BinaryReader(bytes);
    while (reader.pos < reader.len) {
      const [number, type] = reader.tag();
      if (number === FIELD.effectId.number) this.id = reader.string();
      else if (number === FIELD.attempt.number) this.attempt = reader.uint32();
      else if (number === FIELD.channel.number) this.channel = reader.string();
      else if (number === FIELD.queue.number) this.queue = reader.string();
      else if (number === FIELD.until.number) this.until = timestampDate(fromBinary(TimestampSchema, reader.bytes()));
      else if (number === FIELD.sendBy.number) this.sendBy = timestampDate(fromBinary(TimestampSchema, reader.bytes()));
      else reader.skip(type, number);
    }
  }

  /** Every field of the API, such as `why`, `purpose`, `locale` and `inputJson`. */
  get wire(): WireEffect {
    return (this.#wire ??= fromBinary(EffectSchema, this.#bytes));
  }
  /** `message`, `call` or `task`. */
  get kind(): string {
    return this.wire.kind;
  }
  get customerId(): string {
    return this.wire.customerId;
  }
  get journey(): string {
    return this.wire.journey;
  }
  get step(): string {
    return this.wire.step;
  }
  /** Where the customer is reached on the channel, where a policy says so. */
  get address(): string {
    return this.wire.address;
  }
  /** An opaque token that finds this message again after a bounce. Empty without an address. */
  get messageToken(): string {
    return this.wire.messageToken;
  }
  /** Of a message: `subject`, `body` and what else its content has. */
  get rendered(): Record<string, string> {
    return this.wire.rendered;
  }
  /** Of a message: `email`, `phone`, and the traits that its content lists. */
  get traits(): Values {
    return (this.#traits ??= valuesFromJson(this.wire.traitsJson));
  }
  /** What a call or task is given. */
  get input(): Values {
    return (this.#input ??= valuesFromJson(this.wire.inputJson));
  }
  /** Of a task with `sla`. */
  get dueAt(): Date | undefined {
    return this.wire.dueAt && timestampDate(this.wire.dueAt);
  }
}
