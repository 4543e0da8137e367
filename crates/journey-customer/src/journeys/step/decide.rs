//! `decide`: takes the chosen arm. `vars.<step>` holds the arm and the id for reporting its
//! outcome.

use journey_model::DecideStep;
use journey_types::Value;

use crate::insight::ChoiceInputs;
use crate::journeys::instance::Departure;
use crate::kernel::{Position, Turn};

pub(super) fn run<'a>(turn: &mut Turn<'a>, position: &Position<'a>, decide: &DecideStep) {
    let (point, number) = (&decide.point, position.instance.number);
    let (choice, features) = turn.choose(point, position.subject());
    let chosen = choice
        .arms
        .first()
        .and_then(|first| (0..).zip(&point.arms).find(|(_, arm)| **arm == first.arm));
    let id = chosen.map(|_| {
        let inputs = ChoiceInputs {
            features,
            context: Value::Null,
        };
        turn.log_choice(point, &choice, inputs, Some(turn.root_of(number)))
    });
    let told = [("id", id), ("arm", chosen.map(|(_, arm)| arm.clone()))]
        .map(|(name, text)| (name.to_owned(), Value::Text(text.unwrap_or_default())));
    turn.write_variable(
        number,
        position.step.id.as_str(),
        Some(Value::Map(told.into())),
    );
    match chosen {
        Some((idx, _)) => turn.go_to(
            position,
            Departure::Branch(idx),
            decide.targets[usize::from(idx)],
        ),
        None => turn.go_to(
            position,
            Departure::Refused(format!("nothing_to_choose: {}", choice.remarks.join("; "))),
            decide.otherwise,
        ),
    }
}
