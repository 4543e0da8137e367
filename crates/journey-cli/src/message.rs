//! `journeyctl message`: sends transactional and test messages, and reads the message log.

mod inbox;
mod log;
mod send;

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::wire;
use journey_types::ContentId;

use crate::arguments::{MessageCommand, TestArguments};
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
        MessageCommand::Send(arguments) => {
            return send::send(&nodes.connect().await?, workspace, *arguments, output).await;
        }
        MessageCommand::Status { message } => {
            return send::status(&nodes.connect().await?, workspace, message, output).await;
        }
        MessageCommand::List {
            customer,
            journey,
            statuses,
            limit,
        } => {
            let request = log::request(workspace, customer, journey, &statuses);
            return log::list(&nodes.connect().await?, request, limit, output).await;
        }
        MessageCommand::Inbox { customer } => {
            return inbox::show(&nodes.connect().await?, workspace, customer, output).await;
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
    send_test(test, nodes, workspace, output).await
}

async fn send_test(
    test: TestArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let (id, channel) = (ContentId::new(&test.content)?, test.channel);
    let mut compiled = live(nodes).await?;
    if !test.files.is_empty() {
        let files = document_files::read(&test.files)?;
        compiled = compiled.with(&document_files::for_model(&files))?;
    }
    let content = compiled.catalog.contents.get(&id).with_context(|| {
        format!("there is no content `{id}`; publish it, or name its file with --file")
    })?;
    let mut reader = reader(test.recipient, nodes, workspace).await?;
    reader.address = Some(test.to.clone());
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
    let (to, connector) = (test.to, &sent.connector);
    let text = format!("sent {id} to {to} through connector {connector}");
    output.print(&sent, text)?;
    Ok(ExitCode::SUCCESS)
}
