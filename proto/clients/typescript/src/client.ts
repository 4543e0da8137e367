/** The cluster client. */

import { randomUUID } from 'node:crypto';
import { Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import {
  type DescMessage,
  type DescMethodBiDiStreaming,
  type DescMethodServerStreaming,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import { durationFromMs } from '@bufbuild/protobuf/wkt';
import type { ServiceError } from '@grpc/grpc-js';

import type { Effect } from './effect.js';
import { ofResult } from './errors.js';
import { type Event, type EventResult, type Id, idText } from './event.js';
import * as api from './generated/api.js';
import { Ingest } from './ingest.js';
import { asItIs, Backoff, type ConnectionOptions, encoded, Nodes, pathOf } from './nodes.js';
import { checkRequest } from './request.js';
import { toJson, type Values, valuesFromJson } from './values.js';
import { Worker, type WorkerOptions } from './worker.js';

export interface ClientOptions extends ConnectionOptions {
  /** The workspace of customers and workers. Defaults to `default`. */
  workspace?: string;
  /** The name of the event producer. Defaults to `default`. */
  source?: string;
}

export interface SendOptions {
  /** For 7 days, a repeat with the same key and customer sends nothing. Defaults to a random key. */
  idempotencyKey?: Id;
  /** Traits to set first, such as `email`. */
  traits?: object;
  /** The channels in order of preference. Defaults to all channels of the content, `email` first. */
  channels?: string[];
  /** Defaults to `service`, to which no cap or quiet hours apply. */
  purpose?: string;
  /** The message fails if it has not been sent after this time. Defaults to 24 hours. */
  ttlSeconds?: number;
  /** Allows a `message_log` policy to store the text. */
  allowMessageLog?: boolean;
  /** The recipient's email address or phone number. The profile is not changed. */
  to?: string;
  /** Email addresses that get a copy. */
  cc?: string | string[];
  /** Email addresses that get a blind copy. */
  bcc?: string | string[];
  /** Custom email headers. */
  headers?: Record<string, string>;
  /** At most 10 MiB in total. A `contentId` makes a file an inline image. */
  attachments?: { filename: string; content: Uint8Array; contentType?: string; contentId?: string }[];
}

type Many<Item> = Iterable<Item> | AsyncIterable<Item>;

const READING = /^(Await|Check|Confirm|Describe|Explain|Get|List|Plan|Preview|Read)/;

/** Connects on first use and discovers the other nodes automatically. */
export class Client {
  readonly #nodes: Nodes;
  readonly #workspace?: string;
  readonly #source?: string;

  /** @param address `host:port`, or several addresses as a list or separated by commas; `https://` means TLS. */
  constructor(address: string | readonly string[] = '127.0.0.1:7701', options: ClientOptions = {}) {
    this.#nodes = new Nodes(address, options);
    this.#workspace = options.workspace;
    this.#source = options.source;
  }

  /** Closes the connections. Stop all workers first. */
  close(): void {
    this.#nodes.close();
  }

  /** Sends one event, and returns when it is durable. Throws if the event is rejected. */
  async track(
    customerId: Id,
    name: string,
    properties?: object,
    more: Omit<Event, 'customerId' | 'name' | 'properties'> = {},
  ): Promise<EventResult> {
    const result = (await this.ingest([{ ...more, customerId, name, properties }]))[0]!;
    if (result.error) throw result.error;
    return result;
  }

  /** Sets traits, and returns when they are durable. `null` removes a trait, and a newer value stays. */
  async identify(
    customerId: Id,
    traits: object,
    more: Omit<Event, 'customerId' | 'name' | 'properties'> = {},
  ): Promise<EventResult> {
    return this.track(customerId, 'identify', traits, more);
  }

  /**
   * Sends any number of events, in order per customer. Not atomic: check the result of each event. With `history` the
   * events update profiles and aggregates but trigger no journey.
   */
  async ingest(events: Iterable<Event>, { history = false } = {}): Promise<EventResult[]> {
    return new Ingest(this.#nodes, events, history).run({ workspace: this.#workspace, source: this.#source });
  }

  /**
   * Enrolls a customer in a journey with `api: enroll`, once for each `id`. Throws if the entry rules reject the
   * customer.
   */
  async enroll(
    customerId: Id,
    journey: string,
    input: object = {},
    { id }: { id?: Id } = {},
  ): Promise<api.EnrollResult> {
    const enrollment = {
      customerId: idText(customerId, 'customerId'),
      id: idText(id ?? randomUUID(), 'id'),
      inputJson: toJson(input, 'input'),
    };
    const request = { workspace: this.#workspace, journey, customers: [enrollment] };
    const backoff = new Backoff(this.#nodes.retryForMs);
    for (;;) {
      const result = (await this.call(api.JourneyService.method.enroll, request, { repeat: true })).results[0]!;
      const isRefused = result.status === api.EnrollResult_Status.REFUSED;
      if (!isRefused && result.status !== api.EnrollResult_Status.REJECTED) return result;
      const error = ofResult(result, isRefused);
      if (!(error.retry && (await backoff.wait(error)))) throw error;
    }
  }

  /**
   * Sends a transactional message, once for each `idempotencyKey`. Throws if the content is missing or cannot be
   * rendered. Check `status` for a suppressed address.
   */
  async sendMessage(
    customerId: Id,
    content: string,
    data: object = {},
    { idempotencyKey, traits = {}, cc = [], bcc = [], ...options }: SendOptions = {},
  ): Promise<api.SendMessageResponse> {
    const request = {
      ...options,
      ...this.#customer(customerId),
      content,
      idempotencyKey: idText(idempotencyKey ?? randomUUID(), 'idempotencyKey'),
      dataJson: toJson(data, 'data'),
      traitsJson: toJson(traits, 'traits'),
      cc: [cc].flat(),
      bcc: [bcc].flat(),
    };
    return this.call(api.MessageService.method.sendMessage, request, { repeat: true });
  }

  /** Returns the status of a transactional message. */
  async messageStatus(messageId: string): Promise<api.GetMessageStatusResponse> {
    return this.call(api.MessageService.method.getMessageStatus, { workspace: this.#workspace, messageId });
  }

  /** Decides which content to show now. The first of `arms` is the one to show. */
  async decide(customerId: Id, placement: string, context: object = {}): Promise<api.DecideResponse> {
    const request = { ...this.#customer(customerId), placement, contextJson: toJson(context, 'context') };
    return this.call(api.DecisionService.method.decide, request, { repeat: true });
  }

  /** Returns whether the customer may be contacted now, and reserves nothing. */
  async checkContact(
    customerId: Id,
    channel: string | readonly string[],
    purpose: string,
    { sender }: { sender?: string } = {},
  ): Promise<api.ContactDecision> {
    const request = { ...this.#customer(customerId), channels: [channel].flat(), purpose, sender };
    return (await this.call(api.ContactService.method.checkContact, request, { repeat: true })).decision!;
  }

  /**
   * Reserves a place under the frequency caps for `ttlMs`, once for each `id`. Contact the customer only if
   * `decision.allowed` is true. Then confirm or release the reservation.
   */
  async reserveContact(
    customerId: Id,
    channel: string | readonly string[],
    purpose: string,
    { sender, id, ttlMs }: { sender?: string; id?: Id; ttlMs?: number } = {},
  ): Promise<api.ReserveContactResponse & { decision: api.ContactDecision }> {
    const request = {
      ...this.#customer(customerId),
      channels: [channel].flat(),
      purpose,
      sender,
      idempotencyKey: idText(id ?? randomUUID(), 'id'),
      ttl: ttlMs === undefined ? undefined : durationFromMs(Math.round(ttlMs)),
    };
    const response = await this.call(api.ContactService.method.reserveContact, request, { repeat: true });
    return { ...response, decision: response.decision! };
  }

  /** Reports that the customer was contacted. The contact counts even if the reservation has expired. */
  async confirmContact(customerId: Id, reservationId: string): Promise<api.ContactReservation> {
    const request = { ...this.#customer(customerId), reservationId };
    return (await this.call(api.ContactService.method.confirmContact, request, { repeat: true })).reservation!;
  }

  /** Reports that the customer was not contacted, and frees the place. */
  async releaseContact(customerId: Id, reservationId: string): Promise<api.ContactReservation> {
    const request = { ...this.#customer(customerId), reservationId };
    return (await this.call(api.ContactService.method.releaseContact, request, { repeat: true })).reservation!;
  }

  /** Returns a customer's traits. With `after`, waits until that event is visible. */
  async traits(customerId: Id, { after }: { after?: EventResult } = {}): Promise<Values> {
    const request = { ...this.#customer(customerId), read: { minIndex: after?.index } };
    const { customer } = await this.call(api.CustomerService.method.getCustomer, request);
    return valuesFromJson(customer?.traitsJson || JSON.stringify(customer?.traits ?? {}));
  }

  /** Checks with a quorum whether this worker still holds the claim on an effect. */
  async confirm({ id, attempt }: Effect): Promise<boolean> {
    return (await this.call(api.WorkerService.method.confirm, { effectId: id, attempt })).stands;
  }

  worker(options: WorkerOptions = {}): Worker {
    return new Worker(this.#nodes, this.#workspace, options);
  }

  /**
   * Calls any method of `journeyd/api`. The request is sent unchanged, including its `workspace`. After an unknown
   * outcome the call is retried only if it is a read or `repeat` is set.
   */
  async call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    { repeat = false } = {},
  ): Promise<MessageShape<O>> {
    checkRequest(method.input, request);
    return this.#nodes.call(method, request, repeat || READING.test(method.name));
  }

  /** Calls any server-streaming method of `journeyd/api`. The call is made once, on a reachable node. */
  stream<I extends DescMessage, O extends DescMessage>(
    method: DescMethodServerStreaming<I, O>,
    request: MessageInitShape<I>,
  ): AsyncGenerator<MessageShape<O>>;
  stream<I extends DescMessage, O extends DescMessage>(
    method: DescMethodBiDiStreaming<I, O>,
    requests: Many<MessageInitShape<I>>,
  ): AsyncGenerator<MessageShape<O>>;
  async *stream(method: DescMethodServerStreaming | DescMethodBiDiStreaming, sent: object): AsyncGenerator<unknown> {
    await this.call(api.ClusterService.method.getTable, {});
    const requests = (method.methodKind === 'server_streaming' ? [sent] : sent) as Many<MessageInitShape<DescMessage>>;
    const metadata = await this.#nodes.metadata();
    const address = this.#nodes.current;
    const stream = this.#nodes.channel(address).makeBidiStreamRequest(pathOf(method), asItIs, asItIs, metadata);
    async function* written() {
      for await (const request of requests) {
        checkRequest(method.input, request);
        yield encoded(method.input, request);
      }
    }
    // What fails there ends the stream, and is thrown by its reading.
    pipeline(Readable.from(written()), stream as Writable).catch(() => {});
    try {
      for await (const bytes of stream) yield fromBinary(method.output, bytes);
    } catch (error) {
      throw error instanceof Error && 'metadata' in error ? this.#nodes.failed(address, error as ServiceError) : error;
    } finally {
      stream.cancel();
    }
  }

  #customer(customerId: Id): { workspace?: string; customerId: string } {
    return { workspace: this.#workspace, customerId: idText(customerId, 'customerId') };
  }
}
