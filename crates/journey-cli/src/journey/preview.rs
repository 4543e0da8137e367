//! `journeyctl journey preview`: each message as it will read, on every channel and in every
//! locale.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{read_map, wire};
use journey_dry_run::{Preview, PreviewReader, compile, previews};
use journey_types::{CustomerId, Timestamp, WorkspaceId};
use serde_json::json;

use crate::arguments::{JsonObject, PreviewArguments, RecipientArguments};
use crate::document_files;
use crate::message_text::fields_text;
use crate::nodes::Nodes;
use crate::output::Output;

pub(super) async fn run(
    arguments: PreviewArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let compiled = compile(&document_files::for_model(&document_files::read(
        &arguments.paths,
    )?))?;
    let mut reader = reader(arguments.recipient, nodes, workspace).await?;
    reader.public_url = arguments.public_url;
    let previews = previews(&compiled, &reader);
    anyhow::ensure!(!previews.is_empty(), "there is no `content` in these files");
    let messages: Vec<String> = previews.iter().map(text).collect();
    output.print(&json!({ "messages": previews }), messages.join("\n"))?;
    Ok(if previews.iter().all(|preview| preview.error.is_none()) {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Asks the node for the customer, if one is named.
pub(crate) async fn reader(
    arguments: RecipientArguments,
    nodes: &Nodes,
    workspace: &str,
) -> anyhow::Result<PreviewReader> {
    let fields = |given: Option<JsonObject>| given.unwrap_or_default().0;
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    let mut reader = PreviewReader {
        workspace: WorkspaceId::new(workspace)?,
        traits: fields(arguments.traits),
        properties: fields(arguments.properties),
        input: fields(arguments.input),
        vars: fields(arguments.vars),
        ..PreviewReader::unknown(now)
    };
    if let Some(id) = arguments.customer {
        let request = wire::GetCustomerRequest {
            workspace: workspace.to_owned(),
            customer_id: id.clone(),
            read: None,
        };
        let answer = nodes.connect().await?.get_customer(request).await?;
        let customer = answer.customer;
        let customer = customer.context("the node's response contains no customer")?;
        reader.id = CustomerId::new(id)?;
        reader.traits = read_map(customer.traits, &customer.traits_json)?;
        reader.lifecycle = Some(customer.lifecycle).filter(|stage| !stage.is_empty());
    }
    Ok(reader)
}

fn text(preview: &Preview) -> String {
    let Preview {
        content, channel, ..
    } = preview;
    let locale = preview.locale.as_deref().unwrap_or("any locale");
    let chosen = if preview.is_chosen {
        ", selected for this customer"
    } else {
        ""
    };
    let fields = preview.rendered.as_ref().map(fields_text);
    let reason = preview.error.iter();
    let reason = reason.map(|reason| format!("  would not be sent: {reason}\n"));
    let length = preview.sms.map(|length| format!("  {length}\n"));
    let text: String = fields.into_iter().chain(length).chain(reason).collect();
    match &preview.step {
        Some(step) => format!("step {step} of {content} calls {channel}\n{text}"),
        None => format!("{content} on {channel} for {locale}{chosen}\n{text}"),
    }
}
