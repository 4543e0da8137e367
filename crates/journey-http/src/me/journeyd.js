// The journeyd browser script: the in-app inbox, decisions and Web Push for a signed-in customer.
//
//   import { connect } from 'https://events.shop.example/v1/journeyd.js';
//   const journeyd = connect({ writeKey: 'jdb_…', getToken: () => fetch('/token').then((it) => it.text()) });

/** A rejected request. `code` is the reason code, and `status` the HTTP status. */
export class JourneydError extends Error {
  constructor(status, { code, message }) {
    super(message ?? `journeyd answered with status ${status}`);
    Object.assign(this, { name: 'JourneydError', status, code });
  }
}

/**
 * Returns a client for the signed-in customer. Create a new client when another customer signs in.
 *
 * `getToken` returns a customer token or a promise of one. It is called again when the token has expired.
 * `url` is the address of the public listener. The default is the address that served this script.
 */
export function connect({ writeKey, getToken, url = new URL('..', import.meta.url).href }) {
  let token;

  /** Calls `/v1/me/PATH`: with POST if there is a body, and otherwise with GET. */
  async function request(path, body, isRetry = false) {
    const target = new URL(`${url.replace(/\/$/, '')}/v1/me/${path}`, location.href);
    target.searchParams.set('writeKey', writeKey);
    token ??= await getToken();
    const response = await fetch(target, {
      headers: { authorization: `Bearer ${token}` },
      // `keepalive` completes the request even if a click has already left the page.
      ...(body && { method: 'POST', body: JSON.stringify(body), keepalive: true }),
    });
    const answer = await response.json().catch(() => ({}));
    if (response.ok) return answer;
    if (response.status === 403) token = undefined;
    if (answer.code === 'token_expired' && !isRetry) return request(path, body, true);
    throw new JourneydError(response.status, answer);
  }

  return {
    inbox: inboxOf(request),
    decide: (placement, context) => decide(request, placement, context),
    subscribe: (options) => subscribe(request, options),
    unsubscribe: (options) => unsubscribe(request, options),
    // More features.
  };
}

const LINK_PROTOCOLS = ['https:', 'http:', 'mailto:', 'tel:'];

function inboxOf(request) {
  const mark = (action) => (ids) => request(`inbox/${action}`, { ids: [ids].flat() });
  const inbox = {
    /** Resolves to `{ messages, unreadCount }`, with the newest message first. */
    list: () => request('inbox'),
    /** Each of these takes one message id, or a list of ids. */
    markRead: mark('read'),
    markClicked: mark('click'),
    archive: mark('archive'),
    mount: (element, options) => mount(inbox, element, options),
  };
  return inbox;
}

/**
 * Shows the inbox in `element`, and polls for changes while the page is visible. Returns `{ refresh, stop }`.
 * `onChange` gets the result of `list` after each change.
 */
function mount(inbox, element, { onChange, onError = console.error, pollSeconds = 30, labels } = {}) {
  const reason = 'Why am I seeing this?';
  labels = { empty: 'No messages', read: 'Mark as read', archive: 'Archive', open: 'Open', reason, ...labels };
  let shown;
  let latest = 0;
  let isStopped = false;

  async function refresh() {
    const current = ++latest;
    const state = await inbox.list();
    // A slow response must not replace a newer one, and an unchanged list must not move the focus.
    if (isStopped || current !== latest || JSON.stringify(state) === shown) return;
    shown = JSON.stringify(state);
    const focused = element.querySelector(':focus')?.closest('li')?.dataset.id;
    const items = state.messages.map((message) => item(message, labels, act));
    element.replaceChildren(items.length > 0 ? node('ul', {}, ...items) : node('p', {}, labels.empty));
    if (focused) (items.find((it) => it.dataset.id === focused) ?? items[0])?.querySelector('button').focus();
    onChange?.(state);
  }

  function act(action, id) {
    inbox[action](id).then(refresh).catch(onError);
  }

  function poll() {
    if (!document.hidden) refresh().catch(onError);
  }

  const timer = setInterval(poll, pollSeconds * 1000);
  document.addEventListener('visibilitychange', poll);
  element.classList.add('journeyd-inbox');
  refresh().catch(onError);
  return {
    refresh,
    /** Empties the element. Call it when the customer signs out. */
    stop() {
      isStopped = true;
      clearInterval(timer);
      document.removeEventListener('visibilitychange', poll);
      element.replaceChildren();
    },
  };
}

