// The visual email editor. It edits the text of the form's `mjml` field, so saving and the preview work as for any field.
//
//   parse ─► store ◄─ edits ◄─ canvas (rich-text), inspector (condition, images), drag, gallery (starters)

import { LABELS, addBlock } from "./blocks.js";
import { createCanvas, elementOf } from "./canvas.js";
import { button, group, h, icon, iconButton } from "./controls.js";
import { enableDragging } from "./drag.js";
import { gallery } from "./gallery.js";
import { commands, createInspector } from "./inspector.js";
import { descendants } from "./parse.js";
import { focusText } from "./rich-text.js";
import { Store } from "./store.js";

/** The blocks that the user can add, with their icons. */
const PALETTE = {
  heading: "M6 5v14M18 5v14M6 12h12",
  text: "M4 6h16M4 12h16M4 18h10",
  list: "M9 6h11M9 12h11M9 18h11M4.5 6h.1M4.5 12h.1M4.5 18h.1",
  image: "M4 5h16v14H4zM4 16l5-5 5 5 2-2 4 4M15.5 9h.1",
  button: "M3 8h18v8H3zM8 12h8",
  columns: "M4 5h16v14H4zM12 5v14",
  divider: "M3 12h18",
  social: "M8 11l8-4M8 13l8 4M4 12a2 2 0 104 0 2 2 0 10-4 0M16 6a2 2 0 104 0 2 2 0 10-4 0M16 18a2 2 0 104 0 2 2 0 10-4 0",
  footer: "M4 5h16v14H4zM4 15h16",
  html: "M8.5 7l-5 5 5 5M15.5 7l5 5-5 5",
};

const HISTORY = "email-history";
/** The characters that the histories of all emails take in the tab's storage, which also holds unsaved input. */
const HISTORIES_LENGTH_MAX = 2_000_000;

const sourceField = () => document.querySelector("#visual textarea[name=mjml]");

function palette(store, canvas) {
  return group("Add block", Object.entries(PALETTE).map(([kind, path]) => {
    const add = () => {
      addBlock(store, kind);
      const element = elementOf(canvas, store.selected);
      element.focus();
      // Typing replaces the sample text.
      if (kind !== "footer" && element.querySelector("[role=textbox]")) {
        const text = focusText().startContainer;
        getSelection().selectAllChildren(text.querySelector("li") ?? text);
      }
    };
    const control = button([icon(path), LABELS[kind]], add, { draggable: true, ariaLabel: `Add ${LABELS[kind]}` });
    control.dataset.kind = kind;
    return control;
  }));
}

/** Returns whether the key was a command. */
function handleKey({ key, target, altKey, shiftKey, ctrlKey, metaKey }, store, canvas) {
  const [isText, isBlock] = [target.isContentEditable, target.matches(".email-node")];
  const direction = { ArrowUp: -1, ArrowDown: 1 }[key];
  const letter = (ctrlKey || metaKey) && !altKey && !target.matches("input, textarea") && key.toLowerCase();
  if (letter === "z" && !shiftKey) store.undo();
  else if (letter === "z" || letter === "y") store.redo();
  else if (direction && altKey && isBlock) commands.move(store, direction);
  else if (direction && isBlock) {
    const nodes = descendants(store.tree.body);
    store.select(nodes[nodes.indexOf(store.selected) + direction] ?? store.selected);
  } else if (isBlock && ["Delete", "Backspace"].includes(key)) commands.remove(store);
  else if (!(isText && key === "Escape") && !(isBlock && key === "Enter")) return false;
  if (!store.tree || !canvas.offsetParent) return true;
  const element = elementOf(canvas, store.selected);
  const continuesTyping = key === "Enter" || (isText && letter);
  if (continuesTyping && element.querySelector("[role=textbox]")) focusText();
  else element.focus();
  return true;
}

