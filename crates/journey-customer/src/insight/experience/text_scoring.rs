//! Sends customers' texts to the scorer, and turns its results into signals.
//!
//! A scoring call is an ordinary call effect. Like a transactional message, it takes an instance
//! number but starts no instance, so that a merge or a split moves it with its author.

use std::collections::BTreeMap;

use journey_model::{SENTIMENT, TEXT_SCORED, customer_text};
use journey_types::{
    CustomerEvent, Destination, EventName, SourceName, TimeSpan, Timestamp, Value,
};

use super::fact::CareFact;
use super::signals::{Signal, TEXT_EMOTION, number, sentiment};
use super::{Emotion, UnscoredReason};
use crate::kernel::Turn;
use crate::profile::IngestMode;

/// Texts of one customer that can wait for the scorer: a long chat, in at most 64 KB of state.
const WAITING_TEXTS_MAX: usize = 32;

/// How long a text waits for the scorer. A later reaction would not help the customer.
const SCORING_DEADLINE: TimeSpan = TimeSpan::from_hours(24);

/// The start of a text that the scorer gets: as much as the word list reads.
const TEXT_SIZE_BYTES_MAX: usize = 2_000;

/// The longest `language`, `journey` and `model` that are kept. Real names are much shorter.
const LABEL_SIZE_BYTES_MAX: usize = 128;

/// The source of the signals that a scorer produces.
const SCORER_SOURCE: &str = "journeyd.scorer";

/// A text is frustrated from this `frustration` on.
const FRUSTRATED_FROM: f64 = 0.5;

/// Without a `frustration`, a text is frustrated below this `sentiment`.
const FRUSTRATED_BELOW: f64 = -0.5;

/// The effort that a `frustration` of 1 adds. Even the least frustrated text is then notable.
const EFFORT_OF_FRUSTRATION: f64 = 0.6;

/// The valid result of a scorer.
struct Score {
    sentiment: f64,
    frustration: Option<f64>,
    confidence: Option<f64>,
    model: Option<String>,
}

impl Score {
    /// `None` if the scorer cannot score the text. An error never quotes the result.
    fn read(result: &Value) -> Result<Option<Self>, String> {
        let fields = match result {
            Value::Null => return Ok(None),
            Value::Map(fields) if fields.is_empty() => return Ok(None),
            Value::Map(fields) => fields,
            Value::Bool(_)
            | Value::Int(_)
            | Value::Double(_)
            | Value::Text(_)
            | Value::Time(_)
            | Value::List(_) => return Err("the result must be an object".to_owned()),
        };
        let optional = |name: &str, min: f64| {
            let value = fields.get(name).filter(|it| **it != Value::Null);
            let read = |value: &Value| {
                let level = number(value).filter(|it| (min..=1.0).contains(it));
                level.ok_or_else(|| format!("`{name}` must be a number from {min} to 1"))
            };
            value.map(read).transpose()
        };
        Ok(Some(Self {
            sentiment: optional(SENTIMENT, -1.0)?.ok_or("`sentiment` is missing")?,
            frustration: optional("frustration", 0.0)?,
            confidence: optional("confidence", 0.0)?,
            model: label(fields, "model").map(str::to_owned),
        }))
    }

    fn is_frustrated(&self) -> bool {
        self.frustration
            .map_or(self.sentiment < FRUSTRATED_BELOW, |it| {
                it >= FRUSTRATED_FROM
            })
    }

    fn emotion(&self) -> Emotion {
        let [valence, trust, effort, urgency] = TEXT_EMOTION.map(|it| it * self.sentiment);
        let frustration = self.frustration.filter(|_| self.is_frustrated());
        let effort = frustration.map_or(effort, |it| it * EFFORT_OF_FRUSTRATION);
        let confidence = self.confidence.unwrap_or(1.0);
        Emotion::of([valence, trust, effort, urgency].map(|it| it * confidence))
    }

    /// The properties of `text_scored`.
    fn properties(&self, event: &EventName) -> BTreeMap<String, Value> {
        let properties = [
            ("event", Some(Value::text(event.as_str()))),
            (SENTIMENT, Some(Value::Double(self.sentiment))),
            ("frustrated", Some(Value::Bool(self.is_frustrated()))),
            ("frustration", self.frustration.map(Value::Double)),
            ("confidence", self.confidence.map(Value::Double)),
            ("model", self.model.clone().map(Value::Text)),
        ];
        present(properties)
    }
}

