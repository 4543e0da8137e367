/** Workers, with one handler function per channel or queue. */

import { invalid } from './errors.js';
import * as limits from './limits.js';
import type { Nodes } from './nodes.js';
import type { Warn } from './outcomes.js';
import { type Handler, Work } from './work.js';

export interface WorkerOptions {
  /** The worker's name in the nodes' logs. */
  name?: string;
  /** Maximum number of effects in flight, 1 to 10,000. Defaults to 100. */
  credit?: number;
  /** Maximum number of concurrent handlers. Defaults to 32. */
  concurrency?: number;
  /** How long a stop waits for running handlers. Defaults to 30 s. */
  graceMs?: number;
  /** Called for errors that do not stop the worker. Defaults to `console.warn`. */
  warn?: Warn;
}

/** Created by `Client.worker`. */
export class Worker {
  readonly #channels = new Map<string, Handler>();
  readonly #queues = new Map<string, Handler>();
  #work?: Work;
  #isStopped = false;

  constructor(
    private readonly nodes: Nodes,
    private readonly workspace: string | undefined,
    private readonly options: WorkerOptions,
  ) {
    for (const field of ['credit', 'concurrency'] as const) {
      const number = options[field] ?? 1;
      if (!(Number.isInteger(number) && number >= 1)) throw invalid(field, `is ${number}, and must be at least 1`);
    }
  }

  /** Registers the handler for a channel's messages. When it returns, the message counts as sent. */
  message(channel: string, handler: Handler): this {
    return this.#register(this.#channels, 'channel', channel, handler);
  }

  /** Registers the handler for a queue's calls and tasks. Its result is stored in `vars.<step>`. */
  queue(queue: string, handler: Handler): this {
    return this.#register(this.#queues, 'queue', queue, handler);
  }

  /** Runs until stopped, and survives node failures. Throws errors that failover cannot fix. */
  async run(): Promise<void> {
    if (this.#channels.size + this.#queues.size === 0)
      throw invalid('handlers', "there is none; name one, as with worker.message('email', send)");
    if (this.#work) throw invalid('worker', 'can run only once; create a new one');
    const { name = 'typescript', credit = limits.CREDIT_DEFAULT, concurrency, graceMs, warn } = this.options;
    const [channels, queues] = [[...this.#channels.keys()], [...this.#queues.keys()]];
    this.#work = new Work(this.nodes, {
      subscribe: { workspace: this.workspace, worker: name, credit, channels, queues },
      handle: (effect) =>
        (effect.queue ? this.#queues.get(effect.queue)! : this.#channels.get(effect.channel)!)(effect),
      concurrency: concurrency ?? limits.CONCURRENCY_DEFAULT,
      graceMs: graceMs ?? limits.GRACE_DEFAULT_MS,
      warn: warn ?? ((message, cause) => console.warn('journeyd: %s', message, cause ?? '')),
    });
    if (!this.#isStopped) await this.#work.run();
  }

  /** Stops `run`: no new handler starts, and queued effects are returned. Safe to call from a handler. */
  stop(): void {
    this.#isStopped = true;
    this.#work?.stop();
  }

  #register(handlers: Map<string, Handler>, field: string, name: string, handler: Handler): this {
    if (!name || typeof handler !== 'function')
      throw invalid(field, "needs its name and a function, as in worker.message('email', send)");
    if (handlers.has(name)) throw invalid(field, `\`${name}\` has a handler already`);
    if (this.#work) throw invalid(field, `\`${name}\` comes too late: the worker has subscribed`);
    handlers.set(name, handler);
    return this;
  }
}