function item(message, labels, act) {
  const { id, title, body, publicReason, readAt, deliveredAt } = message;
  const [href, src] = [safeUrl(message.link), safeUrl(message.image)];
  const button = (action, label) => node('button', { type: 'button', onclick: () => act(action, id) }, label);
  const clicked = (event) => event.button < 2 && act('markClicked', id);
  const link = href && node('a', { href, rel: 'noreferrer', onclick: clicked, onauxclick: clicked }, title || labels.open);
  const element = node(
    'li',
    { className: readAt ? 'read' : 'unread' },
    src && node('img', { src, alt: '', referrerPolicy: 'no-referrer' }),
    node('strong', {}, link || title),
    node('p', {}, body),
    node('time', { dateTime: deliveredAt }, new Date(deliveredAt).toLocaleString()),
    !readAt && button('markRead', labels.read),
    button('archive', labels.archive),
    publicReason && node('details', {}, node('summary', {}, labels.reason), publicReason),
  );
  element.dataset.id = id;
  return element;
}

/** Creates an element. `append` inserts a string as text, never as HTML. */
function node(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children.filter(Boolean));
  return element;
}

function safeUrl(text) {
  try {
    const url = text && new URL(text, location.href);
    return url && LINK_PROTOCOLS.includes(url.protocol) ? url.href : null;
  } catch {
    return null;
  }
}

/** Resolves to `{ arm, arms, publicReason, decisionId, report }`. `arm` is null if the page should show its default. */
async function decide(request, placement, context) {
  const decision = await request('decide', { placement, context });
  const { decisionId } = decision;
  /** Reports the outcome: `report()` for a success, `report({ value: 20 })` or `report({ failed: true })`. */
  async function report({ value, failed } = {}) {
    if (decisionId) await request('decide/outcome', { decisionId, value, failed });
  }
  return { ...decision, report };
}

/**
 * Subscribes this browser to Web Push for the signed-in customer. Call it from a click the first time, because the
 * browser asks for permission. `serviceWorker` is the URL of a script on your own site that shows the notifications.
 */
async function subscribe(request, { serviceWorker = '/sw.js', channel = 'web_push' } = {}) {
  // Safari asks only if no other request comes between the click and this call.
  if ((await Notification.requestPermission()) !== 'granted') {
    throw new JourneydError(0, { code: 'permission_denied', message: 'notifications are not allowed for this site' });
  }
  const { publicKey } = await request(`web-push-key?channel=${encodeURIComponent(channel)}`);
  const key = Uint8Array.from(atob(publicKey.replaceAll('-', '+').replaceAll('_', '/')), (it) => it.charCodeAt(0));
  const registration = await navigator.serviceWorker.register(serviceWorker);
  // `navigator.serviceWorker.ready` never resolves for a page outside the worker's scope.
  const starting = registration.active ? null : (registration.installing ?? registration.waiting);
  const isStarting = () => starting && !['activated', 'redundant'].includes(starting.state);
  while (isStarting()) {
    await new Promise((resolve) => starting.addEventListener('statechange', resolve, { once: true }));
  }
  const known = await registration.pushManager.getSubscription();
  if (known && new Uint8Array(known.options.applicationServerKey).join() !== key.join()) await remove(request, known);
  const subscription = await registration.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
  await request('devices', { ...subscription.toJSON(), channel });
}

/** Ends this browser's subscription. Call it before the customer signs out. */
async function unsubscribe(request, { serviceWorker = '/sw.js' } = {}) {
  const registration = await navigator.serviceWorker.getRegistration(serviceWorker);
  const subscription = await registration?.pushManager.getSubscription();
  if (subscription) await remove(request, subscription);
}

/** The browser unsubscribes first, so that notifications stop even if the request fails. */
async function remove(request, subscription) {
  await subscription.unsubscribe();
  await request('devices/remove', { endpoint: subscription.endpoint });
}
