//! The arbiter: decides which messages a customer gets, across all journeys.
//!
//! The arbiter changes no state. The turn applies each ruling before it requests the next, so later
//! rulings see earlier grants.
//!
//! ```text
//!   open intents of a turn, by priority ──► rules in order: narrow, defer or skip ──► ruling
//!   a contact of an external tool       ──► the same rules ──► a channel or a denial
//!   a message about to be dispatched    ──► the gate ──► clearance
//! ```
//!
//! Start at [`rule`]. To add a rule, insert a function that returns an existing verdict into
//! [`RULES`], in evaluation order.

mod candidate;
mod caps;
mod channel;
mod consent;
mod contact;
mod exclusive;
mod external_send;
mod gate;
mod named_recipients;
mod no_purpose;
mod quiet_hours;
mod reach;
mod recipient;
mod recovery;
mod timing;

use journey_model::{HoldAction, InboundPoint, SERVICE_PURPOSE};
use journey_types::{CapId, Channel, Timestamp};

use self::candidate::Candidate;
pub(crate) use self::candidate::Sender;
pub use self::caps::{CapUse, cap_uses};
pub(super) use self::caps::{counted_until, reservation_counted_until};
pub(super) use self::consent::{address_opt_out, is_granted};
pub(super) use self::contact::rule_on_contact;
pub(super) use self::external_send::broken_rules;
pub(crate) use self::gate::{Clearance, Dispatch};
pub(super) use self::gate::{gate, permission};
pub(super) use self::named_recipients::{permission_in, screen_copies};
pub(super) use self::no_purpose::is_opted_out;
pub(super) use self::quiet_hours::{next_quiet_hours, quiet_hours_at};
pub use self::reach::Reach;
pub(crate) use self::reach::{broadcast_reach, claimed_address};
pub(super) use self::reach::{reach, reach_in, reaching_channel};
pub use self::recipient::message_address;
pub(super) use self::recipient::{
    address_named_by, address_on, address_traits, addresses_of, deliverable_traits,
    normalized_address_on, recipient_of,
};
use super::effect::UNREACHABLE;
use super::intent::{Intent, IntentOrigin, grant_text};
use crate::insight::is_held_out;
use crate::kernel::limits::{DIGEST_MESSAGES_MAX, DIGESTS_SIZE_BYTES_MAX, HOLD_RECHECK_MIN};
use crate::kernel::{Measure, Turn};

/// The arbiter's decision on one intent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Ruling {
    /// The message is sent.
    Grant {
        /// The chosen channel.
        channel: Channel,
        /// The human-readable explanation.
        why: String,
        /// How many channels are left to try if this one fails.
        n_fallbacks: usize,
        /// The end and the reason of a cap hold, for a message that waits at the gate.
        held: Option<(Timestamp, Reason)>,
    },
    /// The intent is evaluated again later.
    Defer {
        /// The time of the next evaluation.
        until: Timestamp,
        /// The reason for the deferral.
        reason: Reason,
    },
    /// The message is added to a cap's digest, and its instance continues.
    Gather {
        /// The cap.
        cap: CapId,
        /// When the digest is due.
        until: Timestamp,
        /// The reason for the hold.
        reason: Reason,
    },
    /// The message is skipped.
    Refuse(Reason),
}

/// Why a message is skipped or deferred.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reason {
    /// The customer has not granted the purpose.
    NoConsent,
    /// The journey has no purpose, and the customer has opted out of everything.
    OptedOut,
    /// No channel is left to try.
    Unreachable,
    /// The customer is in the global holdout.
    GlobalHoldout,
    /// The cap is used up.
    CapReached(CapId),
    /// The limit on messages tracked for caps is reached.
    TooManyCounted,
    /// Quiet hours are in effect.
    QuietHours,
    /// Another journey of this exclusive group has precedence.
    Exclusive(String),
    /// The customer has this struggle.
    Struggle(String),
    /// Every trait of an `ask` is known, or was asked for.
    NothingToAsk,
    /// The question budget is exhausted.
    AskedEnough,
    /// The customer is more likely to respond at another hour.
    BetterHour,
    /// A split has not yet returned the customer's consent and addresses.
    SplitPending,
    /// Another profile with the customer's address may still bring the consent.
    IdentityPending,
    /// An item of a rendered digest may not leave any more.
    DigestChanged,
    /// The journey or the instance is paused, or the customer has paused messages.
    Paused,
    /// The content or the purpose of a transactional message is no longer published.
    Unpublished,
    /// Another customer with the same address sends this broadcast or scheduled message.
    DuplicateAddress,
    /// The journey is in a parallel run.
    ParallelRun,
    /// The tool that the journey replaces has sent the message.
    AlreadySent,
    /// The maximum deferral for this reason has passed.
    DeferredTooLong(Box<Self>),
}

