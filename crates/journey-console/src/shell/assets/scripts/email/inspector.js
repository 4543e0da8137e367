// The settings of the selected block.

import { LABELS, SAMPLE_URL, headingHtml, headingOf, kindOf, linksOf, socialHtml, step } from "./blocks.js";
import { conditionFields } from "./condition.js";
import { button, colorField, contrastOf, field, group, h, iconButton, input, select } from "./controls.js";
import { duplicate, remove, setAttributes, setColumns, setInner } from "./edits.js";
import { FLUID, imagePicker, placeImage, sizeAttributes } from "./images.js";
import { attributesOf, effectiveAttributes } from "./parse.js";
import { completeUrl, formattingTools, onEnter, variableTools } from "./rich-text.js";

const NETWORKS = ["Instagram", "Facebook", "LinkedIn", "X", "YouTube", "TikTok", "Website"];
const FONTS = [
  ["Helvetica, Arial, sans-serif", "Helvetica"], ["Verdana, Geneva, sans-serif", "Verdana"],
  ["Trebuchet MS, Helvetica, sans-serif", "Trebuchet"], ["Georgia, Times New Roman, serif", "Georgia"],
];
const ALIGNMENTS = [["left", "Left"], ["center", "Center"], ["right", "Right"]];
const SIZES = ["13px", "14px", "16px", "18px", "20px", "24px"].map((it) => [it, it]);
const PHONE_WIDTHS = [["true", "Full width"], ["", "Same width"]];
const LEVELS = [["h1", "Large"], ["h2", "Medium"], ["h3", "Small"]];
/** The widths of the columns. Columns without a width share the space. */
const LAYOUTS = { "1 column": [undefined], "2 columns": [undefined, undefined], "Wide left": ["66%", "34%"], "Wide right": ["34%", "66%"], "3 columns": [undefined, undefined, undefined] };
const spacings = (sides) => [["0px", "None"], ...[["4px", "Small"], ["12px", "Medium"], ["24px", "Large"], ["40px", "Very large"]].map(([it, label]) => [`${it} ${sides}`, label])];

/** The commands that also have keys. */
export const commands = {
  move(store, direction) {
    const splices = step(store, store.selected, direction);
    if (splices) store.restructure(splices);
    store.announce(splices ? `Block moved ${direction < 0 ? "up" : "down"}.` : "This block cannot move further.");
  },
  remove(store) {
    const node = store.selected;
    if (!node.parent) return;
    const neighbor = node.parent.children[node.path.at(-1) - 1] ?? node.parent;
    store.restructure(remove(store.source, node), neighbor.path);
    store.announce(`${LABELS[kindOf(node)]} deleted.`);
  },
};

/** Controls for the attributes of the selected node. */
function attributeControls(store) {
  const values = effectiveAttributes(store.tree, store.selected);
  const set = (changes) => store.edit(setAttributes(store.selected, changes));
  const text = (label, name, convert = String, hint) => field(label, input(values[name], (it) => set({ [name]: convert(it) })), hint);
  const choice = (label, name, options, fallback = "") => field(label, select(options, values[name] ?? fallback, (it) => set({ [name]: it || undefined })));
  return {
    values, set, text, choice,
    url: (label, name) => text(label, name, (it) => completeUrl(it) || undefined),
    color: (label, name) => colorField(label, store.settings.brand, values[name], (it) => set({ [name]: it })),
    placement: (align) => h("div.row", {}, choice("Alignment", "align", ALIGNMENTS, align), choice("Spacing", "padding", spacings("25px"))),
  };
}

/** A field for source text. `splicesOf` returns the change for a text. */
function codeField(store, label, value, splicesOf) {
  const problem = h("p.problem.bad", { role: "status" });
  const oninput = ({ target }) => {
    problem.textContent = store.edit(splicesOf(target.value)) ? "" : "This text is not saved yet. It must be one block, with all tags closed.";
  };
  return [field(label, h("textarea.code", { value, rows: 10, spellcheck: false, oninput }), "The preview shows the result."), problem];
}

