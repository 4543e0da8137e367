//! `journeyctl quarantine`: list, show, replay, discard, release.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, Pages, read_map, wire};
use journey_types::terminal_line;

use crate::arguments::QuarantineCommand;
use crate::bulk::{carry_out, confirm, held_text, list_request};
use crate::nodes::Nodes;
use crate::output::{Output, instant};

pub(crate) async fn run(
    command: QuarantineCommand,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    match command {
        QuarantineCommand::List { customer } => {
            list(&client, filter_of(customer.as_deref(), workspace), *output).await?;
            Ok(ExitCode::SUCCESS)
        }
        QuarantineCommand::Show { id } => {
            show(&client, id, *output).await?;
            Ok(ExitCode::SUCCESS)
        }
        QuarantineCommand::Replay { customer, what } => {
            let by_filter = confirm(&what, customer.is_none(), "replay")?;
            let filter = by_filter.then(|| filter_of(customer.as_deref(), workspace));
            let call = |request| client.replay_quarantined(request);
            carry_out(&what, filter, "replayed", *output, call).await
        }
        QuarantineCommand::Discard { customer, what } => {
            let by_filter = confirm(&what, customer.is_none(), "discard")?;
            let filter = by_filter.then(|| filter_of(customer.as_deref(), workspace));
            let call = |request| client.discard_quarantined(request);
            carry_out(&what, filter, "discarded", *output, call).await
        }
        QuarantineCommand::Release { customer } => {
            let request = wire::ReleaseCustomerRequest {
                workspace: workspace.to_owned(),
                customer_id: customer.clone(),
            };
            let released = client.release_customer(request).await?;
            let state = if released.was_parked {
                "is released"
            } else {
                "was not parked"
            };
            output.print(&released, format!("{customer} {state}"))?;
            Ok(ExitCode::SUCCESS)
        }
    }
}

fn filter_of(customer: Option<&str>, workspace: &str) -> wire::SetAsideFilter {
    wire::SetAsideFilter {
        workspace: workspace.to_owned(),
        customer_id: customer.unwrap_or_default().to_owned(),
        ..Default::default()
    }
}

async fn list(client: &Client, filter: wire::SetAsideFilter, output: Output) -> anyhow::Result<()> {
    let (mut rows, mut parked) = (Vec::new(), Vec::new());
    let mut held = wire::SetAsideSum::default();
    let mut pages = Pages::new(list_request(filter), |it| client.list_quarantined(it));
    while let Some(page) = pages.next().await? {
        for command in &page.commands {
            output.print_json_only(command)?;
        }
        for customer in &page.parked {
            output.print_json_only(customer)?;
        }
        rows.extend(page.commands.iter().map(row));
        parked.extend(page.parked);
        held = page.held.unwrap_or_default();
    }
    output.print_text_only(|| print_table(rows, parked, held, output))
}

fn print_table(
    rows: Vec<Vec<String>>,
    parked: Vec<wire::ParkedCustomer>,
    held: wire::SetAsideSum,
    output: Output,
) -> anyhow::Result<()> {
    if rows.is_empty() {
        output.text("nothing is quarantined")?;
    } else {
        let headings = ["since", "customer", "command", "event", "reason", "id"];
        output.table(&headings, rows)?;
    }
    for customer in parked {
        output.text(&format!(
            "PARKED: {} of workspace {} since {}: {}; release with `journeyctl quarantine \
             release {}`",
            customer.customer_id,
            customer.workspace,
            instant(customer.since.as_ref()),
            customer.reason,
            customer.customer_id
        ))?;
    }
    output.text(&held_text("quarantined commands", held))
}

fn row(command: &wire::QuarantinedCommand) -> Vec<String> {
    let event = if !command.event_id.is_empty() {
        format!("{} ({})", command.event_name, command.event_id)
    } else if !command.enroll_id.is_empty() {
        format!("into {} ({})", command.journey, command.enroll_id)
    } else {
        String::new()
    };
    vec![
        instant(command.since.as_ref()),
        command.customer_id.clone(),
        command.kind.clone(),
        event,
        command.reason.clone(),
        command.id.clone(),
    ]
}

async fn show(client: &Client, id: String, output: Output) -> anyhow::Result<()> {
    let request = wire::GetQuarantinedRequest { id };
    let command = client.get_quarantined(request).await?.command;
    let command = command.context("the node's response contains no command")?;
    let mut text = format!(
        "id          {}\ncustomer    {}\nworkspace   {}\ncommand     {}\nsince       {}\nreason      {}\n",
        command.id,
        command.customer_id,
        command.workspace,
        command.kind,
        instant(command.since.as_ref()),
        terminal_line(&command.reason)
    );
    if !command.event_id.is_empty() {
        text.push_str(&format!(
            "event       {} ({} of {}), occurred {}\n",
            command.event_name,
            command.event_id,
            command.event_source,
            instant(command.occurred_at.as_ref())
        ));
    }
    if !command.enroll_id.is_empty() {
        text.push_str(&format!(
            "enroll      into {} ({})\n",
            command.journey, command.enroll_id
        ));
    }
    let properties = read_map(command.properties.clone(), &command.properties_json)?;
    let input = read_map(command.input.clone(), &command.input_json)?;
    for (name, value) in properties.into_iter().chain(input) {
        let assignment = terminal_line(&format!("{name} = {value}"));
        text.push_str(&format!("  {assignment}\n"));
    }
    output.print(&command, text)
}
