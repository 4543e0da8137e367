//! Builds the documents of one draft, and lists the errors that `check` finds in them.

use std::collections::BTreeMap;

use journey_edit::{Value, append, id_from_title, locate};
use journey_model::limits::LINE_SIZE_BYTES_MAX;
use journey_model::{Catalog, Severity, Source};
use serde::Serialize;
use serde_json::Value as Json;

use super::conditions::{is_set, text, untranslated};
use crate::error::MigrateError;
use crate::limits::{
    CONCURRENT_INSTANCES_MAX, ID_STEM_CHARS_MAX, NOTES_MAX, STEPS_MAX, TRANSLATED_SIZE_BYTES_MAX,
};
use crate::template::{Dialect, excerpt, translate};

/// The step that completes an instance.
pub(super) const END: &str = "end";

/// A translated campaign.
#[derive(Debug, Serialize)]
pub struct Campaign {
    /// The id of the journey.
    pub journey: String,
    /// The YAML documents of the journey and its messages.
    pub text: String,
    /// The errors that block publishing.
    pub problems: Vec<CampaignProblem>,
    /// Assumptions and differences that do not block publishing.
    pub notes: Vec<String>,
}

/// A part of a campaign that needs a person.
#[derive(Debug, Serialize)]
pub struct CampaignProblem {
    /// The step, message or setting.
    pub place: String,
    /// The cause and the fix.
    pub message: String,
}

/// The drafts of all campaigns, within one size limit.
#[derive(Default)]
pub(super) struct Drafts {
    pub(super) all: Vec<Draft>,
    size_bytes: usize,
}

impl Drafts {
    pub(super) fn push(&mut self, draft: Draft) -> Result<(), MigrateError> {
        self.size_bytes += draft.size_bytes;
        if self.size_bytes > TRANSLATED_SIZE_BYTES_MAX {
            return Err(MigrateError::LargeTranslation);
        }
        self.all.push(draft);
        Ok(())
    }
}

pub(super) struct Draft {
    id: String,
    dialect: Dialect,
    /// The journey without its steps.
    journey: Value,
    is_service: bool,
    /// Step ids by the ids of the tool.
    pub(super) ids: BTreeMap<String, String>,
    steps: Value,
    /// The campaign's id and name in the tool's send log.
    campaign: Value,
    /// The same for each action, by its id.
    log_names: BTreeMap<String, Value>,
    /// The entries of `log_names` that are messages, by step.
    messages: Value,
    contents: BTreeMap<String, Value>,
    notes: Vec<String>,
    /// The size of the messages and of the steps' conditions.
    size_bytes: usize,
}

