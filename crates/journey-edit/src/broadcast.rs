//! Broadcasts: one message to one audience, sent once.
//!
//! A broadcast has no stored state of its own. It is a journey `broadcast/NAME` and a content with
//! the same id. This module writes these documents and reads them back.
//!
//! | Setting | In the journey |
//! |---|---|
//! | Audience | The `where` of the trigger |
//! | Time | A `schedule` trigger, or an `api` trigger for a launch |
//! | At most once | `reentry: { again: never }` |
//! | Excluded copies | The `skip_if` of the message |
//! | Spread | An `experiment` step that assigns each customer to a delayed batch |

mod audience;
mod goal;
mod message;
mod schedule;
mod steps;

use jiff::Timestamp;
use journey_content::CopyProblem;
use journey_types::limits::AUTHORED_ID_SIZE_BYTES_MAX;
use journey_types::{ChannelKind, JourneyId, TimeSpan};

pub use self::audience::Audience;
pub use self::goal::Goal;
pub use self::message::{copy_message, set_body, set_subject};
pub use self::schedule::{Schedule, zone_names};
pub use self::steps::N_BATCHES;
use crate::document::{append, document, replace};
use crate::error::EditError;
use crate::id::id_from_title;
use crate::value::Value;

/// The start of the id of every broadcast.
pub const PREFIX: &str = JourneyId::BROADCAST_PREFIX;
/// The purpose of a new broadcast. Unless a policy says otherwise, it needs an opt-in.
pub const DEFAULT_PURPOSE: &str = journey_model::MARKETING_PURPOSE;

/// Leaves room in an id for the prefix, and for a suffix such as `_12`.
const STEM_SIZE_BYTES_MAX: usize = AUTHORED_ID_SIZE_BYTES_MAX - PREFIX.len() - 8;
/// The keys of the journey that a broadcast determines, in the order in which they are written.
const KEYS: [&str; 8] = [
    "title",
    "workspace",
    "zone",
    "policy",
    "entry",
    "reentry",
    "goals",
    "steps",
];

/// The settings of a broadcast.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Broadcast {
    /// The id of the journey and of its content.
    pub id: String,
    /// The display name. Can be empty.
    pub title: String,
    /// The workspace of the recipients. Without it, the journey would reach every workspace.
    pub workspace: String,
    /// The purpose for which a recipient needs consent.
    pub purpose: String,
    /// The customers who enter.
    pub audience: Audience,
    /// The channels of the message, in order of preference.
    pub channels: Vec<String>,
    /// `None` for a broadcast that is launched when it is published.
    pub schedule: Option<Schedule>,
    /// The period over which the messages are spread. Zero sends them at once.
    pub spread: TimeSpan,
    /// The conversion goal.
    pub goal: Option<Goal>,
    /// A copy with one of these problems is not sent.
    pub excluded: Vec<CopyProblem>,
}

/// Returns the id of the broadcast with this name. The name can have the prefix already.
///
/// # Errors
/// If the name cannot be part of an id.
pub fn id_of(name: &str) -> Result<String, EditError> {
    let id = format!("{PREFIX}{}", name_of(name));
    match JourneyId::new(&id) {
        Ok(_) => Ok(id),
        Err(_) => Err(EditError::Invalid(format!(
            "`{name}` is not a valid broadcast name; use lower-case letters, digits and `_`, \
             such as `spring_sale`"
        ))),
    }
}

/// An id that resembles the title and is not taken.
pub fn unused_id(title: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let mut stem = id_from_title(title, |_| false);
    stem.truncate(STEM_SIZE_BYTES_MAX);
    let name = id_from_title(&stem, |name| is_taken(&format!("{PREFIX}{name}")));
    format!("{PREFIX}{name}")
}

/// The id without its prefix.
#[must_use]
pub fn name_of(id: &str) -> &str {
    id.trim_prefix(PREFIX)
}

/// The channels of a content document, in the order of their first variants.
#[must_use]
pub fn channels_of(content: &Value) -> Vec<String> {
    let mut channels = Vec::new();
    for variant in variants_of(content) {
        let channel = text_at(variant, "channel");
        if !channels.contains(&channel) {
            channels.push(channel);
        }
    }
    channels
}

/// Checks that no variant of a content document would be an empty message.
///
/// # Errors
/// The first missing subject or body.
pub fn check_message(content: &Value) -> Result<(), EditError> {
    for variant in variants_of(content) {
        let has = |key: &&str| !text_at(variant, key).trim().is_empty();
        let channel = text_at(variant, "channel");
        // Only an email can have these formats, whichever policy makes its channel one.
        let has_format = ["markdown", "mjml"]
            .iter()
            .any(|it| variant.get(it).is_some());
        let is_email = has_format || ChannelKind::stated_by(&channel) == Some(ChannelKind::Email);
        // A provider template, an image or an HTTP request can be the whole message.
        let needs_no_body = !is_email && ["template_id", "image"].iter().any(has);
        if needs_no_body || variant.get("request").is_some() {
            continue;
        }
        let missing = if is_email && !has(&"subject") {
            "subject"
        } else if !["markdown", "mjml", "html", "body"].iter().any(has) {
            "body"
        } else {
            continue;
        };
        let name = format!("{channel} {}", text_at(variant, "locale"));
        return Err(EditError::Invalid(format!(
            "The {} message has no {missing}.",
            name.trim_end()
        )));
    }
    Ok(())
}

