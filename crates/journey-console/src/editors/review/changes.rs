//! The differences between two versions of a document, in words. Changes that have no wording of
//! their own are listed field by field.

use journey_edit::Value;
use maud::{Html, html};
use similar::{ChangeTag, TextDiff};

use crate::shell::limits::DIFF_TIME_MAX;
use crate::widgets::condition::describe;
use crate::widgets::graph::{Diagram, Step, Subjects, duration_words};

/// Maximum length of a value that is shown in full. A longer one is collapsed.
const INLINE_CHARS_MAX: usize = 200;

/// One difference. An empty side means that the subject was added or removed.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Change {
    pub(super) subject: String,
    pub(super) before: String,
    pub(super) after: String,
}

/// The changes from `old` to `new`. `old` is null for a new document.
pub(super) fn between(kind: &str, old: &Value, new: &Value, subjects: &Subjects) -> Vec<Change> {
    let mut found = Changes::default();
    let described: &[&str] = match kind {
        "journey" => {
            found.journey(old, new, subjects);
            &[
                "entry", "goals", "exit", "steps", "start", "migrate", "tests",
            ]
        }
        "content" => {
            found.variants(field(old, "variants"), field(new, "variants"));
            &["variants"]
        }
        _ => &[],
    };
    for key in keys(old, new) {
        if !described.contains(&key) && (key != kind || kind == "context") {
            found.fields(&label(key), key, field(old, key), field(new, key));
        }
    }
    found.0
}

#[derive(Default)]
struct Changes(Vec<Change>);

impl Changes {
    fn push(&mut self, subject: &str, before: String, after: String) {
        if before != after {
            let subject = subject.to_owned();
            self.0.push(Change {
                subject,
                before,
                after,
            });
        }
    }

    fn journey(&mut self, old: &Value, new: &Value, subjects: &Subjects) {
        let [before, after] = [old, new].map(|it| Diagram::of(it, subjects));
        let rules = |key| [old, new].map(|it| field(it, key));
        self.rules(
            "Trigger",
            [&before.triggers, &after.triggers],
            rules("entry"),
        );
        let [old_steps, new_steps] = rules("steps");
        for step in &after.steps {
            let Some(earlier) = before.step(&step.id) else {
                self.push("Step", String::new(), summary(step));
                continue;
            };
            self.push("Step", summary(earlier), summary(step));
            // The summary has the duration of a plain wait, and the paths have the targets.
            let [was, is] = [old_steps, new_steps].map(|it| settings(field(it, &step.id)));
            self.fields(&format!("“{}”", step.name), "", &was, &is);
        }
        for step in before
            .steps
            .iter()
            .filter(|it| after.step(&it.id).is_none())
        {
            self.push("Step", summary(step), String::new());
        }
        for edge in &after.edges {
            let mut earlier = before.edges.iter();
            let earlier = earlier.find(|it| it.from == edge.from && it.port == edge.port);
            let is_new = earlier.is_none() && !edge.is_fallback && !edge.label.is_empty();
            let is_moved = earlier.is_some_and(|it| it.to != edge.to) && *old != Value::Null;
            if is_new || is_moved {
                let target = earlier.map(|it| before.target_of(it)).unwrap_or_default();
                let from = edge.from.as_ref().map(|step| after.name_of(step));
                let subject = match (from, edge.label.as_str()) {
                    (None, _) => "First step".to_owned(),
                    (Some(step), "") => format!("Step after “{step}”"),
                    (Some(step), path) => format!("Step after “{step}” ({path})"),
                };
                self.push(&subject, target, after.target_of(edge));
            }
        }
        self.rules("Goal", [&before.goals, &after.goals], rules("goals"));
        self.rules("Exit rule", [&before.exits, &after.exits], rules("exit"));
        let [old_tests, new_tests] = rules("tests");
        if old_tests != new_tests {
            let names = |tests: &Value| {
                let names = tests
                    .items()
                    .iter()
                    .map(|it| field(it, "name").scalar_text());
                names.collect::<Vec<_>>().join("; ")
            };
            let (before, after) = (names(old_tests), names(new_tests));
            let edited = if before == after { " (edited)" } else { "" };
            self.push("Tests", before, after + edited);
        }
    }

    /// Compares rules by their descriptions, and by their fields where the descriptions are equal.
    fn rules(
        &mut self,
        subject: &str,
        [before, after]: [&Vec<String>; 2],
        [old, new]: [&Value; 2],
    ) {
        for idx in 0..before.len().max(after.len()) {
            let [was, is] = [before, after].map(|it| it.get(idx).cloned().unwrap_or_default());
            if was == is {
                let subject = format!("{subject} “{is}”");
                self.fields(&subject, "", item(old, idx), item(new, idx));
            }
            self.push(subject, was, is);
        }
    }

    fn variants(&mut self, old: &Value, new: &Value) {
        const KEYS: [&str; 4] = ["channel", "locale", "tone", "stage"];
        let name = |variant: &Value| {
            let parts = KEYS.map(|key| field(variant, key).scalar_text());
            let parts: Vec<_> = parts.into_iter().filter(|it| !it.is_empty()).collect();
            label(&parts.join(", "))
        };
        let mut names: Vec<String> = Vec::new();
        for name in new.items().iter().chain(old.items()).map(name) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        for wanted in names {
            let [was, is] = [old, new].map(|all| {
                let found = all.items().iter().find(|it| name(it) == wanted);
                let mut variant = found.cloned().unwrap_or_default();
                KEYS.iter().for_each(|key| drop(variant.remove(key)));
                variant
            });
            self.fields(&wanted, "", &was, &is);
        }
    }

