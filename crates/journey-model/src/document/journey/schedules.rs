//! Reads the `schedule` and `anniversary` triggers.

use std::collections::BTreeMap;

use journey_expression::{DailyTime, Expression, Position, ZoneChoice, nearest, optional};
use journey_types::Value;

use crate::plan::schedule::{Anniversary, CUSTOMER_ZONE, IfPassed, Schedule};
use crate::plan::{EntryRule, EntryTrigger};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::Node;

/// The default time of an anniversary. Midnight would be a bad time for a message.
const DEFAULT_TIME: DailyTime = DailyTime {
    minute_of_day: 9 * 60,
};
/// A run must come after the previous year's anniversary.
const DAYS_BEFORE_MAX: i64 = 364;

pub(super) fn read_schedule(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    zone: Option<&Node>,
    condition: Option<&Node>,
    if_passed: Option<&Node>,
) -> Option<EntryRule> {
    let zone = optional(zone, |node| reader.zone_choice(node));
    let condition = read_condition(reader, condition);
    let text = reader.text(node, "a text such as `0 9 * * mon`")?;
    let zone = zone?.map(|zone| match zone {
        ZoneChoice::Customer => CUSTOMER_ZONE.to_owned(),
        ZoneChoice::Named(name) => name,
    });
    let mut schedule = match Schedule::parse(text, zone) {
        Ok(schedule) => schedule,
        Err(problem) => {
            let advice = "for example `0 9 * * mon`, or `2026-05-01 09:00` for a single run";
            reader.problems.error(node.span.clone(), problem, advice);
            return None;
        }
    };
    for surprise in schedule.warnings() {
        let message = surprise.message.as_str();
        reader
            .problems
            .warning(node.span.clone(), message, surprise.advice);
    }
    if let Some(node) = if_passed {
        schedule.if_passed = read_if_passed(reader, node, &schedule)?;
    }
    Some(EntryRule {
        trigger: EntryTrigger::Schedule(schedule),
        condition: condition?,
    })
}

fn read_if_passed(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    schedule: &Schedule,
) -> Option<IfPassed> {
    let choice = reader.word(node, &IfPassed::ALL.map(|choice| (choice.word(), choice)))?;
    let purposes = reader.known.purposes.as_ref();
    let (message, advice) = if !schedule.is_per_customer() || !schedule.is_single_run() {
        (
            "`if_passed` applies only to a single run with `zone: customer`",
            "remove `if_passed`",
        )
    } else if purposes.is_some_and(|known| known.is_upgrading) {
        (
            "`if_passed` needs stored format 6; run `journeyctl upgrade finalize`, or skip the customers whose time has passed",
            "remove `if_passed` to skip them",
        )
    } else {
        return Some(choice);
    };
    reader.problems.error(node.span.clone(), message, advice);
    None
}

pub(super) fn read_anniversary(
    reader: &mut Reader<'_, '_>,
    mut fields: Fields<'_>,
) -> Option<EntryRule> {
    let [node, at, days_before, condition] =
        ["anniversary", "at", "days_before", "where"].map(|name| fields.take(name));
    fields.finish(reader.problems);
    let at = optional(at, |node| reader.daily_time(node));
    let days_before = optional(days_before, |node| {
        reader.whole_number(node, 0, DAYS_BEFORE_MAX)
    });
    let condition = read_condition(reader, condition);
    let name = read_trait_name(reader, node?)?;
    let anniversary = Anniversary {
        at: at?.unwrap_or(DEFAULT_TIME),
        days_before: u16::try_from(days_before?.unwrap_or(0)).ok()?,
    };
    Some(EntryRule {
        trigger: EntryTrigger::Schedule(Schedule::of_anniversary(&name, anniversary)),
        condition: condition?,
    })
}

/// Accepts `birthday`, and the paths by which expressions and `update` steps name the trait.
fn read_trait_name(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let text = reader.line(node)?;
    let mut prefixes = ["customer.traits.", "traits."].into_iter();
    let name = prefixes
        .find_map(|it| text.strip_prefix(it))
        .unwrap_or(&text);
    if let Some(declared) = reader.known.schemas.trait_names()
        && !declared.contains(name)
    {
        let advice = match nearest(name, declared.iter().map(String::as_str)) {
            Some(near) => format!("did you mean `{near}`?"),
            None => "add it to `traits` in a schema".to_owned(),
        };
        let message = format!("no schema declares the trait `{name}`");
        reader.problems.warning(node.span.clone(), message, advice);
    } else if name.contains(['.', ' ', '(']) {
        let message = format!("`{name}` is read as the name of one trait, not as an expression");
        let advice = "store the date in a top-level trait, such as `birthday`";
        reader.problems.warning(node.span.clone(), message, advice);
    }
    Some(name.to_owned())
}

fn read_condition(reader: &mut Reader<'_, '_>, node: Option<&Node>) -> Option<Option<Expression>> {
    let site = ExpressionSite::at(Position::ScheduleWhere);
    optional(node, |node| reader.condition(node, site))
}

/// Checks the schedules of one journey against each other. `node` is the list of triggers.
pub(super) fn check_together(reader: &mut Reader<'_, '_>, node: &Node, entry: &[EntryRule]) {
    let scheduled: Vec<&EntryRule> = entry.iter().filter(|it| it.schedule().is_some()).collect();
    let is_per_customer =
        |rule: &&EntryRule| rule.schedule().is_some_and(Schedule::is_per_customer);
    let differ = |pair: &[&EntryRule]| {
        let [first, second] = [pair[0], pair[1]].map(|it| it.condition.as_ref());
        first.map(Expression::source) != second.map(Expression::source)
    };
    let advice = "move one of the triggers to a separate journey";
    if scheduled.len() > 1 && scheduled.iter().any(is_per_customer) {
        let message = "a journey with an `anniversary` or `zone: customer` trigger can have no other `schedule` or `anniversary` trigger";
        reader.problems.error(node.span.clone(), message, advice);
    } else if scheduled.windows(2).any(differ) {
        let message = "each run of these schedules enrolls the customers who match the `where` of any of them";
        reader.problems.warning(node.span.clone(), message, advice);
    }
}

pub(super) fn canonical(schedule: &Schedule, fields: &mut BTreeMap<String, Value>) {
    let text = Value::text(schedule.text.as_str());
    if let Some(Anniversary { at, days_before }) = schedule.anniversary() {
        fields.insert("anniversary".to_owned(), text);
        fields.insert("at".to_owned(), Value::text(at.to_string()));
        fields.insert("days_before".to_owned(), Value::Int(days_before.into()));
        return;
    }
    fields.insert("schedule".to_owned(), text);
    if schedule.if_passed != IfPassed::Skip {
        let choice = Value::text(schedule.if_passed.word());
        fields.insert("if_passed".to_owned(), choice);
    }
    if let Some(zone) = &schedule.zone {
        fields.insert("zone".to_owned(), Value::text(zone.as_str()));
    }
}
