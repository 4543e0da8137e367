// Shortcuts for the canvas: undo and redo by keyboard, and dragging a "+" onto a step. The canvas works without them.

const TARGETS = ".canvas [data-step], .canvas [data-end]";

document.addEventListener("keydown", (event) => {
  const isTyping = event.target.matches("textarea, select, input:not([type=checkbox], [type=radio])");
  if (isTyping) return;
  const key = event.key.toLowerCase();
  let control;
  if (key === "escape") control = ".side .close";
  else if ((event.ctrlKey || event.metaKey) && key === "z") control = event.shiftKey ? "[data-redo]" : "[data-undo]";
  else if (event.ctrlKey && key === "y") control = "[data-redo]";
  const element = control && document.querySelector(control);
  if (!element) return;
  event.preventDefault();
  element.click();
});

/** The edge whose "+" is being dragged. */
let dragged;

const targetOf = (event) => dragged && event.target.closest?.(TARGETS);

function highlight(target) {
  document.querySelectorAll(".drop-target").forEach((it) => it.classList.remove("drop-target"));
  target?.classList.add("drop-target");
}

document.addEventListener("dragstart", ({ target }) => {
  const link = target.closest?.(".add-step");
  dragged = link && { from: link.dataset.from ?? "", port: link.dataset.port };
});

document.addEventListener("dragover", (event) => {
  const target = targetOf(event);
  highlight(target);
  if (target) event.preventDefault();
});

document.addEventListener("drop", (event) => {
  const target = targetOf(event);
  if (!target) return;
  event.preventDefault();
  const form = document.getElementById("drag");
  const fields = { ...dragged, to: target.dataset.step ?? "" };
  for (const [name, value] of Object.entries(fields)) form.elements[name].value = value;
  form.requestSubmit();
});

document.addEventListener("dragend", () => {
  dragged = undefined;
  highlight();
});

/** Scrolls the diagram, but not the page, until the selection is visible. */
function revealSelection() {
  const selected = document.querySelector(".graph [aria-current]");
  if (!selected) return;
  const graph = selected.closest(".graph");
  const [outer, inner] = [graph, selected].map((it) => it.getBoundingClientRect());
  const offset = (start, end) => inner[start] < outer[start] || inner[end] > outer[end]
    ? (inner[start] + inner[end] - outer[start] - outer[end]) / 2 : 0;
  graph.scrollBy(offset("left", "right"), offset("top", "bottom"));
}

document.addEventListener("shown", revealSelection);
revealSelection();
