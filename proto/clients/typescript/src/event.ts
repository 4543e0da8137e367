/** Customer events and their ingestion results. */

import { create } from '@bufbuild/protobuf';
import { timestampFromDate } from '@bufbuild/protobuf/wkt';

import { invalid, type JourneydError } from './errors.js';
import { type CustomerEvent, CustomerEventSchema } from './generated/journey/v1/events_pb.js';
import { checkedDate, checkedNumber, toJson } from './values.js';

/** Ids are stored as text. */
export type Id = string | number | bigint;

/** A customer event. */
export interface Event {
  /** Omit it for a customer who is known only by `anonymousId`. */
  customerId?: Id;
  name: string;
  properties?: object;
  /** With `source`, the key for deduplication within 7 days. Generated when the event is sent, unless set. */
  id?: Id;
  /** Defaults to the time at which the node receives the event. */
  occurredAt?: Date;
  anonymousId?: Id;
  channel?: string;
  device?: string;
  /** Defaults to the client's setting. */
  source?: string;
  /** Defaults to the client's setting. */
  workspace?: string;
}

/** The ingestion result of an event. */
export interface EventResult {
  /** The event, including its id. */
  event: Event;
  status: 'accepted' | 'duplicate' | 'rejected';
  /** The rejection reason, or `not_merged_yet` for some accepted events. */
  reason: string;
  /** Set for a rejected event. If `error.retry` is true, the event may be sent again. */
  error?: JourneydError;
  /** The event's journal position, for read-your-writes consistency. */
  index: bigint;
  /** The parts of an accepted event that were not applied as written. Absent if there are none. */
  warnings?: { code: string; message: string }[];
}

const FIELDS = [
  'customerId',
  'name',
  'properties',
  'id',
  'occurredAt',
  'anonymousId',
  'channel',
  'device',
  'source',
  'workspace',
];

export function idText(id: Id | undefined, field: string): string {
  if (typeof id === 'number') return String(checkedNumber(id, field));
  return typeof id === 'bigint' ? String(id) : text(id, field);
}

export function toWire(event: Event, defaults: Pick<Event, 'workspace' | 'source'>): CustomerEvent {
  // Without a compiler, `occurred_at` would be dropped and the event would happen now.
  const unknown = Object.keys(event).find((field) => !FIELDS.includes(field));
  if (unknown) throw invalid(unknown, `is not a field of an event; use ${FIELDS.join(', ')}`);
  return create(CustomerEventSchema, {
    workspace: text(event.workspace ?? defaults.workspace, 'workspace'),
    customerId: idText(event.customerId, 'customerId'),
    anonymousId: idText(event.anonymousId, 'anonymousId'),
    source: text(event.source ?? defaults.source, 'source'),
    id: idText(event.id, 'id'),
    name: text(event.name, 'name'),
    channel: text(event.channel, 'channel'),
    device: text(event.device, 'device'),
    occurredAt: event.occurredAt == null ? undefined : timestampFromDate(checkedDate(event.occurredAt, 'occurredAt')),
    propertiesJson: event.properties == null ? '' : toJson(event.properties, 'properties'),
  });
}

function text(value: unknown, field: string): string {
  if (value == null) return '';
  if (typeof value !== 'string') throw invalid(field, `is of the type ${typeof value}, and must be text`);
  return value;
}
