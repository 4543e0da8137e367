//! What is said of merges, splits and erasures.

use crate::identity::{IdentityChange, IdentityFact};
use crate::phrases::{Phrase, PhraseValue, Phrases};

pub(super) fn identity(fact: &IdentityFact, out: &mut Phrases) {
    let words = match fact {
        IdentityFact::Changed { change, detail } => {
            let phrase = match change {
                IdentityChange::Merged => Phrase::Merged,
                IdentityChange::NotMerged => Phrase::NotMerged,
                IdentityChange::Unlinked => Phrase::Unlinked,
                IdentityChange::Split => Phrase::Split,
                IdentityChange::Imported => Phrase::Imported,
            };
            return out.say(phrase, &[detail.as_str().into()]);
        }
        IdentityFact::InstanceTransferred {
            instance, has_come, ..
        } => {
            let phrase = if *has_come {
                Phrase::InstanceCame
            } else {
                Phrase::InstanceWent
            };
            let [number, version] =
                [instance.number.get(), instance.version.get().into()].map(PhraseValue::Number);
            return out.say(phrase, &[number, instance.journey.as_str().into(), version]);
        }
        IdentityFact::Sent(message) => {
            return out.say(
                Phrase::RelayMessageSent,
                &[message.body.word().into(), message.to.as_str().into()],
            );
        }
        // No timeline keeps the others.
        IdentityFact::ResendArmed { .. } => "parcels are sent again later",
        IdentityFact::Delivered { .. } => "parcels delivered",
        IdentityFact::Received { .. } => "parcel received",
        IdentityFact::LinkSet { .. } => "link set",
        IdentityFact::HoldingsSet { .. } => "holdings set",
        IdentityFact::IdsRemembered { .. } => "event ids remembered",
        IdentityFact::Attributed { .. } => "another identifier speaks",
        IdentityFact::Awaited { .. } => "merge awaited",
        IdentityFact::EventMissed { .. } => "event kept for journeys on their way",
        IdentityFact::RecentEventsChanged { .. } => "recent events changed",
        IdentityFact::AssignmentRecorded { .. } => "assignment recorded",
        IdentityFact::ErasureSet(_) => "erasure set",
        IdentityFact::Forgotten => "forgotten",
        IdentityFact::Pseudonymized(_) => "kept under a pseudonym",
        IdentityFact::Exhumed(_) => "named again",
        IdentityFact::HandedOn { .. } => "earlier events sent on",
        IdentityFact::Disowned { .. } => "forgotten what came under erased identifiers",
    };
    out.say(Phrase::Text, &[words.into()]);
}
