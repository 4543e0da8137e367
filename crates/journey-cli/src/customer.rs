//! `journeyctl customer`: show, find, list, import-list, explain, consent, timeline, export.

mod candidates;
mod caps;
mod consent;
mod emotion;
mod explain;
mod find;
mod identity;
mod import_list;
mod inside;
mod join_addresses;
mod journey_map;
mod timeline;

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, Pages, read_map, wire};
use journey_customer::reporting::is_effect_withdrawal;
use journey_event_files::{InputFile, Listed, read_customers};
use journey_types::terminal_line;
use serde_json::json;

use crate::arguments::CustomerCommand;
use crate::event_files::tell_remarks;
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant};

use inside::Inside;

/// Customers of one page of an export.
const EXPORT_PAGE_SIZE: u32 = 500;
/// Maximum memory for the ids of `customer export --ids`: about four million UUIDs.
const ID_LIST_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;

pub(crate) async fn run(
    command: CustomerCommand,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    if let CustomerCommand::ImportList(arguments) = &command {
        return Box::pin(import_list::run(arguments, nodes, workspace, *output)).await;
    }
    // An unreadable file is reported even without a node.
    let mut ids = Vec::new();
    if let CustomerCommand::Export {
        ids: Some(path), ..
    } = &command
    {
        let context = || format!("reading customer ids from {}", path.display());
        ids = listed_ids(path).with_context(context)?;
    }
    let client = nodes.connect().await?;
    match command {
        CustomerCommand::Show { id } => show(&client, workspace, id, *output).await?,
        CustomerCommand::Find {
            query,
            name,
            condition,
            limit,
        } => {
            let query = find::Query::of(workspace, query, name, condition);
            return find::run(&client, query, limit, *output).await;
        }
        CustomerCommand::ImportList(_) => unreachable!("it has returned above"),
        CustomerCommand::List {
            journey,
            step,
            limit,
        } => {
            let step = step.unwrap_or_default();
            let inside = Inside {
                journey,
                step,
                limit,
            };
            inside::run(&client, workspace, inside, *output).await?;
        }
        CustomerCommand::Explain { id, journey } => {
            explain::run(&client, workspace, id, journey, *output).await?;
        }
        CustomerCommand::Map(it) => journey_map::run(&client, workspace, it, *output).await?,
        CustomerCommand::Consent(arguments) => {
            return consent::run(&client, workspace, arguments, *output).await;
        }
        CustomerCommand::Timeline(arguments) => {
            timeline::run(&client, workspace, arguments, *output).await?;
        }
        CustomerCommand::Emotion { id } => emotion::run(&client, workspace, id, *output).await?,
        CustomerCommand::Identity(command) => {
            return identity::run(command, nodes, &client, workspace, *output).await;
        }
        CustomerCommand::Export { id: Some(id), .. } => {
            identity::export(&client, workspace, id, *output).await?
        }
        CustomerCommand::Export { ids: Some(_), .. } => {
            for id in ids {
                output.json(&customer(&client, workspace, id).await?)?;
            }
        }
        CustomerCommand::Export { segment, .. } => {
            each_customer(&client, workspace, segment.unwrap_or_default(), |it| {
                output.json(&it)
            })
            .await?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The ids of a list, as `journey enroll` reads it.
fn listed_ids(path: &Path) -> anyhow::Result<Vec<String>> {
    let (mut ids, mut size_bytes) = (Vec::new(), 0);
    let remarks = read_customers(&InputFile::at(path), |line, listed| {
        let id = match listed {
            Ok(Listed::Id(id)) => id,
            Ok(Listed::Json(_)) => anyhow::bail!("line {line} is JSON; a list of ids is expected"),
            Err(problem) => anyhow::bail!("line {line}: {problem}"),
        };
        size_bytes += size_of::<String>() + id.len();
        anyhow::ensure!(
            size_bytes <= ID_LIST_SIZE_BYTES_MAX,
            "the ids need more than {} MiB of memory; split the list, or export a segment",
            ID_LIST_SIZE_BYTES_MAX >> 20
        );
        ids.push(id.to_owned());
        anyhow::Ok(())
    })?;
    tell_remarks(&remarks);
    Ok(ids)
}

async fn customer(client: &Client, workspace: &str, id: String) -> anyhow::Result<wire::Customer> {
    let request = wire::GetCustomerRequest {
        workspace: workspace.to_owned(),
        customer_id: id,
        read: None,
    };
    client
        .get_customer(request)
        .await?
        .customer
        .context("the node's response contains no customer")
}

async fn each_customer(
    client: &Client,
    workspace: &str,
    segment: String,
    mut take: impl FnMut(wire::Customer) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let request = wire::ListCustomersRequest {
        workspace: workspace.to_owned(),
        page_size: EXPORT_PAGE_SIZE,
        segment,
        is_export: true,
        ..Default::default()
    };
    let mut pages = Pages::new(request, |it| client.list_customers(it));
    while let Some(page) = pages.next().await? {
        page.customers.into_iter().try_for_each(&mut take)?;
    }
    Ok(())
}

async fn instances(
    client: &Client,
    workspace: &str,
    id: &str,
) -> anyhow::Result<Vec<wire::Instance>> {
    let request = wire::ListInstancesRequest {
        workspace: workspace.to_owned(),
        customer_id: id.to_owned(),
        ..Default::default()
    };
    let pages = Pages::new(request, |it| client.list_instances(it));
    Ok(pages.all().await?.instances)
}

async fn show(client: &Client, workspace: &str, id: String, output: Output) -> anyhow::Result<()> {
    let withdrawn = withdrawals(client, workspace, id.clone()).await?;
    let instances = instances(client, workspace, &id).await?;
    let customer = customer(client, workspace, id).await?;
    let json = json!({ "customer": customer, "instances": instances });
    output.print_with(&json, || print(customer, &instances, withdrawn, output))
}

fn print(
    customer: wire::Customer,
    instances: &[wire::Instance],
    withdrawn: Vec<wire::TimelineEntry>,
    output: Output,
) -> anyhow::Result<()> {
    let mut text = format!(
        "customer    {}\nworkspace   {}\npartition   {}\nupdated     {}\nsequence    {}\n",
        customer.customer_id,
        customer.workspace,
        customer.partition,
        instant(customer.updated_at.as_ref()),
        customer.sequence
    );
    for identifier in &customer.identifiers {
        text.push_str(&format!("also        {identifier}\n"));
    }
    if !customer.lifecycle.is_empty() {
        text.push_str(&format!("lifecycle   {}\n", customer.lifecycle));
    }
    if !customer.segments.is_empty() {
        text.push_str(&format!("segments    {}\n", customer.segments.join(", ")));
    }
    if let Some(status) = &customer.global_holdout {
        text.push_str(&format!("holdout     {}\n", status.text));
    }
    text.extend(customer.predictions.iter().map(crate::predictions::lines));
    text.push_str(&consent::lines(&customer));
    text.extend(customer.devices.iter().map(device_line));
    text.push_str(&caps::lines(&customer));
    for (name, value) in read_map(customer.traits, &customer.traits_json)? {
        let assignment = terminal_line(&format!("{name} = {value}"));
        text.push_str(&format!("trait       {assignment}\n"));
    }
    let (events, history) = (customer.event_summaries.iter(), customer.history.iter());
    text.extend(events.map(|it| history_line("events", it)));
    text.extend(history.map(|it| history_line("history", it)));
    text.push_str(&format!("to deliver  {}\n", customer.open_effects));
    for entry in withdrawn {
        let at = instant(entry.at.as_ref());
        text.push_str(&format!(
            "withdrawn   {at} {}\n",
            terminal_line(&entry.text)
        ));
    }
    output.text(&text)?;
    if instances.is_empty() {
        return output.text("no running instances");
    }
    let rows = instances.iter().map(instance_row).collect();
    output.table(
        &[
            "instance",
            "journey",
            "version",
            "key",
            "state",
            "step",
            "since",
            "waiting for",
        ],
        rows,
    )
}

fn device_line(device: &wire::CustomerDevice) -> String {
    let at = instant(device.registered_at.as_ref());
    let label = format!("{} on {} {}", device.id, device.channel, device.platform);
    format!(
        "device      {}, registered {at}\n",
        terminal_line(label.trim_end())
    )
}

fn history_line(heading: &str, aggregate: &wire::HistoryAggregate) -> String {
    let sum = match aggregate.sum.as_str() {
        "" => String::new(),
        sum => format!(", sum {sum}"),
    };
    format!(
        "{heading:<12}{}: {}, first {}, last {}{sum}\n",
        terminal_line(&aggregate.label),
        counted(aggregate.count, "event"),
        instant(aggregate.first.as_ref()),
        instant(aggregate.last.as_ref())
    )
}

/// What the timeline tells of effects that were not, or not again, dispatched.
async fn withdrawals(
    client: &Client,
    workspace: &str,
    id: String,
) -> anyhow::Result<Vec<wire::TimelineEntry>> {
    let request = wire::GetTimelineRequest {
        workspace: workspace.to_owned(),
        customer_id: id,
        ..Default::default()
    };
    let mut entries = client.get_timeline(request).await?.entries;
    entries.retain(|entry| is_effect_withdrawal(&entry.kind, &entry.fields, &entry.text));
    Ok(entries)
}

/// What an instance waits for, or why it is parked.
fn waits_for(instance: &wire::Instance) -> &str {
    if instance.parked_reason.is_empty() {
        &instance.waits_for
    } else {
        &instance.parked_reason
    }
}

fn instance_row(instance: &wire::Instance) -> Vec<String> {
    vec![
        instance.number.to_string(),
        instance.journey.clone(),
        instance.version.to_string(),
        instance.key.clone(),
        instance.state.clone(),
        instance.step.clone(),
        instant(instance.step_entered_at.as_ref()),
        waits_for(instance).to_owned(),
    ]
}
