//! Describes the facts about merges, splits and erasures.

use crate::identity::fact::{IdentityChange, IdentityFact};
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
        // The remaining facts do not appear in timelines.
        IdentityFact::ResendArmed { .. } => "cross-partition messages scheduled for a retry",
        IdentityFact::Delivered { .. } => "cross-partition messages delivered",
        IdentityFact::Received { .. } => "cross-partition message received",
        IdentityFact::LinkSet { .. } => "link set",
        IdentityFact::HoldingsSet { .. } => "customer data replaced",
        IdentityFact::IdsRemembered { .. } => "event ids recorded for deduplication",
        IdentityFact::Attributed { .. } => "following facts attributed to an identifier",
        IdentityFact::Awaited { .. } => "merge awaited",
        IdentityFact::EventMissed { .. } => "event buffered for instances in transfer",
        IdentityFact::RecentEventsChanged { .. } => "recent events changed",
        IdentityFact::AssignmentRecorded { .. } => "assignment recorded",
        IdentityFact::ErasureSet(_) => "erasure set",
        IdentityFact::Forgotten => "customer data erased",
        IdentityFact::Pseudonymized(_) => "pseudonymized",
        IdentityFact::Exhumed(_) => "pseudonymized state restored",
        IdentityFact::HandedOn { .. } => "earlier events forwarded",
        IdentityFact::Disowned { .. } => "data of erased identifiers removed",
    };
    out.say(Phrase::Text, &[words.into()]);
}
