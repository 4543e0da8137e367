//! Repeats a turn in a smaller form if its result exceeds the size limit of a customer.

use journey_types::limits::CUSTOMER_STATE_SIZE_BYTES_MAX;

use super::decide_in;
use crate::command::{Command, Reply};
use crate::decision::{DecideContext, Decision};
use crate::identity::RelayBody;
use crate::state_source::StateSource;
use crate::turn::Turn;

/// The size up to which a customer accepts opt-outs. The extra room covers the failure reasons that
/// can take a state past its limit, and still bounds events that also set traits.
const OPT_OUT_SIZE_BYTES_MAX: usize = CUSTOMER_STATE_SIZE_BYTES_MAX / 4 * 5;

/// Returns a decision to use instead of `too_large`, if the command has one.
pub(super) fn decide_within(
    source: &dyn StateSource,
    command: &Command,
    context: &DecideContext<'_>,
    too_large: &Decision,
) -> Option<Decision> {
    let within = |turn: Turn<'_>, size_bytes_max: usize| {
        let decision = decide_in(turn, command).ok();
        decision.filter(|it| it.state.bounded_size_bytes() <= size_bytes_max)
    };
    let repeated = Turn::open(source, context);
    if is_opt_out(&repeated, command) {
        return within(repeated.over_size(), OPT_OUT_SIZE_BYTES_MAX);
    }
    // Otherwise every retry would park all of its instances again.
    let Reply::Retried { mut n_instances } = too_large.reply else {
        return None;
    };
    while n_instances > 1 {
        n_instances /= 2;
        let mut turn = Turn::open(source, context);
        turn.n_retried_max = n_instances;
        if let Some(decision) = within(turn, CUSTOMER_STATE_SIZE_BYTES_MAX) {
            return Some(decision);
        }
    }
    None
}

fn is_opt_out(turn: &Turn<'_>, command: &Command) -> bool {
    let event = if let Command::Receive(message) = command
        && let RelayBody::Event { event, .. } = &message.body
    {
        Some(event)
    } else {
        command.event().map(|(event, _)| event)
    };
    event.is_some_and(|it| turn.is_opt_out(it))
}
