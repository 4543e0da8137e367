//! Turns another tool's event summaries into events that import them.

use std::collections::BTreeMap;

use journey_expression::TimeValue;
use journey_types::{CustomerId, EVENT_SUMMARIES, EventName, Timestamp, Value, read_json};

use super::{Cells, ImportPlan, Outcome, problem};
use crate::table::import::role::ImportRole;
use crate::table::import::values::read_date;

impl ImportPlan {
    /// One event for each cell of summaries. An invalid entry is reported, and the others count.
    pub(super) fn read_summaries(&self, customer: &CustomerId, cells: &Cells<'_>) -> Vec<Outcome> {
        let mut outcomes = Vec::new();
        for &(column, text) in cells {
            let ImportRole::Summaries(event) = &column.role else {
                continue;
            };
            let (summaries, is_valid) = read(text, event.as_deref());
            if !is_valid {
                let reason =
                    "it is not a JSON list whose entries have `name`, `first`, `last` and `count`";
                outcomes.push(Err(problem("bad_summary", column, text, reason)));
            }
            if !summaries.is_empty() {
                let import = self.event(customer, EVENT_SUMMARIES, self.options.as_of, summaries);
                // Purchases come first, in case the other names exceed the customer's limit.
                outcomes.insert(if event.is_some() { 0 } else { outcomes.len() }, Ok(import));
            }
        }
        outcomes
    }
}

/// The summaries by event name, and whether all entries are valid.
fn read(text: &str, event: Option<&str>) -> (BTreeMap<String, Value>, bool) {
    let Ok(Value::List(entries)) = read_json(text) else {
        return (BTreeMap::new(), false);
    };
    let (mut totals, mut is_valid) = (BTreeMap::new(), true);
    let is_counted = |it: &&Value| it.field("count").and_then(Value::as_integer) != Some(0);
    for entry in entries.iter().filter(is_counted) {
        let Some((name, (first, last, count))) = read_entry(entry, event) else {
            is_valid = false;
            continue;
        };
        let sum = totals.entry(name.to_string()).or_insert((first, last, 0));
        (sum.0, sum.1) = (sum.0.min(first), sum.1.max(last));
        sum.2 = count.saturating_add(sum.2);
    }
    let summaries = totals.into_iter().map(|(name, (first, last, count))| {
        let [first, last] = [first, last].map(|it| Value::Text(it.to_string()));
        let keys = ["first", "last", "count"].map(str::to_owned).into_iter();
        let fields = keys.zip([first, last, Value::Int(count)]);
        (name, Value::Map(fields.collect()))
    });
    (summaries.collect(), is_valid)
}

fn read_entry(of: &Value, event: Option<&str>) -> Option<(EventName, (Timestamp, Timestamp, i64))> {
    let time = |key| {
        let text = read_date(of.field(key)?.as_text()?, None, "").ok()?;
        let unix_ms = TimeValue::parse(&text)?.unix_ms("UTC")?;
        (unix_ms > 0).then(|| Timestamp::from_unix_ms(unix_ms))
    };
    let name = EventName::new(event.or_else(|| of.field("name")?.as_text())?).ok()?;
    let (first, last) = (time("first")?, time("last")?);
    let count @ 1.. = of.field("count")?.as_integer()? else {
        return None;
    };
    (first <= last).then_some((name, (first, last, count)))
}