/// The start of the stored form of [`Reason::Struggle`].
const STRUGGLE: &str = "struggle: ";

/// The start of the stored form of [`Reason::CapReached`].
const CAP_REACHED: &str = "cap_reached: ";

/// A stored reason code without details that can describe one customer, such as a struggle or the
/// value in a render error. The names of caps and exclusive groups stay.
#[must_use]
pub fn impersonal_reason(code: &str) -> &str {
    match code.split_once(": ") {
        Some(("cap_reached" | "exclusive", _)) | None => code,
        Some((kind, _)) => kind,
    }
}

impl Reason {
    /// Whether a stored [`Self::code`] is that of [`Self::CapReached`].
    pub(super) fn is_cap(code: &str) -> bool {
        code.starts_with(CAP_REACHED)
    }

    /// Whether the rule for caps gives this reason.
    const fn is_of_caps(&self) -> bool {
        matches!(self, Self::CapReached(_) | Self::TooManyCounted)
    }

    /// Whether a stored [`Self::code`] is that of [`Self::Struggle`].
    pub(super) fn is_struggle(code: &str) -> bool {
        code.starts_with(STRUGGLE)
    }

    /// The form used in facts, counts and branches: the code, then any detail after a colon.
    pub(super) fn code(&self) -> String {
        match self {
            Self::NoConsent => "no_consent".to_owned(),
            Self::OptedOut => "opted_out".to_owned(),
            Self::Unreachable => UNREACHABLE.to_owned(),
            Self::GlobalHoldout => "global_holdout".to_owned(),
            Self::CapReached(cap) => format!("{CAP_REACHED}{cap}"),
            Self::TooManyCounted => "too_many_counted".to_owned(),
            Self::QuietHours => "quiet_hours".to_owned(),
            Self::NothingToAsk => "nothing_to_ask".to_owned(),
            Self::AskedEnough => "asked_enough".to_owned(),
            Self::DigestChanged => "digest_changed".to_owned(),
            Self::Paused => "paused".to_owned(),
            Self::Unpublished => "unpublished".to_owned(),
            Self::DuplicateAddress => "duplicate_address".to_owned(),
            Self::ParallelRun => "parallel_run".to_owned(),
            Self::AlreadySent => "already_sent".to_owned(),
            Self::BetterHour => "better_hour".to_owned(),
            Self::SplitPending => "split_pending".to_owned(),
            Self::IdentityPending => "identity_pending".to_owned(),
            Self::Struggle(words) => format!("{STRUGGLE}{words}"),
            Self::Exclusive(group) => format!("exclusive: {group}"),
            Self::DeferredTooLong(held_by) => {
                format!("deferred_too_long: {}", held_by.code().replace(": ", " "))
            }
        }
    }
}

/// The result of one rule.
enum Verdict {
    /// The rule allows the message.
    Allow,
    /// Only these channels are allowed, best first.
    Narrow(Vec<Channel>),
    /// The message cannot be sent now.
    Hold(Hold),
    /// The message must be skipped.
    Refuse(Reason),
}

/// Why and until when a message is held.
struct Hold {
    /// The earliest send time.
    until: Timestamp,
    /// Whether to defer the message, skip it or add it to a digest.
    action: HoldAction,
    /// The reason for the hold.
    reason: Reason,
}

/// Evaluates a candidate on the remaining channels.
type Rule = fn(&Turn<'_>, &Candidate<'_>, &[Channel]) -> Verdict;

/// The rules, in the order in which they are evaluated.
const RULES: [Rule; 9] = [
    consent::covers_purpose,
    channel::is_available,
    consent::check_holdout,
    timing::check_question,
    recovery::check_recovery,
    timing::check_send_time,
    caps::check_caps,
    quiet_hours::check,
    exclusive::check_precedence,
];

