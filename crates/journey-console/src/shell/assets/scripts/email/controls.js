// Builds the editor's elements. No control has a name or a form, so the message's form never submits one.

/** Creates an element, such as `div.row.quiet`. Children that are `false` or `undefined` are left out. */
export function h(selector, properties = {}, ...children) {
  const [tag, ...classes] = selector.split(".");
  const element = Object.assign(document.createElement(tag), properties);
  if (classes.length) element.classList.add(...classes);
  if (["input", "select", "textarea"].includes(tag)) element.setAttribute("form", "none");
  element.append(...children.flat().filter((it) => it !== false && it !== undefined));
  return element;
}

export const button = (label, onclick, properties = {}) => h("button", { type: "button", onclick, ...properties }, label);

export const group = (label, ...children) => h("div.actions", { role: "group", ariaLabel: label }, ...children);

export const field = (label, control, hint) => h("div.field", {}, h("label", {}, h("span", {}, label), control), hint && h("small.hint", {}, hint));

export const input = (value, onInput, properties = {}) =>
  h("input", { value: value ?? "", autocomplete: "off", oninput: ({ target }) => onInput?.(target.value), ...properties });

/** `options` are pairs of a value and a label. A current value that is not among them is added. */
export function select(options, value, onInput) {
  const all = value === undefined || options.some(([it]) => it === value) ? options : [...options, [value, value || "Default"]];
  const items = all.map(([it, label]) => h("option", { value: it, selected: it === value }, label));
  return h("select", { oninput: ({ target }) => onInput?.(target.value) }, items);
}

/** An icon in the style of the console's. */
export function icon(path) {
  const [svg, shape] = ["svg", "path"].map((it) => document.createElementNS("http://www.w3.org/2000/svg", it));
  for (const [name, value] of [["class", "icon"], ["viewBox", "0 0 24 24"], ["aria-hidden", "true"]]) svg.setAttribute(name, value);
  shape.setAttribute("d", path);
  svg.append(shape);
  return svg;
}

export const iconButton = (label, path, onclick) => button(icon(path), onclick, { ariaLabel: label, title: label });

const levelsOf = (color) => [1, 3, 5].map((at) => Number.parseInt(color.slice(at, at + 2), 16));

/** Black or white, whichever is more legible on a color. The same rule as `Brand::contrast_color`. */
export function contrastOf(color) {
  const [red, green, blue] = levelsOf(color).map((it) => (it / 255) ** 2.2);
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue > 0.179 ? "#000000" : "#ffffff";
}

/** A color with nine parts of white, for backgrounds. */
export const tintOf = (color) => `#${levelsOf(color).map((it) => Math.round(229.5 + it / 10).toString(16)).join("")}`;

/** The brand's colors, some neutral ones, and a picker. */
export function colorField(label, brand, value, onInput) {
  const colors = { "Brand color": brand.color, "Light brand color": tintOf(brand.color), White: "#ffffff", "Light gray": "#f4f4f5", Gray: "#63636b", Dark: "#27272a" };
  const picker = input(/^#[\da-f]{6}$/i.test(value) ? value : "#ffffff", onInput, { type: "color", ariaLabel: "Other color", title: "Other color" });
  const swatches = Object.entries(colors).map(([name, color]) => {
    const swatch = button("", () => onInput(picker.value = color), { className: "swatch", ariaLabel: name, title: name });
    swatch.style.backgroundColor = color;
    return swatch;
  });
  return h("fieldset", {}, h("legend", {}, label), h("div.swatches", {}, swatches, picker));
}

/** Makes a request that returns JSON. Throws an error whose message is for the user. */
export async function fetchJson(url, options) {
  const response = await fetch(url, options).catch(() => undefined);
  if (!response) throw new Error("The node is not responding. Try again.");
  const body = await response.json().catch(() => undefined);
  if (response.ok && body) return body;
  const isSignedOut = response.status === 401;
  throw new Error(body?.error ?? (isSignedOut ? "Your session has ended. Sign in in a new tab." : `The request failed with status ${response.status}.`));
}