/// The event of a text, as far as the input of its call describes it.
pub(crate) struct Origin<'r> {
    pub(crate) event: Option<EventName>,
    pub(crate) journey: Option<&'r str>,
    pub(crate) occurred_at: Timestamp,
}

impl Turn<'_> {
    /// Queues the text of an event that has no valid `sentiment`, or counts it as unscored.
    pub(super) fn submit_text(&mut self, event: &CustomerEvent, mode: IngestMode) {
        let scorer = self.context.catalog.policies.care.scorer.as_ref();
        let is_covered = scorer.is_none_or(|it| it.covers(&event.name));
        let Some(text) = customer_text(event).filter(|_| is_covered && sentiment(event).is_none())
        else {
            return;
        };
        let has_room = self.n_texts_being_scored() < WAITING_TEXTS_MAX;
        let reason = match scorer {
            None => UnscoredReason::NoScorer,
            Some(_) if mode == IngestMode::History => UnscoredReason::Imported,
            Some(_) if !has_room => UnscoredReason::BacklogFull,
            Some(scorer) => return self.queue_text(event, text, &scorer.destination),
        };
        self.record(CareFact::TextUnscored {
            occurred_at: event.occurred_at.min(self.stamp),
            reason,
            detail: String::new(),
        });
    }

    fn queue_text(&mut self, event: &CustomerEvent, text: &str, scorer: &Destination) {
        let (instance, occurred_at) = (self.state.next_instance, event.occurred_at.min(self.stamp));
        let text = text.trim();
        let text = &text[..text.floor_char_boundary(TEXT_SIZE_BYTES_MAX)];
        let property = |name| label(&event.properties, name).map(Value::text);
        let input = [
            ("text", Some(Value::text(text))),
            ("language", property("language")),
            ("event", Some(Value::text(event.name.as_str()))),
            ("occurred_at", Some(Value::Text(occurred_at.to_string()))),
            ("journey", property("journey")),
        ];
        self.request_text_score(scorer, present(input), self.stamp.plus(SCORING_DEADLINE));
        self.record(CareFact::TextQueued {
            instance,
            occurred_at,
        });
    }

    /// Applies the result of a scoring call that has just left the outbox.
    pub(crate) fn apply_score(&mut self, origin: Origin<'_>, result: &Value) {
        let score = match Score::read(result) {
            Ok(Some(score)) => score,
            Ok(None) => return self.record_unscored(&origin, UnscoredReason::Declined, ""),
            Err(defect) => {
                return self.record_unscored(&origin, UnscoredReason::InvalidResult, &defect);
            }
        };

        let (Some(event), occurred_at) = (origin.event, origin.occurred_at) else {
            return;
        };
        self.record(CareFact::TextScored { occurred_at });
        if !self.uses_care() {
            // The policy was removed while the text waited.
            return;
        }
        let source = SourceName::new(SCORER_SOURCE).expect("a short text");
        // A declared signal replaces the built-in one.
        let mut declared = self.context.catalog.policies.care.signals.iter();
        if !declared.any(|it| it.event == event || it.event.as_str() == TEXT_SCORED) {
            let signal = Signal {
                name: event.to_string(),
                source: &source,
                confidence: score.confidence.unwrap_or(1.0),
            };
            let change = score.emotion().decayed(self.stamp.since(occurred_at));
            self.add_emotion(signal, change, IngestMode::Live);
        }
        let raised = self.raise_internal(TEXT_SCORED, score.properties(&event));
        // The queue is full only in a turn that is already running away. The score still counts.
        drop(raised);
        if score.is_frustrated() {
            self.record_frustrated_text(&event, origin.journey, occurred_at, &source);
        }
    }

    /// Records why a scoring call that has just left the outbox produced no score.
    pub(crate) fn record_unscored(
        &mut self,
        origin: &Origin<'_>,
        reason: UnscoredReason,
        detail: &str,
    ) {
        self.record(CareFact::TextUnscored {
            occurred_at: origin.occurred_at,
            reason,
            detail: detail.to_owned(),
        });
    }
}

/// A field that holds a short name.
fn label<'f>(fields: &'f BTreeMap<String, Value>, name: &str) -> Option<&'f str> {
    let text = fields.get(name)?.as_text()?.trim();
    (1..=LABEL_SIZE_BYTES_MAX)
        .contains(&text.len())
        .then_some(text)
}

fn present<const N: usize>(fields: [(&str, Option<Value>); N]) -> BTreeMap<String, Value> {
    let fields = fields.into_iter();
    fields
        .filter_map(|(name, value)| Some((name.to_owned(), value?)))
        .collect()
}
