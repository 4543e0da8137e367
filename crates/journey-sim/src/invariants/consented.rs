//! No message is dispatched after an opt-out, or without an opt-in if its purpose requires one.

use journey_customer::kernel::{Fact, FactBody};
use journey_customer::profile::HistoryFact;
use journey_types::{Timestamp, Value};

use super::carried::{Carried, OnSplit};
use super::dispatches::Dispatch;
use crate::oracle::Oracle;
use crate::world::World;

/// The purpose that is exempt from a global opt-out.
const SERVICE: &str = "service";
/// The purpose that requires an opt-in.
const OFFERS: &str = "offers";

pub(super) fn check(_: &World, oracle: &Oracle) -> Result<(), String> {
    let mut answers = Carried::new(OnSplit::Return);
    for (idx, journaled) in oracle.facts.iter().enumerate() {
        answers.follow(journaled);
        if let Some(id) = &journaled.accepts
            && let Some(answer) = Answer::of(&journaled.fact, idx)
        {
            answers.add(&journaled.customer, &oracle.sent_for[id], answer);
        }
        let Some(dispatch) = Dispatch::of(oracle, journaled) else {
            continue;
        };
        let answers = answers.of(&journaled.customer);
        let answers = answers.filter(|it| it.concerns(dispatch.purpose, dispatch.channel));
        let (agreed, refused): (Vec<&Answer>, Vec<&Answer>) = answers.partition(|it| it.is_granted);
        let objection = refused.iter().find(|refusal| {
            let mut later = agreed.iter();
            !later.any(|answer| answer.takes_back(refusal))
        });
        if objection.is_some() || (dispatch.purpose == OFFERS && agreed.is_empty()) {
            return Err(format!(
                "{dispatch}: agreed {agreed:?}, refused {objection:?}"
            ));
        }
    }
    Ok(())
}

/// An opt-in or opt-out. A purpose or channel of `None` is a wildcard.
#[derive(Debug, Clone)]
struct Answer<'f> {
    purpose: Option<&'f str>,
    channel: Option<&'f str>,
    is_granted: bool,
    /// The time of the choice, and the index of the fact that recorded it.
    at: (Timestamp, usize),
}

impl<'f> Answer<'f> {
    fn of(fact: &'f Fact, idx: usize) -> Option<Self> {
        let FactBody::History(HistoryFact::EventAccepted { event, .. }) = &fact.body else {
            return None;
        };
        let text = |name: &str| event.properties.get(name).and_then(Value::as_text);
        let is_granted = match event.name.as_str() {
            "consent" => event.properties["granted"] == Value::Bool(true),
            "unsubscribed" => false,
            _ => return None,
        };
        Some(Self {
            purpose: text("purpose"),
            channel: text("channel"),
            is_granted,
            at: (event.occurred_at.min(fact.stamp), idx),
        })
    }

    fn concerns(&self, purpose: &str, channel: &str) -> bool {
        let is_of_purpose = self.purpose.map_or(purpose != SERVICE, |it| it == purpose);
        is_of_purpose && self.channel.is_none_or(|it| it == channel)
    }

    /// Whether this opt-in overrides the opt-out. An opt-in for all channels does not override an
    /// opt-out for one. At equal times the opt-out wins, unless the opt-in has the same scope and
    /// was recorded later.
    fn takes_back(&self, refusal: &Self) -> bool {
        let is_as_narrow = refusal.channel.is_none() || refusal.channel == self.channel;
        let corrects = (self.purpose, self.channel) == (refusal.purpose, refusal.channel);
        let is_later = self.at.0 > refusal.at.0 || corrects && self.at > refusal.at;
        is_as_narrow && is_later
    }
}
