// Edits the HTML of a text in place. Each element remembers its opening tag, and each template tag is one chip, so
// both return to the source exactly as they were written. The author's HTML never reaches `innerHTML`.

import { button, field, group, h, input, select } from "./controls.js";
import { attributesOf, decode, encode, tokenize, withAttributes } from "./parse.js";

const BLOCK_TAGS = new Set(["p", "div", "ul", "ol", "li", "h1", "h2", "h3", "h4", "blockquote", "br"]);
const INLINE_TAGS = new Set(["a", "b", "strong", "i", "em", "u", "s", "del", "span", "small", "sub", "sup", "code"]);
/** The styles that the canvas shows. None of them can load a file or leave its block. */
const SHOWN_STYLE = /^(color|background-color|font(-[a-z]+)?|line-height|letter-spacing|text-[a-z]+|(padding|border)(-radius)?)$/;
const LINK = '<a href="" style="color:inherit">';
const LINK_VARIABLES = [["unsubscribe_url", "Unsubscribe page"], ["preferences_url", "Preference center"]];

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
function setLink(url) {
  const range = focusText();
  const old = closestIn(range.commonAncestorContainer, "a") ?? [...editable().querySelectorAll("a")].find((it) => !range.collapsed && range.intersectsNode(it));
  if (old) {
    if (url) old.dataset.open = withAttributes(old.dataset.open ?? LINK, { href: url });
    else old.replaceWith(...old.childNodes);
    changed();
  } else if (url) {
    const link = elementFor("a", withAttributes(LINK, { href: url }));
    link.append(range.collapsed ? url : range.extractContents());
    replaceSelection(range, link);
  }
}

/** Adds the scheme that people leave out of a URL. */
export function completeUrl(text) {
  const url = text.trim();
  if (/^[^\s/:{]+@[^\s/]+$/.test(url)) return `mailto:${url}`;
  return /^[\w-]+(\.[\w-]+)+([/?#]|$)/.test(url) ? `https://${url}` : url;
}

/** Keeps typing, pasting and copying to what an email can hold. `isFormatted` allows bold text, which a heading or a button already is. */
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
    else if (text) replaceSelection(focusText(), new Text(text));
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
const onEnter = (action) => ({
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

export function variableTools({ traits, hasPublicUrl }) {
  const first = traits.find(([, name]) => name === "first_name") ?? traits[0];
  const variable = select([...traits, ["customer.id", "Customer id"], ...(hasPublicUrl ? LINK_VARIABLES : [])], first[0]);
  const insert = () => {
    const filter = variable.value.startsWith("customer.traits") ? ` | default(${JSON.stringify(fallback.value)})` : "";
    replaceSelection(focusText(), chip(`{{ ${variable.value}${filter} }}`));
  };
  const fallback = input("", undefined, { placeholder: "if missing", ...onEnter(insert) });
  return [h("div.row", {}, field("Variable", variable), field("Fallback", fallback)), button("Insert variable", insert)];
}
