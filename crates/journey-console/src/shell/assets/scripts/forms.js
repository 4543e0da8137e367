
// Submits forms and follows links without reloading the page. Served as one module with live.js.
//
//   [data-enhance]                     fetches the form or link and patches the page
//   form[data-autosave]                the same, and saves unsaved input before the user goes elsewhere
//   form[data-autosave=typing]         also saves while the user types, and then updates [data-on-save]
//   [data-submit]                      submits its form when it or a control in it changes
//   form[data-preview][data-target]    posts the form while the user types, and shows the response in the target
//   form[data-load]                    posts the form once it appears, and shows the response's #loaded in it
//   button[data-insert]                inserts text at the cursor

const notice = document.getElementById("notice");
const PREVIEW_DELAY_MS = 350;
/** The pause in typing that starts a save. Each save is one step of the draft's undo history. */
const SAVE_DELAY_MS = 1000;
const SAVE_RETRY_MS = 5000;
/** A click this soon after an error is part of a double click, and not an answer to the error. */
const READING_TIME_MS = 1000;
/** Controls whose input has not been sent. */
const edited = new Set();
const editedIn = (form) => [...edited].filter((control) => control.form === form);
let [queue, pending, shownUrl] = [Promise.resolve(), 0, location.pathname + location.search];

/** Counts running work. `data-busy` shows a progress cursor. */
function busy(change) {
  pending += change;
  document.documentElement.toggleAttribute("data-busy", pending > 0);
}

/** Runs requests one after another, because each needs the draft revision that the previous one returned. */
function enqueue(task) {
  busy(1);
  queue = queue.then(task).catch(() => fail("The node is not responding. Your input is still here; try again.")).finally(() => busy(-1));
}

function fail(text) {
  const message = Object.assign(document.createElement("p"), { className: "notice trouble", role: "alert" });
  message.append(...[text].flat());
  notice.replaceChildren(message);
}

/** Gives a control the state that the node sent, unless the user has changed it since the request. */
function reset(control, next) {
  if (edited.has(control) && control.name === next.name) return;
  edited.delete(control);
  if (control.matches("[type=checkbox], [type=radio]")) control.checked = next.checked;
  else if (control.matches("select, textarea, input:not([type=file])")) {
    // A select gets its new options only after this call.
    const { value } = next;
    queueMicrotask(() => { if (control.value !== value && !control.multiple) control.value = value; });
  }
}

/** Whether the last failed request can succeed later with the same input. */
let isTemporaryFailure = false;

const scripts = (root) => [...root.querySelectorAll("script")].map((it) => it.getAttribute("src")).join();

function showRejection({ status, statusText }, page) {
  const reason = page.querySelector("main [role=alert]");
  const signIn = create("a", { href: "/console/sign-in", target: "_blank", textContent: "Sign in" });
  if (status === 401) fail(["Your session has ended. ", signIn, " in a new tab, then try again."]);
  else fail(reason ? [...reason.childNodes] : (page.querySelector("main") ?? page.body).textContent || statusText);
}

/** Requests a page and shows it. Returns false if the request was rejected, which leaves the page as it is. */
async function load(url, options) {
  const response = await fetch(url, options);
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  const next = page.querySelector("main");
  if (!response.ok || !next) {
    isTemporaryFailure = [401, 403].includes(response.status) || response.status >= 500;
    showRejection(response, page);
    return false;
  }
  const nextUrl = new URL(response.url);
  const isPage = !options || response.redirected;
  if (isPage && (scripts(next) !== scripts(main) || next.hasAttribute("data-live") !== main.hasAttribute("data-live"))) {
    edited.clear();
    busy(1);
    location.assign(nextUrl);
    return true;
  }
  nextUrl.searchParams.delete("said");
  const hasMoved = isPage && nextUrl.pathname + nextUrl.search !== shownUrl;
  if (hasMoved) {
    edited.clear();
    if (nextUrl.pathname !== location.pathname) scrollTo(0, 0);
    history.pushState(null, "", nextUrl);
    shownUrl = nextUrl.pathname + nextUrl.search;
  }
  const focused = document.activeElement;
  document.title = page.title;
  main.className = next.className;
  notice.replaceChildren(...page.getElementById("notice").childNodes);
  // The parser drops a line break at the start of a text area, and this page is parsed a second time.
  for (const area of next.querySelectorAll("textarea")) area.prepend("\n");
  show(main, next.innerHTML, reset);
  // Patched controls get their values in a microtask.
  if (hasMoved) queueMicrotask(showKeptInput);
  const target = main.querySelector("[autofocus]");
  if (hasMoved && target) target.focus();
  else if (!focused.isConnected) (target ?? main).focus({ preventScroll: true });
  return true;
}

