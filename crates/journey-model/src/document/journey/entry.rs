//! Reads a journey's triggers: `event`, `api`, `qualify`, `schedule`, `anniversary` and `journey`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use journey_expression::{Expression, Position, optional, required_by};
use journey_types::{EventName, Value};

use super::schedules::{read_anniversary, read_schedule};
use crate::plan::{EntryRule, EntryTrigger};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::Node;

/// The allowed values of `api`.
const API: [(&str, ()); 1] = [("enroll", ())];

pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<EntryRule> {
    let mut fields = Fields::of(node, "an entry", reader.problems)?;
    let span = fields.span();
    fields.alternatives(&[
        "event",
        "api",
        "qualify",
        "schedule",
        "anniversary",
        "journey",
    ]);
    if fields.has("qualify")
        && let Some(condition) = fields.take("qualify")
    {
        fields.finish(reader.problems);
        let site = ExpressionSite::at(Position::Qualify);
        return Some(EntryRule {
            trigger: EntryTrigger::Qualify,
            condition: Some(reader.condition(condition, site)?),
        });
    }
    if fields.has("schedule")
        && let Some(schedule) = fields.take("schedule")
    {
        let (zone, condition) = (fields.take("zone"), fields.take("where"));
        let if_passed = fields.take("if_passed");
        fields.finish(reader.problems);
        return read_schedule(reader, schedule, zone, condition, if_passed);
    }
    if fields.has("anniversary") {
        return read_anniversary(reader, fields);
    }
    if fields.has("journey")
        && let Some(journey) = fields.take("journey")
    {
        let outcomes = fields.take("outcomes");
        fields.finish(reader.problems);
        return read_after_journey(reader, journey, outcomes);
    }
    let is_api = fields.has("api");
    // Set for an invalid trigger too, so that uses of its data cause no follow-on errors.
    reader.trigger_kinds.api |= is_api;
    reader.trigger_kinds.event |= !is_api;
    let event = if is_api {
        fields.take("event")
    } else {
        fields.require("event", reader.problems)
    };
    let api = fields.take("api");
    let condition = fields.take("where");
    let max_age = fields.take("max_age");
    // These fields are absent. Taking them lists them among a trigger's allowed fields.
    let _ = (
        fields.take("qualify"),
        fields.take("journey"),
        fields.take("schedule"),
        fields.take("anniversary"),
    );
    fields.finish(reader.problems);
    match api {
        Some(api) => read_api(reader, api, event.or(max_age), condition, span),
        None => read_event(reader, event?, condition, max_age),
    }
}

fn read_event(
    reader: &mut Reader<'_, '_>,
    event: &Node,
    condition: Option<&Node>,
    max_age: Option<&Node>,
) -> Option<EntryRule> {
    let name: Option<EventName> = reader.id(event);
    let site = ExpressionSite::of_event(Position::EntryWhere, name.as_ref());
    let condition = optional(condition, |node| reader.condition(node, site));
    let max_age = optional(max_age, |node| reader.positive_duration(node));
    Some(EntryRule {
        trigger: EntryTrigger::Event {
            name: name?,
            max_age: max_age?,
        },
        condition: condition?,
    })
}

fn read_api(
    reader: &mut Reader<'_, '_>,
    api: &Node,
    of_event: Option<&Node>,
    condition: Option<&Node>,
    span: Range<usize>,
) -> Option<EntryRule> {
    let way = reader.word(api, &API);
    if of_event.is_some() {
        let message = "an `api` trigger cannot have `event` or `max_age`";
        let advice = "use two triggers: `[ { event: … }, { api: enroll } ]`";
        reader.problems.error(span, message, advice);
        return None;
    }
    let site = ExpressionSite::at(Position::EnrollWhere);
    let condition = optional(condition, |node| reader.condition(node, site));
    way?;
    Some(EntryRule {
        trigger: EntryTrigger::Api,
        condition: condition?,
    })
}

fn read_after_journey(
    reader: &mut Reader<'_, '_>,
    journey: &Node,
    outcomes: Option<&Node>,
) -> Option<EntryRule> {
    let id = reader.journey(journey);
    let outcomes = outcomes.map_or(&[][..], |node| reader.items(node, "outcomes"));
    let outcomes: Option<Vec<String>> = outcomes.iter().map(|node| reader.line(node)).collect();
    Some(EntryRule {
        trigger: EntryTrigger::AfterJourney {
            journey: id?,
            outcomes: outcomes?,
        },
        condition: None,
    })
}

/// The paths below `entry` that enrollment requires, so every triggering event has them.
pub(super) fn promised(entry: &[EntryRule], key: Option<&Expression>) -> BTreeSet<String> {
    let of = |expression: Option<&Expression>| {
        expression.map_or_else(BTreeSet::new, |expression| required_by(expression.source()))
    };
    let by_event = |rule: &&EntryRule| matches!(rule.trigger, EntryTrigger::Event { .. });
    let conditions = entry.iter().filter(by_event);
    let conditions = conditions.map(|rule| of(rule.condition.as_ref()));
    let of_all = conditions.reduce(|all, one| all.intersection(&one).cloned().collect());
    let promised = of_all.into_iter().flatten().chain(of(key));
    promised
        .filter_map(|path| Some(format!("entry{}", path.strip_prefix("event")?)))
        .collect()
}

pub(super) fn canonical(rule: &EntryRule) -> Value {
    let mut fields = BTreeMap::new();
    let mut condition_field = "where";
    match &rule.trigger {
        EntryTrigger::Event { name, max_age } => {
            fields.insert("event".to_owned(), Value::text(name.as_str()));
            if let Some(max_age) = max_age {
                fields.insert("max_age".to_owned(), Value::text(max_age.to_string()));
            }
        }
        EntryTrigger::Api => {
            fields.insert("api".to_owned(), Value::text(API[0].0));
        }
        EntryTrigger::Qualify => condition_field = "qualify",
        EntryTrigger::Schedule(schedule) => super::schedules::canonical(schedule, &mut fields),
        EntryTrigger::AfterJourney { journey, outcomes } => {
            fields.insert("journey".to_owned(), Value::text(journey.as_str()));
            let outcomes = outcomes.iter().map(|outcome| Value::text(outcome.as_str()));
            fields.insert("outcomes".to_owned(), Value::List(outcomes.collect()));
        }
    }
    if let Some(condition) = &rule.condition {
        fields.insert(condition_field.to_owned(), Value::text(condition.source()));
    }
    Value::Map(fields)
}
