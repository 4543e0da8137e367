//! An effect as an endpoint gets it, and an attempt's verdict as the customer actor takes it.

use std::collections::BTreeMap;

use journey_customer::kernel::Command;
use journey_customer::messaging::{EffectBody, OutboxRow, Outcome};
use journey_delivery::{Attempt, Delivery, EmailExtras, Health, NO_ANSWER, Try, Verdict};
use journey_model::Catalog;
use journey_node::outgoing::OutgoingMessage;
use journey_partition::Dispatch;
use journey_types::{ChannelKind, EffectId, EffectOrigin, TimeSpan, Timestamp, Value};

use crate::limits::THROTTLED_RETURNS_MAX;

/// Which attempt it is, and whether an earlier one got no answer: also those whose node died or
/// left its claim to run out.
pub(super) fn try_of(row: &OutboxRow) -> Try {
    let earlier = row.attempts.iter().filter(|of| of.number < row.attempt);
    let mut failures = earlier.filter_map(|attempt| attempt.failure.as_deref());
    Try {
        number: row.attempt,
        may_have_arrived: failures.any(|failure| failure.starts_with(NO_ANSWER)),
    }
}

/// The effect's name for ever.
pub(super) fn effect_id_of(origin: EffectOrigin, dispatch: &Dispatch) -> EffectId {
    dispatch.row.id(origin, &dispatch.customer)
}

/// What is delivered: nothing in it depends on the attempt.
pub(super) fn delivery_of(
    effect_id: &EffectId,
    outgoing: OutgoingMessage,
    extras: EmailExtras,
    dispatch: &Dispatch,
    catalog: &Catalog,
) -> Delivery {
    let Dispatch { customer, row, .. } = dispatch;
    let (policies, channel) = (
        &catalog.within(&customer.workspace).policies,
        row.destination.channel(),
    );
    let delivery = Delivery {
        effect_id: effect_id.to_string(),
        message_token: outgoing.message_token,
        unsubscribe_url: outgoing.unsubscribe_url,
        attempt: 1,
        kind: row.kind(),
        channel: channel.map(ToString::to_string),
        channel_kind: channel.map_or(ChannelKind::Other, |it| policies.kind_of(it.as_str())),
        workspace: customer.workspace.to_string(),
        customer_id: customer.customer.to_string(),
        journey: row.journey.to_string(),
        version: row.version.get(),
        step: row.step.to_string(),
        instance: row.position.instance.get(),
        content: None,
        content_version: None,
        rendered: outgoing.rendered,
        traits: BTreeMap::new(),
        address: None,
        devices: dispatch
            .devices
            .iter()
            .map(|it| it.as_ref().clone())
            .collect(),
        extras: EmailExtras {
            fixed_parts: outgoing.fixed_parts,
            ..extras
        },
        input: None,
        why: String::new(),
        purpose: row.purpose.clone(),
        created_at: row.created_at,
        first_attempt_at: row.attempts.first().map(|it| it.at),
        send_by: row.send_by,
        quiet_hours_at: dispatch.quiet_hours_at,
        is_result_read: false,
    };
    match &row.body {
        EffectBody::Message(message) => Delivery {
            content: Some(message.content.to_string()),
            content_version: Some(message.content_version.get()),
            traits: message.traits.clone(),
            address: message.address.clone(),
            why: message.why.clone(),
            ..delivery
        },
        EffectBody::Work(work) => Delivery {
            input: Some(Value::Map(work.input.clone())),
            is_result_read: catalog
                .plan(&row.journey, row.version)
                .is_none_or(|plan| plan.reads_variable(row.step.as_str(), &catalog.contents)),
            ..delivery
        },
    }
}

/// The command that tells the customer what became of the effect.
pub(super) fn settle_command(row: &OutboxRow, attempt: Attempt, now: Timestamp) -> Command {
    // The connector's lower rate is the backoff for throttling, so it costs no attempt. An effect
    // that is throttled again and again still gets a reason, and ends as a dead letter.
    let is_returned =
        attempt.health == Health::Throttled && row.returned_in_a_row < THROTTLED_RETURNS_MAX;
    let outcome = match attempt.verdict {
        Verdict::FailedForNow {
            retry_after: None, ..
        } if is_returned => Outcome::Returned { retry_at: None },
        Verdict::Sent => Outcome::Sent,
        Verdict::Delivered { result: None } => Outcome::Delivered,
        Verdict::Delivered {
            result: Some(result),
        } => Outcome::Completed { result },
        Verdict::FailedForGood { reason } => Outcome::FailedForGood { reason },
        Verdict::FailedForNow {
            reason,
            retry_after,
        } => Outcome::FailedForNow {
            reason,
            // The partition takes the later of this and its own backoff.
            retry_at: now.plus(retry_after.unwrap_or(TimeSpan::ZERO)),
        },
    };
    Command::Settle {
        generation: row.generation,
        effect: row.effect,
        attempt: row.attempt,
        outcome,
    }
}
