// Edits the HTML of a text in place. Each element remembers its opening tag, and each template tag is one chip, so
// both return to the source exactly as they were written. The author's HTML never reaches `innerHTML`.

import { button, field, group, h, input, select } from "./controls.js";
import { attributesOf, decode, encode, splitTags, tokenize, withAttributes } from "./parse.js";

const BLOCK_TAGS = new Set(["p", "div", "ul", "ol", "li", "h1", "h2", "h3", "h4", "blockquote", "br"]);
const INLINE_TAGS = new Set(["a", "b", "strong", "i", "em", "u", "s", "del", "span", "small", "sub", "sup", "code"]);
/** The styles that the canvas shows. None of them can load a file or leave its block. */
const SHOWN_STYLE = /^(color|background-color|font(-[a-z]+)?|line-height|letter-spacing|text-[a-z]+|(padding|border)(-radius)?)$/;
const LINK = '<a href="" style="color:inherit">';
const LINK_TEXTS = { confirm_url: "Confirm subscription", unsubscribe_url: "Unsubscribe", preferences_url: "Email preferences" };

/** Whether the HTML has only text elements, and closes each of them. */
export function isRichText(html) {
  const open = [];
  return tokenize(html).every(({ type, name, isSelfClosing }) => {
    if (type === "close") return open.pop() === name;
    if (type !== "open") return type !== "comment";
    return name === "br" || (!isSelfClosing && open.push(name) && (BLOCK_TAGS.has(name) || INLINE_TAGS.has(name)));
  }) && !open.length;
}

/** The console's policy forbids the `style` attribute, but not the same properties from a script. */
export function showStyle(element, tag) {
  for (const [, name, value] of (attributesOf(tag).style ?? "").matchAll(/([\w-]+)\s*:([^;]+)/g)) {
    if (SHOWN_STYLE.test(name)) element.style.setProperty(name, value.trim());
  }
}

function elementFor(name, tag) {
  // With a URL, the browser ends a link where the user types after it.
  const element = h(name, name === "a" ? { href: "#", tabIndex: -1, draggable: false } : {});
  element.dataset.open = tag;
  showStyle(element, tag);
  return element;
}

function chip(tag) {
  const [, name, fallback] = /^\{\{\s*(?:customer\.traits\.)?([\w.]+)\s*(?:\|\s*default\(["']([^"']*)["']\)\s*)?\}\}$/.exec(tag) ?? [];
  const element = h("span.chip", { contentEditable: "false", title: tag }, name ? [name, fallback].filter(Boolean).join(" or ") : tag);
  element.dataset.tag = tag;
  return element;
}

/** Fills an element with HTML for which `isRichText` is true. */
export function showRichText(root, html) {
  const tokens = tokenize(html.trim());
  let parent = root;
  tokens.forEach(({ type, name, text }, idx) => {
    if (type === "template") parent.append(chip(text));
    else if (type === "close") parent = parent.parentNode;
    else if (type === "open") {
      const element = parent.appendChild(elementFor(name, text));
      if (name !== "br") parent = element;
    } else {
      // The canvas keeps white space, so it must not show what a mail client collapses.
      let collapsed = text.replace(/[ \t\r\n]+/g, " ");
      if (BLOCK_TAGS.has(tokens[idx - 1]?.name)) collapsed = collapsed.replace(/^ /, "");
      if (BLOCK_TAGS.has(tokens[idx + 1]?.name)) collapsed = collapsed.replace(/ $/, "");
      if (collapsed) parent.append(decode(collapsed));
    }
  });
}

function htmlOf(parent) {
  let [html, text] = ["", ""];
  // A template tag that the user typed can span several text nodes.
  const flush = () => [html, text] = [html + encode(text).replaceAll("\n", "<br>"), ""];
  for (const node of parent.childNodes) {
    if (node.nodeType === Node.TEXT_NODE) text += node.data;
    if (node.nodeType !== Node.ELEMENT_NODE) continue;
    flush();
    const { localName: name, dataset: { tag, open } } = node;
    if (tag) html += tag;
    else if (name === "br") html += open ?? "<br>";
    // Browsers add these to keep the appearance of text that they move.
    else if (!open && ["span", "font", "a"].includes(name)) html += htmlOf(node);
    else html += `${open ?? `<${name}>`}${htmlOf(node)}</${name}>`;
  }
  flush();
  return html;
}

/** The HTML of an edited element, without the line break that browsers keep at its end. */
export const readRichText = (root) => htmlOf(root).replace(/(<br>)+$/, "");

const editable = () => document.querySelector("#email-editor [role=textbox]");
/** The last selection in the text. It survives a visit to the inspector. */
let lastRange;

