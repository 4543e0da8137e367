//! The controls for the settings of a journey, its goals and its exit rules.

use journey_edit::{Value, id_from_title};
use journey_model::SERVICE_PURPOSE;

use super::controls::{field, number};
use super::form::Form;
use super::rows::Rows;
use super::trigger::{self, event_match};
use crate::widgets::condition::Scope;

pub(super) fn controls(form: &mut Form<'_>) {
    form.cover(&trigger::KEYS);
    form.cover(&["journey", "start", "steps"]);
    form.text(field("title", "Journey name"));
    form.text(field("owner", "Owner").hint("The responsible team."));
    form.nested("policy", policy);
    if form.value.get("parallel_run").is_some() {
        let hint = "Ends the parallel run. Stop the old campaign and load its send log first.";
        form.nested("parallel_run", |run| {
            run.cover(&["live", "campaigns", "messages"]);
            // `false` is written, because an empty `parallel_run` would be removed.
            let is_live = run.value.get("live") == Some(&Value::Bool(true));
            if let Some(is_live) = run.checkbox(field("live", "Go live").hint(hint), is_live) {
                run.write("live", Some(Value::Bool(is_live)));
            }
        });
    }
    let zone = field("zone", "Time zone").hint("For customers whose time zone is unknown.");
    form.zone(zone, &[("UTC", "UTC")]);
    let hint =
        "Customers see this name on their privacy page. Without it, the journey is not listed.";
    form.text(field("public_title", "Public name").hint(hint));
    form.section(
        "Goals",
        "A goal is an event that counts as a conversion.",
        goals,
    );
    form.section(
        "Exit rules",
        "An exit rule ends the journey early, at any step.",
        exits,
    );
}

fn policy(form: &mut Form<'_>) {
    let topics = form.surroundings.suggestions.topics.iter();
    let mut purposes = vec![("", "Default")];
    purposes.extend(topics.map(|(id, label)| (id.as_str(), label.as_str())));
    purposes.push((SERVICE_PURPOSE, SERVICE_PURPOSE));
    let hint = "Decides which consent and frequency caps apply to the messages.";
    form.choice(field("purpose", "Purpose").hint(hint), &purposes);
    form.row(|form| {
        form.number(field("priority", "Priority").hint("0 to 100. Default: 50."));
        form.percentage(field("holdout", "Holdout (%)").hint("A control group that gets nothing."));
    });
}

fn goals(form: &mut Form<'_>) {
    let known = form.value.get("goals").map_or(&[][..], Value::items);
    let is_taken = |id: &str| known.iter().any(|it| it.get("id") == Some(&id.into()));
    let id = id_from_title("converted", is_taken);
    let rows = Rows::new("goals", "Goal", [("id", id.into()), ("event", "".into())]);
    form.list(&rows, |goal| {
        let id = |name: &str| Some(id_from_title(name, |id| id == "completed").into());
        goal.parsed(field("id", "Goal name").required(), id);
        event_match(goal);
        goal.duration(field("within", "Conversion window"));
        let starts = [
            ("entry", "At the entry"),
            ("message", "At the first message"),
        ];
        goal.choice(field("since", "Window starts"), &starts);
        let hint = "A number, or a property such as event.properties.total.";
        let value = |text: &str| number(text).or_else(|| Some(text.into()));
        goal.parsed(field("value", "Revenue").hint(hint), value);
        goal.toggle(field("exit", "End the journey at this goal"), true.into());
    });
}

fn exits(form: &mut Form<'_>) {
    const TYPES: [(&str, &str); 2] = [("event", "An event"), ("when", "A condition")];
    let rows = Rows::new("exit", "Exit rule", [("event", "".into())]);
    form.list(&rows, |rule| {
        let (shown, chosen) = rule.select_variant("Exit on", &TYPES);
        match shown {
            "event" => event_match(rule),
            _ => rule.condition(field("when", "Condition").required(), Scope::Customer),
        }
        rule.text(field("reason", "Reason").hint("Reports group exits by reason."));
        if let Some(key) = chosen {
            rule.switch_to(
                &Value::map([(key, "".into())]),
                &["event", "where", "match_key", "when"],
            );
        }
    });
}
