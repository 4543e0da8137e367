// Sends an event, receives the resulting message, and reports it as sent.
const grpc = require('@grpc/grpc-js');
const { GrpcReflection } = require('grpc-js-reflection-client');

const address = process.argv[2] ?? '127.0.0.1:7701';
const credentials = grpc.credentials.createInsecure();

async function client(service) {
  const descriptor = await new GrpcReflection(address, credentials).getDescriptorBySymbol(`journey.v1.${service}`);
  const api = descriptor.getPackageObject({ longs: String, enums: String, defaults: true }).journey.v1;
  return new api[service](address, credentials);
}

async function main() {
  const ingest = await client('IngestService');
  const properties_json = '{"order_id": 1795292668348461056}';
  const event = { customer_id: 'ann', id: 'order-1', name: 'ordered', properties_json };
  const answer = await new Promise((resolve, reject) =>
    ingest.ingest({ events: [event] }, (error, response) => (error ? reject(error) : resolve(response))));
  const [result] = answer.results;
  console.log(result.status);
  if (result.status !== 'STATUS_ACCEPTED') return;

  const work = (await client('WorkerService')).work();
  work.write({ subscribe: { channels: ['push'], worker: 'first client' } });
  for await (const { effect, results } of work) {
    if (effect) {
      const rendered = Object.fromEntries(effect.rendered.map(({ key, value }) => [key, value])); // maps come as lists
      console.log(effect.customer_id, effect.channel, rendered.body);
      const outcome = { effect_id: effect.effect_id, attempt: effect.attempt, result: 'RESULT_SENT' };
      work.write({ outcomes: { outcomes: [outcome] } });
    } else if (results) {
      console.log('recorded');
      break;
    }
  }
  process.exit();
}

main();
