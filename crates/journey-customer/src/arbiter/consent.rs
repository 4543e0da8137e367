//! Consent: a message is sent only on channels for which the customer has granted its purpose.

use journey_types::Channel;

use super::{Candidate, Reason, Verdict};
use crate::turn::Turn;

/// Every purpose but `service` is denied until a customer grants it, unless a policy says
/// otherwise. A digest needs the consent for each of its items.
pub(super) fn covers_purpose(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    channels: &[Channel],
) -> Verdict {
    let gathered = candidate.intent.and_then(|it| it.gathered.as_ref());
    let items = gathered.into_iter().flat_map(|it| &it.messages);
    let purposes = items.map(|it| turn.purpose_of(&it.request()));
    let purposes = purposes.chain([candidate.sender.purpose]);
    let granted = channels.iter();
    let granted =
        granted.filter(|channel| purposes.clone().all(|it| is_granted(turn, it, channel)));
    let granted: Vec<Channel> = granted.cloned().collect();
    if granted.is_empty() {
        return Verdict::Refuse(Reason::NoConsent);
    }
    Verdict::Narrow(granted)
}

/// Whether the customer's answers allow the purpose on the channel, and nobody with the same
/// address has opted out since.
pub(crate) fn is_granted(turn: &Turn<'_>, purpose: &str, channel: &Channel) -> bool {
    let by_default = turn.context.catalog.policies.grants_by_default(purpose);
    let contact = &turn.state().contact;
    let opted_out_at = || {
        turn.lookup_on(channel)?
            .restrictions
            .opted_out_at(purpose, channel)
    };
    contact.allows(purpose, channel, by_default)
        && opted_out_at().is_none_or(|at| contact.has_agreed_after(purpose, channel, at))
}
