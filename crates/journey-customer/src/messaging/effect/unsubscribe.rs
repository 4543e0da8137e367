//! Defers marketing email that a connector would send without a way to unsubscribe.
//!
//! The email is not claimed, so it uses no attempt, rate or cap, and other messages overtake it.

use journey_content::{
    Composition, Rendered, has_link_placeholders, has_own_unsubscribe_link, has_request,
};
use journey_model::{Catalog, Plan, SERVICE_PURPOSE};
use journey_types::{MessageStatus, StoredFormat, TimeSpan, Timestamp};

use super::fact::EffectFact;
use super::link_wait::{LINK_RECHECKED, NO_UNSUBSCRIBE_LINK, UnsubscribeSource};
use super::{EffectStatus, OutboxRow};
use crate::kernel::Turn;

/// The interval between checks is a quarter of the email's wait so far, within these limits. A quick
/// fix then takes effect within seconds, and a large backlog causes few writes.
const RECHECK_MIN: TimeSpan = TimeSpan::from_secs(5);
const RECHECK_MAX: TimeSpan = TimeSpan::from_secs(5 * 60);
/// The longest wait of an HTTP request without a link. No setting can add the link, so the wait only
/// lets an operator notice the health finding, and edit the content or start a worker.
const REQUEST_WAIT_MAX: TimeSpan = TimeSpan::from_days(1);

impl OutboxRow {
    /// Whether the email is deferred because it has no way to unsubscribe.
    #[must_use]
    pub fn awaits_unsubscribe_link(&self) -> bool {
        matches!(&self.status, EffectStatus::Held { reason, .. } if reason.starts_with(NO_UNSUBSCRIBE_LINK))
    }
}

/// Whether the effect is a deferred HTTP request that can never get a link, and must expire.
pub(super) fn has_wait_ended(turn: &Turn<'_>, row: &OutboxRow, rendered: &Rendered) -> bool {
    row.awaits_unsubscribe_link()
        && turn.stamp.since(row.created_at) > REQUEST_WAIT_MAX
        && turn.context.unsubscribe_source != UnsubscribeSource::Worker
        // An email that only lacks the public URL keeps waiting.
        && lacks_link(turn.context.catalog, row, rendered, UnsubscribeSource::Hosted)
}

/// Defers the effect if it is such an email. Returns the time of the next check.
pub(super) fn defer_without_link(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    rendered: &Rendered,
) -> Option<Timestamp> {
    if !lacks_link(
        turn.context.catalog,
        row,
        rendered,
        turn.context.unsubscribe_source,
    ) {
        return None;
    }
    let waited = turn.stamp.since(row.created_at);
    let interval = TimeSpan::from_ms(waited.ms() / 4).clamp(RECHECK_MIN, RECHECK_MAX);
    let until = turn.stamp.plus(interval);
    let is_recheck =
        row.awaits_unsubscribe_link() && turn.context.stored_format >= StoredFormat::LINK_RECHECKS;
    let reason = if is_recheck {
        LINK_RECHECKED
    } else {
        NO_UNSUBSCRIBE_LINK
    };
    turn.record(EffectFact::Held {
        effect: row.effect,
        until,
        reason: reason.to_owned(),
    });
    turn.track(row, MessageStatus::Queued, NO_UNSUBSCRIBE_LINK);
    Some(until)
}

fn lacks_link(
    catalog: &Catalog,
    row: &OutboxRow,
    rendered: &Rendered,
    source: UnsubscribeSource,
) -> bool {
    let Some(channel) = row.destination.channel() else {
        return false;
    };
    let gets_link = match source {
        UnsubscribeSource::Worker => true,
        UnsubscribeSource::Hosted => !has_request(rendered) || has_link_placeholders(rendered),
        UnsubscribeSource::Missing => false,
    };
    if gets_link || !catalog.policies.is_email(channel) || !is_marketing(catalog, row) {
        return false;
    }
    // Without a public URL, an email with a link variable cannot be composed.
    if has_link_placeholders(rendered) {
        return true;
    }
    // The layout can contain the link.
    let composed = catalog.compose(Composition {
        channel,
        rendered,
        links: None,
        needs_unsubscribe: false,
    });
    !composed.values().any(|text| has_own_unsubscribe_link(text))
}

/// Whether the message, or an item of a digest, has a declared purpose other than `service`.
fn is_marketing(catalog: &Catalog, row: &OutboxRow) -> bool {
    let is_declared =
        |plan: &Plan| plan.names_purpose || catalog.policies.default_purpose.is_some();
    if let Some(digest) = row.message().and_then(|message| message.digest.as_ref()) {
        let instances = digest.messages.iter().map(|item| &item.instance);
        return instances
            .filter_map(|instance| catalog.plan(&instance.journey, instance.version))
            .any(|plan| plan.policy.purpose != SERVICE_PURPOSE && is_declared(plan));
    }
    let plan = catalog.plan(&row.journey, row.version);
    row.purpose != SERVICE_PURPOSE
        && (row.is_transactional() || plan.is_none_or(|plan| is_declared(plan)))
}
