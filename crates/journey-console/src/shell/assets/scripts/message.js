// The message editor: formatting buttons, the variable picker, and problems beside their fields.

const URL_START = "https://";
/** The template that had the focus last. */
let lastTemplate;

/** Replaces the selection. Unlike `setRangeText`, this keeps the browser's undo history. */
function type(control, text) {
  control.focus();
  document.execCommand("insertText", false, text);
}

/** Puts a prefix before each selected line, or removes it if each has it. */
function prefixLines(control, prefix) {
  const { value, selectionStart, selectionEnd } = control;
  const start = value.slice(0, selectionStart).lastIndexOf("\n") + 1;
  const end = `${value}\n`.indexOf("\n", Math.max(selectionStart, selectionEnd - 1));
  const lines = value.slice(start, end).split("\n");
  const isSet = lines.every((line) => line.startsWith(prefix));
  control.setSelectionRange(start, end);
  type(control, lines.map((line) => (isSet ? line.slice(prefix.length) : prefix + line)).join("\n"));
}

/** Encloses the selection, and then selects what the author types next. */
function enclose(control, before, after) {
  const selected = control.value.slice(control.selectionStart, control.selectionEnd);
  // Markdown does not accept spaces inside the markers.
  const start = control.selectionStart + selected.length - selected.trimStart().length;
  const inner = selected.trim() || "text";
  control.setSelectionRange(start, start + selected.trim().length);
  type(control, before + inner + after);
  const url = selected.trim() ? (before + " ".repeat(inner.length) + after).indexOf(URL_START) : -1;
  const [from, length] = url < 0 ? [before.length, inner.length] : [url, URL_START.length];
  control.setSelectionRange(start + from, start + from + length);
}

function insertVariable({ form }) {
  const [option] = document.getElementById("variable").selectedOptions;
  const fallback = JSON.stringify(document.getElementById("fallback").value);
  const filter = option.hasAttribute("data-fallback") ? ` | default(${fallback})` : "";
  // The visual editor hides the field of the body, and has its own picker.
  const candidates = [lastTemplate, form.querySelector("textarea[data-template]"), form.elements.subject];
  const control = candidates.find((it) => it?.isConnected && !it.closest("#visual"));
  type(control, `{{ ${option.value}${filter} }}`);
}

// Moving through the fields with Tab does not change where a variable goes.
for (const name of ["input", "pointerdown", "keyup"]) {
  document.addEventListener(name, ({ target, key }) => {
    if (target.matches?.("[data-template]") && key !== "Tab" && key !== "Shift") lastTemplate = target;
  });
}

document.addEventListener("click", ({ target }) => {
  if (target.matches("#insert-variable")) insertVariable(target);
  if (!target.matches("[data-format]")) return;
  const { format, before, after } = target.dataset;
  const control = target.form.elements[format];
  if (before.endsWith(" ")) prefixLines(control, before);
  else enclose(control, before, after);
});

// Enter would press the form's first button, which is Save.
document.addEventListener("keydown", (event) => {
  if (event.key !== "Enter" || event.isComposing || !event.target.dataset?.enter) return;
  event.preventDefault();
  document.getElementById(event.target.dataset.enter).click();
});

document.addEventListener("shown", ({ target }) => {
  for (const problems of target.querySelectorAll("[data-problems-of]")) {
    const place = document.getElementById(`problems-${problems.dataset.problemsOf}`);
    // An unchanged text is not announced again.
    if (place && place.innerHTML !== problems.innerHTML) place.innerHTML = problems.innerHTML;
  }
});
