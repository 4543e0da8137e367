/** What a customer did, and what became of it. */

import { create } from '@bufbuild/protobuf';
import { timestampFromDate } from '@bufbuild/protobuf/wkt';

import { invalid, type JourneydError } from './errors.js';
import { type CustomerEvent, CustomerEventSchema } from './generated/journey/v1/events_pb.js';
import { checkedDate, checkedNumber, toJson } from './values.js';

/** Ids are kept as text. */
export type Id = string | number | bigint;

/** One thing that a customer did. */
export interface Event {
  /** Left out for somebody who is known by `anonymousId` alone. */
  customerId?: Id;
  name: string;
  properties?: object;
  /** With `source`, what makes a repeat within 7 days a duplicate. Drawn when the event is sent, unless set. */
  id?: Id;
  /** When it arrives at the node, unless set. */
  occurredAt?: Date;
  anonymousId?: Id;
  channel?: string;
  device?: string;
  /** That of the client, unless set. */
  source?: string;
  /** That of the client, unless set. */
  workspace?: string;
}

/** What became of an event. */
export interface EventResult {
  /** With its id. */
  event: Event;
  status: 'accepted' | 'duplicate' | 'rejected';
  /** Why it is rejected; `not_merged_yet` of some that are accepted. */
  reason: string;
  /** Of one that is rejected; with `error.retry` it may be sent again. */
  error?: JourneydError;
  /** Where it was journaled, for a read that is to see it. */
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
