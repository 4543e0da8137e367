//! `journeyctl message send` and `message status`: transactional messages.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::wire::MessageStatus;
use journey_client::{Client, wire};
use journey_types::{TimeSpan, json_of_map};
use journey_wire::message_status_name;

use super::log::printable;
use crate::arguments::{JsonObject, MessageArguments};
use crate::output::{Output, instant};

pub(super) async fn send(
    client: &Client,
    workspace: &str,
    arguments: MessageArguments,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let json = |given: Option<JsonObject>| json_of_map(&given.unwrap_or_default().0);
    let key = arguments.key;
    let key = key.unwrap_or_else(|| format!("{:016x}", rand::random::<u64>()));
    let request = wire::SendMessageRequest {
        workspace: workspace.to_owned(),
        customer_id: arguments.customer,
        content: arguments.content,
        idempotency_key: key,
        data_json: json(arguments.data),
        traits_json: json(arguments.traits),
        channels: arguments.channels,
        purpose: arguments.purpose,
        ttl_seconds: arguments.ttl.map_or(Ok(0), seconds)?,
        allow_message_log: arguments.allow_message_log,
        ..Default::default()
    };
    let sent = client.send_message(request).await?;
    if output.is_json() {
        output.json(&sent)?;
    } else {
        let summary = summary(sent.status(), &sent.channel, &sent.detail);
        let repeat = match sent.duplicate {
            true => " (duplicate; nothing new was sent)",
            false => "",
        };
        output.text(&format!("{}\n{summary}{repeat}", sent.message_id))?;
    }
    let is_stopped = [
        MessageStatus::Bounced,
        MessageStatus::Failed,
        MessageStatus::Suppressed,
        MessageStatus::Withdrawn,
    ];
    Ok(match is_stopped.contains(&sent.status()) {
        true => ExitCode::FAILURE,
        false => ExitCode::SUCCESS,
    })
}

pub(super) async fn status(
    client: &Client,
    workspace: &str,
    message_id: String,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let request = wire::GetMessageStatusRequest {
        workspace: workspace.to_owned(),
        message_id,
    };
    let found = client.get_message_status(request).await?;
    if output.is_json() {
        output.json(&found)?;
        return Ok(ExitCode::SUCCESS);
    }
    let summary = summary(found.status(), &found.channel, &found.detail);
    output.text(&format!("{}: {summary}", found.content))?;
    let rows = found.attempts.iter().map(|it| {
        vec![
            it.channel.clone(),
            message_status_name(it.status()).to_owned(),
            instant(it.since.as_ref()),
            printable(&it.detail),
        ]
    });
    output.table(&["channel", "status", "since", "reason"], rows.collect())?;
    Ok(ExitCode::SUCCESS)
}

fn seconds(ttl: TimeSpan) -> anyhow::Result<u32> {
    let seconds = u32::try_from(ttl.ms() / 1000).ok().filter(|it| *it > 0);
    seconds.context("--ttl must be between 1s and 7d")
}

/// For example `queued on email: waiting for a worker`.
fn summary(status: MessageStatus, channel: &str, detail: &str) -> String {
    let mut text = message_status_name(status).to_owned();
    for (separator, part) in [(" on ", channel), (": ", detail)] {
        if !part.is_empty() {
            text.push_str(separator);
            text.push_str(&printable(part));
        }
    }
    text
}