/// The first rules of [`RULES`], whose verdicts do not depend on the time.
const N_PERMISSION_RULES: usize = 3;

/// Evaluates an intent against the customer's state, including the turn's earlier grants.
pub(super) fn rule(turn: &Turn<'_>, intent: &Intent<'_>) -> Ruling {
    // A fallback or a digest item can be older than the parallel run.
    if !intent.holds_its_instance() && turn.is_in_parallel_run(intent) {
        return Ruling::Refuse(Reason::ParallelRun);
    }
    if waits_for_split(turn, intent) {
        return Ruling::Defer {
            until: turn.stamp.plus(HOLD_RECHECK_MIN),
            reason: Reason::SplitPending,
        };
    }
    let mut channels = intent.channels();
    let mut held = None;
    // A possible duplicate is skipped right after its grant. A deferral would send it later.
    let is_duplicate =
        intent.failed_channels.is_empty() && turn.skips_as_duplicate(intent.scope.requested_at);
    for rule in &RULES[..if is_duplicate {
        N_PERMISSION_RULES
    } else {
        RULES.len()
    }] {
        match rule(turn, &Candidate::of(intent), &channels) {
            Verdict::Allow => {}
            Verdict::Narrow(narrowed) => channels = narrowed,
            Verdict::Hold(hold) if waits_in_outbox(intent, &hold) => {
                held = Some((hold.until, hold.reason));
            }
            Verdict::Hold(hold) => {
                let reason = hold.reason.clone();
                let ruling = defer_or_skip(turn, intent, hold);
                return if matches!(ruling, Ruling::Refuse(_)) {
                    turn.former_wait(intent, reason).unwrap_or(ruling)
                } else {
                    ruling
                };
            }
            Verdict::Refuse(Reason::NoConsent) if waits_for_join(turn, intent) => {
                return Ruling::Defer {
                    until: turn.stamp.plus(HOLD_RECHECK_MIN),
                    reason: Reason::IdentityPending,
                };
            }
            Verdict::Refuse(reason) => return Ruling::Refuse(reason),
        }
    }
    let n_left = channels.len();
    let Some(channel) = channels.into_iter().next() else {
        return Ruling::Refuse(Reason::Unreachable);
    };
    // A channel whose cap is full now can still be a fallback.
    let n_channels = if turn.context.catalog.policies.caps.is_empty() {
        n_left
    } else {
        permitted_channels(turn, intent).map_or(n_left, |it| it.len())
    };
    Ruling::Grant {
        why: grant_text(
            &intent.plan.policy.purpose,
            &channel::explain_choice(turn, intent, &channel),
        ),
        channel,
        n_fallbacks: n_channels - 1,
        held,
    }
}

/// Whether a step's message lacks consent or an address that a pending split may still return. The
/// end of the split resubmits the deferred messages.
fn waits_for_split(turn: &Turn<'_>, intent: &Intent<'_>) -> bool {
    let purpose = &intent.plan.policy.purpose;
    let is_blocked = |channel: &Channel| permission(turn, purpose, channel) != Clearance::Go;
    turn.state().awaits_split()
        && intent.holds_its_instance()
        && intent.channels().iter().any(is_blocked)
}

/// Whether the customer has made no choice, but a subscriber with the same address may have. The
/// reply of the address record, or the join, resubmits the deferred messages.
fn waits_for_join(turn: &Turn<'_>, intent: &Intent<'_>) -> bool {
    intent.holds_its_instance()
        && turn.state().contact.consents.is_empty()
        && super::owner::is_identity_pending(turn)
}

/// A fallback or a transactional message has no instance that could wait for a cap, so it is
/// granted and waits at the gate.
fn waits_in_outbox(intent: &Intent<'_>, hold: &Hold) -> bool {
    Candidate::of(intent).waits_at_gate()
        && hold.reason.is_of_caps()
        && hold.action != HoldAction::Skip
}