    /// Compares two values of `key` down to their scalars.
    fn fields(&mut self, subject: &str, key: &str, old: &Value, new: &Value) {
        let has_maps = |it: &Value| it.items().iter().any(|it| !it.entries().is_empty());
        let is_scalar = |it: &Value| !it.scalar_text().is_empty();
        if is_scalar(old) || is_scalar(new) {
            self.push(subject, words(key, old), words(key, new));
        } else if has_maps(old) || has_maps(new) {
            for idx in 0..old.items().len().max(new.items().len()) {
                let subject = format!("{subject} {}", idx + 1);
                self.fields(&subject, key, item(old, idx), item(new, idx));
            }
        } else if old.entries().is_empty() && new.entries().is_empty() {
            self.push(subject, words(key, old), words(key, new));
        } else {
            for key in keys(old, new) {
                let subject = format!("{subject} › {}", label(key));
                self.fields(&subject, key, field(old, key), field(new, key));
            }
        }
    }
}

fn summary(step: &Step) -> String {
    let kind = match step.kind {
        "message" | "ask" => format!("{}: ", step.kind_label),
        _ => String::new(),
    };
    match step.detail.as_str() {
        "" => format!("{kind}{}", step.title),
        detail => format!("{kind}{} ({detail})", step.title),
    }
}

/// A step without the fields that its summary and its paths describe in full.
fn settings(step: &Value) -> Value {
    fn without_targets(value: &Value) -> Value {
        let is_target = |key: &str| ["next", "else"].contains(&key);
        let entries = value.entries().iter().filter(|(key, _)| !is_target(key));
        let entries: Vec<_> = entries
            .map(|(key, it)| (key.clone(), without_targets(it)))
            .collect();
        if let Value::List(items) = value {
            Value::List(items.iter().map(without_targets).collect())
        } else if matches!(value, Value::Map(_)) {
            Value::Map(entries)
        } else {
            value.clone()
        }
    }
    let mut step = without_targets(step);
    step.remove("title");
    step.remove("only_if");
    if field(&step, "delay").entries().is_empty() {
        step.remove("delay");
    }
    step
}

fn field<'v>(value: &'v Value, key: &str) -> &'v Value {
    value.get(key).unwrap_or(&NULL)
}

fn item(list: &Value, idx: usize) -> &Value {
    list.items().get(idx).unwrap_or(&NULL)
}

static NULL: Value = Value::Null;

/// The keys of both maps, those of `new` first.
fn keys<'v>(old: &'v Value, new: &'v Value) -> Vec<&'v str> {
    let removed = old.entries().iter().filter(|it| new.get(&it.0).is_none());
    let all = new.entries().iter().chain(removed);
    all.map(|(key, _)| key.as_str()).collect()
}

fn label(key: &str) -> String {
    let known = match key {
        "title" => "Title",
        "when" | "where" => "Condition",
        "split" | "wait_until" => "Path",
        "reentry" => "Re-entry",
        "policy" => "Sending rules",
        "zone" => "Time zone",
        "markdown" | "body" => "Text",
        "for" => "Duration",
        "html" => "HTML",
        "mjml" => "MJML",
        "sms" => "SMS",
        _ => return crate::editors::drafts::kind_name(key),
    };
    known.to_owned()
}

fn words(key: &str, value: &Value) -> String {
    let items = value.items().iter().map(|it| words(key, it));
    let entries = value.entries().iter();
    let entries = entries.map(|(key, it)| format!("{}: {}", label(key), words(key, it)));
    let parts: Vec<String> = items.chain(entries).collect();
    let text = value.scalar_text();
    match key {
        "suppress_on" if *value == Value::List(Vec::new()) => "none".to_owned(),
        _ if text.is_empty() => parts.join(", "),
        "when" | "where" => describe(&text),
        "after" | "for" | "within" | "min_gap" | "max_age" | "sla" => duration_words(&text),
        _ => text,
    }
}

/// The changes as a list.
pub(super) fn list(changes: &[Change]) -> Html {
    html! { ul.changes { @for Change { subject, before, after } in changes { li {
        @if before.is_empty() { span.tag.good { "Added" } }
        @else if after.is_empty() { span.tag.bad { "Removed" } }
        @else { span.tag.warn { "Changed" } }
        div {
            strong { (subject) ":" } " "
            @if before.chars().count().max(after.chars().count()) > INLINE_CHARS_MAX {
                details { summary { "Show the text" } p.text { (word_diff(before, after)) } }
            } @else if before.is_empty() || after.is_empty() {
                span.text { (before) (after) }
            } @else {
                span.text { span.quiet { "from " } del { (before) } span.quiet { " to " } ins { (after) } }
            }
        }
    } } } }
}

fn word_diff(before: &str, after: &str) -> Html {
    let mut config = TextDiff::configure();
    let diff = config.timeout(DIFF_TIME_MAX).diff_words(before, after);
    let mut runs: Vec<(ChangeTag, String)> = Vec::new();
    for change in diff.iter_all_changes() {
        match runs.last_mut().filter(|(tag, _)| *tag == change.tag()) {
            Some((_, text)) => text.push_str(change.value()),
            None => runs.push((change.tag(), change.value().to_owned())),
        }
    }
    html! { @for (tag, text) in runs { @match tag {
        ChangeTag::Equal => (text),
        ChangeTag::Delete => del { (text) },
        ChangeTag::Insert => ins { (text) },
    } } }
}
