// Highlights and validates the text while it is typed. Saves it to the draft on the cluster, or keeps it in
// the browser if the page has no draft. Without this script, the buttons of the page do the same.

const { show } = await import(document.querySelector("script[src*='/console.js']").src);
const form = document.getElementById("write");
const { text: area, seen, revision } = form.elements;
const savesToCluster = form.hasAttribute("data-saves");
const state = document.createElement("p");
state.className = "quiet";
state.setAttribute("role", "status");
area.after(state);

const TYPING_MS = 500;
const RETRY_MS = 3000;
// Highlighting a longer text would delay every keystroke.
const HIGHLIGHTED_CHARS_MAX = 200_000;
const TOKENS = /(?<note>(?<=^|\s)#.*)|(?<said>(?<=^|[\s[{(,:])(?:"(?:[^"\\\n]|\\.)*"|'[^'\n]*'))|(?<name>[\w.$/-]+(?=:(?:\s|$)))/gm;

/** Shows a highlighted editor in place of the text area, which still holds the value. `null` without browser support. */
function createEditor() {
  const editor = document.createElement("div");
  try { editor.contentEditable = "plaintext-only"; } catch { return null; }
  if (!CSS.highlights) return null;
  const label = area.labels[0];
  label.id = "text-label";
  label.addEventListener("click", () => editor.focus());
  Object.assign(editor, { className: "editor", role: "textbox", tabIndex: 0, ariaMultiLine: "true", spellcheck: false, textContent: area.value });
  editor.setAttribute("aria-labelledby", label.id);
  editor.setAttribute("aria-describedby", "keys");
  const keys = document.createElement("p");
  Object.assign(keys, { id: "keys", className: "quiet" });
  keys.textContent = "Enter keeps the indentation. Ctrl+] indents, Ctrl+[ outdents, and Tab leaves the editor.";
  area.hidden = true;
  area.after(editor, keys);
  editor.addEventListener("keydown", handleKey);
  editor.addEventListener("beforeinput", (event) => {
    // Browsers would turn pasted, dropped or dictated lines into elements.
    const text = event.data ?? event.dataTransfer?.getData("text/plain");
    if (!/^insert(Text|From|Replacement)/.test(event.inputType) || !text?.includes("\n")) return;
    event.preventDefault();
    insert(text.replaceAll("\r\n", "\n"));
  });
  return editor;
}

/** The text node and the offset of a character. Browsers split a text into nodes while it is typed. */
function positionOf(at) {
  const nodes = document.createTreeWalker(editor, NodeFilter.SHOW_TEXT);
  for (let node = nodes.nextNode(); node; node = nodes.nextNode()) {
    if (at <= node.length) return [node, at];
    at -= node.length;
  }
  return [editor, editor.childNodes.length];
}

function range(from, to) {
  const result = new Range();
  result.setStart(...positionOf(from));
  result.setEnd(...positionOf(to));
  return result;
}

const mark = (name, spans) => CSS.highlights.set(name, new Highlight(...spans.map(([from, to]) => range(from, to))));

function highlight() {
  if (!editor) return;
  const spans = { note: [], said: [], name: [] };
  const found = area.value.length > HIGHLIGHTED_CHARS_MAX ? [] : area.value.matchAll(TOKENS);
  for (const { 0: { length }, index, groups } of found) {
    spans[Object.keys(spans).find((kind) => groups[kind] !== undefined)].push([index, index + length]);
  }
  Object.entries(spans).forEach(([kind, ofKind]) => mark(kind, ofKind));
}

function underline() {
  if (!editor) return;
  const found = [...document.querySelectorAll("#findings [data-mark]")];
  for (const kind of ["mistake", "doubt"]) {
    mark(kind, found.filter((it) => it.dataset.mark === kind).map(({ dataset: { from, to } }) => [+from, +to]));
  }
}

function select(from, to) {
  if (!editor) { area.focus(); return area.setSelectionRange(from, to); }
  editor.focus();
  const chosen = range(from, to);
  getSelection().setBaseAndExtent(chosen.startContainer, chosen.startOffset, chosen.endContainer, chosen.endOffset);
  editor.scrollTop += chosen.getBoundingClientRect().top - editor.getBoundingClientRect().top - editor.clientHeight / 3;
  editor.scrollIntoView({ block: "nearest" });
}

/** Replaces the selection in a way that can be undone. */
function insert(text) {
  document.execCommand("insertHTML", false, text.replaceAll("&", "&amp;").replaceAll("<", "&lt;"));
}

function handleKey(event) {
  const isShift = event.ctrlKey && !event.altKey && "[]".includes(event.key);
  if (event.isComposing || event.key !== "Enter" && !isShift) return;
  event.preventDefault();
  const chosen = getSelection().getRangeAt(0);
  const to = range(0, 0);
  to.setEnd(chosen.endContainer, chosen.endOffset);
  const [text, end] = [editor.textContent, to.toString().length];
  const start = end - chosen.toString().length;
  const line = text.lastIndexOf("\n", start - 1) + 1;
  if (!isShift) {
    document.execCommand("insertLineBreak");
    return insert(text.slice(line, start).match(/^ *(- )?/)[0].replace("-", " "));
  }
  const lines = text.slice(line, end);
  const shifted = event.key === "]" ? lines.replace(/^(?=.)/gm, "  ") : lines.replace(/^ {1,2}/gm, "");
  select(line, end);
  insert(shifted);
  select(start === end ? line + shifted.length : line, line + shifted.length);
}

/** The text when the page was loaded, or after the last publish or save. */
let published = { text: area.defaultValue, seen: seen.value };
const KEY = `journeyd draft ${form.dataset.draft}`;

/** Browsers add trailing line breaks to a typed text. */
const isChanged = () => area.value.trimEnd() !== published.text.trimEnd();

const hasConflict = () => Boolean(document.querySelector("[data-conflict]"));

function showStatus(text, isError = false) {
  state.className = isError ? "bad" : "quiet";
  state.textContent = text;
  if (revision || !isChanged()) return;
  const button = Object.assign(document.createElement("button"), { type: "button", textContent: "Discard changes" });
  button.addEventListener("click", () => {
    seen.value = published.seen;
    if (editor) { select(0, editor.textContent.length); return insert(published.text); }
    area.value = published.text;
    change();
  });
  state.append(" ", button);
}

function storeLocally() {
  if (revision) return showStatus(!isChanged() ? "" : savesToCluster && !hasConflict() ? "Saving…" : "Not saved.");
  try {
    if (isChanged()) localStorage.setItem(KEY, JSON.stringify({ text: area.value, seen: seen.value }));
    else localStorage.removeItem(KEY);
    showStatus(isChanged() ? "Your draft is saved in this browser until you publish it." : "");
  } catch {
    showStatus("Your draft cannot be saved in this browser.", true);
  }
}

let typing;
let checking;

function change() {
  if (editor) area.value = editor.textContent;
  storeLocally();
  highlight();
  clearTimeout(typing);
  typing = setTimeout(submit, TYPING_MS);
}

/** Shows a part of a response. If the part is missing, the previous one stays and is marked as outdated. */
function replacePart(next) {
  const now = document.getElementById(next.id);
  const isOlder = "waits" in next.dataset && !("waits" in now.dataset);
  now.classList.toggle("older", isOlder);
  if (isOlder) return;
  now.toggleAttribute("data-waits", "waits" in next.dataset);
  show(now, next.innerHTML);
}

/** Shows an error in the place of the expected result. */
function fail(url, text) {
  if (!url) return showStatus(text, true);
  const part = document.getElementById(url.endsWith("/simulate") ? "simulated" : "said");
  part.classList.remove("older");
  part.removeAttribute("data-waits");
  part.replaceChildren(Object.assign(document.createElement("p"), { className: "bad", textContent: text }));
}

/** The text of a save that got no response. It is sent again first, because it may have taken effect. */
let unanswered;
let requests = Promise.resolve();

/** Saves run one after another, because each needs the revision that the previous one returned. */
function submit(button) {
  clearTimeout(typing);
  button?.setAttribute("aria-busy", "true");
  if (!savesToCluster) return send(button);
  requests = requests.then(async () => {
    if (unanswered !== undefined) await send(undefined, unanswered);
    if (unanswered === undefined || button) await send(button);
  });
  return requests;
}

function leave(url) {
  document.documentElement.setAttribute("data-busy", "");
  published.text = area.value;
  storeLocally();
  location.assign(url);
}

/** Sends the form as a button would, and shows the response. */
async function send(button, text = area.value) {
  const url = button?.getAttribute("formaction");
  const body = new FormData(form, button?.form ? button : undefined);
  body.set("text", text);
  if (!url?.endsWith("/simulate")) body.delete("events");
  if (!url) { checking?.abort(); checking = new AbortController(); }
  const signal = url ? undefined : checking.signal;
  try {
    if (savesToCluster) unanswered ??= text;
    const response = await fetch(url ?? form.action, { method: "POST", body, signal });
    if (response.status === 503) throw new Error("unavailable");
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    unanswered = undefined;
    if (!response.ok) return fail(url, page.querySelector(".trouble")?.textContent || response.statusText);
    if (response.redirected) return leave(response.url);
    const isStale = page.querySelector("[data-conflict]");
    if (isStale && !isChanged()) return location.reload();
    if (page.querySelector("[data-published]") || savesToCluster && !isStale) {
      seen.value = page.querySelector("[name=seen]").value;
      if (revision) revision.value = page.querySelector("#write [name=revision]").value;
      published = { text, seen: seen.value };
    }
    const isOld = area.value !== text;
    const parts = [...page.querySelectorAll("[data-part]")];
    parts.filter(({ id }) => !isOld || ["said", "simulated", "toolbar", "conflict"].includes(id)).forEach(replacePart);
    storeLocally();
    if (!isOld) underline();
  } catch {
    if (signal?.aborted) return;
    fail(url, `The node is not responding. ${revision ? "Your text is not saved yet." : "Your draft is saved in this browser."}`);
    clearTimeout(typing);
    if (!url) typing = setTimeout(submit, RETRY_MS);
  } finally {
    button?.removeAttribute("aria-busy");
  }
}

/** Saves the text before a link or a toolbar button takes effect. */
async function saveBefore(event) {
  const control = event.target.closest("a[href]:not([href^='#'], [target]), #toolbar button");
  if (!control || !isChanged() || event.ctrlKey || event.metaKey) return;
  if (control.matches("[data-discard]")) return void (published.text = area.value);
  event.preventDefault();
  const url = control.getAttribute("href");
  document.documentElement.setAttribute("data-busy", "");
  await submit();
  if (isChanged()) return document.documentElement.removeAttribute("data-busy");
  if (url) location.assign(url);
  else control.click();
}

if (savesToCluster) {
  // A page that reports a conflict shows text that is not saved.
  if (hasConflict()) published.text = "";
  document.addEventListener("click", saveBefore, { capture: true });
  addEventListener("beforeunload", (event) => isChanged() && event.preventDefault());
}
const kept = revision ? null : JSON.parse(localStorage.getItem(KEY) ?? "null");
if (kept) [area.value, seen.value] = [kept.text, kept.seen];
// On a slow connection, the user can be typing in the plain field before this script runs.
const hadFocus = document.activeElement === area;
const editor = createEditor();
if (editor && hadFocus) select(area.selectionStart, area.selectionEnd);
highlight();
underline();
form.addEventListener("input", ({ target }) => ["file", "radio"].includes(target.type) || target.name === "to" || change());
form.addEventListener("submit", (event) => {
  event.preventDefault();
  if (event.submitter?.ariaBusy !== "true") submit(event.submitter);
});
form.addEventListener("click", (event) => {
  const link = event.target.closest("[data-from]");
  if (!link) return;
  event.preventDefault();
  select(+link.dataset.from, +link.dataset.to);
});
// Meanwhile, others may have changed the draft or published, or the user may have signed in.
document.addEventListener("visibilitychange", () => document.hidden || submit());
if (kept || area.value !== area.defaultValue) { storeLocally(); submit(); }
