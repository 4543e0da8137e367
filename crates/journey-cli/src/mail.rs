//! `journeyctl mail`: reports bounces, spam complaints and delivery receipts.

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::wire::event_result::Status;
use journey_client::{event_to_wire, wire};
use journey_delivery::limits::REPORT_SIZE_BYTES_MAX;
use journey_delivery::{MailReferences, ReadReport, ReportedMessage, read_mail_report};
use journey_types::{CustomerEvent, CustomerKey, EffectId, Timestamp, Value};
use serde_json::json;

use crate::arguments::MailCommand;
use crate::nodes::Nodes;
use crate::output::{Output, remark};

/// What mail servers take for "try this mail again later" (`EX_TEMPFAIL`).
const TRY_AGAIN: u8 = 75;
/// The reason for ignoring a report that identifies none of our messages.
const NOT_OURS: &str = "it reports on an email that journeyd did not send";

pub(crate) async fn run(
    command: MailCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let MailCommand::Bounce { file } = command;
    let content = read(file.as_deref())?;
    let (references, report) = match read_mail_report(&content) {
        ReadReport::Report { references, report } => (references, report),
        ReadReport::OfAnotherMail => return ignored(output, NOT_OURS),
        ReadReport::NothingToTell { said } => {
            return ignored(
                output,
                &format!("it reports `{said}`, which changes nothing"),
            );
        }
        ReadReport::NoReport => {
            return ignored(
                output,
                "it is neither a delivery status notification nor a feedback report",
            );
        }
    };
    let message = match resolve(references, nodes).await {
        Ok(Some(message)) => message,
        Ok(None) => return ignored(output, NOT_OURS),
        Err(error) => return Ok(try_again(&error)),
    };
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    let event = report.event(message, now)?;
    let result = match send(&event, nodes).await {
        Ok(result) => result,
        Err(error) => return Ok(try_again(&error)),
    };
    match result.status() {
        Status::Accepted => told(output, &event, "accepted"),
        Status::Duplicate => told(output, &event, "duplicate"),
        Status::Rejected | Status::Unspecified => {
            let message = result.message;
            remark(format_args!(
                "journeyctl: the event was rejected: {message}"
            ));
            Ok(if result.retry {
                ExitCode::from(TRY_AGAIN)
            } else {
                ExitCode::FAILURE
            })
        }
    }
}

/// Finds the reported message by its token, which also identifies the address. Falls back to the
/// effect id if the report has no token or the node rejects it.
async fn resolve(
    references: MailReferences,
    nodes: &Nodes,
) -> anyhow::Result<Option<ReportedMessage>> {
    let by_effect = references.effect.as_ref().map(ReportedMessage::from);
    let Some(token) = references.message_token else {
        return Ok(by_effect);
    };
    let request = wire::ResolveMessageTokenRequest {
        message_token: token.clone(),
    };
    let resolved = match nodes.connect().await?.resolve_message_token(request).await {
        Ok(resolved) => resolved,
        Err(error) if error.is_not_found() || (by_effect.is_some() && !error.is_retryable()) => {
            return Ok(by_effect);
        }
        Err(error) => return Err(error.into()),
    };
    let holder = CustomerKey {
        workspace: resolved.workspace.parse()?,
        customer: resolved.customer_id.parse()?,
    };
    let effect = resolved.effect_id.parse::<EffectId>().ok();
    let effect = effect.or(references.effect);
    Ok(Some(ReportedMessage {
        // Taken from the report alone, so that a repeated report has the same event id.
        reference: by_effect.map_or_else(|| token.clone(), |it| it.reference),
        customer: effect.as_ref().map_or(holder, |it| it.customer.clone()),
        effect,
        address_id: Some(resolved.address_id).filter(|it| !it.is_empty()),
        message_token: Some(token),
    }))
}

fn try_again(error: &anyhow::Error) -> ExitCode {
    remark(format_args!("journeyctl: {error:#}"));
    ExitCode::from(TRY_AGAIN)
}

/// The beginning of the mail, where the report stands; the rest is read too, or the mail server
/// would take the command for failed.
fn read(file: Option<&Path>) -> anyhow::Result<Vec<u8>> {
    let name = file.map_or_else(
        || "standard input".to_owned(),
        |path| path.display().to_string(),
    );
    let mut mail: Box<dyn Read> = match file {
        Some(path) => Box::new(File::open(path).with_context(|| format!("opening {name}"))?),
        None => Box::new(std::io::stdin().lock()),
    };
    let mut content = Vec::new();
    let mut beginning = mail.by_ref().take(REPORT_SIZE_BYTES_MAX as u64);
    let read = beginning.read_to_end(&mut content);
    read.with_context(|| format!("reading {name}"))?;
    std::io::copy(&mut mail, &mut std::io::sink()).with_context(|| format!("reading {name}"))?;
    Ok(content)
}

async fn send(event: &CustomerEvent, nodes: &Nodes) -> anyhow::Result<wire::EventResult> {
    let request = wire::IngestRequest {
        events: vec![event_to_wire(event)],
        mode: wire::IngestMode::Live.into(),
    };
    let mut answer = nodes.connect().await?.ingest(request).await?;
    answer
        .results
        .pop()
        .context("the node's response contains no result")
}

/// Nothing is to be done, and the mail server has nothing to do with it either.
fn ignored(output: &Output, why: &str) -> anyhow::Result<ExitCode> {
    output.print_with(&json!({ "result": "ignored", "reason": why }), || {
        remark(format_args!("journeyctl: this email is ignored: {why}"));
        Ok(())
    })?;
    Ok(ExitCode::SUCCESS)
}

fn told(output: &Output, event: &CustomerEvent, result: &str) -> anyhow::Result<ExitCode> {
    let customer = event.customer.customer.as_str();
    let text = |name: &str| {
        let value = event.properties.get(name).and_then(Value::as_text);
        value.unwrap_or_default()
    };
    let json = json!({
        "result": result,
        "event": event.name.as_str(),
        "workspace": event.customer.workspace.as_str(),
        "customer_id": customer,
        "effect_id": text("effect_id"),
        "reason": text("reason"),
        "cause": event.properties.get("cause").and_then(Value::as_text),
    });
    let known = if result == "duplicate" {
        ", duplicate"
    } else {
        ""
    };
    let reason = match text("reason") {
        "" => String::new(),
        reason => format!(": {reason}"),
    };
    let text = format!("{} of {customer}{reason}{known}\n", event.name);
    output.print(&json, text)?;
    Ok(ExitCode::SUCCESS)
}
