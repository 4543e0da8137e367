// The state of the editor: the MJML source, the selected node and the undo history.

import { applySplices } from "./edits.js";
import { descendants, parse } from "./parse.js";

/** Each step holds a whole source, of up to 288 KiB. */
const UNDO_STEPS_MAX = 200;
/** The characters of undo steps that outlast the page. Browsers limit the storage of a tab to about 5 million. */
const STORED_LENGTH_MAX = 1_000_000;
/** Input in one control is one undo step, until the user pauses for this long. */
const TYPING_PAUSE_MS = 1000;

/**
 * Listeners get the kind of each change, and redraw no more than they must, so that the user keeps the cursor:
 * `load`, `structure`, `selection`, `setting` (by a control of the inspector) or `typing` (on the canvas).
 */
export class Store {
  source = "";
  /** `undefined` if the source cannot be shown as blocks; `error` then has the reason. */
  tree;
  error;
  #path = [];
  #past = [];
  #future = [];
  #lastInput = {};
  #listeners = [];

  /** `settings` come from the node, and `announce` shows a status message. */
  constructor(settings, announce) {
    Object.assign(this, { settings, announce });
  }

  subscribe(listener) {
    this.#listeners.push(listener);
  }

  get canUndo() { return this.#past.length > 0; }
  get canRedo() { return this.#future.length > 0; }
  get selected() { return this.nodeAt(this.#path) ?? this.tree?.body; }

  nodeAt(path) {
    return path.reduce((node, idx) => node?.children?.[idx], this.tree?.body);
  }

  select(node) {
    if (node === this.selected) return;
    this.#path = node.path;
    this.#notify("selection");
  }

  /** The newest undo steps, for `open`. */
  get history() {
    let length = 0;
    const idx = this.#past.findLastIndex((it) => (length += it.source.length) > STORED_LENGTH_MAX);
    return { source: this.source, past: this.#past.slice(idx + 1) };
  }

  /** Shows the first source, with the history of an earlier visit if that visit ended at this source. */
  open(source, history) {
    this.#past = history?.source === source ? history.past : [];
    this.#restore({ source, path: [] }, "load");
  }

  /** Shows a source that was changed elsewhere. */
  load(source) {
    this.#remember();
    this.#restore({ source, path: [] }, "load");
  }

  /** Replaces the whole email. */
  replace(source) {
    this.#remember();
    this.#restore({ source, path: [] }, "structure");
  }

  /** Adds, moves or removes nodes, and selects the node at the splices' anchor, or else at `path`. */
  restructure(splices, path = this.#path) {
    const { source, offset } = applySplices(this.source, splices);
    const anchored = descendants(parse(source).body).find((it) => it.parent && it.from === offset);
    this.#remember();
    this.#restore({ source, path: anchored?.path ?? path }, "structure");
  }

  /**
   * Changes the selected node. Returns false, and changes nothing, if the result would reach into other nodes, as an
   * element or a template tag does that is not closed yet.
   */
  edit(splices, change = "setting") {
    const { source } = applySplices(this.source, splices);
    if (source === this.source) return true;
    let tree;
    try {
      tree = parse(source);
    } catch {
      return false;
    }
    const node = this.#path.reduce((it, idx) => it?.children?.[idx], tree.body);
    const isIntact = node && (!node.parent || (node.from === this.selected.from && source.length - node.to === this.source.length - this.selected.to));
    if (!isIntact) return false;
    const input = { control: document.activeElement, at: performance.now() };
    const isTyping = input.control === this.#lastInput.control && input.at - this.#lastInput.at < TYPING_PAUSE_MS;
    if (!isTyping) this.#remember();
    Object.assign(this, { source, tree });
    this.#lastInput = input;
    this.#notify(change);
    return true;
  }

  /** Makes the next edit an undo step of its own. */
  endUndoStep() { this.#lastInput = {}; }

  undo() { this.#travel(this.#past, this.#future); }
  redo() { this.#travel(this.#future, this.#past); }

  #travel(from, to) {
    if (!from.length) return;
    to.push({ source: this.source, path: this.#path });
    this.#restore(from.pop(), "structure");
  }

  #remember() {
    this.#past = [...this.#past, { source: this.source, path: this.#path }].slice(-UNDO_STEPS_MAX);
    this.#future = [];
  }

  #restore({ source, path }, change) {
    [this.source, this.#path, this.#lastInput] = [source, path, {}];
    try {
      [this.tree, this.error] = [parse(source), undefined];
    } catch (error) {
      [this.tree, this.error] = [undefined, error.message];
    }
    this.#notify(change);
  }

  #notify(change) {
    for (const listener of this.#listeners) listener(change);
  }
}