impl Draft {
    /// `actions` has each step of the tool with its name.
    pub(super) fn new<'j>(
        id: &Json,
        title: &Json,
        dialect: Dialect,
        actions: impl ExactSizeIterator<Item = (&'j Json, &'j Json)>,
    ) -> Result<Self, MigrateError> {
        let (campaign, title) = (log_names([id, title]), excerpt(&text(title)));
        if actions.len() > STEPS_MAX {
            return Err(MigrateError::LargeCampaign(title));
        }
        // The tool's id tells apart campaigns whose titles are equal, long or not in Latin letters.
        let stem = id_from_title(&title, |_| false);
        let id = id_from_title(&format!("{stem:.ID_STEM_CHARS_MAX$} {}", text(id)), |_| {
            false
        });
        let mut draft = Self {
            journey: Value::map([("journey", id.as_str().into()), ("title", title.into())]),
            id,
            dialect,
            is_service: false,
            ids: BTreeMap::new(),
            steps: Value::Map(Vec::new()),
            campaign,
            log_names: BTreeMap::new(),
            messages: Value::Map(Vec::new()),
            contents: BTreeMap::new(),
            notes: Vec::new(),
            size_bytes: 0,
        };
        // Without a purpose, the journey would ignore unsubscribes.
        draft.set("policy", one("purpose", "marketing"));
        draft.note("this is a parallel run, which sends nothing until you set `parallel_run.live`");
        for (action, name) in actions {
            let names = log_names([&action["id"], &action["data"]["message"]["id"], name]);
            draft.log_names.insert(text(&action["id"]), names);
            let name = if is_set(name) { name } else { &action["type"] };
            draft.name_step(&action["id"], text(name).trim_end_matches("_action"));
        }
        Ok(draft)
    }

    pub(super) fn name_step(&mut self, foreign: &Json, title: &str) {
        let is_taken = |id: &str| id == END || id == "join" || self.ids.values().any(|it| it == id);
        let id = id_from_title(title, is_taken);
        self.ids.insert(text(foreign), id);
    }

    /// Sets the purpose from whether each message also reaches customers who have unsubscribed.
    pub(super) fn set_purpose(&mut self, are_transactional: &[bool]) {
        self.is_service = !are_transactional.is_empty() && !are_transactional.contains(&false);
        if self.is_service {
            self.set("policy", one("purpose", "service"));
            self.note("the messages are transactional, so the purpose is `service`, which ignores unsubscribes");
        } else {
            self.note("the purpose is `marketing`");
        }
    }

    /// Blocks a transactional message among marketing messages, because a journey has one purpose.
    pub(super) fn purpose_obstacle(&self, is_transactional: bool) -> Option<String> {
        let reason = "a transactional message among marketing; move it to a `service` journey";
        (is_transactional && !self.is_service).then(|| untranslated(reason))
    }

    /// Sets how often a customer can enter. Each triggering event starts an instance of its own.
    pub(super) fn set_reentry(&mut self, is_event: bool, min_gap: Option<String>) {
        let concurrent = is_event.then_some(CONCURRENT_INSTANCES_MAX);
        let reentry = with(Value::Map(Vec::new()), "concurrent", concurrent);
        let reentry = with(reentry, "min_gap", min_gap);
        if !reentry.entries().is_empty() {
            self.set("reentry", reentry);
        }
    }

    /// Sets a field of the journey.
    pub(super) fn set(&mut self, key: &str, value: impl Into<Value>) {
        self.journey.set(key, value.into());
    }

    pub(super) fn note(&mut self, note: &str) {
        let note = excerpt(note);
        if self.notes.len() < NOTES_MAX && !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    /// Notes each of these settings, separated by spaces, that the message has.
    pub(super) fn note_unused(&mut self, message: &Json, names: &str) {
        for name in names.split(' ').filter(|it| is_set(&message[it])) {
            self.note(&format!("the message setting `{name}` was left out"));
        }
    }

    /// The step for an id of the tool. `check` rejects the id of a step that the export lacks.
    pub(super) fn target(&self, foreign: &Json) -> Value {
        match self.ids.get(&text(foreign)) {
            _ if foreign.is_null() => END.into(),
            Some(id) => id.as_str().into(),
            None => id_from_title(&format!("missing {foreign}"), |_| false).into(),
        }
    }

    /// Adds a step, which is skipped unless `only_if` holds.
    pub(super) fn add(
        &mut self,
        id: &Json,
        step: Value,
        only_if: Option<String>,
        next: Option<&Value>,
    ) {
        self.size_bytes += only_if.as_ref().map_or(0, String::len);
        // `Drafts::push` rejects such a draft, so its further steps need no memory.
        if self.size_bytes > TRANSLATED_SIZE_BYTES_MAX {
            return;
        }
        let next = next.filter(|it| it.as_text() != Some(END)).cloned();
        let step = with(with(step, "only_if", only_if), "next", next);
        self.steps.set(&self.target(id).scalar_text(), step);
    }

    /// Adds a content with these templates, and returns the step that sends it.
    pub(super) fn message(
        &mut self,
        step: &Json,
        channel: &str,
        fields: &[(&str, String)],
    ) -> Result<Value, MigrateError> {
        let mut variant = one("channel", channel);
        for (name, source) in fields.iter().filter(|it| !it.1.is_empty()) {
            let translation = translate(source, self.dialect, *name == "html")?;
            self.size_bytes += translation.text.len();
            if self.size_bytes > TRANSLATED_SIZE_BYTES_MAX {
                return Err(MigrateError::LargeTranslation);
            }
            translation.notes.iter().for_each(|it| self.note(it));
            variant.set(name, translation.text.replace("\r\n", "\n").into());
        }
        let names = self.log_names.get(&text(step));
        if let Some(names) = names.filter(|it| !it.items().is_empty()) {
            let step = self.target(step).scalar_text();
            self.messages.set(&step, names.clone());
        }
        let title = format!("{} {}", self.id, self.target(step).scalar_text());
        let id = id_from_title(&title, |it| self.contents.contains_key(it));
        let content = one("content", id.as_str());
        let message = with(content.clone(), "channels", Some(vec![channel.into()]));
        let content = with(content, "variants", Some(vec![variant]));
        self.contents.insert(id, content);
        Ok(one("message", message))
    }

    pub(super) fn finish(mut self, workspace: Option<&str>) -> Result<Campaign, MigrateError> {
        let campaigns = Some(self.campaign).filter(|it| !it.items().is_empty());
        let run = with(one("live", Value::Bool(false)), "campaigns", campaigns);
        let messages = Some(self.messages).filter(|it| !it.entries().is_empty());
        (self.journey).set("parallel_run", with(run, "messages", messages));
        self.journey.set("steps", self.steps);
        let mut text = format!("# Note: {}\n", self.notes.join("\n# Note: "));
        let documents = [self.journey]
            .into_iter()
            .chain(self.contents.into_values());
        for (idx, mut document) in documents.enumerate() {
            if let Some(workspace) = workspace {
                document.set_before("workspace", workspace.into(), &["title", "variants"]);
            }
            text.push_str(if idx > 0 { "---\n" } else { "" });
            text.push_str(&append("", &document)?);
        }
        Ok(Campaign {
            journey: self.id,
            problems: problems(&text),
            text,
            notes: self.notes,
        })
    }
}

