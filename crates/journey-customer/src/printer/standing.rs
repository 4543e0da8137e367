//! What is said of standing conditions.

use crate::phrases::{Phrase, PhraseValue, Phrases};
use crate::standing::fact::StandingFact;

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
    }
}
