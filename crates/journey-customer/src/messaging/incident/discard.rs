//! `Discard`: an operator discards a dead letter or a quarantined command.

use journey_types::Generation;

use super::fact::IncidentFact;
use super::{Closing, IncidentRef};
use crate::kernel::{Rejection, Reply, Turn, quarantine};

/// Closes the incident as discarded.
pub(crate) fn decide(
    turn: &mut Turn<'_>,
    generation: Generation,
    what: IncidentRef,
) -> Result<Reply, Rejection> {
    let size_bytes = match what {
        IncidentRef::DeadLetter(effect) => {
            let letter = turn.state().incidents.dead_letters.get(&effect);
            let letter = letter.filter(|letter| letter.row.generation == generation);
            letter.ok_or(Rejection::NoSuchIncident)?.size_bytes
        }
        IncidentRef::Command(entry) => {
            quarantine::of_generation(turn, generation, entry)?.size_bytes
        }
    };
    turn.record(IncidentFact::Closed {
        what,
        how: Closing::Discarded,
        size_bytes,
    });
    Ok(Reply::Discarded)
}