function mount(root) {
  const status = h("p.problem", { role: "status" });
  const store = new Store(JSON.parse(root.parentElement.dataset.settings), (text, isError = false) => {
    status.textContent = text;
    status.classList.toggle("bad", isError);
  });
  const [canvas, inspector] = [createCanvas(store), createInspector(store)];
  const undo = iconButton("Undo edit", "M9 5L4 10l5 5M4 10h10a5 5 0 010 10h-3", () => store.undo());
  const redo = iconButton("Redo edit", "M15 5l5 5-5 5M20 10H10a5 5 0 000 10h3", () => store.redo());
  const templates = button("Templates", () => show(templates.ariaExpanded !== "true"));
  const [blocks, workspace, other] = [palette(store, canvas), h("div.email-workspace", {}, canvas, inspector), h("div")];

  /** The template that was chosen last. Nothing is lost when another one replaces it. */
  let untouched = "";

  function choose(source, name) {
    const replace = () => {
      const hadDesign = store.source.trim();
      store.replace(untouched = source);
      if (hadDesign) store.announce("The design was replaced. “Undo edit” restores the previous one.");
    };
    if (store.source.trim() === untouched.trim() || !store.source.trim()) return replace();
    const keep = button("Keep my design", () => { show(false); templates.focus(); });
    const question = h("p", {}, `Replace your design with “${name}”?`);
    other.replaceChildren(h("div.callout.warn", { role: "alert" }, question, group("Replace the design", button("Replace design", replace, { className: "danger" }), keep)));
    return keep.focus();
  }

  /** Shows the gallery, the blocks, or the reason why there are none. */
  function show(wantsGallery) {
    const isEmpty = !store.source.trim();
    const showsGallery = wantsGallery || isEmpty;
    const problem = !store.tree && `This email cannot be shown as blocks. ${store.error} Choose the format MJML to edit it.`;
    other.replaceChildren(showsGallery ? gallery(store.settings, choose) : problem ? h("p.callout.warn", {}, problem) : "");
    workspace.hidden = blocks.hidden = showsGallery || !store.tree;
    Object.assign(templates, { ariaExpanded: String(showsGallery), hidden: isEmpty });
  }

  store.subscribe((change) => {
    [undo.disabled, redo.disabled] = [!store.canUndo, !store.canRedo];
    status.textContent = "";
    if (change === "load" || change === "structure") {
      show(false);
      // The report of `paste.js` can describe text that is gone.
      root.querySelector("#pasted-mjml")?.remove();
    }
    if (change === "load") return;
    // A change can remove the control that had the focus.
    const hasLostFocus = document.activeElement === document.body || document.activeElement.disabled;
    if (hasLostFocus && !workspace.hidden) elementOf(canvas, store.selected).focus({ preventScroll: true });
    if (change === "selection") return;
    sourceField().value = store.source;
    sourceField().dispatchEvent(new Event("input", { bubbles: true }));
  });
  root.addEventListener("keydown", (event) => !event.isComposing && handleKey(event, store, canvas) && event.preventDefault());
  enableDragging(root, canvas, store);
  root.replaceChildren(h("div.email-toolbar", {}, blocks, group("History and templates", undo, redo, templates), status), other, workspace);
  const key = `${location.pathname}#${sourceField().form.getAttribute("id")}`;
  store.open(sourceField().value, readHistories()[key]);
  return { root, store, key };
}

/** The editor that was started last. */
let editor;

const readHistories = () => JSON.parse(sessionStorage.getItem(HISTORY) ?? "{}");

/** Lets the user undo after a visit to another page. Above the limit, the histories of other emails are dropped. */
function keepHistory() {
  if (!editor) return;
  const own = { [editor.key]: editor.store.history };
  const all = JSON.stringify({ ...readHistories(), ...own });
  sessionStorage.setItem(HISTORY, all.length > HISTORIES_LENGTH_MAX ? JSON.stringify(own) : all);
}

/** Starts the editor where a page has one, and follows a source that the node has changed. */
function update() {
  const root = document.getElementById("email-editor");
  if (!root) return;
  if (editor?.root !== root) {
    keepHistory();
    editor = mount(root);
  }
  const { value } = sourceField();
  // A field has only line feeds, while a saved template can have other line breaks.
  if (value !== editor.store.source.replace(/\r\n?/g, "\n")) editor.store.load(value);
}

// A patched field gets its value in a microtask, and a reset field after its event.
document.addEventListener("shown", () => queueMicrotask(update));
document.addEventListener("reset", () => setTimeout(update));
document.addEventListener("input", ({ target }) => target === sourceField() && update());
addEventListener("pagehide", keepHistory);
update();
