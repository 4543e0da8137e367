// The kinds of blocks: how to recognize each in MJML, its MJML when it is new, and where it can go.

import { contrastOf } from "./controls.js";
import { insert, move, nest } from "./edits.js";
import { IMAGE_PLACEHOLDER, attributesOf, decode, descendants, encode, tokenize, withAttributes } from "./parse.js";
import { isRichText } from "./rich-text.js";

export const LABELS = {
  email: "Email", section: "Section", column: "Column", heading: "Heading", text: "Text", list: "List", image: "Image", button: "Button",
  columns: "Columns", divider: "Divider", social: "Social links", footer: "Footer", html: "HTML", spacer: "Spacer", code: "Code",
};
/** The review warns about this link until the author replaces it. */
export const SAMPLE_URL = "https://example.com";
const HEADING_SIZES = { h1: "32px", h2: "24px", h3: "19px" };
const QUIET = "#63636b";
const CONTAINER_KINDS = { "mj-body": "email", "mj-wrapper": "section", "mj-section": "section", "mj-hero": "section", "mj-group": "column", "mj-column": "column" };
const LEAF_KINDS = { "#image": "image", "mj-image": "image", "mj-divider": "divider", "mj-spacer": "spacer" };
/** The level of the nodes that each container holds. */
const CHILD_LEVELS = { "mj-body": "section", "mj-wrapper": "section", "mj-section": "column", "mj-group": "column", "mj-column": "block", "mj-hero": "block" };

/** The parts of a text that is one heading. */
export function headingOf(node) {
  const tokens = tokenize(node.inner.trim());
  const [first, last] = [tokens[0], tokens.at(-1)];
  const isHeading = first?.type === "open" && first.name in HEADING_SIZES && tokens.findIndex((it) => it.type === "close" && it.name === first.name) === tokens.length - 1;
  return isHeading ? { level: first.name, open: first.text, close: last.text, html: node.inner.trim().slice(first.end, last.start) } : undefined;
}

/** The `[label, url]` pairs of a text that has only links. */
export function linksOf(node) {
  const tokens = tokenize(node.inner).filter((it) => it.text.trim());
  const links = [];
  while (tokens.length) {
    const [open, label, close] = tokens.splice(0, 3);
    if (open.name !== "a" || label?.type !== "text" || close?.name !== "a") return undefined;
    links.push([decode(label.text), attributesOf(open.text).href ?? ""]);
  }
  return links;
}

export function kindOf(node) {
  if (node.children) return CONTAINER_KINDS[node.name] ?? "code";
  if (node.name === "mj-button") return isRichText(node.inner) ? "button" : "code";
  if (node.name !== "mj-text") return LEAF_KINDS[node.name] ?? "code";
  const marker = attributesOf(node.open)["css-class"];
  if (marker === "html" || !isRichText(node.inner)) return "html";
  if (marker === "social" && linksOf(node)) return "social";
  if (marker === "footer") return "footer";
  return headingOf(node) ? "heading" : "text";
}

const leaf = (name, attributes, html) => `${withAttributes(`<${name}>`, attributes)}${html}</${name}>`;

export const headingHtml = (level, html) => `<${level} style="margin:0;font-size:${HEADING_SIZES[level]};line-height:1.25">${html}</${level}>`;

/** Links in words need no icons, which would have to come from some host. */
export const socialHtml = (links) => links.map(([label, href]) => {
  const style = "display:inline-block;margin:3px;padding:5px 14px;border:1px solid #d4d4d8;border-radius:16px;color:inherit;text-decoration:none";
  return leaf("a", { href, style }, encode(label));
}).join(" ");

