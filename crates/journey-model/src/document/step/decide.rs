//! `decide: { placement: p, arms: [s, t], else: s, … }`: a decision whose arms are steps.

use journey_expression::Position;
use journey_types::Value;

use super::{Authored, KindContext, StepNames};
use crate::document::canonical::map;
use crate::document::learning::DecideStep;
use crate::document::learning::read::read_point;
use crate::plan::Target;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: &KindContext<'_>,
) -> Option<DecideStep> {
    let names = context.step.names;
    let mut fields = Fields::of(node, "a `decide`", reader.problems)?;
    let placement = fields
        .require("placement", reader.problems)
        .and_then(|node| reader.id(node));
    let arms = fields
        .require("arms", reader.problems)
        .map_or(&[][..], |node| reader.items(node, "arms"));
    let otherwise = fields
        .take("else")
        .and_then(|node| names.target(reader, node))
        .unwrap_or(context.next);
    let point = read_point(reader, fields, placement, arms, Position::Step)?;
    Some(DecideStep {
        point,
        targets: arms
            .iter()
            .filter_map(|it| names.target(reader, it))
            .collect(),
        otherwise,
    })
}

impl Authored for DecideStep {
    fn name(&self) -> &'static str {
        "decide"
    }

    fn canonical(&self, names: &StepNames) -> Value {
        map([
            ("by", self.point.canonical()),
            ("else", names.canonical(self.otherwise)),
        ])
    }

    fn targets(&self) -> Vec<Target> {
        self.targets
            .iter()
            .copied()
            .chain([self.otherwise])
            .collect()
    }

    fn falls_through(&self) -> bool {
        false
    }
}
