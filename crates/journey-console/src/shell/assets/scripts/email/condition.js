// The controls for the condition of a block, which is an `{% if %}` around it.

import { field, h, input, select } from "./controls.js";
import { setCondition } from "./edits.js";

const CUSTOM = "custom";
const OPERATORS = [["==", "is"], ["!=", "is not"], ["set", "has a value"], ["unset", "has no value"]];
const MEMBERSHIPS = [["in", "is a member"], ["not in", "is not a member"]];
/** Starts the value of a segment in the list of traits. */
const SEGMENT = "segment:";
const SEGMENT_RULE = /^"([^"\\]+)" (in|not in) customer\.segments$/;
const RULE = /^(customer\.traits(?:\.\w+|\[".*?"\])) \| default\(""\) \| string \| lower ([=!]=) ("(?:\\["\\]|[^"\\])*")$/;

/** Compares as text, so that a missing trait or a number never fails the message. A boolean prints as `True`. */
function expressionOf({ trait, operator, value, membership }) {
  if (trait.startsWith(SEGMENT)) return `${JSON.stringify(trait.slice(SEGMENT.length))} ${membership} customer.segments`;
  const [sign, text] = { set: ["!=", ""], unset: ["==", ""] }[operator] ?? [operator, value];
  return `${trait} | default("") | string | lower ${sign} ${JSON.stringify(text.toLowerCase())}`;
}

function ruleOf(expression) {
  const [, segment, membership] = SEGMENT_RULE.exec(expression) ?? [];
  if (segment) return { trait: SEGMENT + segment, operator: "==", value: "", membership };
  const [, trait, sign, quoted] = RULE.exec(expression) ?? [];
  if (!trait) return { trait: expression ? CUSTOM : "", operator: "==", value: "" };
  const value = JSON.parse(quoted);
  return { trait, operator: value ? sign : { "!=": "set", "==": "unset" }[sign], value };
}

export function conditionFields(store) {
  const current = store.selected.condition?.expression ?? "";
  const rule = ruleOf(current);
  const segments = store.settings.segments.map((it) => [SEGMENT + it, `Segment: ${it}`]);
  const controls = {
    membership: select(MEMBERSHIPS, rule.membership, update),
    trait: select([["", "Everyone"], ...segments, ...store.settings.traits, [CUSTOM, "Custom expression"]], rule.trait, update),
    operator: select(OPERATORS, rule.operator, update),
    value: input(rule.value, update),
    custom: input(current, update, { placeholder: "entry.properties.total > 100" }),
  };
  const fields = [
    field("Membership", controls.membership), field("Operator", controls.operator),
    field("Value", controls.value, "Letter case is ignored."), field("Expression", controls.custom),
  ];
  const problem = h("p.problem.bad", { role: "status" });

  function showFields() {
    const { trait, operator } = controls;
    const [isSegment, isRule] = [SEGMENT, "customer."].map((it) => trait.value.startsWith(it));
    [isSegment, isRule, isRule && operator.value.endsWith("="), trait.value === CUSTOM].forEach((isShown, idx) => { fields[idx].hidden = !isShown; });
  }

  function update() {
    const chosen = Object.fromEntries(Object.entries(controls).map(([name, it]) => [name, it.value]));
    if (chosen.trait !== CUSTOM) controls.custom.value = chosen.trait && expressionOf(chosen);
    const isValid = store.edit(setCondition(store.source, store.selected, controls.custom.value.trim()));
    problem.textContent = isValid ? "" : "This expression is incomplete, and is not saved.";
    showFields();
  }

  showFields();
  return [field("Show to", controls.trait), ...fields, problem];
}