/// The ids and names that fit into `parallel_run`.
fn log_names<const N: usize>(names: [&Json; N]) -> Value {
    let names = names.into_iter().map(|it| text(it).trim().to_owned());
    let names = names.filter(|it| (1..=LINE_SIZE_BYTES_MAX).contains(&it.len()));
    names.map(Value::from).collect::<Vec<_>>().into()
}

fn problems(text: &str) -> Vec<CampaignProblem> {
    let source = Source {
        name: "draft".to_owned(),
        text: text.to_owned(),
    };
    let mut errors = journey_model::check(&[source], &Catalog::default()).diagnostics;
    errors.retain(|it| it.severity == Severity::Error);
    let positions: Vec<_> = errors.iter().map(|it| (it.line, it.column)).collect();
    let located = errors.into_iter().zip(locate(text, &positions));
    let problems = located.map(|(error, location)| {
        let place = location.map(|it| match &it.path[..] {
            [_, step, ..] if it.path[0] == "steps" => format!("step {step}"),
            [setting, ..] if it.kind == "journey" => setting.clone(),
            _ => format!("{} {}", it.kind, it.id),
        });
        CampaignProblem {
            place: place.unwrap_or_else(|| "draft".to_owned()),
            message: error.message,
        }
    });
    problems.collect()
}

/// A map with one entry.
pub(super) fn one(key: &str, value: impl Into<Value>) -> Value {
    Value::map([(key, value.into())])
}

/// The map with another entry, if there is a value.
pub(super) fn with(mut map: Value, key: &str, value: Option<impl Into<Value>>) -> Value {
    if let Some(value) = value {
        map.set(key, value.into());
    }
    map
}

/// A trigger, exit rule, goal or wait for an event.
pub(super) fn on_event(name: &str, filter: Option<String>) -> Value {
    with(one("event", name), "where", filter)
}

/// A step that continues at the target of the first condition that holds.
pub(super) fn split(conditions: Vec<String>, targets: &[Value]) -> Value {
    let branch = |(idx, when)| {
        with(
            one("when", when),
            "next",
            targets.get::<usize>(idx).cloned(),
        )
    };
    let branches = conditions.into_iter().enumerate().map(branch);
    one("split", branches.collect::<Vec<_>>())
}

/// A step that fails `check`, and keeps the paths to the following steps.
pub(super) fn placeholder(reason: &str, targets: &[Value]) -> Value {
    let step = split(vec![untranslated(reason); targets.len().max(1)], targets);
    with(step, "title", Some("Not translated"))
}

/// The time zone and the weekdays in which a delay can end.
pub(super) fn window(zone: &str, days: impl Iterator<Item = String>) -> Value {
    let is_own = ["", "profile", "customer_time_zone"].contains(&zone);
    let days = days.filter(|it| !it.is_empty());
    let days = days.map(|it| format!("{it:.3}").to_lowercase().into());
    let days = Some(days.collect::<Vec<Value>>()).filter(|it| !it.is_empty());
    with(
        one("zone", if is_own { "customer" } else { zone }),
        "days",
        days,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_drafts_share_one_size_limit() {
        let half_of_the_limit = || {
            let (id, actions) = (Json::from(1), std::iter::empty());
            let mut draft = Draft::new(&id, &id, Dialect::Liquid, actions).unwrap();
            let condition = "x".repeat(TRANSLATED_SIZE_BYTES_MAX / 2);
            draft.add(&id, one("delay", "1d"), Some(condition), None);
            draft
        };
        let mut drafts = Drafts::default();
        drafts.push(half_of_the_limit()).unwrap();
        drafts.push(half_of_the_limit()).unwrap();
        let third = drafts.push(half_of_the_limit());
        assert!(matches!(third, Err(MigrateError::LargeTranslation)));
    }
}
