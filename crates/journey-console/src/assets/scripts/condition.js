
// Shows only the controls and operators that fit each row of a condition builder, and adds rows.

const part = (row, name) => row.querySelector(`[data-part=${name}]`);

/** The suggestion for the row's field, which knows the field's type and example values. */
const suggestionOf = (row) => {
  const { list, value } = part(row, "name");
  return [...list?.options ?? []].find((option) => option.value === value && option.dataset.group);
};

/** Adapts a row. The operator changes only if `isEdit` is set, so a saved row always keeps its meaning. */
const adapt = (row, isEdit) => {
  const [name, operator, value, period] = ["name", "operator", "value", "period"].map((it) => part(row, it));
  const subject = part(row, "subject").selectedOptions[0];
  const { groups, list } = subject.dataset;
  if (list) name.setAttribute("list", list);
  // Text can also spell a number or a date, so a text field only gets its operators first.
  const type = list && suggestionOf(row)?.dataset.group;
  const fitting = type && type !== "Text" ? [type, "Any type"] : groups.split(",");
  const groupOf = () => operator.selectedOptions[0].parentElement.label;
  if (isEdit && groups && (!fitting.includes(groupOf()) || (type === "Text" && !value.value))) {
    operator.value = operator.querySelector(`optgroup[label="${fitting[0]}"] option`).value;
  }
  for (const group of operator.children) {
    group.hidden = group.disabled = !fitting.includes(group.label) && group.label !== groupOf();
  }
  const { operand, period: hasPeriod } = groups ? operator.selectedOptions[0].dataset : {};
  const shown = {
    name: list, property: subject.value === "total", operator: groups, value: operand, times: operand === "count",
    period: hasPeriod !== undefined, expression: !groups,
  };
  for (const [key, isShown] of Object.entries(shown)) part(row, key).hidden = !isShown;
  const inputType = operand === "date" ? "date" : "text";
  if (value.type !== inputType) value.type = inputType;
  value.inputMode = { number: "decimal", count: "numeric" }[operand] ?? "text";
  name.placeholder = { events: "Event name", traits: "Trait name" }[list] ?? "Name";
  period.firstElementChild.hidden = groupOf() === "Date";
  period.querySelector("input").placeholder = groupOf() === "Date" ? "" : "any";
};

const adaptAll = () => document.querySelectorAll(".condition-row").forEach((row) => adapt(row, false));

/** Shows the spare row, and appends a new one. */
const addRow = (builder) => {
  const row = builder.querySelector(".spare");
  const [next, index] = [row.cloneNode(true), row.parentElement.children.length];
  const before = part(row, "subject").name.replace(/subject$/, "");
  const after = before.replace(/\d+\.$/, `${index}.`);
  for (const control of next.querySelectorAll("[name]")) control.name = after + control.name.slice(before.length);
  next.ariaLabel = `Condition ${index + 1}`;
  row.classList.remove("spare");
  row.after(next);
  part(row, "subject").focus();
};

document.addEventListener("input", ({ target }) => {
  const row = target.closest(".condition-row");
  if (!row) return;
  if (target.dataset.part === "subject") part(row, "name").value = part(row, "value").value = "";
  if (target.type === "checkbox") row.closest(".condition").querySelector(".condition-add").focus();
  adapt(row, ["subject", "name"].includes(target.dataset.part));
});
document.addEventListener("focusin", ({ target }) => {
  if (target.dataset?.part !== "value") return;
  const examples = JSON.parse(suggestionOf(target.closest(".condition-row"))?.dataset.examples ?? "[]");
  document.getElementById("condition-values")?.replaceChildren(...examples.map((it) => new Option("", it)));
  target.setAttribute("list", "condition-values");
});
document.addEventListener("click", ({ target }) => target.closest(".condition-add") && addRow(target.closest(".condition")));
// A patched select gets its value in a microtask.
document.addEventListener("shown", () => queueMicrotask(adaptAll));
document.addEventListener("reset", () => setTimeout(adaptAll));
adaptAll();
