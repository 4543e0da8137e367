// Reads MJML with template tags. A node is a range of the source, so nothing is ever written back from a tree.

/** The elements whose children are nodes. Every other element is a leaf. */
const CONTAINERS = new Set(["mjml", "mj-head", "mj-attributes", "mj-body", "mj-wrapper", "mj-section", "mj-group", "mj-column", "mj-hero"]);
/** An image block without an image. It is a template comment, so recipients never see it. */
export const IMAGE_PLACEHOLDER = "{# image placeholder #}";

/** Replace the first and the other characters of a template tag. Neither can appear in a text. */
const [TAG_START, TAG_REST] = ["\uFFFE", "\uFFFF"];
const TOKEN = /<!--[^]*?-->|<(\/?)([a-z][\w:-]*)(?:"[^"]*"|'[^']*'|[^"'<>])*>|\uFFFE\uFFFF*|[^<\uFFFE]+|</gi;
const ATTRIBUTE = /\s+([\w:-]+)\s*=\s*("[^"]*"|'[^']*'|[^\s"'>]+)/g;
/** The start of a template tag. As on the node, the CSS `{#main{` starts no comment. */
const OPENING = /\{[{%]|\{#(?![a-z_][^{}]*\{[^{%])/gi;

/** The end of the template tag at `start`, or 0 if it is not closed. */
function tagEnd(source, start) {
  const rest = source.slice(start);
  const verbatim = /^(?:\{#[^]*?#\}|\{%[-+]?\s*raw\s*[-+]?%\}[^]*?\{%[-+]?\s*endraw\s*[-+]?%\})/.exec(rest);
  if (verbatim || rest[1] === "#") return verbatim ? start + verbatim[0].length : 0;
  const close = rest[1] === "{" ? "}}" : "%}";
  let depth = 0;
  for (const { 0: token, index } of rest.slice(2).matchAll(/"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|["'{}%]/gs)) {
    if (token === '"' || token === "'") return 0;
    if (depth === 0 && rest.startsWith(close, index + 2)) return start + index + 4;
    depth = Math.max(0, depth + (token === "{") - (token === "}"));
  }
  return 0;
}

/** Splits a template. The parts with an odd index are its tags. */
export function splitTags(source) {
  const parts = [];
  let at = 0;
  for (const { index } of source.matchAll(OPENING)) {
    const end = index >= at && tagEnd(source, index);
    if (!end) continue;
    parts.push(source.slice(at, index), source.slice(index, end));
    at = end;
  }
  return [...parts, source.slice(at)];
}

const mapParts = (source, ofText, ofTag) => splitTags(source).map((part, idx) => (idx % 2 ? ofTag(part) : ofText(part))).join("");
/** Hides the template tags. Every character keeps its position. */
const masked = (source) => mapParts(source, String, (tag) => TAG_START.padEnd(tag.length, TAG_REST));

const ESCAPES = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;", "\u00a0": "&nbsp;", "{": "&#123;" };

/** Escapes what the user typed, except its template tags. A tag that is not closed yet stays text. */
export function encode(text, { isAttribute = false } = {}) {
  const special = isAttribute ? /[&<>"\u00a0]|\{(?=[{%#])/g : /[&<>\u00a0]|\{(?=[{%#])/g;
  return mapParts(text, (part) => part.replace(special, (it) => ESCAPES[it]), String);
}

const decodeEntity = (entity) => new DOMParser().parseFromString(`<pre>.${entity}`, "text/html").body.textContent.slice(1);
export const decode = (html) => mapParts(html, (part) => part.replace(/&#?\w+;/g, decodeEntity), String);

/** The tags, template tags, comments and texts of a source. */
export function tokenize(source) {
  return [...masked(source).matchAll(TOKEN)].map(({ 0: token, 1: slash, 2: name, index: start }) => {
    const end = start + token.length;
    let type = token.startsWith("<!--") ? "comment" : "text";
    if (name) type = slash ? "close" : "open";
    else if (token[0] === TAG_START) type = "template";
    return { type, name: name?.toLowerCase(), start, end, text: source.slice(start, end), isSelfClosing: token.endsWith("/>") };
  });
}

/** The attributes of an opening tag, each with its range. */
function attributesIn(tag) {
  return [...masked(tag).matchAll(ATTRIBUTE)].map(({ 0: whole, 1: name, 2: value, index: start }) => {
    const [end, quote] = [start + whole.length, Number(/^["']/.test(value))];
    return { name, start, end, valueStart: end - value.length, value: tag.slice(end - value.length + quote, end - quote) };
  });
}

export const attributesOf = (tag) => Object.fromEntries(attributesIn(tag).map((it) => [it.name, decode(it.value)]));

/** Sets attributes of an opening tag, or removes those whose value is `undefined`. The others keep their text. */
export function withAttributes(original, values) {
  return Object.entries(values).reduce((tag, [name, value]) => {
    const old = attributesIn(tag).find((it) => it.name === name);
    if (value === undefined) return old ? tag.slice(0, old.start) + tag.slice(old.end) : tag;
    const quoted = `"${encode(value, { isAttribute: true })}"`;
    if (old) return tag.slice(0, old.valueStart) + quoted + tag.slice(old.end);
    return tag.replace(/\s*\/?>$/, (end) => ` ${name}=${quoted}${end}`);
  }, original);
}

const keywordOf = (node) => node.statement?.match(/^\{%[-+]?\s*(\w+)/)?.[1];
const opensBlock = (node) => ["if", "for"].includes(keywordOf(node)) || (keywordOf(node) === "set" && !node.statement.includes("="));

/**
 * Joins each `if`, `for` or `set` block into one node, so that no edit separates it from its end. An `if` around one
 * element becomes that element's condition. Returns `undefined` if a block continues outside of these nodes.
 */
function foldStatements(nodes) {
  const [folded, starts] = [[], []];
  for (const node of nodes) {
    const keyword = keywordOf(node) ?? "";
    if (/^(end|el)/.test(keyword) && !starts.length) return undefined;
    if (opensBlock(node)) starts.push(folded.length);
    folded.push(node);
    if (!keyword.startsWith("end")) continue;
    const [first, only, ...rest] = folded.splice(starts.pop());
    const range = { from: first.from, to: node.to };
    const isCondition = keywordOf(first) === "if" && rest.length === 1 && only.name !== "#code" && !only.condition;
    const expression = first.statement.replace(/^\{%[-+]?\s*if\s*|\s*[-+]?%\}$/g, "");
    const condition = { expression, innerStart: first.to, innerEnd: node.from };
    folded.push(isCondition ? { ...only, ...range, condition } : { name: "#code", ...range, start: range.from, end: range.to });
  }
  return starts.length ? undefined : folded;
}

/** Reads nodes up to the closing tag of `parent`, which stays in `tokens`. The next token is the last one. */
function readNodes(tokens, parent) {
  const nodes = [];
  while (tokens.length && !(tokens.at(-1).type === "close" && tokens.at(-1).name === parent)) {
    const token = tokens.pop();
    const { type, text, start, end } = token;
    const range = { from: start, to: end, start, end };
    if (type === "close") throw new SyntaxError(`${text} has no opening tag.`);
    if (type === "open") nodes.push(readElement(tokens, token));
    else if (text === IMAGE_PLACEHOLDER) nodes.push({ name: "#image", ...range });
    else if (type !== "comment" && text.trim() && !text.startsWith("{#")) {
      nodes.push({ name: "#code", ...range, statement: text.startsWith("{%") ? text : undefined });
    }
  }
  return foldStatements(nodes);
}

function readElement(tokens, { name, text: open, start, end: innerStart, isSelfClosing }) {
  const node = { name, open, isSelfClosing, from: start, start, innerStart };
  const isContainer = CONTAINERS.has(name);
  if (isSelfClosing) return { ...node, innerEnd: innerStart, end: innerStart, to: innerStart, children: isContainer ? [] : undefined };
  if (isContainer) node.children = readNodes(tokens, name);
  let close = tokens.pop();
  while (close && !(close.type === "close" && close.name === name)) close = tokens.pop();
  if (!close) throw new SyntaxError(`<${name}> is not closed.`);
  return { ...node, innerEnd: close.start, end: close.end, to: close.end };
}

/** Gives each node its parent, its path of indexes from the body, and its inner text. */
function link(source, node, parent, path) {
  Object.assign(node, { parent, path, inner: node.open ? source.slice(node.innerStart, node.innerEnd) : "" });
  node.children?.forEach((child, idx) => link(source, child, node, [...path, idx]));
  return node;
}

const childOf = (node, name) => node?.children?.find((it) => it.name === name);

/**
 * Returns the `body` of a document and the `defaults` of its `mj-attributes`. Sections without a document get a body
 * without a tag. A node's element is `start` to `end`, and `from` to `to` includes its condition.
 *
 * @throws {SyntaxError} If the structure depends on the template's data, or is invalid.
 */
export function parse(source) {
  const children = readNodes(tokenize(source).toReversed());
  const root = childOf({ children }, "mjml");
  const body = root ? childOf(root, "mj-body") : { name: "mj-body", children, innerStart: 0, innerEnd: source.length };
  if (!body?.children) throw new SyntaxError("Its body is missing, or a template statement reaches beyond it.");
  const defaults = childOf(childOf(root, "mj-head"), "mj-attributes")?.children?.filter((it) => it.open) ?? [];
  return { source, body: link(source, body, undefined, []), defaults };
}

/** A node and everything in it, in the order of the source. */
export const descendants = (node) => [node, ...(node.children ?? []).flatMap(descendants)];

/** The attributes of a node, with the document's defaults. */
export function effectiveAttributes({ defaults }, node) {
  const own = attributesOf(node.open ?? "");
  const named = (name) => defaults.filter((it) => it.name === name).map((it) => attributesOf(it.open));
  const classes = named("mj-class").filter((it) => own["mj-class"]?.split(/\s+/).includes(it.name));
  return Object.assign({}, ...named("mj-all"), ...named(node.name), ...classes, own);
}
