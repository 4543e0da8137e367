// A web shop: it tells journeyd what customers do, and does what the journeys of ../../shop.yaml ask for.
//
//   journeyctl journey publish proto/clients/shop.yaml
//   npm run shop
//   curl 127.0.0.1:8000/customers/ann/profile --data '{"name": "Ann", "email": "ann@shop.example"}'
//   curl 127.0.0.1:8000/customers/ann/orders --data '{"order_id": "1", "sku": "tent", "quantity": 2}'
//   curl 127.0.0.1:8000/mails

import { createServer, type IncomingMessage } from 'node:http';

import { Client, FailForGood, InvalidArgumentError, JourneydError, RejectedError } from 'journeyd';

const BODY_SIZE_BYTES_MAX = 16 * 1024;
const DAY_MS = 24 * 60 * 60 * 1000;

const client = new Client(process.env.JOURNEYD_ADDRESS, {
  token: process.env.JOURNEYD_TOKEN,
  caFile: process.env.JOURNEYD_CA_FILE,
  source: 'shop',
  retryForMs: 5_000, // A customer waits.
});
const worker = client.worker({ name: 'shop' });

// In place of your database and your mail provider. Both go by the effect's id: an effect may come again.
const stock = new Map(Object.entries({ tent: 3, stove: 10 }));
const reservations = new Map<string, Date>();
const mails = new Map<string, object>();

worker.queue('warehouse', (effect) => {
  if (!reservations.has(effect.id)) {
    const { sku, quantity } = effect.input as { sku: string; quantity: number };
    const left = (stock.get(sku) ?? 0) - Number(quantity);
    if (left < 0) throw new FailForGood(`too few of ${sku}`);
    stock.set(sku, left);
    reservations.set(effect.id, new Date(Date.now() + 2 * DAY_MS));
  }
  return { ships_at: reservations.get(effect.id) };
});

worker.message('email', (effect) => {
  if (!effect.traits.email) throw new FailForGood('the customer has no address');
  mails.set(effect.id, { to: effect.traits.email, ...effect.rendered });
});

class BadRequest extends Error {}

async function readBody(request: IncomingMessage): Promise<Record<string, unknown>> {
  let text = '';
  for await (const part of request.setEncoding('utf8')) {
    if ((text += part).length > BODY_SIZE_BYTES_MAX) throw new BadRequest('the body is too large');
  }
  return JSON.parse(text) ?? {};
}

function field(body: Record<string, unknown>, name: string, form = /./): string {
  const text = String(body[name] ?? '');
  if (!form.test(text)) throw new BadRequest(`${name} does not fit`);
  return text;
}

async function track(customerId: string, what: string, body: Record<string, unknown>) {
  if (what === 'profile')
    return client.identify(customerId, { name: field(body, 'name'), email: field(body, 'email') });
  if (what === 'cart') return client.track(customerId, 'shop_cart_added', { sku: field(body, 'sku') });
  const order = {
    order_id: BigInt(field(body, 'order_id', /^\d{1,19}$/)),
    sku: field(body, 'sku'),
    quantity: Number(field(body, 'quantity', /^[1-9]\d{0,5}$/)),
  };
  // With an id of the order's, a second click is a duplicate.
  return client.track(customerId, 'shop_ordered', order, { id: `order-${order.order_id}` });
}

async function answer(request: IncomingMessage): Promise<[number, unknown]> {
  if (request.method === 'GET' && request.url === '/mails') return [200, [...mails.values()]];
  // A real shop takes the customer from its session, not from the path.
  const [, customerId, what] = /^\/customers\/([^/]+)\/(profile|cart|orders)$/.exec(request.url ?? '') ?? [];
  if (request.method !== 'POST' || !customerId || !what) return [404, { reason: 'no such page' }];
  try {
    const { status } = await track(decodeURIComponent(customerId), what, await readBody(request));
    return [200, { status }];
  } catch (error) {
    if (!(error instanceof JourneydError)) return [422, { reason: String(error) }];
    const isTheirs = error instanceof RejectedError || error instanceof InvalidArgumentError;
    return [isTheirs ? 422 : 503, { reason: error.reason }];
  }
}

const server = createServer(async (request, response) => {
  const [status, body] = await answer(request);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}).listen(Number(process.env.PORT ?? 8000), '127.0.0.1');

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => worker.stop());
try {
  await worker.run();
} finally {
  server.close(() => client.close());
}
