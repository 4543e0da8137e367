
// Shows only the controls and operators that fit each row of a condition builder, and adds rows and groups.

const part = (row, name) => row.querySelector(`[data-part=${name}]`);

/** How an operator treats customers without a date or an event. */
const CONDITION_HINTS = {
  older: "Excludes customers without this date. To include them, choose “is not within the last”.",
  not_within_last: "Includes customers without this date.",
  did_not: "Includes customers who never had this event.",
  not_opened: "Includes customers who never received this message.",
  not_clicked: "Includes customers who never received this message.",
};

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
    period: hasPeriod !== undefined, expression: !groups, message: subject.value === "message",
    hint: groups && CONDITION_HINTS[operator.value],
  };
  part(row, "hint").textContent = shown.hint || "";
  for (const [key, isShown] of Object.entries(shown)) part(row, key).hidden = !isShown;
  const inputType = operand === "date" ? "date" : "text";
  if (value.type !== inputType) value.type = inputType;
  value.inputMode = { number: "decimal", count: "numeric" }[operand] ?? "text";
  name.placeholder = { events: "Event name", traits: "Trait name" }[list] ?? "Name";
  period.firstElementChild.hidden = groupOf() === "Date";
  period.querySelector("input").placeholder = groupOf() === "Date" ? "" : "any";
};

const adaptAll = () => document.querySelectorAll(".condition-row").forEach((row) => adapt(row, false));

/** Adds a copy of the spare row or group to a builder or a group. */
const addItem = (builder, selector) => {
  const list = builder.querySelector(".condition-rows");
  const item = list.querySelector(`:scope > ${selector}.spare`).cloneNode(true);
  item.classList.remove("spare");
  list.querySelector(":scope > .spare").before(item);
  const base = builder.querySelector("[name$='.source']").name.slice(0, -"source".length);
  for (const [index, it] of [...list.children].entries()) {
    it.ariaLabel = it.ariaLabel.replace(/\d+$/, index + 1);
    for (const control of it.querySelectorAll("[name]")) control.name = base + control.name.slice(base.length).replace(/^\d+/, index);
  }
  // A group is only useful with the other joint.
  const [outer, inner] = [builder, item].map((it) => it.querySelector(".condition-match select"));
  if (inner) inner.value = outer.value === "all" ? "any" : "all";
  part(item, "subject").focus();
};

document.addEventListener("input", ({ target }) => {
  const [row, removed] = [".condition-row", ".condition-remove"].map((it) => target.closest(it));
  removed?.parentElement.parentElement.nextElementSibling.firstElementChild.focus();
  if (!row) return;
  if (target.dataset.part === "subject") part(row, "name").value = part(row, "value").value = "";
  adapt(row, ["subject", "name"].includes(target.dataset.part));
});
document.addEventListener("focusin", ({ target }) => {
  if (target.dataset?.part !== "value") return;
  const examples = JSON.parse(suggestionOf(target.closest(".condition-row"))?.dataset.examples ?? "[]");
  document.getElementById("condition-values")?.replaceChildren(...examples.map((it) => new Option("", it)));
  target.setAttribute("list", "condition-values");
});
document.addEventListener("click", ({ target }) => {
  const button = target.closest(".condition-actions button");
  if (button) addItem(button.closest(".condition"), button.dataset.add);
});
// A patched select gets its value in a microtask.
document.addEventListener("shown", () => queueMicrotask(adaptAll));
document.addEventListener("reset", () => setTimeout(adaptAll));
adaptAll();
