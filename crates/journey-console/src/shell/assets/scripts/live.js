// Keeps live pages up to date, and shows times in the reader's time zone. Every page works without this script.

const main = document.getElementById("main");
const connection = document.getElementById("connection");

// On a form, `node.id` returns the field named "id" instead of the attribute.
const idOf = (node) => node.getAttribute?.("id");

/** Called with each element that `morph` keeps, and its new version. */
let patched;

/** Patches `now` to equal `next`, and keeps the focus, selections, open sections and typed text. */
export function morph(now, next) {
  if (now.nodeType !== next.nodeType || now.nodeName !== next.nodeName || idOf(now) !== idOf(next)) {
    now.replaceWith(next);
    return;
  }
  if (now.nodeType !== Node.ELEMENT_NODE) {
    if (now.data !== next.data) now.data = next.data;
    return;
  }
  if (now.hasAttribute("data-keep")) return;
  // The attributes of a control set only its default, so the form script needs the new state separately.
  patched?.(now, next);
  for (const name of now.getAttributeNames()) {
    if (!next.hasAttribute(name) && name !== "open") now.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (name !== "open" && now.getAttribute(name) !== value) now.setAttribute(name, value);
  }
  const [old, young] = [[...now.childNodes], [...next.childNodes]];
  young.forEach((child, i) => old[i] ? morph(old[i], child) : now.append(child));
  old.slice(young.length).forEach((child) => child.remove());
}

/** Shows times in the reader's time zone. The UTC time stays as a tooltip. */
export function localise(root) {
  for (const time of root.querySelectorAll("time[datetime]")) {
    const at = new Date(time.dateTime);
    if (Number.isNaN(at.getTime())) continue;
    time.title = time.dateTime;
    // Seconds matter only in logs.
    const timeStyle = time.closest(".happenings, .events, .audit") ? "medium" : "short";
    time.textContent = at.toLocaleString(undefined, { dateStyle: "medium", timeStyle });
  }
}

const begun = new WeakSet();

/** Scrolls each wide diagram to its entry point. */
function begin(root) {
  for (const graph of root.querySelectorAll(".graph")) {
    if (begun.has(graph)) continue;
    begun.add(graph);
    const [outer, first] = [graph, graph.querySelector(".place") ?? graph].map((it) => it.getBoundingClientRect());
    graph.scrollLeft += first.left + first.width / 2 - outer.left - outer.width / 2;
  }
}

/** Patches the content of `element`. */
export function show(element, html, onPatched) {
  const next = element.cloneNode(false);
  next.innerHTML = html;
  localise(next);
  patched = onPatched;
  morph(element, next);
  // The title of an erased customer's page has the name.
  if (element === main && main.querySelector("h1")?.textContent === "Not found") document.title = "Not found · journeyd";
  begin(element);
  element.dispatchEvent(new Event("shown", { bubbles: true }));
}

function showStatus(text) {
  connection.hidden = !text;
  connection.textContent = text;
}

const PAUSE_MS = 3000;
// Browsers open six connections to one host, and every stream holds one.
const STREAMS_MAX = 3;
// A response that renews the session must not arrive after the sign-out, because it sets the cookie again.
const signOut = new AbortController();
document.querySelector("form.account")?.addEventListener("submit", () => signOut.abort());

/** Follows the page by a stream until it is hidden or breaks. */
function follow() {
  return new Promise((end) => {
    const stream = new EventSource(location.href);
    const stop = () => { stream.close(); end(); };
    stream.addEventListener("page", (event) => { showStatus(""); show(main, event.data); });
    stream.addEventListener("trouble", (event) => showStatus(event.data));
    stream.addEventListener("reconnect", stop);
    // A stream does not report why it failed, and a request for the page does.
    stream.addEventListener("error", () => { stop(); refresh(); });
    document.addEventListener("visibilitychange", stop, { once: true });
    signOut.signal.addEventListener("abort", stop);
  });
}

/** Requests the page once, and shows it or a part of it. */
async function refresh(id = "main") {
  try {
    const answer = await fetch(location.href, { signal: signOut.signal });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    // The response to a reload is the sign-in page, which leads back here.
    if (answer.status === 401 && !edited.size) return location.reload();
    if (answer.status === 401) return showStatus("Your session has ended. Copy your input, and reload the page to sign in.");
    if (!answer.ok && answer.status !== 404) return showStatus(page.querySelector("main [role=alert]")?.textContent || answer.statusText);
    showStatus("");
    show(document.getElementById(id), (page.getElementById(id) ?? page.querySelector("main .trouble"))?.innerHTML ?? "");
  } catch {
    if (!signOut.signal.aborted) showStatus("The node is not responding. Reconnecting…");
  }
}

/** Updates the page by a stream if the browser has a free connection, and else by polling. */
async function stayCurrent() {
  while (!signOut.signal.aborted) {
    if (!document.hidden) {
      let followed = false;
      for (let i = 0; i < STREAMS_MAX && navigator.locks; i++) {
        await navigator.locks.request(`stream-${i}`, { ifAvailable: true }, async (lock) => {
          if (lock) { followed = true; await follow(); }
        });
        if (followed) break;
      }
      if (!followed) await refresh();
    }
    await new Promise((go) => setTimeout(go, PAUSE_MS));
  }
}

/** Redraws a diagram while its sliders move, with one request at a time. */
function slide(form) {
  let [isBusy, hasMoved] = [false, false];
  form.querySelector("button").hidden = true;
  form.addEventListener("input", async ({ target }) => {
    target.nextElementSibling.value = target.value;
    hasMoved = true;
    if (isBusy) return;
    for (isBusy = true; hasMoved;) {
      hasMoved = false;
      history.replaceState(null, "", `?${new URLSearchParams(new FormData(form))}`);
      await refresh("picture");
    }
    isBusy = false;
  });
}

// The node uses this zone for "today" and as the default in forms.
document.cookie = `time-zone=${Intl.DateTimeFormat().resolvedOptions().timeZone}; Path=/console; SameSite=Lax; Max-Age=31536000`;
document.querySelectorAll("form.sliders").forEach(slide);
localise(document);
begin(document);
if (main.hasAttribute("data-live")) stayCurrent();
