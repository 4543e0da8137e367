// Draws the blocks of an email. The drawing is close to the result; the preview shows the compiled email.

import { LABELS, SAMPLE_URL, headingOf, kindOf } from "./blocks.js";
import { h } from "./controls.js";
import { setInner } from "./edits.js";
import { thumbnail } from "./images.js";
import { effectiveAttributes } from "./parse.js";
import { guardInput, readRichText, showRichText, showStyle } from "./rich-text.js";

const SIDES = ["top", "right", "bottom", "left"];
const BOX_STYLES = ["padding", "border", "border-radius", ...SIDES.flatMap((it) => [`padding-${it}`, `border-${it}`])];
const TEXT_STYLES = ["color", "font-family", "font-size", "font-weight", "font-style", "line-height", "letter-spacing", "text-transform"];
const EDITABLE_KINDS = new Set(["heading", "text", "footer", "button"]);
/** Enough to recognize a block of code. */
const EXCERPT_LENGTH_MAX = 400;

function styled(element, attributes, names) {
  for (const name of names) if (attributes[name]) element.style.setProperty(name, attributes[name]);
  return element;
}

function richText(node, attributes) {
  const element = h("div.rich-text");
  const heading = kindOf(node) === "heading" && headingOf(node);
  showRichText(element, heading ? heading.html : node.inner);
  if (heading) {
    element.classList.add(heading.level);
    showStyle(element, heading.open);
  }
  return styled(h("div", {}, element), attributes, TEXT_STYLES);
}

const excerpt = (text) => h("pre", {}, text.trim().replace(/\n\s+/g, "\n").slice(0, EXCERPT_LENGTH_MAX));

/** The inside of a node that has no children. */
function leafContent(tree, node, kind, attributes) {
  switch (kind) {
    case "image":
      return attributes.src ? styled(thumbnail(attributes.src, attributes.alt), attributes, ["width", "border-radius"]) : h("div.placeholder", {}, "Choose an image");
    case "divider":
      return styled(h("hr"), { "border-top": `${attributes["border-width"] ?? "4px"} solid ${attributes["border-color"] ?? "#000"}` }, ["border-top"]);
    case "spacer":
      return styled(h("div"), { height: "20px", ...attributes }, ["height"]);
    case "button": {
      const styles = { "background-color": "#414141", ...attributes, padding: attributes["inner-padding"] };
      return styled(h("div.pill", {}, richText(node, { color: "#ffffff", ...attributes })), styles, ["background-color", "padding", "border-radius"]);
    }
    case "html":
      return excerpt(node.inner);
    case "code":
      return excerpt(tree.source.slice(node.start, node.end));
    default:
      return kind === "social" && !node.inner.trim() ? h("div.placeholder", {}, "Enter your profile links") : richText(node, attributes);
  }
}

/** Draws a node and its children. */
export function draw(tree, node = tree.body) {
  const [kind, attributes] = [kindOf(node), effectiveAttributes(tree, node)];
  const element = h(`div.email-node.is-${kind}`, { role: "group", ariaLabel: `${LABELS[kind]} block`, tabIndex: -1 });
  Object.assign(element.dataset, { path: node.path.join(" "), element: node.name });
  if (kind !== "code") styled(element, attributes, kind === "button" || kind === "divider" ? BOX_STYLES.filter((it) => it.startsWith("padding")) : BOX_STYLES);
  if (node.children) {
    styled(element, attributes, ["background-color"]);
    if (kind === "column" && attributes.width) element.style.flex = `0 1 ${attributes.width}`;
    if (attributes["vertical-align"] === "middle") element.style.alignSelf = "center";
    element.append(...node.children.map((child) => draw(tree, child)));
    if (!node.children.length) element.append(h("div.placeholder", {}, "Add or drop a block here"));
  } else {
    styled(element, { "text-align": attributes.align, "background-color": attributes["container-background-color"] }, ["text-align", "background-color"]);
    element.append(leafContent(tree, node, kind, attributes));
  }
  const needsLink = kind === "button" && (!attributes.href || `${attributes.href}/`.startsWith(`${SAMPLE_URL}/`));
  const notes = [node.condition && "Conditional", needsLink && "Needs a link"].filter(Boolean);
  if (notes.length) element.append(h("span.note", { title: node.condition?.expression ?? "" }, notes.join(" · ")));
  if (node.parent) element.append(h("span.handle", { draggable: true, ariaHidden: "true", title: "Drag to move" }, `⠿ ${LABELS[kind]}`));
  return element;
}

/** The node of the block that contains an element. */
export function nodeOf(store, target) {
  const path = target.closest?.(".email-canvas [data-path]")?.dataset.path;
  return path === undefined ? undefined : store.nodeAt(path.split(" ").filter(Boolean).map(Number));
}

export const elementOf = (canvas, node) => canvas.querySelector(`[data-path="${node.path.join(" ")}"]`);

const guarded = new WeakSet();

/** Only the selected block is a stop for Tab, and only its text is editable. */
function markSelection(canvas, store) {
  for (const old of canvas.querySelectorAll(".selected")) {
    old.classList.remove("selected");
    old.tabIndex = -1;
    const text = old.querySelector("[role=textbox]");
    for (const name of ["contenteditable", "role", "aria-label", "aria-multiline", "tabindex"]) text?.removeAttribute(name);
  }
  const [element, kind] = [elementOf(canvas, store.selected), kindOf(store.selected)];
  element.classList.add("selected");
  element.tabIndex = 0;
  if (!EDITABLE_KINDS.has(kind)) return;
  const text = Object.assign(element.querySelector(".rich-text"), { contentEditable: "true", role: "textbox", ariaLabel: LABELS[kind], ariaMultiLine: "true", tabIndex: 0 });
  if (!guarded.has(text)) guardInput(text, kind === "text" || kind === "footer", store.announce);
  guarded.add(text);
}

export function createCanvas(store) {
  const canvas = h("div.email-canvas");
  store.subscribe((change) => {
    if (change === "typing" || !store.tree) return;
    if (change !== "selection") canvas.replaceChildren(draw(store.tree));
    markSelection(canvas, store);
  });
  // This comes before the browser places the cursor, so one click selects a text and starts to edit it.
  canvas.addEventListener("pointerdown", ({ target }) => store.select(nodeOf(store, target) ?? store.tree.body));
  canvas.addEventListener("click", (event) => event.target.closest("a") && event.preventDefault());
  canvas.addEventListener("input", ({ target, inputType }) => {
    if (!/^(insertText|insertCompositionText|deleteContent)/.test(inputType)) store.endUndoStep();
    const [node, html] = [store.selected, readRichText(target)];
    const heading = kindOf(node) === "heading" && headingOf(node);
    const isValid = store.edit(setInner(node, heading ? heading.open + html + heading.close : html), "typing");
    if (!isValid) store.announce("The last input is not saved, because a template tag in it is not closed.", true);
  });
  return canvas;
}
