//! Explains a customer's enrollment, messages, waits and next steps in sentences, based on recorded
//! facts.
//!
//! ```text
//!   state, timeline, catalog ──► one explanation per journey ──► sentences in reading order
//! ```

mod contacts;
mod entries;
pub mod messages;
mod waits;

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_customer::journeys::{Ending, Instance};
use journey_customer::kernel::{CustomerState, describe_reason};
use journey_customer::reporting::TimelineItem;
use journey_model::{Catalog, DocumentKind, Plan};
use journey_node::error::ServerError;
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_types::{JourneyId, Timestamp};
use journey_wire::timestamp_to_wire;

use super::timeline;
use crate::requests::{no_journey, selects};

/// The inputs of an explanation.
struct ExplainInput<'a> {
    state: &'a CustomerState,
    items: &'a [TimelineItem],
    catalog: &'a Catalog,
    journey: &'a JourneyId,
    /// The version that enrolls new customers.
    newest: &'a Plan,
    learned: &'a journey_customer::insight::Learned,
    now: Timestamp,
}

/// Explains one journey, or all journeys relevant to the customer.
pub fn answer(
    remembered: &Remembered,
    catalog: &Catalog,
    learned: &journey_customer::insight::Learned,
    journey: &str,
    now: Timestamp,
) -> Result<wire::ExplainCustomerResponse, ServerError> {
    let state = remembered.state.as_ref();
    let items = remembered.timeline_items();
    let sent = state.contact.messages.values().map(|it| &it.journey);
    let is_asked = |id: &JourneyId| journey.is_empty() || selects(journey, id);
    let sent = sent.filter(|id| id.is_transactional() && is_asked(id));
    let sent: BTreeSet<&JourneyId> = sent.collect();
    let journeys = if journey.is_empty() {
        relevant(state, &items, catalog)
    } else if !sent.is_empty() {
        Vec::new()
    } else {
        let id = JourneyId::new(journey).ok();
        let workspace = Some(&state.key.workspace);
        let id = id.filter(|id| {
            let is_open = catalog
                .owners
                .serves(DocumentKind::Journey, id.as_str(), workspace);
            is_open && catalog.newest_plan(id).is_some()
        });
        vec![id.ok_or_else(|| no_journey(journey))?]
    };
    let explained = journeys.iter();
    let explained = explained.filter_map(|journey| {
        let explained = ExplainInput {
            state,
            items: &items,
            catalog,
            journey,
            newest: catalog.newest_plan(journey)?,
            learned,
            now,
        };
        Some(explained.to_wire())
    });
    let view = messages::MessageView {
        state,
        catalog,
        now,
    };
    let sent = sent.into_iter().map(|id| messages::transactional(view, id));
    Ok(wire::ExplainCustomerResponse {
        journeys: explained.chain(sent).collect(),
        contacts: if journey.is_empty() {
            contacts::sentences(state, &items)
        } else {
            Vec::new()
        },
        global_holdout: super::global_holdout::status(state, catalog),
        complete_since: Some(timestamp_to_wire(remembered.complete_since())),
    })
}

/// The published journeys that the customer is in, was in, or triggered without entering.
fn relevant(state: &CustomerState, items: &[TimelineItem], catalog: &Catalog) -> Vec<JourneyId> {
    let known = state.journeys.memories.keys().cloned();
    let told = items.iter();
    let told = told.filter_map(|item| JourneyId::new(&item.journey).ok());
    let all: BTreeSet<JourneyId> = known.chain(told).collect();
    let is_published = |journey: &JourneyId| catalog.newest_plan(journey).is_some();
    all.into_iter().filter(is_published).collect()
}