function layoutField(store) {
  const columns = store.selected.children;
  if (store.selected.name !== "mj-section" || !columns.every((it) => it.name === "mj-column" && it.children && !it.isSelfClosing)) return undefined;
  const widths = JSON.stringify(columns.map((it) => attributesOf(it.open).width));
  const current = Object.keys(LAYOUTS).find((it) => JSON.stringify(LAYOUTS[it]) === widths) ?? "Custom";
  const apply = (name) => LAYOUTS[name] && store.edit(setColumns(store.source, store.selected, LAYOUTS[name]));
  return field("Columns", select(Object.keys(LAYOUTS).map((it) => [it, it]), current, apply), "Columns stack on a phone.");
}

function socialFields(store) {
  const links = new Map([...NETWORKS.map((it) => [it, ""]), ...linksOf(store.selected)]);
  const update = (label) => (url) => {
    links.set(label, completeUrl(url));
    store.edit(setInner(store.selected, socialHtml([...links].filter(([, it]) => it))));
  };
  return [...links].map(([label, url]) => field(label, input(url, update(label), { placeholder: "https://" })));
}

function footerFields(store) {
  const { brand, hasPublicUrl } = store.settings;
  const missing = [!brand.address && "a postal address", !hasPublicUrl && "a public URL for the unsubscribe link"].filter(Boolean);
  return [
    missing.length > 0 && h("p.callout.warn", {}, `Set ${missing.join(" and ")} in Settings > Sender and brand, and then reset this footer.`),
    button("Reset footer", () => store.edit(setInner(store.selected, store.settings.footer))),
  ];
}

function fontField(store) {
  const all = () => store.tree.defaults.find((it) => it.name === "mj-all");
  return all() && field("Font", select(FONTS, attributesOf(all().open)["font-family"] ?? "", (it) => store.edit(setAttributes(all(), { "font-family": it || undefined }))));
}

const fold = (label, isOpen, ...fields) => h("details", { open: isOpen }, h("summary", {}, label), h("div.fields", {}, ...fields));

