/** One run of a worker: a stream at whichever node answers, handlers, and an end that leaves nothing claimed. */

import { setTimeout as sleep } from 'node:timers/promises';

import { fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import type { ClientDuplexStream, ServiceError } from '@grpc/grpc-js';

import { Effect } from './effect.js';
import { mayPass, UnavailableError } from './errors.js';
import {
  type SubscribeSchema,
  WorkerService,
  WorkRequestSchema,
  WorkResponseSchema,
} from './generated/journey/v1/workers_pb.js';
import * as limits from './limits.js';
import { asItIs, Backoff, encoded, type Nodes, pathOf } from './nodes.js';
import { Outcomes, type Warn } from './outcomes.js';

/** Carries an effect out. What it returns is the answer of a call or task; what it throws is a failure. */
export type Handler = (effect: Effect) => unknown;

export interface WorkPlan {
  subscribe: MessageInitShape<typeof SubscribeSchema> & { credit: number };
  handle: Handler;
  concurrency: number;
  graceMs: number;
  warn: Warn;
}

export class Work {
  readonly #outcomes: Outcomes;
  readonly #waiting: Effect[] = [];
  #nRunning = 0;
  #stream?: ClientDuplexStream<Buffer, Buffer>;
  #isSubscribed = false;
  #isStopping = false;
  #warnedAt = 0;

  constructor(
    private readonly nodes: Nodes,
    private readonly plan: WorkPlan,
  ) {
    // The rest of the credit keeps effects coming meanwhile.
    this.#outcomes = new Outcomes(() => this.#write(), Math.ceil(plan.subscribe.credit / 4), plan.warn);
  }

  stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    for (const effect of this.#waiting.splice(0)) this.#outcomes.giveBack(effect);
    // The stream ends first: on it, what is given back would come again.
    this.#stream?.end();
    setTimeout(() => this.#stream?.cancel(), limits.STREAM_END_MAX_MS).unref();
  }

  async run(): Promise<void> {
    // Whoever waits on a stream learns in no other way of nodes that it can go on at.
    const following = setInterval(() => this.nodes.followTable().catch(() => {}), limits.TABLE_REFRESH_INTERVAL_MS);
    try {
      await this.#take();
    } finally {
      clearInterval(following);
      this.stop();
      await this.#finish();
    }
  }

  async #take(): Promise<void> {
    let [backoff, isTold] = [new Backoff(Infinity), false];
    while (!this.#isStopping) {
      this.#isSubscribed = false;
      try {
        await this.#read();
      } catch (error) {
        if (!mayPass(error)) throw error;
        if (this.#isSubscribed) [backoff, isTold] = [new Backoff(Infinity), false];
        if (!isTold)
          this.plan.warn(`the worker has no stream, and reconnects to any available node: ${error.message}`);
        isTold = true;
        await backoff.wait(error);
      }
    }
  }

  async #read(): Promise<void> {
    await this.nodes.followTable();
    const metadata = await this.nodes.metadata();
    if (this.#isStopping) return;
    const address = this.nodes.current;
    const subscribe = encoded(WorkRequestSchema, { request: { case: 'subscribe', value: this.plan.subscribe } });
    const stream = this.nodes
      .channel(address)
      .makeBidiStreamRequest(pathOf(WorkerService.method.work), asItIs, asItIs, metadata);
    this.#stream = stream;
    stream.write(subscribe);
    this.#outcomes.forgetSending();
    this.#write();
    stream.on('data', (bytes: Buffer) => this.#receive(bytes));
    const failure = await new Promise<ServiceError | void>((resolve) => stream.on('error', resolve).on('end', resolve));
    this.#stream = undefined;
    stream.cancel();
    if (failure) throw this.nodes.failed(address, failure);
    if (this.#isStopping) return;
    this.nodes.leave(address);
    throw new UnavailableError(`${address} has ended the stream`, 'UNAVAILABLE');
  }

  #write(): void {
    if (!this.#stream || this.#isStopping) return;
    for (const outcomes of this.#outcomes.take()) {
      this.#stream.write(encoded(WorkRequestSchema, { request: { case: 'outcomes', value: { outcomes } } }));
    }
  }

  #receive(bytes: Buffer): void {
    this.#isSubscribed = true;
    const reader = new BinaryReader(bytes);
    if (bytes.length > 0 && reader.tag()[0] === WorkResponseSchema.field.effect.number)
      return this.#admit(new Effect(reader.bytes()));
    const { response } = fromBinary(WorkResponseSchema, bytes);
    if (response.case === 'results') this.#outcomes.takeResults(response.value.results);
  }

  #admit(effect: Effect): void {
    if (this.#isStopping) return this.#outcomes.giveBack(effect);
    // Claims that run out free credit, so more can come than is ever begun.
    const oldest = this.#waiting.push(effect) > this.plan.subscribe.credit && this.#waiting.shift();
    if (oldest) this.#outcomes.giveBack(oldest);
    if (this.#nRunning < this.plan.concurrency) void this.#runHandlers();
  }

  async #runHandlers(): Promise<void> {
    this.#nRunning += 1;
    for (let effect; (effect = this.#waiting.shift());) {
      if (this.#isLate(effect)) {
        this.#outcomes.giveBack(effect);
        continue;
      }
      try {
        this.#outcomes.returned(effect, await this.plan.handle(effect));
      } catch (error) {
        this.#outcomes.thrown(effect, error);
      }
    }
    this.#nRunning -= 1;
  }

  #isLate({ sendBy, until }: Effect): boolean {
    const now = Date.now();
    if (sendBy && sendBy.getTime() < now) return true;
    const isOver = until.getTime() < now;
    if (isOver && now - this.#warnedAt > limits.GRACE_DEFAULT_MS) {
      this.#warnedAt = now;
      this.plan.warn("claims expire before their handlers start: lower `credit`, or fix this machine's clock");
    }
    return isOver;
  }

  /** Records outcomes as the handlers that still run come to their end. */
  async #finish(): Promise<void> {
    const deadline = performance.now() + this.plan.graceMs;
    this.#outcomes.forgetSending();
    try {
      for (;;) {
        const isWaitedFor = this.#nRunning > 0 && performance.now() < deadline;
        for (const outcomes of this.#outcomes.take()) {
          const { results } = await this.nodes.call(WorkerService.method.settle, { outcomes }, true);
          this.#outcomes.takeResults(results);
        }
        if (!isWaitedFor && (this.#outcomes.isEmpty || performance.now() > deadline + this.nodes.retryForMs)) break;
        await sleep(limits.RETRY_PAUSE_FIRST_MS);
      }
    } catch (error) {
      this.plan.warn('outcomes cannot be recorded', error);
    }
    if (!this.#outcomes.isEmpty || this.#nRunning > 0) {
      this.plan.warn('the worker stops with unfinished effects; they are retried when their claims expire');
    }
  }
}