document.addEventListener("selectionchange", () => {
  const selection = getSelection();
  if (document.activeElement === editable() && selection.rangeCount) lastRange = selection.getRangeAt(0).cloneRange();
});

/** Returns the focus to the text, and returns its selection. Without one, the cursor goes to the end. */
export function focusText() {
  const root = editable();
  let range = document.activeElement === root && getSelection().rangeCount ? getSelection().getRangeAt(0) : lastRange;
  if (!root.contains(range?.commonAncestorContainer ?? null)) {
    range = new Range();
    range.selectNodeContents(root);
    range.collapse(false);
  }
  root.focus();
  getSelection().setBaseAndExtent(range.startContainer, range.startOffset, range.endContainer, range.endOffset);
  return getSelection().getRangeAt(0);
}

const closestIn = (node, selector) => (node.closest ? node : node.parentElement).closest(`[role=textbox] ${selector}`);
const changed = () => editable().dispatchEvent(new Event("input", { bubbles: true }));

function replaceSelection(range, node) {
  range.deleteContents();
  range.insertNode(node);
  getSelection().collapse(node.parentNode, [...node.parentNode.childNodes].indexOf(node) + 1);
  changed();
}

/** Links the selection, changes the link at the cursor, or removes that link if `url` is empty. */
function setLink(url, label = url) {
  const range = focusText();
  const old = closestIn(range.commonAncestorContainer, "a") ?? [...editable().querySelectorAll("a")].find((it) => !range.collapsed && range.intersectsNode(it));
  if (old) {
    if (url) old.dataset.open = withAttributes(old.dataset.open ?? LINK, { href: url });
    else old.replaceWith(...old.childNodes);
    changed();
  } else if (url) {
    const link = elementFor("a", withAttributes(LINK, { href: url }));
    link.append(range.collapsed ? label : range.extractContents());
    replaceSelection(range, link);
  }
}

const startsLine = (node) => BLOCK_TAGS.has(node.localName);

/** Turns the lines from one node to another into the items of a list. */
function wrapLines(list, first, last) {
  const blocks = [...editable().querySelectorAll("p, div, blockquote")];
  const parent = blocks.findLast((it) => it.contains(first) && it.contains(last)) ?? editable();
  for (const text of [...parent.childNodes].filter((it) => it.data?.includes("\n"))) {
    text.replaceWith(...text.data.split("\n").flatMap((it) => [h("br"), it]).slice(1));
  }
  const nodes = [...parent.childNodes];
  const [from, to] = [first, last].map((marker) => nodes.findIndex((it) => it.contains(marker)));
  const start = startsLine(nodes[from]) ? from : nodes.findLastIndex((it, idx) => idx < from && startsLine(it)) + 1;
  const next = nodes.find((it, idx) => idx > to && (startsLine(it) || startsLine(nodes[to])));
  parent.insertBefore(list, next ?? null).append(h("li"));
  for (const node of nodes.slice(start, next && nodes.indexOf(next))) {
    // A line break or a paragraph starts an item.
    if (startsLine(node)) {
      if (node.localName === "br" || list.lastChild.textContent) list.append(h("li"));
      list.lastChild.append(...node.childNodes);
      node.remove();
    } else list.lastChild.append(node);
  }
  if (next?.localName === "br") next.remove();
  // An empty item needs a line break to hold the cursor.
  for (const item of list.children) if (!item.textContent) item.append(h("br"));
}

/** Makes, changes or removes a list. The browser's own command misplaces chips and the cursor, and adds `style` attributes. */
function toggleList(name) {
  const range = focusText();
  const old = closestIn(range.commonAncestorContainer, ":is(ul, ol)") ?? [...editable().querySelectorAll("ul, ol")].find((it) => !range.collapsed && range.intersectsNode(it));
  // These mark the selection while its nodes move.
  const [first, last, end] = [h("span"), h("span"), range.cloneRange()];
  end.collapse(false);
  end.insertNode(last);
  range.insertNode(first);
  if (!old) wrapLines(h(name), first, last);
  else if (old.localName === name) old.replaceWith(...[...old.childNodes].map((it) => (it.localName === "li" ? h("div", {}, ...it.childNodes) : it)));
  else old.replaceWith(h(name, {}, ...old.childNodes));
  const selected = new Range();
  selected.setStartBefore(first);
  selected.setEndBefore(last);
  first.remove();
  last.remove();
  getSelection().setBaseAndExtent(selected.startContainer, selected.startOffset, selected.endContainer, selected.endOffset);
  changed();
}

