//! The kinds of steps, and the settings and ids that new steps start with.

use std::collections::BTreeSet;

use super::ports::{END, JOIN, NEXT, steps};
use crate::{Document, EditError, Value, id_from_title};

/// Each kind of step with its label and description, the most common first.
pub const STEP_KINDS: &[(&str, &str, &str)] = &[
    (
        "message",
        "Message",
        "Send an email, push notification or SMS.",
    ),
    ("delay", "Wait", "Wait for a duration or until a time."),
    (
        "wait_until",
        "Wait for event",
        "Wait for an event or a condition, up to a time limit.",
    ),
    (
        "split",
        "Branch",
        "Take the first branch whose condition is true.",
    ),
    (
        "experiment",
        "A/B test",
        "Assign customers to variants at random.",
    ),
    (
        "update",
        "Update customer",
        "Set traits or the lifecycle stage.",
    ),
    (
        "task",
        "Task",
        "Ask a person to do something, and wait for the result.",
    ),
    (
        "call",
        "Webhook or worker",
        "Call another system, and wait for the result.",
    ),
    (
        "emit",
        "Raise event",
        "Record an event that other journeys can react to.",
    ),
    ("ask", "Question", "Ask the customer for a missing trait."),
    (
        "decide",
        "Best option",
        "Learn which of several steps works best.",
    ),
    (
        "parallel",
        "Parallel",
        "Run several branches at the same time.",
    ),
    (
        "start_journey",
        "Start journey",
        "Enroll the customer in another journey.",
    ),
    (
        "signal_journey",
        "Signal journey",
        "Send an event to another running journey.",
    ),
    (
        "await_journey",
        "Wait for journey",
        "Wait until another journey has ended.",
    ),
];

/// Words that mean something else where a step id is expected.
const RESERVED_IDS: [&str; 5] = [END, JOIN, "keep", "restart", "exit"];

/// Hands out unused ids for steps and contents.
pub(super) struct Names {
    journey: String,
    steps: BTreeSet<String>,
    contents: BTreeSet<String>,
    pub(super) new_contents: Vec<String>,
}

impl Names {
    pub(super) fn new(journey: &Value, documents: Vec<Document>, taken: &BTreeSet<String>) -> Self {
        // The keys of `migrate.map` are steps of earlier versions.
        let earlier = journey.get("migrate").and_then(|it| it.get("map"));
        let steps = steps(journey)
            .iter()
            .chain(earlier.map_or(&[][..], Value::entries));
        let steps = steps.map(|(id, _)| id.as_str()).chain(RESERVED_IDS);
        let contents = documents.into_iter().filter(|it| it.kind == "content");
        let sent = super::contents_of(journey).into_iter().map(str::to_owned);
        Self {
            journey: journey
                .get("journey")
                .map(Value::scalar_text)
                .unwrap_or_default(),
            steps: steps.map(str::to_owned).collect(),
            contents: contents
                .map(|it| it.id)
                .chain(sent)
                .chain(taken.iter().cloned())
                .collect(),
            new_contents: Vec::new(),
        }
    }

    fn step(&mut self, stem: &str) -> String {
        let id = id_from_title(stem, |id| self.steps.contains(id));
        self.steps.insert(id.clone());
        id
    }

    /// An id that is unique to the step.
    fn qualified(&self, step: &str) -> String {
        let title = format!("{} {step}", self.journey);
        id_from_title(&title, |id| self.contents.contains(id))
    }

    fn content(&mut self, step: &str) -> Value {
        let id = self.qualified(step);
        self.contents.insert(id.clone());
        self.new_contents.push(id.clone());
        id.into()
    }
}

/// A new step that leads to `target`, followed by the steps that its branches start with.
pub(super) fn new_steps(
    kind: &str,
    target: &str,
    journey: &Value,
    names: &mut Names,
) -> Result<Vec<(String, Value)>, EditError> {
    let mut body = default_of(kind).ok_or_else(|| EditError::not_found("step type", kind))?;
    let id = names.step(match kind {
        "delay" => "wait",
        "wait_until" => "wait_for",
        "split" => "branch",
        "experiment" => "ab_test",
        "ask" => "question",
        _ => kind,
    });
    let mut branches = Vec::new();
    match kind {
        "message" | "ask" => body.set("content", names.content(&id)),
        "wait_until" if journey.get("key").is_some() => {
            body.items_mut()[0].set("match_key", false.into());
        }
        "decide" | "parallel" => {
            let (key, next) = match kind {
                "decide" => ("arms", target),
                _ => ("branches", JOIN),
            };
            for _ in 0..2 {
                branches.extend(new_steps("message", next, journey, names)?);
            }
            let ids = branches.iter().map(|(id, _)| id.as_str().into());
            body.set(key, Value::List(ids.collect()));
            if let Some(placement) = body.get_mut("placement") {
                *placement = names.qualified(&id).into();
            }
        }
        _ => {}
    }
    let step = Value::map([(kind, body), (NEXT, target.into())]);
    Ok([(id, step)].into_iter().chain(branches).collect())
}

/// The settings of a new step. Branches have no `next`, so they continue at that of the step.
/// The steps that refer to another journey are incomplete until the user chooses the journey.
fn default_of(kind: &str) -> Option<Value> {
    let texts = |text: &str| Value::List(vec![text.into()]);
    let one = |key, text: &str| Value::map([(key, text.into())]);
    let arm = || Value::map([("weight", 50.into())]);
    let (content, channels) = (("content", Value::Null), ("channels", texts("email")));
    let journey = ("journey", Value::from(""));
    Some(match kind {
        "message" => Value::map([content, channels]),
        "ask" => Value::map([("traits", texts("first_name")), content, channels]),
        "delay" => "1d".into(),
        "wait_until" => vec![one("event", "purchase"), one("after", "3d")].into(),
        "split" => vec![one("when", "has(customer.traits.email)")].into(),
        "experiment" => Value::map([("arms", Value::map([("a", arm()), ("b", arm())]))]),
        "update" => one("lifecycle", "'active'"),
        "task" => one("queue", "care"),
        "call" => one("worker", "default"),
        "emit" => one("event", "step_reached"),
        "decide" => Value::map([
            ("placement", Value::Null),
            ("arms", Value::Null),
            ("learn", "thompson".into()),
        ]),
        "parallel" => Value::map([("branches", Value::Null), (JOIN, "all".into())]),
        "start_journey" | "await_journey" => Value::map([journey]),
        "signal_journey" => Value::map([journey, ("event", "signal".into())]),
        _ => return None,
    })
}

/// The content of a new message step.
pub(super) fn placeholder_content(id: &str, journey: &Value) -> Value {
    let body =
        "Hello {{ customer.traits.first_name | default('there') }},\n\nWrite your message here.\n";
    let variant = Value::map([
        ("channel", "email".into()),
        ("subject", "New message".into()),
        ("markdown", body.into()),
    ]);
    let mut content = Value::map([("content", id.into())]);
    if let Some(workspace) = journey.get("workspace") {
        content.set("workspace", workspace.clone());
    }
    content.set("variants", vec![variant].into());
    content
}
