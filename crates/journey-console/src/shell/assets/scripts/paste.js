
// Translates a template of another tool that is pasted into a [data-template] control, and lists what was not
// translated. Served as one module with forms.js.

/** The control and the position of a paste whose text has not arrived yet. */
let pasting;

async function translatePaste(control, start, end) {
  const { name, value: whole } = control;
  const pasted = whole.slice(start, end);
  if (!/\{[{%]|\*\|/u.test(pasted)) return;
  const response = await fetch("/console/paste", { method: "post", body: new URLSearchParams({ name, pasted, whole }) });
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  if (!response.ok) throw new Error(page.querySelector("[role=alert]")?.textContent ?? response.statusText);
  const report = page.querySelector("[data-translation]");
  if (!report) return;
  if (!control.isConnected || control.value.slice(start, end) !== pasted) throw new Error("Paste it again.");
  const focused = document.activeElement;
  control.focus();
  control.setSelectionRange(start, end);
  // Unlike `setRangeText`, this keeps the browser's undo history.
  document.execCommand("insertText", false, report.dataset.translation);
  focused.focus();
  delete report.dataset.translation;
  report.id = `pasted-${name}`;
  document.getElementById(report.id)?.remove();
  (document.getElementById(`problems-${name}`) ?? control).before(report);
}

document.addEventListener("paste", ({ target }) => {
  pasting = target.matches?.("[data-template]") ? { control: target, start: target.selectionStart } : undefined;
});

document.addEventListener("input", ({ target }) => {
  const { control, start } = pasting ?? {};
  pasting = undefined;
  if (target !== control) return;
  busy(1);
  translatePaste(control, start, control.selectionEnd)
    .catch((error) => fail(`The pasted template was not translated. ${error.message}`))
    .finally(() => busy(-1));
});