impl ExplainInput<'_> {
    fn to_wire(&self) -> wire::JourneyExplanation {
        let instances: Vec<_> = self.running().collect();
        let mut sentences = Vec::new();
        if instances.is_empty() {
            sentences.push(self.explain_absence());
            sentences.extend(entries::sentences(self));
        }
        for instance in &instances {
            sentences.extend(waits::sentences(self, instance));
        }
        let messages = messages::list(self);
        let sentence = |it| sentence_of(it).or_else(|| messages::failure_sentence(it, &messages));
        sentences.extend(self.entries().filter_map(sentence));
        sentences.extend(messages.iter().map(messages::sentence));
        sentences.extend(messages::digest_sentences(self));
        wire::JourneyExplanation {
            journey: self.journey.to_string(),
            title: self.newest.title.clone().unwrap_or_default(),
            state: match instances.as_slice() {
                [] if self.was_enrolled() => "ended",
                [] => "not_entered",
                all if all.iter().all(|it| it.held_out) => "held_out",
                all if all.iter().all(|it| it.parked.is_some()) => "parked",
                _ => "inside",
            }
            .to_owned(),
            sentences,
            entries: self.entries().map(timeline::to_wire).collect(),
            messages,
        }
    }

    fn running(&self) -> impl Iterator<Item = &Instance> {
        let instances = self.state.instances.values().map(Arc::as_ref);
        instances.filter(|instance| instance.journey == *self.journey)
    }

    /// The timeline entries of this journey, oldest first.
    fn entries(&self) -> impl Iterator<Item = &TimelineItem> {
        let items = self.items.iter();
        items.filter(|item| item.journey == self.journey.as_str())
    }

    fn was_enrolled(&self) -> bool {
        let memory = self.state.journeys.memories.get(self.journey);
        memory.is_some_and(|memory| memory.newest.is_some())
    }

    /// Explains why the customer has no running instance.
    fn explain_absence(&self) -> String {
        let memory = self.state.journeys.memories.get(self.journey);
        let ended = self.entries().filter(|it| it.kind == "ended").last();
        let when = ended.map_or_else(String::new, |it| format!(" on {}", instant(it.stamp)));
        match memory.filter(|memory| memory.newest.is_some()) {
            None => "Has never entered.".to_owned(),
            Some(memory) if memory.newest.is_some_and(|(_, state)| state == "held_out") => {
                format!(
                    "Was held out{when}: the customer is in the control group, so the journey took no steps."
                )
            }
            Some(memory) => match Ending::from_outcome(&memory.outcome) {
                Ending::Exited(reason) => format!("Entered, and exited{when}: {reason}."),
                Ending::Completed => {
                    format!("Entered, and completed the journey{when}.")
                }
                Ending::Goal(goal) => format!("Entered, and reached `{goal}`{when}."),
            },
        }
    }
}

/// Describes a decision in a sentence. Steps and events appear only in the timeline.
fn sentence_of(item: &TimelineItem) -> Option<String> {
    let when = instant(item.stamp);
    let field = |name| item.field(name);
    match item.kind {
        "entered" => Some(format!("Entered on {when}.")),
        "sent" => Some(format!(
            "Message `{}` was decided on {when} for the channel {}: {}.",
            field("content"),
            field("channel"),
            field("why")
        )),
        "refused" | "not_entered" | "condition" | "parked" => {
            let place = match item.kind {
                "refused" if !field("content").is_empty() => format!("`{}`: ", field("content")),
                "refused" => "entry rejected: ".to_owned(),
                "condition" => format!("{}: ", field("place")),
                "not_entered" => match (field("event"), field("by"), field("after")) {
                    ("", "", "") => "entry rejected for the enroll call: ".to_owned(),
                    ("", "", after) => format!("entry rejected after {after}: "),
                    ("", by, _) => format!("entry rejected for `{by}`: "),
                    (event, _, _) => format!("entry rejected for event `{event}`: "),
                },
                _ => String::new(),
            };
            let skip_reason = item.skip_reason()?;
            Some(format!("On {when} {place}{skip_reason}."))
        }
        "deferred" if !field("struggle").is_empty() => Some(format!(
            "On {when} it paused, because help with another problem took priority: {}.",
            field("struggle")
        )),
        "deferred" | "delivery" if !field("until").is_empty() => {
            let what = match field("content") {
                "" => "a message".to_owned(),
                content => format!("message `{content}`"),
            };
            (field("until") != item.stamp.to_string()).then(|| {
                format!(
                    "On {when} {what} was deferred: {}.",
                    describe_reason(field("reason"))
                )
            })
        }
        "withdrawn" => Some(format!(
            "On {when} unsent effects were withdrawn: {}.",
            field("reason")
        )),
        "experiment" => Some(format!(
            "Was assigned to arm `{}` of `{}` on {when}.",
            field("arm"),
            field("experiment")
        )),
        "goal" => Some(format!("Reached `{}` on {when}.", field("goal"))),
        _ => None,
    }
}

/// Formats a timestamp for display, to the minute.
fn instant(at: Timestamp) -> String {
    let text = at.to_string();
    let (day, time) = text.split_once('T').unwrap_or((&text, ""));
    format!("{day} {} UTC", time.get(..5).unwrap_or(time))
}
