// Does with `Client` what the shared cases say; ../../cases/library.py has the lines.

import { createInterface } from 'node:readline';

import { fromJson, toJson } from '@bufbuild/protobuf';
import * as journeyd from 'journeyd';
import * as api from 'journeyd/api';

class Line {
  sku = 'tent';
  quantity = 2;
}
const loop: unknown[] = [];
loop.push(loop);
const NAMED: Record<string, unknown> = {
  nan: NaN,
  set: new Set([1]),
  bytes: Buffer.from('x'),
  function: console.log,
  loop,
  no_instant: new Date('never'),
  instance: new Line(),
  map: new Map([[7, 'seven']]),
  delivered: journeyd.DELIVERED,
};

function native(_: string, value: any): unknown {
  return value?.$time ? new Date(value.$time) : value?.$int ? BigInt(value.$int) : value?.$ ? NAMED[value.$] : value;
}

function marked(this: any, name: string, value: any): unknown {
  if (this[name] instanceof Date) return { $time: value };
  if (typeof value === 'bigint') return { $int: String(value) };
  if (value instanceof journeyd.JourneydError) {
    const { name: kind, reason, message, retry, retryAfterMs, events } = value;
    const fields = value.fields.map(({ field, description }) => [field, description]);
    return { kind, reason, message, fields, retry, retry_after: retryAfterMs / 1_000, ids: [events[0]?.id] };
  }
  return value instanceof Error ? { kind: value.stack } : value;
}

const say = (told: object) => console.log(JSON.stringify(told, marked));
const ms = (seconds?: number) => (seconds === undefined ? undefined : seconds * 1_000);
const told = ({ status, event, error, warnings = [] }: journeyd.EventResult) => ({
  status,
  id: event.id,
  error,
  warnings: warnings.map(({ code }) => code),
});
const methodOf = ({ service, method }: any) => (api as any)[service].methods.find(({ name }: any) => name === method);

let client: journeyd.Client;
let worker: journeyd.Worker;
const inHand: [journeyd.Effect, (how: any) => void][] = [];

async function handle(effect: journeyd.Effect): Promise<unknown> {
  const { id, attempt, kind, journey, step, channel, queue, rendered, traits, input, until } = effect;
  const more = {
    customer_id: effect.customerId,
    send_by: effect.sendBy,
    ticket: inHand.length,
    message_token: effect.messageToken,
    address: effect.address,
    cc: effect.cc,
    bcc: effect.bcc,
    headers: effect.headers,
    attachments: effect.attachments.map((file) => toJson(api.AttachmentSchema, file)),
  };
  say({ effect: { id, attempt, kind, journey, step, channel, queue, rendered, traits, input, until, ...more } });
  const how = await new Promise<any>((answer) => inHand.push([effect, answer]));
  if (how.raises === 'FailForNow') throw new journeyd.FailForNow(how.reason, ms(how.retry_after));
  if (how.raises) throw new ((journeyd as any)[how.raises] ?? Error)(how.reason);
  return how.returns;
}

const steps: Record<string, (it: any) => unknown> = {
  connect({ address, workspace, token, token_of_function, ca_file, retry_for }) {
    client?.close();
    const shown = token_of_function ? async () => token_of_function : (token ?? undefined);
    client = new journeyd.Client(address, {
      workspace,
      token: shown,
      caFile: ca_file ?? undefined,
      retryForMs: ms(retry_for),
    });
  },
  track: (it) =>
    client.track(it.customer_id, it.name, it.properties, { id: it.id, occurredAt: it.occurred_at }).then(told),
  identify: (it) => client.identify(it.customer_id, it.traits, { id: it.id, occurredAt: it.occurred_at }).then(told),
  async ingest({ events, history }) {
    const renamed = events.map(({ customer_id, ...event }: any) => ({ customerId: customer_id, ...event }));
    return (await client.ingest(renamed, { history })).map(told);
  },
  enroll: async (it) =>
    toJson(api.EnrollResultSchema, await client.enroll(it.customer_id, it.journey, it.input, { id: it.id })),
  decide: async (it) => toJson(api.DecideResponseSchema, await client.decide(it.customer_id, it.placement, it.context)),
  check_contact: async (it) =>
    toJson(api.ContactDecisionSchema, await client.checkContact(it.customer_id, it.channel, it.purpose, it)),
  async reserve_contact({ customer_id, channel, purpose, sender, id, ttl }) {
    const response = await client.reserveContact(customer_id, channel, purpose, { sender, id, ttlMs: ms(ttl) });
    return toJson(api.ReserveContactResponseSchema, response);
  },
  confirm_contact: async (it) =>
    toJson(api.ContactReservationSchema, await client.confirmContact(it.customer_id, it.reservation_id)),
  release_contact: async (it) =>
    toJson(api.ContactReservationSchema, await client.releaseContact(it.customer_id, it.reservation_id)),
  async send_message(it) {
    const { idempotency_key: idempotencyKey, traits, channels, to, cc, bcc, headers } = it;
    const attachments = it.attachments?.map((file: any) => ({ ...file, content: Buffer.from(file.content, 'base64') }));
    const options = { idempotencyKey, traits, channels, to, cc, bcc, headers, attachments };
    const response = await client.sendMessage(it.customer_id, it.content, it.data, options);
    return toJson(api.SendMessageResponseSchema, response);
  },
  message_status: async (it) => toJson(api.GetMessageStatusResponseSchema, await client.messageStatus(it.message_id)),
  traits: (it) => client.traits(it.customer_id),
  methods() {
    const services = Object.values(api).filter((part: any) => part.kind === 'service');
    return services.flatMap((service: any) => service.methods.map(({ name }: any) => `${service.name}/${name}`));
  },
  async call(it) {
    const method = methodOf(it);
    return toJson(method.output, await client.call(method, fromJson(method.input, it.request)));
  },
  async stream(it) {
    const method = methodOf(it);
    const sent = it.requests?.map((one: any) => fromJson(method.input, one)) ?? fromJson(method.input, it.request);
    const responses = [];
    for await (const response of client.stream(method, sent)) responses.push(toJson(method.output, response));
    return responses;
  },
  work({ channels = [], queues = [], credit, concurrency, grace }) {
    worker = client.worker({ credit, concurrency, graceMs: ms(grace) });
    for (const channel of channels) worker.message(channel, handle);
    for (const queue of queues) worker.queue(queue, handle);
    return worker.run();
  },
  answer: (how) => inHand[how.ticket]![1](how),
  confirm: ({ ticket }) => client.confirm(inHand[ticket]![0]),
  stop: () => worker.stop(),
  verify({ body, signature, secret }) {
    const { kind, customerId, input, createdAt } = journeyd.verifyWebhook(Buffer.from(body), signature, secret);
    return { kind, customer_id: customerId, input, created_at: createdAt };
  },
  sign: (it) => journeyd.signCustomerToken(it.secret, it.customer_id, { lifetimeMs: ms(it.lifetime) }),
};

createInterface({ input: process.stdin })
  .on('close', () => process.exit())
  .on('line', async (line) => {
    const step = JSON.parse(line, native);
    try {
      say({ n: step.n, value: await steps[step.do]!(step) });
    } catch (error) {
      say({ n: step.n, error });
    }
  });