/** Adds the scheme that people leave out of a URL. */
export function completeUrl(text) {
  const url = text.trim();
  if (/^[^\s/:{]+@[^\s/]+$/.test(url)) return `mailto:${url}`;
  return /^[\w-]+(\.[\w-]+)+([/?#]|$)/.test(url) ? `https://${url}` : url;
}

/** Inserts text as it is, and lets `paste.js` translate it. The translation is an undo step of its own. */
function paste(root, pasted) {
  const node = new Text(pasted);
  replaceSelection(focusText(), node);
  const replace = (translation) => {
    if (root !== editable() || !root.contains(node) || !node.data.startsWith(pasted)) return false;
    node.before(...splitTags(translation).map((part, idx) => (idx % 2 ? chip(part) : part)).filter(Boolean));
    node.deleteData(0, pasted.length);
    if (!node.length) {
      const idx = [...node.parentNode.childNodes].indexOf(node);
      const parent = node.parentNode;
      node.remove();
      if (document.activeElement === root) getSelection().collapse(parent, idx);
    }
    changed();
    return true;
  };
  root.dispatchEvent(new CustomEvent("pasted", { bubbles: true, detail: { pasted, replace } }));
}

/** Keeps typing, pasting and copying to what an email can hold. `isFormatted` allows lists and bold text, which a heading or a button already is. */
export function guardInput(root, isFormatted, announce) {
  root.addEventListener("beforeinput", (event) => {
    const type = event.inputType;
    const isBreak = type === "insertParagraph" && !closestIn(getSelection().anchorNode, "li");
    if (isBreak || type === "insertFromDrop" || type.startsWith("history") || (type === "formatBold" && !isFormatted)) event.preventDefault();
    if (isBreak) document.execCommand("insertLineBreak");
  });
  root.addEventListener("paste", (event) => {
    event.preventDefault();
    const text = event.clipboardData.getData("text/plain").replaceAll("\r", "");
    if (/^\s*<(!doctype|html|mjml)/i.test(text)) announce("This is a complete email. Choose the format HTML or MJML, and paste it there.", true);
    else if (text) paste(root, text);
  });
  for (const type of ["copy", "cut"]) {
    root.addEventListener(type, (event) => {
      event.preventDefault();
      const copy = focusText().cloneContents();
      for (const it of copy.querySelectorAll(".chip, br")) it.replaceWith(it.dataset.tag ?? "\n");
      event.clipboardData.setData("text/plain", copy.textContent);
      if (type === "cut") document.execCommand("delete");
    });
  }
}

/** Enter in a field presses its button. */
export const onEnter = (action) => ({
  onkeydown(event) {
    if (event.key !== "Enter" || event.isComposing) return;
    event.preventDefault();
    action();
  },
});

const command = (label, name) => button(label, () => focusText() && document.execCommand(name));

export function formattingTools(isFormatted) {
  const apply = () => (url.value.trim() ? setLink(completeUrl(url.value)) : url.focus());
  const url = input("", undefined, { className: "link-url", placeholder: "https://", ...onEnter(apply) });
  return [
    group("Formatting", isFormatted && command("Bold", "bold"), command("Italic", "italic")),
    isFormatted && group("Lists", button("Bulleted list", () => toggleList("ul")), button("Numbered list", () => toggleList("ol"))),
    field("Link URL", url),
    group("Link", button("Link selection", apply), button("Remove link", () => setLink(""))),
  ];
}

// The field shows the link at the cursor.
document.addEventListener("selectionchange", () => {
  const [url, { anchorNode }] = [document.querySelector("#email-editor .link-url"), getSelection()];
  const link = url && anchorNode && document.activeElement === editable() && closestIn(anchorNode, "a");
  if (link) url.value = attributesOf(link.dataset.open ?? "").href ?? "";
});

/** `onLink` gets the URL and a text for a variable that is a link. */
export function variableTools({ traits, links, hasPublicUrl }, onLink = setLink) {
  // A confirmation email is not valid without its link, so that link is offered before the public URL is set.
  const offered = links.filter(([name]) => hasPublicUrl || name === "confirm_url");
  const first = traits.find(([, name]) => name === "first_name") ?? traits[0];
  const variable = select([...traits, ["customer.id", "Customer id"], ...offered], first[0]);
  const insert = () => {
    const filter = variable.value.startsWith("customer.traits") ? ` | default(${JSON.stringify(fallback.value)})` : "";
    const tag = `{{ ${variable.value}${filter} }}`;
    if (variable.value in LINK_TEXTS) onLink(tag, LINK_TEXTS[variable.value]);
    else replaceSelection(focusText(), chip(tag));
  };
  const fallback = input("", undefined, { placeholder: "if missing", ...onEnter(insert) });
  return [h("div.row", {}, field("Variable", variable), field("Fallback", fallback)), button("Insert variable", insert)];
}
