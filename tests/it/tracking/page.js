// Sends calls with a vendor's browser SDK: first as a visitor, and then as a customer with a token.

const TICK_INTERVAL_MS = 200;

const { host, key, customer, token } = Object.fromEntries(new URLSearchParams(globalThis.location.search));
const [vendor, mode] = customer.split('-');
const shop = (globalThis.shop = { blocked: [] });
globalThis.addEventListener('securitypolicyviolation', (event) => shop.blocked.push(event.blockedURI));

/** Returns the SDK, and the options that add the token to a call. */
async function load() {
  if (vendor === 'segment') {
    const deliveryStrategy = { strategy: 'batching', config: { timeout: TICK_INTERVAL_MS } };
    const options = mode === 'batch' ? { integrations: { 'Segment.io': { deliveryStrategy } } } : {};
    const [analytics] = await globalThis.AnalyticsNext.AnalyticsBrowser.load({ writeKey: key, cdnURL: host }, options);
    return [analytics, { context: { journeyd: { token } } }];
  }
  const analytics = new globalThis.rudderanalytics.RudderAnalytics();
  const beacon = { useBeacon: true, beaconQueueOptions: { flushQueueInterval: TICK_INTERVAL_MS } };
  analytics.load(key, host, { configUrl: host, ...(mode === 'beacon' && beacon) });
  await new Promise((resolve) => analytics.ready(resolve));
  return [analytics, { journeyd: { token } }];
}

const [analytics, signed] = await load();
// Cookies are shared between the ports of a host, so an earlier page may have left its customer.
analytics.reset();
analytics.setAnonymousId(`visitor-${customer}`);
await analytics.track('Product Viewed');
await analytics.identify(customer, { email: `${customer}@example.org` }, signed);
await analytics.page('Shop', 'Cart', {}, signed);
await analytics.group('club', {}, signed);
await analytics.alias(customer, 'visitor', signed);

let n = 0;
const timer = setInterval(() => analytics.track('Tick', { n: n++ }, signed), TICK_INTERVAL_MS);
shop.stop = () => {
  clearInterval(timer);
  return n;
};