/// Converts a hold into a ruling. An instance waits at its step up to the rule's maximum deferral.
fn defer_or_skip(turn: &Turn<'_>, intent: &Intent<'_>, hold: Hold) -> Ruling {
    let Hold {
        until,
        action,
        reason,
    } = hold;
    match (action, intent.origin) {
        (HoldAction::Defer(longest), IntentOrigin::Step { since }) => {
            let latest = since.plus(longest);
            if latest <= turn.stamp {
                return Ruling::Refuse(Reason::DeferredTooLong(Box::new(reason)));
            }
            let until = until.min(latest);
            Ruling::Defer { until, reason }
        }
        (HoldAction::Digest, IntentOrigin::Step { .. }) => {
            // A digest item has left its step, so its exclusive group cannot be checked later.
            if let Verdict::Hold(hold) =
                exclusive::check_precedence(turn, &Candidate::of(intent), &[])
                && hold.action != HoldAction::Digest
            {
                return defer_or_skip(turn, intent, hold);
            }
            // Only caps create digests.
            if let Reason::CapReached(cap) = &reason
                && has_room_for(turn, intent, cap)
            {
                let cap = cap.clone();
                Ruling::Gather { cap, until, reason }
            } else {
                Ruling::Refuse(reason)
            }
        }
        // A digest keeps waiting, whichever rule holds it now.
        (HoldAction::Digest | HoldAction::Defer(_), IntentOrigin::Digest) => {
            match &intent.gathered {
                Some(gathered) => Ruling::Gather {
                    cap: gathered.cap.clone(),
                    until,
                    reason,
                },
                None => Ruling::Refuse(reason),
            }
        }
        (HoldAction::Skip, _)
        | (_, IntentOrigin::Fallback { .. } | IntentOrigin::Send | IntentOrigin::Claim(_)) => {
            Ruling::Refuse(reason)
        }
    }
}

/// Whether the cap's digest has room for another message.
fn has_room_for(turn: &Turn<'_>, intent: &Intent<'_>, cap: &CapId) -> bool {
    let digests = &turn.state().contact.digests;
    let size_bytes: usize = digests.values().map(Measure::size_bytes).sum();
    let n_gathered = digests.get(cap).map_or(0, |digest| digest.messages.len());
    n_gathered < DIGEST_MESSAGES_MAX
        && size_bytes + intent.scope.size_bytes() <= DIGESTS_SIZE_BYTES_MAX
}

/// The channels that have consent and a usable address, best first, whatever the time.
pub(super) fn permitted_channels(
    turn: &Turn<'_>,
    intent: &Intent<'_>,
) -> Result<Vec<Channel>, Reason> {
    let mut channels = intent.channels();
    for rule in &RULES[..N_PERMISSION_RULES] {
        match rule(turn, &Candidate::of(intent), &channels) {
            Verdict::Allow | Verdict::Hold(_) => {}
            Verdict::Narrow(narrowed) => channels = narrowed,
            Verdict::Refuse(reason) => return Err(reason),
        }
    }
    Ok(channels)
}

/// The digest's channel on which most of the items have consent; of equal ones, the best.
pub(super) fn digest_channel(
    turn: &Turn<'_>,
    digest: &Intent<'_>,
    items: &[Intent<'_>],
) -> Option<Channel> {
    let (candidate, channels) = (Candidate::of(digest), &digest.message.channels);
    let Verdict::Narrow(channels) = channel::is_available(turn, &candidate, channels) else {
        return None;
    };
    channels.into_iter().rev().max_by_key(|channel| {
        let purposes = items.iter().map(|it| &it.plan.policy.purpose);
        purposes.filter(|it| is_granted(turn, it, channel)).count()
    })
}

/// Rules on content that a page or an app is about to show, and returns until when caps count it.
/// Deferrals and quiet hours do not apply, because the customer initiated the visit. A repeat has
/// already been counted.
pub(super) fn rule_on_inbound(
    turn: &Turn<'_>,
    inbound: &InboundPoint,
    is_repeat: bool,
) -> Result<Option<Timestamp>, Reason> {
    let (purpose, struggles) = (&inbound.policy.purpose, &turn.state().care.struggles);
    if turn.state().contact.has_paused_purpose(purpose)
        || !is_granted(turn, purpose, &inbound.channel)
    {
        return Err(Reason::NoConsent);
    }
    if is_held_out(turn, purpose) {
        return Err(Reason::GlobalHoldout);
    }
    if purpose != SERVICE_PURPOSE && !struggles.episodes.is_empty() {
        return Err(Reason::Struggle(struggles.words(None, turn.stamp)));
    }
    if is_repeat {
        Ok(None)
    } else {
        caps::count_inbound(turn, inbound)
    }
}

#[cfg(test)]
mod tests;
