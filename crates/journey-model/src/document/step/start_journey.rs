//! `start_journey: { journey: id, key: CEL, input: { a: CEL } }`: an enroll call from a step.

use journey_expression::{Expression, Position};
use journey_types::Value;

use super::{Authored, StepNames, input};
use crate::document::canonical::{map, text, texts};
use crate::plan::StartStep;
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::Node;

pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<StartStep> {
    let mut fields = Fields::of(node, "a `start_journey`", reader.problems)?;
    let journey = fields
        .require("journey", reader.problems)
        .and_then(|node| reader.journey(node));
    let key = fields.take("key").and_then(|node| {
        reader.expression(node, ExpressionSite::at(Position::Step), "an expression")
    });
    let input = input::read(reader, fields.take("input"), "`input` of a `start_journey`");
    fields.finish(reader.problems);
    Some(StartStep {
        journey: journey?,
        key,
        input: input?,
    })
}

impl Authored for StartStep {
    fn name(&self) -> &'static str {
        "start_journey"
    }

    fn canonical(&self, _names: &StepNames) -> Value {
        map([
            ("journey", text(&self.journey)),
            ("key", texts(self.key.iter().map(Expression::source))),
            ("input", input::canonical(&self.input)),
        ])
    }
}
