//! `journeyctl message`: reads the message log, and sends a content to a test address.

mod log;

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::wire;
use journey_types::ContentId;

use crate::arguments::MessageCommand;
use crate::document_files;
use crate::journey::preview::reader;
use crate::nodes::Nodes;
use crate::output::Output;
use crate::simulate::live;

pub(crate) async fn run(
    command: MessageCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let test = match command {
        MessageCommand::Test(test) => test,
        MessageCommand::List {
            customer,
            journey,
            statuses,
            limit,
        } => {
            let request = log::request(workspace, customer, journey, &statuses);
            return log::list(&nodes.connect().await?, request, limit, output).await;
        }
        MessageCommand::Show {
            customer,
            message,
            field,
        } => {
            let request = wire::GetMessageRequest {
                workspace: workspace.to_owned(),
                customer_id: customer,
                effect: message,
                read: None,
            };
            return log::show(&nodes.connect().await?, request, field, output).await;
        }
    };
    let (id, channel) = (ContentId::new(&test.content)?, test.channel);
    let mut compiled = live(nodes).await?;
    if !test.files.is_empty() {
        let files = document_files::read(&test.files)?;
        compiled = compiled.with(&document_files::for_model(&files))?;
    }
    let content = compiled.catalog.contents.get(&id).with_context(|| {
        format!("there is no content `{id}`; publish it, or name its file with --file")
    })?;
    let reader = reader(test.recipient, nodes, workspace).await?;
    let mut previews = reader.previews(content, &compiled.catalog).into_iter();
    let preview = previews.find(|it| it.channel == channel && it.is_chosen);
    let preview = preview.with_context(|| {
        format!("content `{id}` has no `{channel}` variant for this customer; check --channel")
    })?;
    let rendered = preview.composed.with_context(|| {
        let reason = preview.error.unwrap_or_default();
        format!("{reason}; supply the data with --customer, --traits or --properties")
    })?;
    let request = wire::SendTestMessageRequest {
        workspace: preview.workspace.to_string(),
        channel,
        address: test.to.clone(),
        content: test.content,
        rendered,
    };
    let sent = nodes.connect().await?.send_test_message(request).await?;
    if output.is_json() {
        output.json(&sent)?;
    } else {
        let (to, connector) = (test.to, sent.connector);
        output.text(&format!(
            "sent {id} to {to} through connector {connector}\n"
        ))?;
    }
    Ok(ExitCode::SUCCESS)
}
