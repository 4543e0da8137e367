//! Counts the customers who join and leave the email list.
//!
//! The status is not stored. A turn that may have changed it compares the customer before and after.

use journey_model::{Catalog, SERVICE_PURPOSE, TRACKING_PURPOSE};
use journey_types::{Channel, ClusterKey, StoredFormat};

use super::address::SuppressionReason;
use super::arbiter::{Reach, broadcast_reach, is_granted};
use super::contact::ALL_JOURNEYS;
use super::contact::fact::ContactFact;
use super::engagement::EMAIL;
use crate::kernel::{CustomerState, FactBody, Turn};

/// The reason of a change that only moved a subscriber to another identifier, or joined two.
const MERGED: &str = "merged";

/// `Ok` for a subscriber; otherwise the reason why the customer is none, as reports show it.
type Subscription = Result<(), &'static str>;

impl CustomerState {
    /// Whether the customer is a subscriber.
    ///
    /// # Errors
    /// The `reason` of `subscribers_lost` that describes the customer.
    pub fn subscription(&self, catalog: &Catalog, cluster_key: &ClusterKey) -> Subscription {
        self.inspect(catalog, cluster_key, None, subscription)
    }
}

fn subscription(turn: &Turn<'_>) -> Subscription {
    let (state, catalog) = (turn.state(), turn.context.catalog);
    if !state.is_person() {
        return Err(state.merged_into().map_or("erased", |_| MERGED));
    }
    let email = Channel::new(EMAIL).expect("a valid name");
    let answered = state.contact.consents.keys();
    let answered = answered.filter_map(|scope| scope.purpose.as_deref());
    let mut topics = answered.chain(catalog.policies.purposes.keys().map(String::as_str));
    let granted = topics.find(|topic| {
        ![SERVICE_PURPOSE, TRACKING_PURPOSE, ALL_JOURNEYS].contains(topic)
            && is_granted(turn, topic, &email)
    });
    let reach = granted.map(|topic| broadcast_reach(turn, topic, std::slice::from_ref(&email)));
    if reach > Some(Reach::Suppressed) {
        return Ok(());
    }
    let restrictions = turn.lookup_on(&email).map(|lookup| &lookup.restrictions);
    let suppressions = restrictions.iter().flat_map(|it| &it.suppressions);
    let has_opt_out = state
        .contact
        .consents
        .values()
        .any(|answer| !answer.is_granted)
        || restrictions.is_some_and(|it| !it.opt_outs.is_empty());
    Err(
        match suppressions.map(|suppression| suppression.reason).max() {
            Some(SuppressionReason::Bounced) => "bounced",
            Some(SuppressionReason::Complained) => "complained",
            Some(SuppressionReason::Manual) => "suppressed",
            Some(SuppressionReason::OptedOut) => "unsubscribed",
            None if reach == Some(Reach::Suppressed) => "suppressed",
            None if reach == Some(Reach::NoAddress) => "no_address",
            None if has_opt_out => "unsubscribed",
            None => "no_consent",
        },
    )
}

/// Records that the turn has made the customer a subscriber, or ended that. `before` is the customer
/// at the start of the turn.
pub(crate) fn count_subscriber(turn: &mut Turn<'_>, before: &CustomerState) {
    let may_change = |fact: &FactBody| {
        matches!(
            fact,
            FactBody::Profile(_)
                | FactBody::Address(_)
                | FactBody::Contact(
                    ContactFact::ConsentAnswered { .. }
                        | ContactFact::AddressSuppressed { .. }
                        | ContactFact::SuppressionLifted { .. }
                )
        )
    };
    let has_merged = turn.messaging.has_new_holdings;
    let is_affected = has_merged
        || before.is_person() != turn.state.is_person()
        || turn.state.facts().iter().any(|fact| may_change(&fact.body));
    if !is_affected
        || before.key.is_address_record()
        || turn.context.stored_format < StoredFormat::ATTRIBUTION
    {
        return;
    }
    let (was, is) = (
        subscription(&Turn::open(before, turn.context)),
        subscription(turn),
    );
    if was.is_ok() != is.is_ok() {
        let reason = is.err().or(has_merged.then_some(MERGED));
        turn.record(ContactFact::SubscriberCounted {
            totals: turn.context.catalog.totals_id(&before.key.workspace),
            is_lost: is.is_err(),
            reason: reason.unwrap_or_default().to_owned(),
        });
    }
}
