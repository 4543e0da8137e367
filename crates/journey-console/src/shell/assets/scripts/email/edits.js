// Changes to the MJML source. Each returns splices, `{ from, to, text }`, and leaves all other text as it is.

import { withAttributes } from "./parse.js";

const INDENT = "  ";

/** Applies splices that do not overlap. `offset` is the new position of the `anchor` of a splice's text. */
export function applySplices(original, splices) {
  let [source, at, offset] = ["", 0, undefined];
  for (const { from, to, text, anchor } of splices.toSorted((a, b) => a.from - b.from || a.to - b.to)) {
    source += original.slice(at, from);
    if (anchor !== undefined) offset = source.length + anchor;
    source += text;
    at = to;
  }
  return { source: source + original.slice(at), offset };
}

const indentAt = (source, at) => /^[ \t]*/.exec(source.slice(source.lastIndexOf("\n", at) + 1, at))[0];

function childIndent(source, parent) {
  if (parent.children.length) return indentAt(source, parent.children[0].from);
  return parent.open ? indentAt(source, parent.start) + INDENT : "";
}

/** An element whose children are each on their own lines. */
export function nest(name, attributes, children) {
  const lines = children.flatMap((it) => it.split("\n")).map((it) => INDENT + it);
  return [withAttributes(`<${name}>`, attributes), ...lines, `</${name}>`].join("\n");
}

/** Inserts text as the child `idx`, and selects it. */
function insertVerbatim(source, parent, idx, text) {
  const lead = `\n${childIndent(source, parent)}`;
  const tail = parent.open && !parent.inner ? `\n${indentAt(source, parent.start)}` : "";
  if (parent.isSelfClosing) {
    const open = parent.open.replace(/\s*\/>$/, ">") + lead;
    return [{ from: parent.start, to: parent.end, text: `${open}${text}${tail}</${parent.name}>`, anchor: open.length }];
  }
  const at = parent.children[idx - 1]?.to ?? parent.innerStart;
  return [{ from: at, to: at, text: lead + text + tail, anchor: lead.length }];
}

/** Inserts a new block. Existing text is never indented again, because white space can be part of a template. */
export function insert(source, parent, idx, text) {
  return insertVerbatim(source, parent, idx, text.replaceAll("\n", `\n${childIndent(source, parent)}`));
}

const textOf = (source, node) => source.slice(node.from, node.to);

export const remove = (source, node) => [{ from: source.slice(0, node.from).trimEnd().length, to: node.to, text: "" }];

export const duplicate = (source, node) => insertVerbatim(source, node.parent, node.path.at(-1) + 1, textOf(source, node));

/** `idx` counts the children of `parent` before the move. */
export const move = (source, node, parent, idx) => [...remove(source, node), ...insertVerbatim(source, parent, idx, textOf(source, node))];

export const setAttributes = (node, values) => [{ from: node.start, to: node.innerStart, text: withAttributes(node.open, values) }];

export function setInner(node, html) {
  if (node.isSelfClosing) return [{ from: node.start, to: node.end, text: `${node.open.replace(/\s*\/>$/, ">")}${html}</${node.name}>` }];
  // The line breaks around the old text stay.
  const [before, after] = node.inner.trim() ? [/^\s*\n\s*/, /\n\s*$/].map((it) => it.exec(node.inner)?.[0].length ?? 0) : [0, 0];
  return [{ from: node.innerStart + before, to: node.innerEnd - after, text: html }];
}

/** An empty expression removes the condition. */
export function setCondition(source, node, expression) {
  const { from, to, condition } = node;
  const [statement, line] = [`{% if ${expression} %}`, `\n${indentAt(source, from)}`];
  if (!condition) return expression ? [{ from, to, text: [statement, textOf(source, node), "{% endif %}"].join(line) }] : [];
  if (expression) return [{ from, to: condition.innerStart, text: statement }];
  return [{ from, to, text: source.slice(condition.innerStart, condition.innerEnd).trim() }];
}

/** Gives a section one column for each width. The blocks of removed columns move to the last one that remains. */
export function setColumns(source, section, widths) {
  const [kept, removed] = [section.children.slice(0, widths.length), section.children.slice(widths.length)];
  const blocks = removed.flatMap((it) => it.children).map((it) => textOf(source, it));
  const added = widths.slice(kept.length).map((width) => nest("mj-column", { width }, []));
  const last = kept.at(-1);
  const splices = [
    ...kept.flatMap((column, idx) => setAttributes(column, { width: widths[idx] })),
    ...removed.flatMap((it) => remove(source, it)),
    ...(blocks.length ? insertVerbatim(source, last, last.children.length, blocks.join(`\n${childIndent(source, last)}`)) : []),
    ...(added.length ? insert(source, section, kept.length, added.join("\n")) : []),
  ];
  return splices.map(({ from, to, text }) => ({ from, to, text }));
}
