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
const PAUSE_MS = 3000;
// Longer texts are seldom typed, and colouring them would be felt at every key.
const COLOURED_MAX = 200_000;
const COLOURS = /(?<note>(?<=^|\s)#.*)|(?<said>(?<=^|[\s[{(,:])(?:"(?:[^"\\\n]|\\.)*"|'[^'\n]*'))|(?<name>[\w.$/-]+(?=:(?:\s|$)))/gm;

/** The text in colours in the place of the plain field, which goes on carrying it; `null` where the browser has none. */
function colourful() {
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
  editor.addEventListener("keydown", press);
  editor.addEventListener("beforeinput", (event) => {
    // Of lines that are pasted, dropped or dictated, browsers would make elements.
    const text = event.data ?? event.dataTransfer?.getData("text/plain");
    if (!/^insert(Text|From|Replacement)/.test(event.inputType) || !text?.includes("\n")) return;
    event.preventDefault();
    insert(text.replaceAll("\r\n", "\n"));
  });
  return editor;
}

/** Where a character lies: browsers cut a text into pieces as it is typed. */
function place(at) {
  const pieces = document.createTreeWalker(editor, NodeFilter.SHOW_TEXT);
  for (let piece = pieces.nextNode(); piece; piece = pieces.nextNode()) {
    if (at <= piece.length) return [piece, at];
    at -= piece.length;
  }
  return [editor, editor.childNodes.length];
}

function range(from, to) {
  const result = new Range();
  result.setStart(...place(from));
  result.setEnd(...place(to));
  return result;
}

const mark = (name, spans) => CSS.highlights.set(name, new Highlight(...spans.map(([from, to]) => range(from, to))));

function colour() {
  if (!editor) return;
  const spans = { note: [], said: [], name: [] };
  const found = area.value.length > COLOURED_MAX ? [] : area.value.matchAll(COLOURS);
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

/** Writes in the place of what is selected, so that it can be undone. */
function insert(text) {
  document.execCommand("insertHTML", false, text.replaceAll("&", "&amp;").replaceAll("<", "&lt;"));
}

function press(event) {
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

/** What the text was when the page came or was last published or saved. */
let published = { text: area.defaultValue, seen: seen.value };
const KEY = `journeyd draft ${form.dataset.draft}`;

/** Browsers add line ends where a text is typed. */
const isChanged = () => area.value.trimEnd() !== published.text.trimEnd();

const hasConflict = () => Boolean(document.querySelector("[data-conflict]"));

function tell(text, isTrouble = false) {
  state.className = isTrouble ? "bad" : "quiet";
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

function keep() {
  if (revision) return tell(!isChanged() ? "" : savesToCluster && !hasConflict() ? "Saving…" : "Not saved.");
  try {
    if (isChanged()) localStorage.setItem(KEY, JSON.stringify({ text: area.value, seen: seen.value }));
    else localStorage.removeItem(KEY);
    tell(isChanged() ? "Your draft is saved in this browser until you publish it." : "");
  } catch {
    tell("Your draft cannot be saved in this browser.", true);
  }
}

let typing;
let checking;

function change() {
  if (editor) area.value = editor.textContent;
  keep();
  colour();
  clearTimeout(typing);
  typing = setTimeout(ask, TYPING_MS);
}

/** Shows a part of an answer; what it says nothing of stays, as being of an earlier text. */
function renew(next) {
  const now = document.getElementById(next.id);
  const isOlder = "waits" in next.dataset && !("waits" in now.dataset);
  now.classList.toggle("older", isOlder);
  if (isOlder) return;
  now.toggleAttribute("data-waits", "waits" in next.dataset);
  show(now, next.innerHTML);
}

/** Says where an answer is looked for why there is none. */
function fail(address, text) {
  if (!address) return tell(text, true);
  const part = document.getElementById(address.endsWith("/simulate") ? "simulated" : "said");
  part.classList.remove("older");
  part.removeAttribute("data-waits");
  part.replaceChildren(Object.assign(document.createElement("p"), { className: "bad", textContent: text }));
}

/** The text of a save that got no response. It is sent again first, because it may have taken effect. */
let unanswered;
let requests = Promise.resolve();

/** Saves run one after another, because each needs the revision that the previous one returned. */
function ask(button) {
  clearTimeout(typing);
  button?.setAttribute("aria-busy", "true");
  if (!savesToCluster) return send(button);
  requests = requests.then(async () => {
    if (unanswered !== undefined) await send(undefined, unanswered);
    if (unanswered === undefined || button) await send(button);
  });
  return requests;
}

function leave(address) {
  document.documentElement.setAttribute("data-busy", "");
  published.text = area.value;
  keep();
  location.assign(address);
}

/** Sends the form as a button would, and shows the response. */
async function send(button, text = area.value) {
  const address = button?.getAttribute("formaction");
  const body = new FormData(form, button?.form ? button : undefined);
  body.set("text", text);
  if (!address?.endsWith("/simulate")) body.delete("events");
  if (!address) { checking?.abort(); checking = new AbortController(); }
  const signal = address ? undefined : checking.signal;
  try {
    if (savesToCluster) unanswered ??= text;
    const answer = await fetch(address ?? form.action, { method: "POST", body, signal });
    if (answer.status === 503) throw new Error("unavailable");
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    unanswered = undefined;
    if (!answer.ok) return fail(address, page.querySelector(".trouble")?.textContent || answer.statusText);
    if (answer.redirected) return leave(answer.url);
    const isStale = page.querySelector("[data-conflict]");
    if (isStale && !isChanged()) return location.reload();
    if (page.querySelector("[data-published]") || savesToCluster && !isStale) {
      seen.value = page.querySelector("[name=seen]").value;
      if (revision) revision.value = page.querySelector("#write [name=revision]").value;
      published = { text, seen: seen.value };
    }
    const isOld = area.value !== text;
    const parts = [...page.querySelectorAll("[data-part]")];
    parts.filter(({ id }) => !isOld || ["said", "simulated", "toolbar", "conflict"].includes(id)).forEach(renew);
    keep();
    if (!isOld) underline();
  } catch {
    if (signal?.aborted) return;
    fail(address, `The node is not responding. ${revision ? "Your text is not saved yet." : "Your draft is saved in this browser."}`);
    clearTimeout(typing);
    if (!address) typing = setTimeout(ask, PAUSE_MS);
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
  const address = control.getAttribute("href");
  document.documentElement.setAttribute("data-busy", "");
  await ask();
  if (isChanged()) return document.documentElement.removeAttribute("data-busy");
  if (address) location.assign(address);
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
const editor = colourful();
if (editor && hadFocus) select(area.selectionStart, area.selectionEnd);
colour();
underline();
form.addEventListener("input", ({ target }) => ["file", "radio"].includes(target.type) || target.name === "to" || change());
form.addEventListener("submit", (event) => {
  event.preventDefault();
  if (event.submitter?.ariaBusy !== "true") ask(event.submitter);
});
form.addEventListener("click", (event) => {
  const link = event.target.closest("[data-from]");
  if (!link) return;
  event.preventDefault();
  select(+link.dataset.from, +link.dataset.to);
});
// Meanwhile, others may have changed the draft or published, or the user may have signed in.
document.addEventListener("visibilitychange", () => document.hidden || ask());
if (kept || area.value !== area.defaultValue) { keep(); ask(); }
