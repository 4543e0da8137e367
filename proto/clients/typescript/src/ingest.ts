/** Sends events in their order, each with the same id until it has an answer that stands. */

import { randomUUID } from 'node:crypto';

import { batches, sizeOfTexts } from './batches.js';
import { invalid, InvalidArgumentError, JourneydError, ofResult, UnavailableError } from './errors.js';
import { type Event, type EventResult, toWire } from './event.js';
import type { CustomerEvent } from './generated/journey/v1/events_pb.js';
import { EventResult_Status as Status, IngestMode, IngestService } from './generated/journey/v1/ingest_pb.js';
import { Backoff, type Nodes } from './nodes.js';

/** The node takes nothing of a partition behind what failed for now. */
const IN_ORDER = { 'journey-in-order': '1' };

interface Open {
  wire: CustomerEvent;
  result: EventResult;
}

/** Excludes the rejections that can last for days, because they would block all other customers. */
function shouldRetryNow(error: JourneydError): boolean {
  const hasTooManyIds = error.reason === 'HOT_CUSTOMER' && error.retryAfterMs === 0;
  return error.retry && !hasTooManyIds && error.reason !== 'QUARANTINE_FULL';
}

/** One list of events on its way. One request is under way at a time, so that none overtakes another. */
export class Ingest {
  readonly #events: Event[];

  constructor(
    private readonly nodes: Nodes,
    events: Iterable<Event>,
    private readonly history: boolean,
  ) {
    if (!(Symbol.iterator in events)) throw invalid('events', 'must be a list of events; `track` sends one');
    this.#events = Array.from(events, (event) => ({ ...event, id: event.id ?? randomUUID() }));
  }

  async run(defaults: Pick<Event, 'workspace' | 'source'>): Promise<EventResult[]> {
    const results = this.#events.map((event): EventResult => ({ event, status: 'rejected', reason: '', index: 0n }));
    let isGivenUp = false;
    for (const batch of batches(this.#encoded(results, defaults), (open) => sizeOfTexts(open.wire))) {
      if (isGivenUp) {
        const error = new UnavailableError(
          'not sent, since an earlier event failed; send that one again first',
          'RETRY_IN_ORDER',
        );
        for (const { result } of batch) this.#reject(result, error);
      } else {
        isGivenUp = !(await this.#send(batch));
      }
    }
    return results;
  }

  *#encoded(results: EventResult[], defaults: Pick<Event, 'workspace' | 'source'>): Generator<Open> {
    for (const result of results) {
      try {
        yield { wire: toWire(result.event, defaults), result };
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
        this.#reject(result, error);
      }
    }
  }

  /** Whether each event has an answer that stands. */
  async #send(batch: Open[]): Promise<boolean> {
    let backoff = new Backoff(this.nodes.retryForMs);
    for (;;) {
      await this.#attempt(batch);
      const again = batch.filter(({ result }) => result.error && shouldRetryNow(result.error));
      const error = again[0]?.result.error;
      if (!error) return true;
      const hasProgress = again.length < batch.length;
      if (hasProgress) backoff = new Backoff(this.nodes.retryForMs);
      batch = again;
      // A full mailbox has room again once the customer's earlier events have their results.
      if (hasProgress && error.reason === 'HOT_CUSTOMER') continue;
      if (!(await backoff.wait(error))) return false;
    }
  }

  async #attempt(batch: Open[]): Promise<void> {
    const request = {
      events: batch.map(({ wire }) => wire),
      mode: this.history ? IngestMode.HISTORY : IngestMode.LIVE,
    };
    try {
      const { results } = await this.nodes.attempt(IngestService.method.ingest, request, IN_ORDER);
      batch.forEach(({ result }, at) => {
        const told = results[at];
        if (!told) throw new UnavailableError('the node has not answered every event', 'OUTCOME_UNKNOWN');
        const status =
          told.status === Status.ACCEPTED ? 'accepted' : told.status === Status.DUPLICATE ? 'duplicate' : undefined;
        if (!status) return this.#reject(result, ofResult(told, told.retry));
        Object.assign(result, { status, reason: told.reason, index: told.index });
        if (told.warnings.length > 0) result.warnings = told.warnings;
        delete result.error;
      });
    } catch (error) {
      if (!(error instanceof JourneydError)) throw error;
      error.events = this.#events;
      const isTooLarge = batch.length === 1 && error.fields.some(({ field }) => field === 'request');
      if (!(error.retry || isTooLarge)) throw error;
      for (const { result } of batch) this.#reject(result, error);
    }
  }

  #reject(result: EventResult, error: JourneydError): void {
    error.events = this.#events;
    // That one attempt may have taken effect stays true, whatever keeps the next from doing so.
    if (result.reason === 'OUTCOME_UNKNOWN' && error.retry) return;
    Object.assign(result, { status: 'rejected', reason: error.reason, error });
  }
}
