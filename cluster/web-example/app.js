// The example page: an in-app inbox, and a banner that a decision chooses.

const BANNERS = { free_shipping: 'Get free shipping', new_arrivals: 'See what is new' };

const element = (id) => document.getElementById(id);
const show = (text) => (element('status').textContent = text);
const showError = (error) => show(`Error: ${error.message}`);
addEventListener('unhandledrejection', (event) => showError(event.reason));

const { url, writeKey, customer } = await fetch('/config').then((it) => it.json());
const { connect } = await import(`${url}/v1/journeyd.js`).catch((error) => {
  show(`Error: journeyd does not answer at ${url}. Start it with --public-listen.`);
  throw error;
});
const getToken = () => fetch('/token').then((it) => it.text());
const journeyd = connect({ writeKey, getToken });
show(`Signed in as ${customer}`);

journeyd.inbox.mount(element('inbox'), {
  // The default is 30 seconds. A short interval shows new messages while you watch.
  pollSeconds: 1,
  onChange: ({ unreadCount }) => (element('unread').textContent = unreadCount),
  onError: showError,
});

// A real shop sends this event from its backend, or with a tracking SDK.
element('order').addEventListener('click', async () => {
  const context = { journeyd: { token: await getToken() } };
  const call = { writeKey, userId: customer, event: 'order_placed', properties: { item: 'tent' }, context };
  const response = await fetch(`${url}/v1/track`, { method: 'POST', body: JSON.stringify(call) });
  if (!response.ok) showError(await response.json());
});
element('order').disabled = false;

// Web Push needs a connector and a policy; see docs/channels/push.md.
element('subscribe').addEventListener('click', () => journeyd.subscribe().then(() => show('Notifications are on')));
element('unsubscribe').addEventListener('click', () => journeyd.unsubscribe().then(() => show('Notifications are off')));

async function showBanner() {
  const decision = await journeyd.decide('banner');
  if (!decision.arm) return;
  Object.assign(element('banner'), { textContent: BANNERS[decision.arm], hidden: false });
  element('banner').addEventListener('click', async () => {
    await decision.report();
    show(`Reported a success for ${decision.arm}`);
  });
}
showBanner().catch(showError);
