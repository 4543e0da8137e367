//! `experiment`: takes the arm assigned to the customer.

use journey_model::Experiment;

use crate::journeys::experiment::ArmRef;
use crate::journeys::instance::Departure;
use crate::kernel::{Position, Turn};

/// Draws the arm and goes there at once.
pub(super) fn run<'a>(turn: &mut Turn<'a>, position: &Position<'a>, experiment: &'a Experiment) {
    let Position { plan, step, .. } = position;
    let (arm_idx, arm) = turn.arm_of(plan, step, experiment);
    let drawn = ArmRef {
        experiment: step.id.to_string(),
        phase: experiment.phase,
        arm: arm.name.clone(),
    };
    turn.record_draw(turn.root_ref(position.instance_ref()), drawn);
    turn.go_to(position, Departure::Branch(arm_idx), arm.next);
}