/** Functions that write MJML in the brand's colors. */
export function writer(settings) {
  const { color } = settings.brand;
  const write = {
    heading: (html = "Heading", attributes = {}, level = "h2") => leaf("mj-text", attributes, headingHtml(level, html)),
    text: (html = "Write your text here.", attributes = {}) => leaf("mj-text", attributes, html),
    list: (html = "<ul><li>First item</li></ul>", attributes = {}) => write.text(html, attributes),
    image: () => IMAGE_PLACEHOLDER,
    button: (html = "Button", attributes = {}) => leaf("mj-button", { href: SAMPLE_URL, "background-color": color, color: contrastOf(color), ...attributes }, html),
    divider: () => "<mj-divider />",
    social: () => leaf("mj-text", { "css-class": "social", align: "center", "font-size": "14px" }, ""),
    html: () => leaf("mj-text", { "css-class": "html" }, "<p>Your HTML</p>"),
    column: (blocks, attributes = {}) => nest("mj-column", attributes, blocks),
    section: (columns, attributes = {}) => nest("mj-section", { "background-color": "#ffffff", padding: "12px 8px", ...attributes }, columns),
    columns: () => write.section([write.column([]), write.column([])]),
    footer: () => nest("mj-section", {}, [write.column([write.text(settings.footer, { "css-class": "footer", align: "center", color: QUIET, "font-size": "13px" })])]),
  };
  return write;
}

export const levelOf = (node) => CHILD_LEVELS[node.parent?.name];
export const levelOfKind = (kind) => (["columns", "footer"].includes(kind) ? "section" : "block");

/** Whether a container can hold a node of this level. MJML allows no wrapper in a wrapper, and no group in a group. */
export const accepts = (container, level, name) => Boolean(container.children) && CHILD_LEVELS[container.name] === level && container.name !== name;

const ancestors = (node) => (node ? [node, ...ancestors(node.parent)] : []);
const isFooter = (node) => descendants(node).some((it) => kindOf(it) === "footer");

/** The MJML of a new block for a container. Text on a dark background is white. */
export function newBlock(store, kind, container) {
  const background = ancestors(container).map((it) => attributesOf(it.open ?? "")["background-color"]).find(Boolean);
  const isDark = /^#[\da-f]{6}$/i.test(background) && contrastOf(background) === "#ffffff";
  const write = writer(store.settings)[kind];
  return isDark && ["heading", "text", "list"].includes(kind) ? write(undefined, { color: "#ffffff" }) : write();
}

/** Adds a block after the selection, or at the end of the email but before its footer. */
export function addBlock(store, kind) {
  const { source, selected, tree: { body } } = store;
  const write = writer(store.settings);
  const level = levelOfKind(kind);
  const after = (node, mjml) => store.restructure(insert(source, node.parent, node.path.at(-1) + 1, mjml));
  const last = body.children.findLast((it) => !isFooter(it));
  const section = kind === "footer" ? body.children.at(-1) : ancestors(selected).at(-2) ?? last;
  const onlyColumn = section?.children?.length === 1 && accepts(section.children[0], level) ? section.children[0] : undefined;
  const column = accepts(selected, level) && level === "block" ? selected : onlyColumn;
  if (level === "block" && levelOf(selected) === level) after(selected, newBlock(store, kind, selected.parent));
  else if (column) store.restructure(insert(source, column, column.children.length, newBlock(store, kind, column)));
  else {
    const mjml = level === "block" ? write.section([write.column([write[kind]()])]) : write[kind]();
    if (section) after(section, mjml);
    else store.restructure(insert(source, body, 0, mjml));
    // The first block of a new section, or its first column if that is empty.
    store.select(descendants(store.selected).find((it) => !it.children?.length));
  }
}

/** The splices that move a node up (-1) or down (1), also into the next container. `undefined` at the end. */
export function step({ source, tree }, node, direction) {
  if (!node.parent) return undefined;
  const idx = node.path.at(-1);
  if (node.parent.children[idx + direction]) return move(source, node, node.parent, idx + (direction < 0 ? -1 : 2));
  if (levelOf(node) !== "block") return undefined;
  const containers = descendants(tree.body).filter((it) => accepts(it, "block"));
  const next = containers[containers.indexOf(node.parent) + direction];
  return next && move(source, node, next, direction < 0 ? next.children.length : 0);
}
