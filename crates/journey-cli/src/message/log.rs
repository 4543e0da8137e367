//! `journeyctl message list` and `message show`: the message log.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, Pages, wire};
use journey_types::{MessageStatus, terminal_line};
use journey_wire::{message_status_name, message_status_to_wire};
use serde_json::json;

use crate::output::{Output, instant, remark};

const NO_TEXT: &str =
    "the text is not stored; a policy with `message_log` stores the text of sent messages";

pub(super) fn request(
    workspace: &str,
    customer: Option<String>,
    journey: Option<String>,
    statuses: &[String],
) -> wire::ListMessagesRequest {
    let all = MessageStatus::ALL.into_iter();
    let chosen = all.filter(|status| statuses.iter().any(|it| it == status.as_str()));
    wire::ListMessagesRequest {
        workspace: workspace.to_owned(),
        customer_id: customer.unwrap_or_default(),
        journey: journey.unwrap_or_default(),
        statuses: chosen.map(|it| message_status_to_wire(it).into()).collect(),
        ..Default::default()
    }
}

pub(super) async fn list(
    client: &Client,
    request: wire::ListMessagesRequest,
    limit: usize,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let pages = Pages::new(request, |it| client.list_messages(it));
    let mut messages = pages.until(|it| it.messages.len() > limit).await?.messages;
    let has_more = messages.len() > limit;
    messages.truncate(limit);
    let json = json!({ "messages": messages, "has_more": has_more });
    let headings = [
        "customer", "message", "journey", "content", "channel", "status", "since", "subject",
        "reason",
    ];
    let rows = messages.into_iter().map(row);
    output.print_list(&json, &headings, rows, "no messages")?;
    if has_more {
        output.note(&format!(
            "showing the first {limit}; raise --limit to show more"
        ))?;
    }
    Ok(ExitCode::SUCCESS)
}

fn row(message: wire::CustomerMessage) -> Vec<String> {
    let status = message_status_name(message.status()).to_owned();
    vec![
        message.customer_id,
        message.effect,
        message.journey,
        message.content,
        message.channel,
        status,
        instant(message.since.as_ref()),
        message.subject,
        message.detail,
    ]
}

pub(super) async fn show(
    client: &Client,
    request: wire::GetMessageRequest,
    field: Option<String>,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let found = client.get_message(request).await?;
    if let Some(name) = field {
        anyhow::ensure!(!found.rendered.is_empty(), NO_TEXT);
        let names: Vec<&str> = found.rendered.keys().map(String::as_str).collect();
        let missing = || {
            format!(
                "the message has no field `{name}`; it has {}",
                names.join(", ")
            )
        };
        output.text(found.rendered.get(&name).with_context(missing)?)?;
    } else {
        output.print(&found, description(&found))?;
    }
    if found.is_rendered_again {
        remark(
            "journeyctl: this is the version that was sent, with the customer's current profile",
        );
    }
    if found.layout_changed {
        remark(
            "journeyctl: a layout, partial or brand has changed since the dispatch; the current one is shown",
        );
    }
    Ok(ExitCode::SUCCESS)
}

fn description(found: &wire::GetMessageResponse) -> String {
    let message = found.message.clone().unwrap_or_default();
    let since = instant(message.since.as_ref());
    let version = Some(message.content_version).filter(|version| *version > 0);
    let facts = [
        (
            "status",
            format!("{} since {since}", message_status_name(message.status())),
        ),
        ("reason", message.detail),
        ("customer", message.customer_id),
        ("journey", message.journey),
        ("content", message.content),
        (
            "version",
            version.map(|number| number.to_string()).unwrap_or_default(),
        ),
        ("channel", message.channel),
        ("address", message.address),
        ("sent", instant(message.sent_at.as_ref())),
        ("delivered", instant(message.delivered_at.as_ref())),
        ("opened", instant(message.opened_at.as_ref())),
        ("clicked", instant(message.clicked_at.as_ref())),
        ("kept until", instant(found.expires_at.as_ref())),
    ];
    let facts = facts.iter().filter(|(_, value)| !value.is_empty());
    let mut text: String = facts
        .map(|(name, value)| format!("{name:<12}{}\n", terminal_line(value)))
        .collect();
    if found.rendered.is_empty() {
        if !message.subject.is_empty() {
            text.push_str(&format!("\nsubject:\n{}\n", message.subject));
        }
        text.push_str(&format!("\n{NO_TEXT}"));
    }
    let mut fields: Vec<_> = found.rendered.iter().collect();
    fields.sort_by_key(|(name, _)| *name != "subject");
    for (name, value) in fields {
        text.push_str(&match name.as_str() {
            "html" => format!(
                "\nhtml: {} bytes; print it with --field html\n",
                value.len()
            ),
            _ => format!("\n{name}:\n{}\n", value.trim_end()),
        });
    }
    text
}
