//! `parallel_run: { campaigns: ["7"], messages: { welcome: ["101"] }, live: false }`.

use std::collections::BTreeMap;

use journey_types::Value;

use crate::document::canonical::map;
use crate::plan::{ParallelRun, Step, StepKind};
use crate::reader::{Fields, Reader};
use crate::yaml::{Entry, Node};

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    steps: &[Step],
) -> Option<ParallelRun> {
    let mut fields = Fields::of(node, "`parallel_run`", reader.problems)?;
    let (campaigns, messages) = (fields.take("campaigns"), fields.take("messages"));
    let live = fields.take("live");
    fields.finish(reader.problems);
    let mut run = ParallelRun {
        campaigns: campaigns.map_or_else(Vec::new, |it| read_names(reader, it)),
        messages: BTreeMap::new(),
        is_live: live.and_then(|it| reader.flag(it)).unwrap_or_default(),
    };
    let messages = messages.and_then(|it| Fields::of(it, "`messages`", reader.problems));
    for Entry { key, value } in messages.map(Fields::rest).unwrap_or_default() {
        let names = read_names(reader, value);
        let mut senders = steps
            .iter()
            .filter(|it| matches!(it.kind, StepKind::Message(_)));
        if let Some(step) = senders.find(|it| it.id.as_str() == key.text) {
            run.messages.insert(step.id.clone(), names);
        } else {
            // A warning, so that a step can still be removed on the canvas.
            let message = format!("there is no message step `{}`", key.text);
            let advice = "name the step that replaces this message, or remove the entry";
            reader.problems.warning(key.span.clone(), message, advice);
        }
    }
    Some(run)
}

fn read_names(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<String> {
    let items = reader.items(node, "ids or names").iter();
    items.filter_map(|it| reader.line(it)).collect()
}

pub(super) fn canonical(run: &ParallelRun) -> Value {
    let list = |names: &[String]| Value::List(names.iter().map(|it| Value::text(&**it)).collect());
    let messages = run.messages.iter();
    let messages = messages.map(|(step, names)| (step.to_string(), list(names)));
    map([
        ("campaigns", list(&run.campaigns)),
        ("messages", Value::Map(messages.collect())),
        ("live", Value::Bool(run.is_live)),
    ])
}
