/** Effects as handlers receive them, and the outcomes that handlers can report. */

import { fromBinary } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { timestampDate, TimestampSchema } from '@bufbuild/protobuf/wkt';

import { type Effect as WireEffect, EffectSchema } from './generated/journey/v1/workers_pb.js';
import { type Values, valuesFromJson } from './values.js';

/** Returned by a message handler to report that the message was delivered, not only sent. */
export const DELIVERED = Symbol('delivered');

/** Thrown by a handler: the effect is retried with exponential backoff, not before `retryAfterMs`. */
export class FailForNow extends Error {
  constructor(
    reason: string,
    readonly retryAfterMs = 0,
  ) {
    super(reason);
  }
}

/** Thrown by a handler: a message falls back to the next channel; a call or task fails its step. */
export class FailForGood extends Error {}

/** Thrown by a handler that has done nothing: the effect is redelivered without using its retry budget. */
export class GiveBack extends Error {}

const FIELD = EffectSchema.field;

/** A message, a call or a task. Fields that the worker needs are decoded immediately, the others on access. */
export class Effect {
  /** The idempotency key, which is the same for all attempts. */
  readonly id: string = '';
  readonly attempt: number = 0;
  /** Set for a message. */
  readonly channel: string = '';
  /** Set for a call or task. */
  readonly queue: string = '';
  /** When the claim expires. Without an outcome by then, the effect is redelivered. */
  readonly until: Date = new Date(0);
  /** The send deadline. Do not send the effect after this time. */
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
  /** The customer's address on the channel, if a policy defines one. */
  get address(): string {
    return this.wire.address;
  }
  /** An opaque token that identifies this message after a bounce. Empty for a call or task. */
  get messageToken(): string {
    return this.wire.messageToken;
  }
  /** The customer's push devices, if a policy sets `devices: true` on the channel. */
  get devices(): WireEffect['devices'] {
    return this.wire.devices;
  }
  /** The one-click unsubscribe URL. Empty for a service message or without a public URL. */
  get unsubscribeUrl(): string {
    return this.wire.unsubscribeUrl;
  }
  /** For a transactional email: the addresses that get a copy. */
  get cc(): string[] {
    return this.wire.cc;
  }
  /** For a transactional email: the addresses that get a blind copy. */
  get bcc(): string[] {
    return this.wire.bcc;
  }
  /** For a transactional email: its custom headers. */
  get headers(): Record<string, string> {
    return this.wire.headers;
  }
  /** For a transactional email: its attachments. */
  get attachments(): WireEffect['attachments'] {
    return this.wire.attachments;
  }
  /** For a message: `subject`, `body` and the other fields of its content. */
  get rendered(): Record<string, string> {
    return this.wire.rendered;
  }
  /** For a message: `email`, `phone`, and the traits that its content lists. */
  get traits(): Values {
    return (this.#traits ??= valuesFromJson(this.wire.traitsJson));
  }
  /** The input of a call or task. */
  get input(): Values {
    return (this.#input ??= valuesFromJson(this.wire.inputJson));
  }
  /** The due time of a task with `sla`. */
  get dueAt(): Date | undefined {
    return this.wire.dueAt && timestampDate(this.wire.dueAt);
  }
}
