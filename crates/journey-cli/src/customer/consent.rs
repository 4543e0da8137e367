//! `journeyctl customer consent`: what a customer has agreed to. An answer is an event like any
//! other, so that it stands in the timeline and goes the way of all answers.

use std::process::ExitCode;

use journey_client::wire::event_result::Status;
use journey_client::{Client, ConsentAnswer, wire, wire_to_timestamp};
use journey_model::ImportPlan;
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
    if output.is_json() {
        let (consents, suppressed) = (&customer.consents, &customer.suppressed);
        output.json(&json!({ "consents": consents, "suppressed": suppressed }))?;
        return Ok(ExitCode::SUCCESS);
    }
    let lines = lines(&customer);
    output.text(if lines.is_empty() {
        "no consent recorded: the policy default of each purpose applies"
    } else {
        lines.trim_end()
    })?;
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

/// Every answer, and every address that is not used any more.
pub(super) fn lines(customer: &wire::Customer) -> String {
    let mut lines = String::new();
    for consent in &customer.consents {
        let answer = if consent.granted { "yes" } else { "no" };
        let purpose = match consent.purpose.as_str() {
            "" => "all purposes except service",
            purpose => purpose,
        };
        let channel = match consent.channel.as_str() {
            "" => String::new(),
            channel => format!(" on {channel}"),
        };
        let at = match consent.answered_at.as_ref().map(wire_to_timestamp)
            == Some(ImportPlan::UNDATED)
        {
            true => "imported without a date".to_owned(),
            false => instant(consent.answered_at.as_ref()),
        };
        lines.push_str(&format!(
            "consent     {answer} to {purpose}{channel}, {at}\n"
        ));
    }
    for suppression in &customer.suppressed {
        let at = instant(suppression.since.as_ref());
        let wire::Suppression {
            channel,
            address,
            cause,
            ..
        } = suppression;
        lines.push_str(&format!("suppressed  {channel} {address}, {cause} {at}\n"));
    }
    lines
}