// On a form, a property such as `action` returns the field with that name instead of the attribute.
const attributeOf = (form, button, name) => button?.getAttribute(`form${name}`) ?? form.getAttribute(name);

/** The request that submitting a form makes, with the newest revision of the draft. */
function requestOf(form, button) {
  const data = new FormData(form);
  if (button?.name) data.append(button.name, button.value);
  const url = new URL(attributeOf(form, button, "action") ?? location.href, location.href);
  const method = attributeOf(form, button, "method") ?? "get";
  return () => {
    const revision = main.querySelector("[name=revision]");
    if (revision && data.has("revision")) data.set("revision", revision.value);
    const isMultipart = attributeOf(form, button, "enctype") === "multipart/form-data";
    if (method.toLowerCase() === "post") return [url, { method, body: isMultipart ? data : new URLSearchParams(data) }];
    url.search = new URLSearchParams(data);
    return [url];
  };
}

/** Sends a form. Its input counts as unsaved again if the node rejects it. */
async function send(form, request) {
  const sent = editedIn(form);
  sent.forEach((control) => edited.delete(control));
  let isSaved = false;
  try {
    isSaved = await load(...request());
  } finally {
    if (!isSaved) sent.forEach((control) => edited.add(control));
  }
  return isSaved;
}

/** The autosave form with unsaved input, other than `except`. */
function unsaved(except) {
  const forms = [...edited].filter((control) => control.isConnected).map((control) => control.form);
  return forms.find((form) => form !== except && form?.matches("[data-autosave]"));
}

/** The form whose input was rejected, and when. */
let rejected;

/** Saves unsaved input. Returns false if that fails; a second attempt without a correction discards the input. */
async function saveOthers(except) {
  const form = unsaved(except);
  if (!form) return true;
  if (form === rejected?.form && performance.now() - rejected.at > READING_TIME_MS) {
    if (savesWhileTyping(form)) keepInput(form, { isAbandoned: true });
    form.reset();
    edited.clear();
    return true;
  }
  if (await send(form, requestOf(form))) return true;
  if (isTemporaryFailure) return false;
  rejected = { form, at: performance.now() };
  notice.firstElementChild.append(" Correct the input, or repeat your action to discard it.");
  return false;
}

const submitting = new WeakSet();

/** A form whose response is a download leaves the page open, so it must become usable again. */
const NAVIGATION_WAIT_MS = 10_000;
let lastSubmit;

/** Ignores a repeated submit while the browser waits for the response to the first one. */
function submitOnce(event) {
  const { target: form, submitter: button, timeStamp: at } = event;
  if (attributeOf(form, button, "method")?.toLowerCase() !== "post" || attributeOf(form, button, "target")) return;
  if (form === lastSubmit?.form && at - lastSubmit.at < NAVIGATION_WAIT_MS) event.preventDefault();
  else lastSubmit = { form, at };
}

// A fast response can arrive between the clicks of a double click, with another button under the pointer.
document.addEventListener("click", (event) => {
  if (event.detail !== 2 || !event.target.closest("button")) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });
addEventListener("pageshow", () => { lastSubmit = undefined; });

document.addEventListener("submit", (event) => {
  const { target: form, submitter: button } = event;
  const isEnhanced = form.matches("[data-enhance], [data-autosave]") && !attributeOf(form, button, "target");
  if (event.defaultPrevented) return;
  if (!isEnhanced && !unsaved(form)) return submitOnce(event);
  event.preventDefault();
  if (button && submitting.has(button)) return;
  if (button) submitting.add(button);
  // Saving another form can replace this one, so its request is built first. An autosave form is read last.
  const request = form.matches("[data-autosave]") ? () => requestOf(form, button)() : requestOf(form, button);
  const url = shownUrl;
  enqueue(async () => {
    try {
      if (form.matches("[data-autosave]") && url !== shownUrl) return;
      if (await saveOthers(form)) await send(form, request);
    } finally {
      submitting.delete(button);
    }
  });
});

let lastText;

document.addEventListener("focusin", ({ target }) => {
  if (target.matches("textarea, input:not([type]), input[type=text]")) lastText = target;
});

function insert(button) {
  const control = lastText?.isConnected && lastText.form === button.form ? lastText : button.form.querySelector("textarea");
  control.focus();
  // Unlike `setRangeText`, this keeps the browser's undo history.
  document.execCommand("insertText", false, button.dataset.insert);
}

const KEPT_INPUT = "kept-input";
const KEPT_BY_FORM = "unsaved-input";
const labelOf = (it) => it.ariaLabel ?? it.labels[0]?.firstChild.textContent ?? it.name;
const create = (tag, properties) => Object.assign(document.createElement(tag), properties);

