//! `parallel: { branches: [s, t], join: all }`.

use journey_types::Value;

use super::{Authored, KindContext, Rest, StepNames};
use crate::document::canonical::{map, text};
use crate::plan::{ParallelStep, Target};
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

const JOINS: [(&str, bool); 2] = [("all", false), ("first", true)];

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: &KindContext<'_>,
) -> Option<ParallelStep> {
    let mut fields = Fields::of(node, "a `parallel`", reader.problems)?;
    let listed = fields.require("branches", reader.problems);
    let joins_first = fields
        .take("join")
        .and_then(|node| reader.word(node, &JOINS))
        .unwrap_or(false);
    fields.finish(reader.problems);
    let mut branches = Vec::new();
    for item in reader.items(listed?, "steps") {
        match context.step.names.step_idx(reader, item) {
            Some(idx) if branches.contains(&idx) => reader
                .problems
                .error_only(item.span.clone(), "this branch is listed twice"),
            idx => branches.extend(idx),
        }
    }
    Some(ParallelStep {
        branches,
        joins_first,
    })
}

impl Authored for ParallelStep {
    fn name(&self) -> &'static str {
        "parallel"
    }

    fn canonical(&self, names: &StepNames) -> Value {
        let branches = self.targets().into_iter().map(|it| names.canonical(it));
        map([
            ("branches", Value::List(branches.collect())),
            ("join", text(JOINS[usize::from(self.joins_first)].0)),
        ])
    }

    fn may_wait(&self) -> bool {
        true
    }

    fn rest(&self) -> Rest {
        Rest::Sometimes
    }

    fn targets(&self) -> Vec<Target> {
        self.branches.iter().copied().map(Target::Step).collect()
    }
}
