//! The ids of a journey's steps, before and after the steps themselves are read.

use std::collections::BTreeMap;
use std::ops::Range;

use journey_expression::nearest;
use journey_types::{StepId, Value};

use crate::plan::{StepIdx, Target};
use crate::reader::Reader;
use crate::yaml::{Entry, Node};

/// The steps of one journey by id and by index.
#[derive(Debug, Default)]
pub(crate) struct StepNames {
    by_name: BTreeMap<String, StepIdx>,
    ids: Vec<Option<StepId>>,
    spans: Vec<Range<usize>>,
    /// Whether `join` is built in: the end of a branch.
    has_parallel: bool,
}

const END: &str = "end";
/// Describes a step reference in diagnostics.
const STEP: &str = "the id of a step, as text,";

impl StepNames {
    /// Collects the step names in listed order, and reports invalid ids.
    pub(crate) fn of(entries: &[&Entry], reader: &mut Reader<'_, '_>) -> Self {
        let has_parallel = entries
            .iter()
            .flat_map(|it| it.value.entries())
            .any(|it| it.key.text == "parallel");
        let mut names = Self {
            has_parallel,
            ..Self::default()
        };
        for (position, Entry { key, .. }) in entries.iter().enumerate() {
            let Ok(step_idx) = u16::try_from(position).map(StepIdx) else {
                break;
            };
            let id = match StepId::new(&key.text) {
                Ok(_) if key.text == END => {
                    let message = "`end` is reserved and cannot be a step id";
                    let advice = "give the step another id";
                    reader.problems.error(key.span.clone(), message, advice);
                    None
                }
                Ok(id) => Some(id),
                Err(error) => {
                    let message = error.to_string();
                    reader.problems.error_only(key.span.clone(), message);
                    None
                }
            };
            names.by_name.insert(key.text.clone(), step_idx);
            names.ids.push(id);
            names.spans.push(key.span.clone());
        }
        names
    }

    /// The names of a plan's steps.
    pub(crate) fn of_plan(plan: &crate::plan::Plan) -> Self {
        Self {
            ids: plan
                .steps
                .iter()
                .map(|step| Some(step.id.clone()))
                .collect(),
            ..Self::default()
        }
    }

    /// The id of the step with this name, if the name is valid.
    pub(crate) fn checked_id(&self, name: &str) -> Option<StepId> {
        let step_idx = self.by_name.get(name)?;
        self.ids.get(usize::from(step_idx.0))?.clone()
    }

    /// The source span of a step's id.
    pub(crate) fn span(&self, step_idx: usize) -> Range<usize> {
        self.spans.get(step_idx).cloned().unwrap_or_default()
    }

    /// The index of that step.
    pub(crate) fn step_idx(&self, reader: &mut Reader<'_, '_>, node: &Node) -> Option<StepIdx> {
        let text = reader.text(node, STEP)?;
        if let Some(step_idx) = self.by_name.get(text) {
            return Some(*step_idx);
        }
        let candidates = self.by_name.keys().map(String::as_str);
        let suggestion = nearest(text, candidates).map(|meant| format!("did you mean `{meant}`?"));
        let message = format!("there is no step `{text}`");
        reader
            .problems
            .error_with(node.span.clone(), message, suggestion);
        None
    }

    /// A step, or the built-in `end`.
    pub(crate) fn target(&self, reader: &mut Reader<'_, '_>, node: &Node) -> Option<Target> {
        let text = reader.text(node, STEP)?;
        if text == END || (text == "join" && self.has_parallel && !self.by_name.contains_key(text))
        {
            return Some(Target::End);
        }
        self.step_idx(reader, node).map(Target::Step)
    }

    /// The canonical form of a target.
    pub(crate) fn canonical(&self, target: Target) -> Value {
        let id = match target {
            Target::End => None,
            Target::Step(step_idx) => self.ids.get(usize::from(step_idx.0)).cloned().flatten(),
        };
        Value::text(id.map_or_else(|| END.to_owned(), |id| id.to_string()))
    }
}
