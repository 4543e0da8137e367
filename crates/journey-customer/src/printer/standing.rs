//! Describes the facts about standing conditions.

use crate::phrases::{Phrase, PhraseValue, Phrases};
use crate::standing::fact::StandingFact;
use crate::standing::pending::PendingFact;

pub(super) fn standing(fact: &StandingFact, out: &mut Phrases) {
    match fact {
        StandingFact::Reviewed {
            begun,
            ended,
            looks,
            ..
        } => {
            let parts = [begun, ended].map(|ids| PhraseValue::Number(ids.len() as u64));
            out.say(Phrase::ConditionsReviewed, &parts);
            if let Some(look_at) = looks.values().min() {
                out.say(Phrase::LookAgain, &[PhraseValue::At(*look_at)]);
            }
        }
        StandingFact::OperationsFollowed { up_to } => {
            let up_to = PhraseValue::Number(u64::from(*up_to));
            out.say(Phrase::OperationsFollowed, &[up_to]);
        }
        StandingFact::Pending(fact) => pending(fact, out),
    }
}

fn pending(fact: &PendingFact, out: &mut Phrases) {
    let number = |position: &u32| PhraseValue::Number(u64::from(*position));
    match fact {
        PendingFact::Added {
            journey,
            key,
            entry,
            ..
        } => {
            out.say(Phrase::EntryInto, &[journey.as_str().into()]);
            super::instance_key(key.as_deref(), out);
            match entry.event() {
                Some(event) => out.say(Phrase::By, &[event.name.as_str().into()]),
                None => super::entry_without_event(entry, out),
            }
            out.say(Phrase::UntilResume, &[]);
        }
        PendingFact::Removed { position } => out.say(Phrase::PendingRemoved, &[number(position)]),
        PendingFact::EventKept { position, event } => {
            let parts = [event.name.as_str().into(), number(position)];
            out.say(Phrase::PendingEventKept, &parts);
        }
        PendingFact::EventNotKept { journey, event, .. } => {
            out.say(
                Phrase::PendingEventNotKept,
                &[journey.as_str().into(), event.as_str().into()],
            );
        }
        PendingFact::FailureReported { journey, .. } => {
            out.say(Phrase::FailureReported, &[journey.as_str().into()]);
        }
    }
}