impl Broadcast {
    /// A marketing email to all customers of a workspace, sent at once.
    #[must_use]
    pub fn new(id: &str, title: &str, workspace: &str) -> Self {
        Self {
            id: id.to_owned(),
            title: title.to_owned(),
            workspace: workspace.to_owned(),
            purpose: DEFAULT_PURPOSE.to_owned(),
            audience: Audience::default(),
            channels: vec!["email".to_owned()],
            schedule: None,
            spread: TimeSpan::ZERO,
            goal: None,
            excluded: Vec::new(),
        }
    }

    /// Reads a journey document. [`Self::describes`] says whether the result is complete.
    #[must_use]
    pub fn of(journey: &Value) -> Self {
        let first = |key: &str| journey.get(key).and_then(|list| list.items().first());
        let none = Value::Null;
        let (trigger, steps) = (first("entry"), journey.get("steps"));
        let (trigger, steps) = (trigger.unwrap_or(&none), steps.unwrap_or(&none));
        Self {
            id: text_at(journey, "journey"),
            title: text_at(journey, "title"),
            workspace: text_at(journey, "workspace"),
            purpose: text_at(journey.get("policy").unwrap_or(&none), "purpose"),
            audience: Audience::of(&text_at(trigger, "where")),
            channels: steps::channels(steps),
            schedule: Schedule::of(trigger, &text_at(journey, "zone")),
            spread: steps::spread(steps),
            goal: first("goals").map(Goal::of),
            excluded: steps::excluded(steps),
        }
    }

    /// Whether the journey does exactly what these settings say. It is false after an edit that the
    /// settings cannot express, such as another step.
    #[must_use]
    pub fn describes(&self, journey: &Value) -> bool {
        let is_bounded = !self.workspace.is_empty() && !self.purpose.is_empty();
        is_bounded && self.applied_to(journey.clone()) == *journey
    }

    /// The title, or else the name.
    #[must_use]
    pub fn display_name(&self) -> &str {
        match self.title.as_str() {
            "" => name_of(&self.id),
            title => title,
        }
    }

    /// The time after which the schedule enrolls no more customers.
    #[must_use]
    pub fn open_until(&self, published_at: Timestamp) -> Option<Timestamp> {
        Some(self.schedule.as_ref()?.open_until(published_at))
    }

    /// A copy for the customers who were sent this broadcast, and neither opened nor clicked it.
    #[must_use]
    pub fn resend(&self, id: &str) -> Self {
        Self {
            id: id.to_owned(),
            title: format!("{} (resend)", self.display_name()),
            audience: Audience::non_openers_of(&self.id),
            schedule: None,
            ..self.clone()
        }
    }

    /// Returns the text of the journey, followed by a copy of the content document `message`.
    ///
    /// # Errors
    /// If a value cannot be written as YAML.
    pub fn documents(&self, message: &Value) -> Result<String, EditError> {
        let mut content = Value::map([
            ("content", self.id.as_str().into()),
            ("workspace", self.workspace.as_str().into()),
        ]);
        copy_message(message, &mut content);
        let broadcast = Self {
            channels: channels_of(message),
            ..self.clone()
        };
        let journey = broadcast.applied_to(Value::map([("journey", self.id.as_str().into())]));
        append(&append("", &journey)?, &content)
    }

    /// Changes the journey in a text so that it has these settings, and the channels of its content.
    ///
    /// # Errors
    /// If the text lacks the journey or its content, or cannot be edited.
    pub fn write(&self, text: &str) -> Result<String, EditError> {
        let broadcast = Self {
            channels: channels_of(&document(text, "content", &self.id)?.value),
            ..self.clone()
        };
        let journey = broadcast.applied_to(document(text, "journey", &self.id)?.value);
        replace(text, "journey", &self.id, &journey)
    }

    fn applied_to(&self, mut journey: Value) -> Value {
        let text = |text: &str| (!text.is_empty()).then(|| Value::from(text));
        let mut policy = journey.get("policy").cloned().unwrap_or_default();
        policy.set("purpose", self.purpose.as_str().into());
        let mut trigger = match &self.schedule {
            Some(schedule) => schedule.trigger(),
            None => Value::map([("api", "enroll".into())]),
        };
        if let Some(condition) = text(&self.audience.expression()) {
            trigger.set("where", condition);
        }
        let values = [
            text(&self.title),
            text(&self.workspace),
            self.schedule.as_ref().and_then(|it| text(&it.zone)),
            Some(policy),
            Some(vec![trigger].into()),
            Some(Value::map([("again", "never".into())])),
            self.goal.as_ref().map(|goal| vec![goal.value()].into()),
            Some(steps::build(
                &self.id,
                &self.channels,
                self.spread,
                &self.excluded,
            )),
        ];
        for (idx, value) in values.into_iter().enumerate() {
            match value {
                Some(value) => journey.set_before(KEYS[idx], value, &KEYS[idx + 1..]),
                None => drop(journey.remove(KEYS[idx])),
            }
        }
        journey
    }
}

fn variants_of(content: &Value) -> &[Value] {
    content.get("variants").map_or(&[], Value::items)
}

fn text_at(map: &Value, key: &str) -> String {
    map.get(key).map(Value::scalar_text).unwrap_or_default()
}

#[cfg(test)]
mod tests;