const savesWhileTyping = (form) => form?.getAttribute("data-autosave") === "typing";
const revisionOf = (form) => form.elements.revision?.value;
/** Identifies what a form edits, such as one variant of a message in one draft. */
const targetOf = (form) => `${new URL(form.getAttribute("action") ?? "", location.href).pathname}#${form.getAttribute("id")}`;

/** The input that was not saved, by form. It lasts as long as the browser tab. */
const readKept = () => JSON.parse(sessionStorage.getItem(KEPT_BY_FORM) ?? "{}");
/** Without `input`, forgets the form's input. */
const writeKept = (target, input) => sessionStorage.setItem(KEPT_BY_FORM, JSON.stringify({ ...readKept(), [target]: input }));

/** Keeps the unsaved text of a form for `showKeptInput`. */
function keepInput(form, { isAbandoned = false } = {}) {
  const isText = (it) => (savesWhileTyping(form) ? it.matches("[data-template]") : it.value && it.matches("textarea, input:not([type]), [type=text], [type=number]"));
  const fields = editedIn(form).filter(isText).map((it) => ({ name: it.name, label: labelOf(it), value: it.value }));
  if (!fields.length) return;
  const target = targetOf(form);
  const earlier = readKept()[target]?.fields.filter((old) => fields.every((it) => it.name !== old.name)) ?? [];
  // Without a revision, the input is restored only on request.
  const revision = earlier.length || isAbandoned ? undefined : revisionOf(form);
  writeKept(target, { fields: [...earlier, ...fields], revision, url: savesWhileTyping(form) ? form.getAttribute("action") : undefined });
}

/** Puts kept input back into its form. A field that the form no longer has is saved all the same. */
function restoreInput(form, { fields }) {
  writeKept(targetOf(form));
  const isComplete = fields.every(({ name }) => form.elements[name]);
  for (const { name, value } of fields) {
    const control = form.elements[name] ?? form.appendChild(create("textarea", { name, hidden: true }));
    control.value = value;
    control.dispatchEvent(new Event("input", { bubbles: true }));
  }
  if (!isComplete) form.requestSubmit();
}

function keptInputNotice(target, input, form) {
  const action = (textContent, run) => create("button", { textContent, onclick() { run(); showKeptInput(); } });
  const texts = input.fields.map(({ name, label, value }) => {
    const text = create("pre", { textContent: value });
    if (name !== "mjml") return [create("b", { textContent: label }), text];
    const folded = create("details");
    folded.append(create("summary", { textContent: "Source of your design" }), text);
    return [folded];
  });
  const actions = create("div", { className: "actions" });
  if (form) actions.append(action("Restore my version", () => restoreInput(form, input)));
  else if (input.url) actions.append(create("a", { className: "button", href: input.url, textContent: "Open the editor" }));
  actions.append(action("Dismiss", () => writeKept(target)));
  const advice = input.url ? "The editor can restore it, which replaces the saved text of these fields." : "Copy it to use it again.";
  return [create("p", { textContent: `This input was not saved. ${advice}` }), ...texts.flat(), actions];
}

/** Restores kept input if the draft has not changed since. Otherwise, shows it above each page until the user decides. */
function showKeptInput() {
  const current = main.querySelector("form[data-autosave=typing]");
  const parts = Object.entries(readKept()).flatMap(([target, input]) => {
    const form = current && targetOf(current) === target ? current : undefined;
    if (form && input.fields.every(({ name, value }) => form.elements[name]?.defaultValue === value)) writeKept(target);
    else if (form && input.revision && input.revision === revisionOf(form)) restoreInput(form, input);
    else return keptInputNotice(target, input, form);
    return [];
  });
  document.getElementById(KEPT_INPUT)?.remove();
  if (!parts.length) return;
  notice.after(create("section", { id: KEPT_INPUT, className: "notice warn", ariaLabel: "Unsaved input" }));
  notice.nextElementSibling.append(...parts);
}

let [saveTimer, saveError] = [];

/**
 * Saves a form while the user works in it. Of the response, only the parts that describe the draft are shown, because a
 * patch of the form would disturb the typing.
 */
