// Sends calls with a vendor's Node.js SDK until standard input closes, and prints the ticks that were delivered.

const { setTimeout: pause } = require('node:timers/promises');

const TICK_INTERVAL_MS = 100;

const [vendor, host, writeKey, userId] = process.argv.slice(2);

/** Returns the client, and a function that sends one event and resolves to whether it was delivered. */
function connect() {
  if (vendor === 'segment') {
    const { Analytics } = require('@segment/analytics-node');
    const client = new Analytics({ writeKey, host });
    const deliver = (event) =>
      new Promise((resolve) => {
        client.track(event, (error, context) => resolve(!error && !context.failedDelivery()));
        client.flush();
      });
    return [client, deliver];
  }
  const Analytics = require('@rudderstack/rudder-sdk-node');
  const client = new Analytics(writeKey, { dataPlaneUrl: host });
  const deliver = (event) =>
    new Promise((resolve) => {
      client.track(event, (error) => resolve(!error));
      client.flush().catch(() => resolve(false));
    });
  return [client, deliver];
}

async function main() {
  const [client, deliver] = connect();
  client.identify({ userId, traits: { name: 'Zoë' } });
  client.page({ userId, name: 'Cart' });
  client.screen({ userId, name: 'Cart' });
  client.group({ userId, groupId: 'club' });
  client.alias({ userId, previousId: 'visitor' });

  process.stdin.resume();
  const delivered = [];
  for (let n = 0; n === 0 || !process.stdin.readableEnded; n += 1) {
    if (await deliver({ userId, event: 'Tick', properties: { n } })) delivered.push(n);
    await pause(TICK_INTERVAL_MS);
  }
  process.stdout.write(JSON.stringify(delivered), () => process.exit());
}

main();
