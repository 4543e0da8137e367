//! `journeyctl forecast`: the messages of the coming days, and the difference that a change makes.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::time::Duration;

use journey_client::forecast::{Change, Estimate, Forecast, Scenario, Volume};
use journey_client::{Client, wire};
use journey_model::{Source, read_change_set};
use journey_wire::directive_to_wire;

use crate::arguments::ForecastArguments;
use crate::document_files;
use crate::nodes::Nodes;
use crate::output::{Output, people_text, remark, table_text};

/// No page is requested after this time, unless the workspace is small enough for an exact result.
const SAMPLING_MAX: Duration = Duration::from_secs(5);

pub(crate) async fn run(
    arguments: &ForecastArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let directives = directives(arguments)?;
    let client = nodes.connect().await?;
    let request = wire::ForecastRequest {
        workspace: workspace.to_owned(),
        days: arguments.days,
        time_zone: arguments.time_zone.clone(),
        repeat_days: arguments.repeat_days.unwrap_or(0),
        files: files(arguments, &client).await?,
        directives,
        page_token: String::new(),
    };
    let budget = if arguments.all {
        Duration::MAX
    } else {
        SAMPLING_MAX
    };
    let forecast = client.estimate_forecast(request, budget).await?;
    output.print_with(&forecast, || {
        output.text(&text(&forecast, arguments))?;
        for note in &forecast.notes {
            remark(format!("warning: {note}"));
        }
        Ok(())
    })?;
    // A workspace is not created explicitly, so a misspelled name is an empty workspace.
    if forecast.is_exact() && forecast.sampled_customers == 0 {
        remark(format_args!(
            "no customers found in workspace {workspace}; `journeyctl workspace list` shows the \
             workspaces"
        ));
    }
    Ok(ExitCode::SUCCESS)
}

async fn files(
    arguments: &ForecastArguments,
    client: &Client,
) -> anyhow::Result<Vec<wire::SourceFile>> {
    match &arguments.draft {
        Some(id) => {
            let draft = client
                .get_draft(wire::GetDraftRequest { id: id.clone() })
                .await?;
            let (name, text) = (format!("draft {id}"), draft.text);
            Ok(vec![wire::SourceFile { name, text }])
        }
        None if arguments.journeys.is_empty() => Ok(Vec::new()),
        None => document_files::read(&arguments.journeys),
    }
}

fn directives(arguments: &ForecastArguments) -> anyhow::Result<Vec<wire::Directive>> {
    let source = if let Some(change) = &arguments.operation {
        let text = format!("change_set: operation\nchanges:\n  - {{ {change} }}\n");
        Source::new("--operation", text)
    } else if let Some(file) = &arguments.change_set {
        anyhow::ensure!(
            !file.is_dir(),
            "{} is a directory; specify one change-set file",
            file.display()
        );
        document_files::for_model(&document_files::read(std::slice::from_ref(file))?).remove(0)
    } else {
        return Ok(Vec::new());
    };
    let changes = read_change_set(&source).map_err(|problems| {
        let problems: Vec<String> = problems
            .iter()
            .map(journey_model::Diagnostic::render)
            .collect();
        anyhow::anyhow!("the change is invalid:\n{}", problems.join("\n"))
    })?;
    Ok(changes
        .directives
        .into_iter()
        .map(directive_to_wire)
        .collect())
}

fn text(forecast: &Forecast, arguments: &ForecastArguments) -> String {
    let repeat_days = arguments.repeat_days.unwrap_or(0);
    let has_documents = arguments.draft.is_some() || !arguments.journeys.is_empty();
    let (live, change) = (&forecast.live, forecast.change.as_ref());
    let changed = change.map(|it| &it.changed);
    let mut parts = vec![summary(forecast, repeat_days)];
    parts.extend(change.map(|it| difference(live, it, has_documents)));
    let of_days = |it: &Scenario| {
        let days = forecast.dates.iter().zip(&it.days);
        let days = days.filter(|(_, day)| day.messages.value > 0);
        let volumes = days.map(|(date, day)| {
            let (messages, cost) = (day.messages.value, day.cost);
            (date.clone(), Volume { messages, cost })
        });
        volumes.collect::<BTreeMap<_, _>>()
    };
    let margin = |date: &str| {
        let day = forecast.dates.iter().position(|it| it == date)?;
        Some(live.days[day].messages.margin)
    };
    let tables = [
        volumes("day", &of_days(live), changed.map(of_days).as_ref(), margin),
        volumes(
            "channel",
            &live.channels,
            changed.map(|it| &it.channels),
            |_| None,
        ),
        volumes(
            "journey",
            &live.journeys,
            changed.map(|it| &it.journeys),
            |_| None,
        ),
    ];
    parts.extend(tables.into_iter().flatten());
    parts.extend(details(changed.unwrap_or(live), changed.is_some()));
    parts.join("\n\n")
}

