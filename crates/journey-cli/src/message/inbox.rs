//! `journeyctl message inbox`: a customer's in-app inbox.

use std::process::ExitCode;

use journey_client::{Client, wire};

use crate::output::{Output, instant, table_text};

pub(super) async fn show(
    client: &Client,
    workspace: &str,
    customer_id: String,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let request = wire::GetInboxRequest {
        workspace: workspace.to_owned(),
        customer_id,
        read: None,
    };
    let inbox = client.get_inbox(request).await?;
    if inbox.messages.is_empty() {
        output.print(&inbox, "the inbox is empty")?;
    } else {
        let headings = ["state", "delivered", "expires", "journey", "title", "body"];
        let table = table_text(&headings, inbox.messages.iter().cloned().map(row).collect());
        output.print(&inbox, format!("{table}\n{} unread", inbox.unread_count))?;
    }
    Ok(ExitCode::SUCCESS)
}

fn row(message: wire::InboxMessage) -> Vec<String> {
    let one_line = |text: &str| text.replace(char::is_whitespace, " ");
    let state = match (&message.archived_at, &message.read_at) {
        (Some(_), _) => "archived",
        (None, Some(_)) => "read",
        (None, None) => "unread",
    };
    vec![
        state.to_owned(),
        instant(message.delivered_at.as_ref()),
        instant(message.expires_at.as_ref()),
        message.journey,
        one_line(&message.title),
        one_line(&message.body),
    ]
}
