
// Translates a template of another tool that is pasted into a [data-template] control or into the visual editor, and
// lists what was not translated. Served as one module with forms.js.

/** The control and the position of a paste whose text has not arrived yet. */
let pasting;

/** `replace` inserts the translation, and returns false if the pasted text has changed in the meantime. */
async function translatePaste(control, pasted, replace) {
  if (!/\{[{%]|\*\|/u.test(pasted)) return;
  const designer = control.closest("#visual");
  const { name, value: whole } = designer?.querySelector("[name=mjml]") ?? control;
  const response = await fetch("/console/paste", { method: "post", body: new URLSearchParams({ name, pasted, whole }) });
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  if (!response.ok) throw new Error(page.querySelector("[role=alert]")?.textContent ?? response.statusText);
  const report = page.querySelector("[data-translation]");
  if (!report) return;
  if (!control.isConnected || !replace(report.dataset.translation)) throw new Error("Paste it again.");
  delete report.dataset.translation;
  report.id = `pasted-${name}`;
  document.getElementById(report.id)?.remove();
  (designer?.querySelector(".email-workspace") ?? document.getElementById(`problems-${name}`) ?? control).before(report);
}

function handlePaste(control, { pasted, replace }) {
  busy(1);
  translatePaste(control, pasted, replace)
    .catch((error) => fail(`The pasted template was not translated. ${error.message}`))
    .finally(() => busy(-1));
}

// The visual editor inserts text into its blocks itself.
document.addEventListener("pasted", ({ target, detail }) => handlePaste(target, detail));

document.addEventListener("paste", ({ target }) => {
  const isTemplate = target.matches?.("[data-template], #email-editor :is(input:not([type]), textarea)");
  pasting = isTemplate ? { control: target, start: target.selectionStart } : undefined;
});

document.addEventListener("input", ({ target }) => {
  // The visual editor reports its change of the source first.
  if (!pasting || target !== pasting.control) return;
  const [{ control, start }, end] = [pasting, target.selectionEnd];
  const pasted = control.value.slice(start, end);
  pasting = undefined;
  const replace = (translation) => {
    if (control.value.slice(start, end) !== pasted) return false;
    const focused = document.activeElement;
    control.focus();
    control.setSelectionRange(start, end);
    // Unlike `setRangeText`, this keeps the browser's undo history.
    document.execCommand("insertText", false, translation);
    focused.focus();
    return true;
  };
  handlePaste(control, { pasted, replace });
});

// A paste without text raises no input.
document.addEventListener("keydown", () => { pasting = undefined; });
