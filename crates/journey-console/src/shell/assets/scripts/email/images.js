// Uploads images, and lets the user choose one from the library.

import { button, fetchJson, field, h } from "./controls.js";
import { setAttributes } from "./edits.js";
import { attributesOf, withAttributes } from "./parse.js";

const IMAGES = "/console/images";
const FILE_TYPES = "image/png,image/jpeg,image/gif,image/webp";
/** The width of an email. A narrower image gets a width, because MJML would stretch it. */
const EMAIL_WIDTH = 600;
/** The horizontal padding of an image block and of its section. */
const PADDING = 66;
/** The room for an image on a small phone. */
const PHONE_WIDTH = 300;
/** The attribute with which an image grows when the columns stack. */
export const FLUID = "fluid-on-mobile";
/** The images that the library shows before **Show more**. Each is loaded at its full size. */
const LIBRARY_PAGE_SIZE = 12;

/** Shows an image. The console loads nothing from another host, so a foreign image is only named. */
export function thumbnail(url, alt = "") {
  const named = h("div.placeholder", {}, alt || "Image", h("small", {}, "Appears in the preview"));
  // Every node serves uploaded images at the same path, whatever their public URL is.
  const path = /\/m\/i\/[\w./-]+$/.exec(url)?.[0];
  return path ? h("img", { src: path, alt, draggable: false, loading: "lazy", onerror: ({ target }) => target.replaceWith(named) }) : named;
}

/** The attributes for a width in pixels, or for none. An image that fills its column also fills a phone, and a logo does not. */
export function sizeAttributes({ parent: column }, width) {
  const percent = /^([\d.]+)%$/.exec(attributesOf(column.open ?? "").width)?.[1] ?? 100 / (column.parent?.children.length ?? 1);
  const isSmall = width < Math.min(PHONE_WIDTH, (EMAIL_WIDTH * percent) / 100 - PADDING);
  return { width: width && `${width}px`, [FLUID]: isSmall ? undefined : "true" };
}

/** Puts an image into an image block. The block keeps its width, unless the image is narrower. */
export function placeImage(store, node, { url, name, width }) {
  const shown = Math.min(width, Number.parseInt(attributesOf(node.open ?? "").width, 10) || width);
  const size = sizeAttributes(node, shown < EMAIL_WIDTH ? shown : undefined);
  const alt = name.replace(/\.\w+$/, "").replace(/[\s_{}-]+/g, " ");
  const placeholder = [{ from: node.start, to: node.end, text: withAttributes("<mj-image />", { src: url, alt, ...size }) }];
  store.restructure(node.open ? setAttributes(node, { src: url, ...size, height: undefined }) : placeholder, node.path);
}

/** Uploads a file into the selected image block. */
export async function upload(store, file) {
  const { path } = store.selected;
  const text = () => store.nodeAt(path) && store.source.slice(store.nodeAt(path).start, store.nodeAt(path).end);
  const before = text();
  store.announce(`Uploading ${file.name}…`);
  try {
    const image = await fetchJson(`${IMAGES}/upload?name=${encodeURIComponent(file.name)}`, { method: "post", body: file });
    // The user may have moved or changed the block in the meantime.
    if (text() === before) placeImage(store, store.nodeAt(path), image);
    store.announce(`${file.name} is in the image library.`);
  } catch (error) {
    store.announce(`${file.name} was not uploaded. ${error.message}`, true);
  }
}

function library(store) {
  const grid = h("div.image-library", { role: "group", ariaLabel: "Image library" });
  const show = (images) => {
    const page = images.splice(0, LIBRARY_PAGE_SIZE).map((image) => {
      const title = `${image.name}, ${image.width} × ${image.height}`;
      return button(thumbnail(image.url), () => placeImage(store, store.selected, image), { ariaLabel: image.name, title });
    });
    const more = button("Show more", () => { show(images)[0].focus(); more.remove(); });
    grid.append(...page, ...(images.length ? [more] : []));
    return page;
  };
  fetchJson(`${IMAGES}/list`).then(show, (error) => grid.append(h("p.hint", {}, error.message)));
  return grid;
}

/** `drag.js` handles the files that are dropped on it. */
export function imagePicker(store) {
  const file = h("input", { type: "file", accept: FILE_TYPES, onchange: () => file.files.length && upload(store, file.files[0]) });
  return [h("div.drop-zone", {}, field("Upload image", file, "Or drop a file here or on the email.")), library(store)];
}
