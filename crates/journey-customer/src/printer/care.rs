//! Describes the facts about emotions and struggles.

use crate::care::fact::CareFact;
use crate::phrases::{Phrase, Phrases};

pub(super) fn care(fact: &CareFact, out: &mut Phrases) {
    let words = match fact {
        CareFact::StruggleTold {
            words,
            pauses: Some(instance),
            ..
        } => {
            return out.say(
                Phrase::PausedByStruggle,
                &[super::number(*instance), words.as_str().into()],
            );
        }
        CareFact::StruggleTold {
            has_begun,
            words,
            pauses: None,
        } => {
            return out.say(
                if *has_begun {
                    Phrase::StruggleBegan
                } else {
                    Phrase::StruggleEnded
                },
                &[words.as_str().into()],
            );
        }
        // The remaining facts have no phrase of their own.
        CareFact::Felt(point) => format!("feels {} after {}", point.emotion, point.signal),
        CareFact::Sighted { detector, sighting } => {
            format!("{} counts {}", detector.word(), sighting.about)
        }
        CareFact::TextQueued { .. } => "text queued for scoring".to_owned(),
        CareFact::TextScored { .. } => "text scored".to_owned(),
        CareFact::TextUnscored { reason, detail, .. } => {
            let separator = if detail.is_empty() { "" } else { ": " };
            format!("text not scored ({}){separator}{detail}", reason.code())
        }
        CareFact::Dwelt { page, span } => format!("left {page} after {span}"),
        CareFact::StrugglesSet(struggles) => {
            format!("evidence of struggle: {}", struggles.evidence.len())
        }
        CareFact::IntentSet { name, intent } => format!(
            "intent {name} = {}",
            intent.as_ref().map(|it| it.score).unwrap_or_default()
        ),
        CareFact::Counted { journey, .. } => format!("emotion counts updated for {journey}"),
    };
    out.say(Phrase::Text, &[words.as_str().into()]);
}
