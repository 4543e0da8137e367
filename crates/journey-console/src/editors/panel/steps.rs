//! The controls that all steps share, and those of the kinds without a file of their own.
//!
//! Targets have no controls here, because the canvas edits them as edges.

use journey_edit::journey::{Gesture, kind_of};
use journey_edit::{Value, id_from_title};

use super::controls::field;
use super::form::{ACTION, Form};
use super::rows::{NAME, Rows, VALUE, add_button};
use super::trigger::{EVENT, event_match, other_journey, outcomes};
use super::values::named_values;
use super::{messages, request, times, values};
use crate::shell::fault::Fault;
use crate::shell::visit::Sent;
use crate::widgets::condition::Scope;

/// The action that adds a branch to a `parallel`, or an option to a `decide`.
const ADD_BRANCH: &str = "branch";
/// The kinds at which an instance never waits, so that a timeout has no effect.
const INSTANT_KINDS: [&str; 7] = [
    "split",
    "experiment",
    "update",
    "emit",
    "decide",
    "start_journey",
    "signal_journey",
];

pub(super) fn controls(step: &mut Form<'_>) {
    let kind = kind_of(&step.value).unwrap_or("");
    step.text(field("title", "Step name"));
    match kind {
        "delay" => times::delay(step),
        "update" => values::update(step),
        "split" => split(step),
        "wait_until" => wait_until(step),
        "message" => step.nested(kind, messages::message),
        "ask" => step.nested(kind, messages::ask),
        "experiment" => step.nested(kind, experiment),
        "decide" => step.nested(kind, decide),
        "parallel" => step.nested(kind, parallel),
        "call" => step.nested(kind, call),
        "task" => step.nested(kind, task),
        "emit" | "start_journey" | "signal_journey" | "await_journey" => {
            step.nested(kind, |form| coordination(form, kind));
        }
        _ => {}
    }
    step.cover(&["next"]);
    let keys = ["only_if", "timeout", "refused", "on_error"];
    step.more("Conditions and fallbacks", &keys, |step| {
        fallbacks(step, kind)
    });
}

/// A new fallback edge leads to the step's `next` until the user reconnects it.
fn fallbacks(step: &mut Form<'_>, kind: &str) {
    let next = step
        .value
        .get("next")
        .cloned()
        .unwrap_or_else(|| "end".into());
    step.condition(field("only_if", "Run this step only if"), Scope::Journey);
    if !INSTANT_KINDS.contains(&kind) {
        step.nested("timeout", |timeout| {
            let old = timeout.value.clone();
            timeout.cover(&["next"]);
            timeout.duration(field("after", "Timeout"));
            match (timeout.value.get("after"), timeout.value.get("next")) {
                _ if timeout.value == old => {}
                (None, _) => timeout.value = Value::Null,
                (Some(_), None) => timeout.write("next", Some(next.clone())),
                (Some(_), Some(_)) => {}
            }
        });
    }
    if matches!(kind, "message" | "ask") {
        let hint = "For customers without an address or consent, or over a frequency cap.";
        let refused = field("refused", "Separate path if not sent").hint(hint);
        step.toggle(refused.switch(), next.clone());
    }
    step.toggle(
        field("on_error", "Separate path if the step fails").switch(),
        next,
    );
}

fn split(step: &mut Form<'_>) {
    let rows = Rows::new("split", "Branch", [("when", "".into())]);
    step.list(&rows.required(), |branch| {
        branch.cover(&["next"]);
        branch.condition(field("when", "Condition").required(), Scope::Journey);
    });
}

fn wait_until(step: &mut Form<'_>) {
    const TYPES: [(&str, &str); 4] = [
        ("event", "An event"),
        ("when", "A condition"),
        ("after", "A time limit"),
        ("at", "A date in the customer's data"),
    ];
    const SINCE: [(&str, &str); 2] = [
        ("wait", "Since this wait began"),
        ("entry", "Since the customer entered"),
    ];
    const KEYS: [&str; 9] = [
        "event",
        "where",
        "match_key",
        "since",
        "when",
        "rising",
        "after",
        "window",
        "at",
    ];
    let rows = Rows::new("wait_until", "Branch", [("event", "".into())]);
    step.list(&rows.required(), |branch| {
        branch.cover(&["next"]);
        let (shown, chosen) = branch.select_variant("Wait for", &TYPES);
        match shown {
            "event" => {
                event_match(branch);
                branch.choice(field("since", "Count events"), &SINCE);
            }
            "when" => {
                branch.condition(field("when", "Condition").required(), Scope::Journey);
                branch.toggle(field("rising", "Only when it changes to true"), true.into());
            }
            "after" => {
                branch.duration(field("after", "Time limit").required());
                branch.window();
            }
            _ => branch.text(times::date_field("at")),
        }
        if let Some(key) = chosen {
            let value = if key == "after" { "3d" } else { "" };
            branch.switch_to(&Value::map([(key, value.into())]), &KEYS);
        }
    });
}

