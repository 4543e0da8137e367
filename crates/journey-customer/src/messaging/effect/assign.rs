//! `AssignTask`: an agent claims, takes over or releases a task. The assignee is part of the task's
//! outbox row, so it follows the task through escalations and merges, and ends with the task.

use super::fact::EffectFact;
use super::{Assignee, WorkKind};
use crate::kernel::{Rejection, Reply, TaskAssignment, Turn};

/// Changes the assignee unless an unexpected agent has the task. A repeated command changes nothing.
pub(crate) fn decide(turn: &mut Turn<'_>, assignment: &TaskAssignment) -> Result<Reply, Rejection> {
    let reject = |reason| Err(Rejection::NotClaimable { reason });
    let effect = assignment.effect;
    let row = turn.state().outbox.get(&effect);
    let task = row.and_then(|row| Some((row, row.work()?)));
    let Some((row, task)) = task.filter(|(_, work)| work.kind == WorkKind::Task) else {
        return reject("it is gone");
    };
    match &task.assignee {
        None if assignment.is_release => return Ok(Reply::Recorded),
        Some(current) if current.id == assignment.agent_id => {
            if !assignment.is_release {
                return Ok(Reply::Recorded);
            }
        }
        Some(current) if assignment.replaces.as_ref() != Some(&current.id) => {
            let agent = current.name.clone();
            return Err(Rejection::TaskClaimed { agent });
        }
        Some(_) | None => {}
    }
    if !assignment.is_release && row.is_in_flight(turn.stamp) {
        return reject("it is claimed by a worker");
    }
    let assignee = (!assignment.is_release).then(|| Assignee {
        id: assignment.agent_id.clone(),
        name: assignment.agent_name.clone(),
        since: turn.stamp,
    });
    turn.record(EffectFact::TaskAssigned { effect, assignee });
    Ok(Reply::Recorded)
}
