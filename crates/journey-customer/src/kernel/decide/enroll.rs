//! `Enroll`: enrolls the customer in a journey through the API.

use std::sync::Arc;

use journey_types::Fingerprint;

use super::ingest;
use crate::identity::IdentityFact;
use crate::journeys::Enrollment;
use crate::kernel::command::Reply;
use crate::kernel::rejection::Rejection;
use crate::kernel::relay::message::RelayBody;
use crate::kernel::turn::Turn;

/// Deduplicates by id. The id is stored only if the customer entered or was queued, so a rejected
/// call can be retried with the same id.
pub(super) fn decide(
    turn: &mut Turn<'_>,
    enrollment: &Arc<Enrollment>,
) -> Result<Reply, Rejection> {
    turn.reject_erased(turn.stamp)?;
    let Enrollment { journey, id, .. } = enrollment.as_ref();
    let fingerprint = Fingerprint::of_enrollment(turn.context.cluster_key, journey, id);
    let rows = turn.context.rows_of_ids;
    if turn.state().dedupe.contains(&fingerprint, turn.stamp, rows) {
        return Ok(Reply::Duplicate);
    }
    let refuse = |code, reason| Rejection::EnrollRejected { code, reason };
    let Some(plan) = turn.plan_to_enter(journey) else {
        let reason = format!("no journey `{journey}` is published");
        return Err(refuse("unknown_journey", reason));
    };
    if plan.api_entries().next().is_none() {
        let reason = format!(
            "journey `{journey}` has no entry by `api`; add `entry: [ {{ api: enroll }} ]` and publish it"
        );
        return Err(refuse("no_api_entry", reason));
    }
    enrollment.validate()?;
    if let Some(person) = turn.state().merged_into().cloned() {
        let (member, enrollment) = (turn.state().key.customer.clone(), Arc::clone(enrollment));
        turn.forward(&person, RelayBody::Enroll { member, enrollment })?;
        // A split does not return the person's ids, so a retry after it must be recognized here.
        turn.record(IdentityFact::IdsRemembered {
            ids: vec![fingerprint],
        });
        return Ok(Reply::Enrolled { instance: None });
    }
    let is_forwarded = turn.join_normalized(|to| RelayBody::Enroll {
        member: to.clone(),
        enrollment: Arc::clone(enrollment),
    })?;
    if is_forwarded {
        return Ok(Reply::Enrolled { instance: None });
    }
    ingest::check_id_limit(turn)?;
    let reply = turn.enroll(plan, enrollment, fingerprint);
    Ok(reply)
}
