//! `migrate: { from: previous, map: { remind: wait }, timers: keep, unknown: exit }`.

use std::collections::BTreeMap;

use journey_types::{StepId, Value};

use crate::document::canonical::map;
use crate::document::step::StepNames;
use crate::plan::{Migration, MigrationChoice, Target, TimerRule};
use crate::reader::{Fields, Reader};
use crate::yaml::{Entry, Node};

const FROM: [(&str, bool); 2] = [("all", false), ("previous", true)];
const CHOICES: [(&str, MigrationChoice); 3] = [
    ("keep", MigrationChoice::Keep),
    ("restart", MigrationChoice::Restart),
    ("exit", MigrationChoice::Exit),
];
const TIMERS: [(&str, TimerRule); 3] = [
    ("keep", TimerRule::Keep),
    ("recompute", TimerRule::Recompute),
    ("restart", TimerRule::Restart),
];

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    names: &StepNames,
) -> Option<Migration> {
    let mut fields = Fields::of(node, "`migrate`", reader.problems)?;
    let from = fields.take("from").and_then(|it| reader.word(it, &FROM));
    let map = fields
        .take("map")
        .and_then(|it| read_map(reader, it, names));
    let timers = fields
        .take("timers")
        .and_then(|it| reader.word(it, &TIMERS));
    let unknown = fields
        .take("unknown")
        .and_then(|it| reader.word(it, &CHOICES));
    fields.finish(reader.problems);
    Some(Migration {
        is_from_previous: from.unwrap_or_default(),
        map: map.unwrap_or_default(),
        unknown: unknown.unwrap_or_default(),
        timers: timers.unwrap_or_default(),
    })
}

fn read_map(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    names: &StepNames,
) -> Option<BTreeMap<StepId, MigrationChoice>> {
    let entries = Fields::of(node, "`map`", reader.problems)?
        .rest()
        .into_iter();
    let entries = entries.filter_map(|Entry { key, value }| {
        let from = StepId::new(&key.text);
        let from = from.map_err(|error| {
            reader
                .problems
                .error_only(key.span.clone(), error.to_string())
        });
        let choice = read_choice(reader, value, names)?;
        Some((from.ok()?, choice))
    });
    Some(entries.collect())
}

fn read_choice(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    names: &StepNames,
) -> Option<MigrationChoice> {
    let text = reader.text(node, "a step, `keep`, `restart` or `exit`")?;
    let Some((_, choice)) = CHOICES.iter().find(|(word, _)| *word == text) else {
        return names.step_idx(reader, node).map(MigrationChoice::Migrate);
    };
    if names.checked_id(text).is_some() {
        let message = format!("`{text}` is both a step id and a `migrate` keyword");
        reader
            .problems
            .error(node.span.clone(), message, "give the step another id");
    }
    Some(*choice)
}

pub(super) fn canonical(rules: &Migration, names: &StepNames) -> Value {
    let steps = rules.map.iter().map(|(step, choice)| {
        let choice = if let MigrationChoice::Migrate(to) = choice {
            names.canonical(Target::Step(*to))
        } else {
            word_of(&CHOICES, choice)
        };
        (step.to_string(), choice)
    });
    map([
        ("from", word_of(&FROM, &rules.is_from_previous)),
        ("map", Value::Map(steps.collect())),
        ("timers", word_of(&TIMERS, &rules.timers)),
        ("unknown", word_of(&CHOICES, &rules.unknown)),
    ])
}

fn word_of<T: PartialEq>(words: &[(&str, T)], meant: &T) -> Value {
    let found = words.iter().find(|(_, it)| it == meant);
    found.map_or(Value::Null, |(word, _)| Value::text(*word))
}
