//! `journeyctl customer consent`: what a customer has agreed to. An answer is an event like any
//! other, so that it stands in the timeline and goes the way of all answers.

use std::process::ExitCode;

use journey_client::wire::event_result::Status;
use journey_client::{Client, ConsentAnswer, ConsentRow, wire};
use journey_types::terminal_line;
use serde_json::json;

use super::customer;
use crate::arguments::ConsentArguments;
use crate::output::{Output, instant};

/// Whom answers given here come from.
const SOURCE: &str = "journeyctl";

pub(super) async fn run(
    client: &Client,
    workspace: &str,
    arguments: ConsentArguments,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let answers = answers(workspace, &arguments);
    if !answers.is_empty() {
        let request = wire::IngestRequest {
            events: answers,
            ..Default::default()
        };
        let results = client.ingest(request).await?.results;
        let is_refused = |result: &&wire::EventResult| result.status() == Status::Rejected;
        if let Some(refused) = results.iter().find(is_refused) {
            anyhow::bail!(
                "the consent change was rejected: {} ({})",
                refused.message,
                refused.reason
            );
        }
    }
    let customer = customer(client, workspace, arguments.id).await?;
    let json = json!({
        "consents": customer.consents,
        "consentStatuses": customer.consent_statuses,
        "suppressed": customer.suppressed,
    });
    let lines = lines(&customer);
    let text = if lines.is_empty() {
        "no consent recorded: the policy default of each purpose applies"
    } else {
        lines.trim_end()
    };
    output.print(&json, text)?;
    Ok(ExitCode::SUCCESS)
}

fn answers(workspace: &str, arguments: &ConsentArguments) -> Vec<wire::CustomerEvent> {
    let granted = arguments.granted.iter().map(|purpose| (purpose, true));
    let refused = arguments.refused.iter().map(|purpose| (purpose, false));
    // Two answers in one microsecond are two of one call, and have numbers.
    let called_at_us = jiff::Timestamp::now().as_microsecond();
    let answer = |(number, (purpose, is_granted)): (usize, (&String, bool))| {
        let answer = ConsentAnswer {
            purpose: purpose.clone(),
            channel: arguments.channel.clone(),
            is_granted,
        };
        wire::CustomerEvent {
            workspace: workspace.to_owned(),
            customer_id: arguments.id.clone(),
            source: SOURCE.to_owned(),
            id: format!("consent-{called_at_us}-{number}"),
            ..answer.into_event()
        }
    };
    granted.chain(refused).enumerate().map(answer).collect()
}

/// The status of each purpose with its source, and the suppressed addresses.
pub(super) fn lines(customer: &wire::Customer) -> String {
    let mut lines = String::new();
    for row in ConsentRow::all(customer) {
        let channel = match row.status.channel.as_str() {
            "" => String::new(),
            channel => format!(" on {channel}"),
        };
        let since = row.status.since.as_ref();
        let since = since.map_or_else(String::new, |at| format!(", {}", instant(Some(at))));
        let (answer, purpose, source) = (row.answer, row.purpose, row.source);
        let status = terminal_line(&format!("{answer} to {purpose}{channel}, {source}{since}"));
        lines.push_str(&format!("consent     {status}\n"));
    }
    for suppression in &customer.suppressed {
        let at = instant(suppression.since.as_ref());
        let wire::Suppression {
            channel,
            address,
            cause,
            ..
        } = suppression;
        let status = terminal_line(&format!("{channel} {address}, {cause} {at}"));
        lines.push_str(&format!("suppressed  {status}\n"));
    }
    lines
}
