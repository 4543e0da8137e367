// Drag and drop: new blocks from the palette, existing blocks by their handle, and image files.

import { accepts, addBlock, kindOf, levelOf, levelOfKind, newBlock } from "./blocks.js";
import { elementOf, nodeOf } from "./canvas.js";
import { insert, move } from "./edits.js";
import { upload } from "./images.js";

const MARKS = ["drop-before", "drop-after", "drop-into"];

/** The container and the index at the pointer, for a node of this level. */
function placeAt(store, canvas, { target, clientX, clientY }, { level, node }) {
  let parent = nodeOf(store, target);
  while (parent && !accepts(parent, level, node?.name)) parent = parent.parent;
  // A node cannot move into itself.
  if (!parent || (node && parent.parent && parent.start >= node.start && parent.end <= node.end)) return undefined;
  const isPassed = (child) => {
    const { x, y, width, height } = elementOf(canvas, child).getBoundingClientRect();
    return level === "column" ? clientX > x + width / 2 : clientY > y + height / 2;
  };
  return { parent, idx: parent.children.filter(isPassed).length };
}

export function enableDragging(root, canvas, store) {
  /** The `node` or the new `kind` that is being dragged, with its `level`. */
  let dragged;
  const hasFile = (event) => !dragged && event.dataTransfer.types.includes("Files");
  const placeOf = (event) => (dragged || hasFile(event) ? placeAt(store, canvas, event, dragged ?? { level: "block" }) : undefined);

  function mark(place) {
    for (const element of canvas.querySelectorAll(MARKS.map((it) => `.${it}`).join())) element.classList.remove(...MARKS);
    if (!place) return;
    const { parent, idx } = place;
    const candidates = [parent.children[idx], parent.children.at(-1), parent];
    const first = candidates.findIndex(Boolean);
    elementOf(canvas, candidates[first]).classList.add(MARKS[first]);
  }

  function dropFile(event, place) {
    const [file] = event.dataTransfer.files;
    const target = event.target.closest(".drop-zone") ? store.selected : nodeOf(store, event.target);
    if (target && kindOf(target) === "image") store.select(target);
    else if (place) store.restructure(insert(store.source, place.parent, place.idx, newBlock(store, "image", place.parent)));
    else addBlock(store, "image");
    upload(store, file);
  }

  root.addEventListener("dragstart", ({ target, dataTransfer }) => {
    const { kind } = target.dataset ?? {};
    const node = target.matches?.(".handle") ? nodeOf(store, target) : undefined;
    if (!kind && !node) return;
    dragged = { kind, node, level: node ? levelOf(node) : levelOfKind(kind) };
    dataTransfer.setData("application/x-email-block", "");
    if (node) dataTransfer.setDragImage(target.parentElement, 0, 0);
  });
  root.addEventListener("dragover", (event) => {
    const place = placeOf(event);
    mark(place);
    if (place || hasFile(event)) event.preventDefault();
  });
  root.addEventListener("drop", (event) => {
    const place = placeOf(event);
    mark();
    if (!place && !hasFile(event)) return;
    event.preventDefault();
    if (!dragged) dropFile(event, place);
    else if (dragged.node) store.restructure(move(store.source, dragged.node, place.parent, place.idx));
    else store.restructure(insert(store.source, place.parent, place.idx, newBlock(store, dragged.kind, place.parent)));
    // The drop has replaced the handle, so its `dragend` does not arrive here.
    dragged = undefined;
  });
  root.addEventListener("dragleave", () => mark());
  root.addEventListener("dragend", () => { dragged = undefined; });
}