async function saveTypedInput(form) {
  const sent = new Map(editedIn(form).map((control) => [control, control.value]));
  if (!form.isConnected || !sent.size) return;
  const body = new URLSearchParams(new FormData(form));
  body.set("command", "autosave");
  const response = await fetch(form.getAttribute("action"), { method: "post", body }).catch(() => undefined);
  const page = new DOMParser().parseFromString(await response?.text() ?? "", "text/html");
  const revision = response && new URL(response.url).searchParams.get("saved");
  if (!revision) {
    if (response) showRejection(response, page);
    else fail("The node is not responding. Your input is still here, and is saved when the node is back.");
    saveError = notice.firstElementChild;
    if (!response || response.status >= 500) scheduleSave(form, SAVE_RETRY_MS);
    return;
  }
  saveError?.remove();
  for (const [control, value] of sent) {
    // A reset of the form returns to the saved text.
    control.defaultValue = value;
    if (control.value === value) edited.delete(control);
  }
  for (const selector of [".draft-heading", "[data-on-save]"]) {
    const [part, next] = [main, page].map((it) => it.querySelector(selector));
    if (part && next) show(part, next.innerHTML);
  }
  for (const field of main.querySelectorAll("[name=revision]")) field.value = revision;
}

function scheduleSave(form, delayMs) {
  clearTimeout(saveTimer);
  saveTimer = setTimeout(() => enqueue(() => saveTypedInput(form)), delayMs);
}

document.addEventListener("click", (event) => {
  const button = event.target.closest("button[data-insert]");
  if (button) return insert(button);
  const link = event.target.closest("a[href]:not([target], [download], [href^='#'])");
  if (!link || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey) return;
  const [url, isEnhanced] = [link.getAttribute("href"), link.matches("[data-enhance]")];
  if (!isEnhanced && !unsaved() && !pending) return;
  event.preventDefault();
  enqueue(async () => {
    // A link in an error message, such as "Reload", must work while the form cannot be saved.
    if (notice.contains(link)) {
      keepInput(unsaved(), { isAbandoned: true });
      edited.clear();
    }
    if (!await saveOthers()) return;
    if (isEnhanced) return load(url);
    busy(1);
    location.assign(url);
  });
});

let [previewTimer, previews] = [undefined, Promise.resolve()];

/** Updates a form's preview once the user pauses. Responses are shown in the order of the requests. */
function preview(form) {
  if (previewTimer === undefined) busy(1);
  clearTimeout(previewTimer);
  previewTimer = setTimeout(() => {
    previewTimer = undefined;
    previews = previews.then(async () => {
      const [url, id] = [form.getAttribute("data-preview"), form.getAttribute("data-target")];
      const response = await fetch(url, { method: "post", body: new URLSearchParams(new FormData(form)) });
      const html = await response.text();
      const reason = response.ok ? null : new DOMParser().parseFromString(html, "text/html").querySelector("main [role=alert]");
      const target = document.getElementById(id);
      if (target && form.getAttribute("data-preview") === url) show(target, reason?.outerHTML ?? (response.ok ? html : ""));
    }).catch(() => fail("The preview is out of date, because the node is not responding.")).finally(() => busy(-1));
  }, PREVIEW_DELAY_MS);
}

const loading = new WeakSet();

/** Fills the slow parts of a page. They bypass the queue, so that no action waits for them. */
function loadDeferred() {
  for (const form of main.querySelectorAll("form[data-load]")) {
    if (loading.has(form)) continue;
    loading.add(form);
    fetch(...requestOf(form)())
      .then(async (response) => {
        const page = new DOMParser().parseFromString(await response.text(), "text/html");
        const loaded = page.querySelector("#loaded, main [role=alert]");
        localise(loaded);
        // Forms cannot be nested. A further `data-load` form requests the next part of the work.
        if (loaded.querySelector("form")) form.replaceWith(...loaded.childNodes);
        else form.replaceChildren(...loaded.childNodes);
        loadDeferred();
      })
      .catch(() => form.replaceChildren("This part could not be loaded."));
  }
}

main.addEventListener("shown", loadDeferred);
loadDeferred();

document.addEventListener("input", ({ target }) => {
  if (!target.form || !target.name || !main.contains(target)) return;
  edited.add(target);
  rejected = undefined;
  if (target.form.matches("[data-preview]")) preview(target.form);
  if (savesWhileTyping(target.form)) scheduleSave(target.form, SAVE_DELAY_MS);
});
document.addEventListener("change", ({ target }) => target.closest("[data-submit]") && target.form.requestSubmit());
addEventListener("beforeunload", (event) => unsaved() && event.preventDefault());
addEventListener("popstate", () => location.pathname + location.search !== shownUrl && location.reload());
// The browser's back button can restore a page that was busy when the user left it.
addEventListener("pageshow", ({ persisted }) => persisted && busy(-pending));
addEventListener("pagehide", () => savesWhileTyping(unsaved()) && keepInput(unsaved()));
addEventListener("pageshow", ({ persisted }) => persisted && showKeptInput());
showKeptInput();
