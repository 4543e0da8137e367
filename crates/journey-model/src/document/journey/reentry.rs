//! `reentry: { again: always, concurrent: 1, min_gap: 0s, on_conflict: ignore }`: what happens on a
//! second entry.

use journey_types::{TimeSpan, Value};

use crate::document::canonical::map;
use crate::limits::CONCURRENT_MAX;
use crate::plan::{Again, EntryRule, EntryTrigger, OnConflict, Reentry};
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

const AGAIN: [(&str, Again); 3] = [
    ("always", Again::Always),
    ("never", Again::Never),
    ("while_qualified", Again::WhileQualified),
];
/// Minimum gap between entries of a customer who still qualifies. Without it, an instance that ends
/// immediately would re-enter immediately.
const QUALIFIED_GAP_MIN: TimeSpan = TimeSpan::from_secs(60);
const ON_CONFLICT: [(&str, OnConflict); 3] = [
    ("ignore", OnConflict::Ignore),
    ("restart", OnConflict::Restart),
    ("queue", OnConflict::Queue),
];

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    entry: &[EntryRule],
) -> Option<Reentry> {
    let mut fields = Fields::of(node, "`reentry`", reader.problems)?;
    let default = Reentry::DEFAULT;
    let again = fields.take("again").map(|node| reader.word(node, &AGAIN));
    let concurrent = fields.take("concurrent").map(|node| {
        let number = reader.whole_number(node, 1, CONCURRENT_MAX)?;
        u32::try_from(number).ok()
    });
    let min_gap = fields.take("min_gap").map(|node| reader.duration(node));
    let on_conflict = fields
        .take("on_conflict")
        .map(|node| reader.word(node, &ON_CONFLICT));
    fields.finish(reader.problems);
    let reentry = Reentry {
        again: again.unwrap_or(Some(default.again))?,
        concurrent: concurrent.unwrap_or(Some(default.concurrent))?,
        min_gap: min_gap.unwrap_or(Some(default.min_gap))?,
        on_conflict: on_conflict.unwrap_or(Some(default.on_conflict))?,
    };
    if reentry.again == Again::WhileQualified {
        let qualifies = entry.iter().any(|it| it.trigger == EntryTrigger::Qualify);
        let lacking = if !qualifies {
            Some(("a `qualify` trigger", "add `{ qualify: … }` to `entry`"))
        } else if reentry.min_gap < QUALIFIED_GAP_MIN {
            Some(("a `min_gap` of at least 1m", "add `min_gap: 1d`"))
        } else {
            None
        };
        if let Some((lacking, advice)) = lacking {
            let message = format!("`again: while_qualified` needs {lacking}");
            reader.problems.error(node.span.clone(), message, advice);
        }
    }
    Some(reentry)
}

impl Reentry {
    /// The default re-entry rules.
    pub const DEFAULT: Self = Self {
        again: Again::Always,
        concurrent: 1,
        min_gap: TimeSpan::ZERO,
        on_conflict: OnConflict::Ignore,
    };
}

pub(super) fn canonical(reentry: Reentry) -> Value {
    let again = AGAIN.iter().find(|(_, again)| *again == reentry.again);
    let on_conflict = ON_CONFLICT
        .iter()
        .find(|(_, on_conflict)| *on_conflict == reentry.on_conflict);
    map([
        (
            "again",
            Value::text(again.map_or("always", |(word, _)| *word)),
        ),
        ("concurrent", Value::Int(i64::from(reentry.concurrent))),
        ("min_gap", Value::text(reentry.min_gap.to_string())),
        (
            "on_conflict",
            Value::text(on_conflict.map_or("ignore", |(word, _)| *word)),
        ),
    ])
}