fn summary(forecast: &Forecast, repeat_days: u32) -> String {
    let (live, dates) = (&forecast.live, &forecast.dates);
    let (first, last) = (dates.first(), dates.last());
    let period = first
        .zip(last)
        .map(|(first, last)| format!("{first} to {last}"));
    let cost = if live.cost > 0.0 {
        format!(", at a cost of {:.2}", live.cost)
    } else {
        String::new()
    };
    let customers = people_text(forecast.sampled_customers);
    let basis = if forecast.is_exact() {
        format!("Computed from all {customers}")
    } else {
        format!(
            "Estimated from {customers} ({:.1}% of all), with 95% margins; --all runs everybody",
            100.0 * forecast.sampled_share
        )
    };
    let events = match repeat_days {
        0 => "No new events are assumed; --repeat-days 7 repeats the last week".to_owned(),
        n => format!("The events of the last {n} days are repeated"),
    };
    format!(
        "{}: {} messages to {} customers{cost}\n{basis}.\n{events}.",
        period.unwrap_or_default(),
        estimate(live.messages),
        estimate(live.recipients)
    )
}

fn difference(live: &Scenario, change: &Change, has_documents: bool) -> String {
    if change.affected_customers.value == 0 && (change.changed.cost - live.cost).abs() < 0.005 {
        if change.changed.holds != live.holds || change.changed.parked != live.parked {
            return "With the change: the same messages are sent, but others are held back or fail."
                .to_owned();
        }
        let hint = if has_documents {
            " Customers inside a journey keep their version unless you migrate them."
        } else {
            ""
        };
        return format!("With the change: no difference.{hint}");
    }
    let sign = if change.more_messages.value >= 0 {
        "+"
    } else {
        ""
    };
    let cost = if live.cost > 0.0 || change.changed.cost > 0.0 {
        format!(", cost {:+.2}", change.changed.cost - live.cost)
    } else {
        String::new()
    };
    format!(
        "With the change: {sign}{} messages{cost}. The messages of {} customers differ.",
        estimate(change.more_messages),
        estimate(change.affected_customers)
    )
}

/// A table of the messages by one dimension, unless there are none.
fn volumes(
    heading: &str,
    live: &BTreeMap<String, Volume>,
    changed: Option<&BTreeMap<String, Volume>>,
    margin: impl Fn(&str) -> Option<i64>,
) -> Option<String> {
    let all = || live.iter().chain(changed.into_iter().flatten());
    let has_cost = all().any(|(_, it)| it.cost > 0.0);
    let names: BTreeSet<&String> = all().map(|(name, _)| name).collect();
    let mut headings = vec![heading, "messages"];
    headings.extend(has_cost.then_some("cost"));
    headings.extend(
        changed
            .iter()
            .flat_map(|_| ["with the change", "difference"]),
    );
    headings.extend(changed.filter(|_| has_cost).map(|_| "cost difference"));
    let rows = names.iter().map(|name| {
        let of =
            |volumes: &BTreeMap<String, Volume>| volumes.get(*name).copied().unwrap_or_default();
        let (before, margin) = (of(live), margin(name).unwrap_or(0));
        let messages = estimate(Estimate {
            value: before.messages,
            margin,
        });
        let mut row = vec![(*name).clone(), messages];
        row.extend(has_cost.then(|| format!("{:.2}", before.cost)));
        if let Some(after) = changed.map(of) {
            row.push(after.messages.to_string());
            row.push(format!("{:+}", after.messages - before.messages));
            row.extend(has_cost.then(|| format!("{:+.2}", after.cost - before.cost)));
        }
        row
    });
    (!names.is_empty()).then(|| table_text(&headings, rows.collect()))
}

/// The held messages, the customers with the most messages, and the failures.
fn details(scenario: &Scenario, is_changed: bool) -> Vec<String> {
    let suffix = if is_changed { ", with the change" } else { "" };
    let holds = scenario.holds.iter().map(|it| {
        let (deferred, skipped) = (it.deferred.to_string(), it.skipped.to_string());
        vec![it.journey.clone(), it.reason.clone(), deferred, skipped]
    });
    let top = scenario.top_customers.iter();
    let top = top.map(|it| vec![it.customer_id.clone(), it.messages.to_string()]);
    let parked = scenario
        .parked
        .iter()
        .map(|(journey, n)| vec![journey.clone(), n.to_string()]);
    let table = |title: &str, headings: &[&str], rows: Vec<Vec<String>>| {
        (!rows.is_empty()).then(|| format!("{title}{suffix}\n{}", table_text(headings, rows)))
    };
    let tables = [
        table(
            "Held back",
            &["journey", "reason", "deferred", "skipped"],
            holds.collect(),
        ),
        table("Most messages", &["customer", "messages"], top.collect()),
        table(
            "Parked instances (in a forecast, calls and tasks return no real result)",
            &["journey", "parked"],
            parked.collect(),
        ),
    ];
    tables.into_iter().flatten().collect()
}

fn estimate(it: Estimate) -> String {
    match it.margin {
        0 => it.value.to_string(),
        margin => format!("{} ± {margin}", it.value),
    }
}
