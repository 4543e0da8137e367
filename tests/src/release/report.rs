//! What a node says of everything it holds, in the words of its own `journeyctl`.

use anyhow::Context as _;
use serde_json::{Map, Value, json};

use super::situations::IN_DETAIL;
use crate::command::Ctl;

/// Fields with words for people, which any release may put better.
const WORDS: [&str; 2] = ["text", "waitsFor"];

/// Customers, journeys with their counts, dead letters and quarantine.
///
/// # Errors
/// With what `journeyctl` said where it failed.
pub fn report(ctl: &Ctl) -> anyhow::Result<Value> {
    let mut customers = Map::new();
    for customer in lines(ctl, &["customer", "export"])? {
        let id = customer["customerId"].as_str().context("who is it?")?;
        customers.insert(id.to_owned(), customer.clone());
    }
    let mut details = Map::new();
    for id in IN_DETAIL {
        let shown = lines(ctl, &["customer", "show", id])?;
        let timeline = lines(ctl, &["customer", "timeline", id])?;
        let detail = json!({ "shown": shown, "timeline": timeline });
        details.insert(id.to_owned(), detail);
    }
    let listed = ctl.json(&["journey", "list"])?;
    let (mut journeys, mut counts) = (Map::new(), Map::new());
    for journey in listed["journeys"]
        .as_array()
        .context("a list of journeys")?
    {
        let id = journey["id"].as_str().context("which journey is it?")?;
        journeys.insert(id.to_owned(), journey.clone());
        counts.insert(id.to_owned(), ctl.json(&["journey", "counts", id])?);
    }
    Ok(json!({
        "customers": customers,
        "details": details,
        "journeys": journeys,
        "counts": counts,
        "dead_letters": sorted(lines(ctl, &["deadletter", "list"])?),
        "quarantine": sorted(lines(ctl, &["quarantine", "list"])?),
    }))
}

/// One JSON document a line.
fn lines(ctl: &Ctl, arguments: &[&str]) -> anyhow::Result<Vec<Value>> {
    let output = ctl.run(&[arguments, &["-o", "json"]].concat())?;
    anyhow::ensure!(output.code == 0, "{arguments:?}: {output:?}");
    let documents = output.stdout.lines().map(serde_json::from_str);
    documents
        .collect::<Result<_, _>>()
        .with_context(|| format!("reading {output:?}"))
}

/// Lists over several partitions come in no particular order.
fn sorted(mut documents: Vec<Value>) -> Vec<Value> {
    documents.sort_by_key(ToString::to_string);
    documents
}

/// Where what a node says differs from what was said before, by path. Fields that are new say
/// nothing against it, nor do other words for people where there are some.
#[must_use]
pub fn differences(before: &Value, now: &Value) -> Vec<String> {
    let mut found = Vec::new();
    compare("", before, now, &mut found);
    found
}

fn compare(path: &str, before: &Value, now: &Value, found: &mut Vec<String>) {
    match (before, now) {
        (Value::Object(before), Value::Object(now)) => {
            for (name, value) in before {
                let is_told = |value: Option<&Value>| {
                    value.is_some_and(|it| it.as_str().is_some_and(|text| !text.is_empty()))
                };
                if WORDS.contains(&name.as_str()) && is_told(Some(value)) == is_told(now.get(name))
                {
                    continue;
                }
                let now = now.get(name).unwrap_or(&Value::Null);
                compare(&format!("{path}/{name}"), value, now, found);
            }
        }
        (Value::Array(before), Value::Array(now)) if before.len() == now.len() => {
            for (at, (before, now)) in before.iter().zip(now).enumerate() {
                compare(&format!("{path}/{at}"), before, now, found);
            }
        }
        _ if before == now => {}
        _ => found.push(format!("{path}: {before} became {now}")),
    }
}