fn experiment(form: &mut Form<'_>) {
    let weighted = |weight: i64| Value::map([("weight", weight.into())]);
    let rows = Rows::named("arms", "Variant", "variant", weighted(50)).required();
    let weight = |arm: &mut Form<'_>, label: &str| {
        arm.cover(&["next"]);
        arm.number(field("weight", label).required());
    };
    form.entries(&rows, |row| {
        row.row(|row| {
            let id = |name: &str| Some(id_from_title(name, |id| id == "control").into());
            row.parsed(field(NAME, "Name").required(), id);
            row.nested(VALUE, |arm| weight(arm, "Weight"));
        });
    });
    let hint = "The variants are compared with this group.";
    let switch = field("has_control", "Control group").hint(hint);
    form.optional(switch, "control", weighted(10), |arm| {
        weight(arm, "Control weight")
    });
}

fn decide(form: &mut Form<'_>) {
    const METHODS: [(&str, &str); 3] = [
        ("none", "By fixed scores"),
        ("thompson", "Learn the best option overall"),
        ("linucb", "Learn the best option for each customer"),
    ];
    form.cover(&["arms", "else"]);
    form.choice(field("learn", "Method"), &METHODS);
    form.percentage(
        field("explore", "Exploration (%)").hint("The share of customers who get a random option."),
    );
    form.condition(field("guard", "Choose an option only if"), Scope::Journey);
    form.show(&add_button(ADD_BRANCH, "Add option"));
}

fn parallel(form: &mut Form<'_>) {
    const JOINS: [(&str, &str); 2] = [
        ("all", "When all branches have ended"),
        ("first", "When the first branch has ended"),
    ];
    form.cover(&["branches"]);
    form.choice(field("join", "Continue"), &JOINS);
    form.show(&add_button(ADD_BRANCH, "Add branch"));
}

pub(super) fn wants_branch(sent: &Sent) -> bool {
    sent.field(ACTION) == ADD_BRANCH
}

/// Adds a branch that starts with a wait, because a branch must name a step.
pub(super) fn add_branch(text: &str, journey: &str, id: &str) -> Result<String, Fault> {
    let mut value = journey_edit::document(text, "journey", journey)?.value;
    let mut append = |kind: &str, key: &str| {
        let step = value.get_mut("steps")?.get_mut(id)?;
        let next = step.get("next").cloned();
        let list = step.get_mut(kind)?.get_mut(key)?;
        let target = match kind {
            "parallel" => Some("join".into()),
            _ => next.filter(|next| !list.items().contains(next)),
        };
        let port = format!("{kind}.{}", list.items().len());
        *list = Value::List([list.items(), &[target.unwrap_or_else(|| "end".into())]].concat());
        Some(port)
    };
    let port = append("parallel", "branches").or_else(|| append("decide", "arms"));
    let gesture = Gesture::AddStep {
        from: Some(id.to_owned()),
        port: port.ok_or_else(|| Fault::bad_request("This step has no list of branches."))?,
        kind: "delay".to_owned(),
    };
    let text = journey_edit::replace(text, "journey", journey, &value)?;
    Ok(journey_edit::journey::apply(&text, journey, &gesture)?.text)
}

fn call(form: &mut Form<'_>) {
    const TYPES: [(&str, &str); 3] = [
        ("worker", "Worker"),
        ("webhook", "Webhook"),
        ("http", "HTTP request"),
    ];
    let (shown, chosen) = form.select_variant("Call type", &TYPES);
    let label = if shown == "worker" {
        "Worker queue"
    } else {
        "Connector"
    };
    form.text(field(shown, label).required());
    match shown {
        "http" => form.nested("request", request::controls),
        _ => named_values(form, "input", "Input"),
    }
    if let Some(key) = chosen {
        let mut new = Value::map([(key, form.text_of(shown).into())]);
        if key == "http" {
            new.set("request", request::new());
        }
        let dropped = if key == "http" { "input" } else { "request" };
        form.switch_to(&new, &[shown, dropped]);
    }
}

fn task(form: &mut Form<'_>) {
    form.text(
        field("queue", "Queue")
            .hint("The team that gets the task, such as care.")
            .required(),
    );
    form.duration(field("sla", "Due after"));
    form.text(field("escalate", "Escalation queue").hint("An overdue task moves to this queue."));
    named_values(form, "input", "Detail");
}

/// The steps that raise an event or work with another journey.
fn coordination(form: &mut Form<'_>, kind: &str) {
    if kind != "emit" {
        other_journey(form);
    }
    match kind {
        "start_journey" => named_values(form, "input", "Input"),
        "await_journey" => outcomes(form),
        _ => {
            form.text(EVENT);
            named_values(form, "properties", "Property");
        }
    }
}
