//! Applies consent, quiet hours and frequency caps to a message that another tool has sent.

use journey_model::Plan;

use super::{Reason, Sender, caps, consent, quiet_hours};
use crate::kernel::Turn;
use crate::messaging::parallel_run::record::RunRecord;

/// The rules that would have stopped a row of the send log, as a message of this journey. Missing
/// consent does not count, because the other tool can have an opt-in that was not imported.
pub(in crate::messaging) fn broken_rules(
    turn: &Turn<'_>,
    plan: &Plan,
    row: &RunRecord,
) -> impl Iterator<Item = Reason> + use<> {
    let sender = Sender::of(plan);
    let channel = turn.context.catalog.policies.resolve(&row.channel);
    let answer = turn
        .state()
        .contact
        .deciding_answer(sender.purpose, channel);
    let of_customer = answer.filter(|it| !it.is_granted).map(|it| it.answered_at);
    let of_address = consent::address_opt_out(turn, sender.purpose, &row.channel);
    let has_opted_out = of_customer
        .into_iter()
        .chain(of_address)
        .any(|at| at < row.at);
    let reasons = [
        has_opted_out.then_some(Reason::NoConsent),
        quiet_hours::is_quiet_at(turn, sender, row.at).then_some(Reason::QuietHours),
        caps::exceeded_by(turn, sender, row),
    ];
    reasons.into_iter().flatten()
}