/** The fields of each kind of block. */
const FIELDS = {
  email: (store, { color }) => [
    h("p.hint", {}, "Select a block to edit it. With the keyboard, the arrow keys select a block, Enter edits it, and Alt with an arrow key moves it."),
    store.selected.open && color("Page color", "background-color"), fontField(store),
  ],
  section: (store, { color, choice }) => [layoutField(store), color("Background", "background-color"), choice("Spacing", "padding", spacings("8px"))],
  column: (_, { color, choice }) => [color("Background", "background-color"), choice("Vertical alignment", "vertical-align", [["top", "Top"], ["middle", "Middle"], ["bottom", "Bottom"]], "top")],
  heading(store, { color, placement }) {
    const resize = (level) => store.edit(setInner(store.selected, headingHtml(level, headingOf(store.selected).html)));
    const size = field("Size", select(LEVELS, headingOf(store.selected).level, resize));
    return [size, color("Text color", "color"), placement("left"), fold("Formatting and links", false, formattingTools(false)), fold("Variables", false, variableTools(store.settings))];
  },
  text: (store, { color, choice, placement }) => [
    ...formattingTools(true), fold("Variables", false, variableTools(store.settings)),
    fold("Style", false, choice("Size", "font-size", SIZES, "13px"), color("Text color", "color"), placement("left")),
  ],
  footer: (store, controls) => [...footerFields(store), ...FIELDS.text(store, controls)],
  button(store, { values, set, placement }) {
    const link = input(values.href === SAMPLE_URL ? "" : values.href, (it) => set({ href: completeUrl(it) || SAMPLE_URL }), { placeholder: "https://" });
    return [
      field("Link URL", link),
      colorField("Button color", store.settings.brand, values["background-color"], (it) => set({ "background-color": it, color: contrastOf(it) })),
      placement("center"), fold("Variables", false, variableTools(store.settings, (url) => set({ href: link.value = url }))),
    ];
  },
  image(store, { values, set, text, url, placement }) {
    if (!store.selected.open) {
      const use = () => source.value.trim() && placeImage(store, store.selected, { url: completeUrl(source.value), name: "" });
      const source = input("", undefined, { placeholder: "https://", ...onEnter(use) });
      return [...imagePicker(store), field("Image URL", source), button("Use URL", use), h("p.hint", {}, "Without an image, this block is not sent.")];
    }
    const phone = select(PHONE_WIDTHS, values[FLUID] === "true" ? "true" : "", (it) => set({ [FLUID]: it || undefined }));
    const resize = (pixels) => {
      const size = sizeAttributes(store.selected, pixels > 0 ? Math.ceil(pixels) : undefined);
      phone.value = size[FLUID] ?? "";
      set(size);
    };
    const width = input(Number.parseInt(values.width, 10) || "", resize, { type: "number", min: 1, placeholder: "Full width" });
    return [
      text("Alt text", "alt", String, "For screen readers, and for clients that block images."), url("Link URL", "href"),
      h("div.row", {}, field("Width in pixels", width), field("On a phone", phone)), placement("center"),
      fold("Replace image", false, imagePicker(store), text("Image URL", "src", completeUrl)),
    ];
  },
  divider: (_, { color, choice }) => [color("Line color", "border-color"), choice("Spacing", "padding", spacings("25px"))],
  spacer: (_, { choice }) => [choice("Height", "height", ["10px", "20px", "40px"].map((it) => [it, it]), "20px")],
  social: (store, { color, placement }) => [...socialFields(store), color("Text color", "color"), placement("left")],
  html: (store) => codeField(store, "HTML source", store.selected.inner.trim(), (it) => setInner(store.selected, it.trim())),
  code(store) {
    const range = () => ({ from: store.selected.start, to: store.selected.end });
    return codeField(store, "MJML source", store.source.slice(range().from, range().to), (it) => [{ ...range(), text: it.trim() }]);
  },
};

function actions(store) {
  const node = store.selected;
  return group(
    "Block actions",
    iconButton("Move up", "M12 19V5M6 11l6-6 6 6", () => commands.move(store, -1)),
    iconButton("Move down", "M12 5v14M6 13l6 6 6-6", () => commands.move(store, 1)),
    iconButton("Duplicate", "M9 9h11v11H9zM15 9V4H4v11h5", () => store.restructure(duplicate(store.source, store.selected))),
    iconButton("Delete", "M4 7h16M9 7V4h6v3M6.5 7l1 13h9l1-13", () => commands.remove(store)),
    node.parent && button(`Select ${LABELS[kindOf(node.parent)].toLowerCase()}`, () => store.select(store.selected.parent)),
  );
}

export function createInspector(store) {
  const inspector = h("div.email-inspector.fields", { role: "group", ariaLabel: "Block settings" });
  store.subscribe((change) => {
    if (change === "typing" || change === "setting" || !store.tree) return;
    const node = store.selected;
    const [kind, focused] = [kindOf(node), inspector.contains(document.activeElement) && document.activeElement];
    const condition = node.parent && node.name !== "#code" && fold("Condition", Boolean(node.condition), conditionFields(store));
    const fields = [h("h2", {}, LABELS[kind]), node.parent && actions(store), ...FIELDS[kind](store, attributeControls(store)), condition];
    inspector.replaceChildren(...fields.filter(Boolean));
    // A button that the user has just pressed keeps the focus, so that it can be pressed again.
    if (focused?.ariaLabel) [...inspector.querySelectorAll("button")].find((it) => it.ariaLabel === focused.ariaLabel)?.focus();
  });
  return inspector;
}
