//! Operations for people.

use std::collections::BTreeMap;

use journey_client::{UNKNOWN_DIRECTIVE, directives_of, wire};
use journey_types::{DirectiveText, Verb};

use crate::output::{Output, counted, instant, people_text, table_text};
use crate::partial;

/// What becomes of how many at each step; `None` where nothing does.
pub(crate) fn changes_table(effect: &wire::OperationEffect) -> Option<String> {
    let rows = effect.changes.iter().map(|it| {
        vec![
            it.journey.clone(),
            it.step.clone(),
            it.change.replace('_', " "),
            it.instances.to_string(),
        ]
    });
    let table = table_text(&["journey", "step", "change", "instances"], rows.collect());
    (!effect.changes.is_empty()).then(|| table.trim_end().to_owned())
}

/// `: 3 entered, 2 paused`; empty where nothing was done.
pub(super) fn outcome(effect: &wire::OperationEffect) -> String {
    let mut sums = BTreeMap::<_, u64>::new();
    for line in &effect.changes {
        *sums.entry(line.change.replace('_', " ")).or_default() += line.instances;
    }
    let sums: Vec<String> = sums
        .iter()
        .map(|(change, n)| format!("{n} {change}"))
        .collect();
    if sums.is_empty() {
        String::new()
    } else {
        format!(": {}", sums.join(", "))
    }
}

pub(super) fn progress(operation: &wire::Operation) -> String {
    let partitions = counted(operation.partitions_behind, "partition");
    match operation.customers_left {
        0 => format!("{partitions} left"),
        n => format!("about {} left in {partitions}", counted(n, "customer")),
    }
}

fn state(operation: &wire::Operation) -> String {
    match (
        operation.reverted_by,
        &operation.cancelled_at,
        operation.partitions_behind,
    ) {
        (0, Some(at), _) => format!("cancelled {}", instant(Some(at))),
        (0, None, 0) => "done".to_owned(),
        (0, None, _) => progress(operation),
        (by, ..) => format!("reverted by {by}"),
    }
}

fn asked(operation: &wire::Operation) -> Vec<String> {
    let unknown = || UNKNOWN_DIRECTIVE.to_owned();
    let told = |it: DirectiveText| {
        if matches!(it.verb, Verb::Revert(_)) {
            it.verb.to_string()
        } else {
            it.to_string()
        }
    };
    let directives = directives_of(operation).into_iter();
    directives.map(|it| it.map_or_else(unknown, told)).collect()
}

pub(super) fn list(
    operations: &[wire::Operation],
    missing: &[u32],
    output: Output,
) -> anyhow::Result<()> {
    let row = |operation: &wire::Operation| {
        let asks = match asked(operation).as_slice() {
            [first, others @ ..] if !others.is_empty() => {
                format!("{first}; and {} more", others.len())
            }
            one => one.concat(),
        };
        vec![
            operation.number.to_string(),
            state(operation),
            instant(operation.at.as_ref()),
            operation.by.clone(),
            asks,
        ]
    };
    let headings = ["operation", "state", "at", "by", "directive"];
    let json = partial::json(&operations, missing)?;
    let rows = operations.iter().map(row);
    output.print_list(&json, &headings, rows, "no operations found")
}

pub(super) fn describe(
    operation: &wire::Operation,
    missing: &[u32],
    output: Output,
) -> anyhow::Result<()> {
    let effect = operation.effect.clone().unwrap_or_default();
    let mut fields = vec![("operation", operation.number.to_string())];
    fields.extend(asked(operation).into_iter().map(|it| ("directive", it)));
    fields.extend([
        ("state", state(operation)),
        ("at", instant(operation.at.as_ref())),
        ("by", operation.by.clone()),
        ("reason", operation.reason.clone()),
    ]);
    fields.extend((effect.people > 0).then(|| ("affected", people_text(effect.people))));
    let lines = fields.iter().filter(|(_, text)| !text.is_empty());
    let lines = lines.map(|(name, text)| format!("{name:11}{text}"));
    let lines: Vec<_> = lines.chain(changes_table(&effect)).collect();
    output.print(&partial::json(operation, missing)?, lines.join("\n"))
}
