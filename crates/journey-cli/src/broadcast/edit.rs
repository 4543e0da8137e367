//! `journeyctl broadcast edit` and `resend`: both start from a published broadcast.

use journey_client::Client;
use journey_client::broadcast::{Results, State};
use journey_edit::broadcast::{Broadcast, copy_message, id_of, name_of, set_body, set_subject};
use journey_edit::{Value, append};

use super::send::{self, Submission};
use super::{Status, flags};
use crate::arguments::broadcast::{EditArguments, MessageArguments, ResendArguments};
use crate::nodes::Nodes;
use crate::output::{Output, people_text, remark};

pub(super) async fn edit(
    arguments: &EditArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<()> {
    let client = &nodes.connect().await?;
    let (status, published) = read(client, &arguments.id).await?;
    let mut settings = status.settings.clone();
    if let Some(audience) = flags::audience(&arguments.audience) {
        settings.audience = audience;
    }
    if let Some(mut schedule) = flags::schedule(&arguments.time, settings.schedule.as_ref())? {
        schedule.is_local &= !arguments.no_local;
        settings.schedule = Some(schedule);
    } else if arguments.now {
        settings.schedule = None;
    }
    let message = changed_message(client, &arguments.message, published.clone()).await?;
    if settings == status.settings && message == published {
        remark(format!("{}; nothing was changed", status.line()));
        return output.print_json_only(&status.json());
    }
    if status.journey.active > 0 {
        remark(format!(
            "sending has started, with {} in progress; a new text reaches every message that has \
             not left",
            people_text(status.journey.active)
        ));
    }
    let submission = Submission {
        // The published documents can have fields that no flag sets.
        text: settings.write(&append(&status.source, &message)?)?,
        settings,
        message,
        replaces: Some(status.settings),
    };
    send::submit(submission, &arguments.confirm, nodes, output).await
}

pub(super) async fn resend(
    arguments: &ResendArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<()> {
    let client = &nodes.connect().await?;
    let (status, published) = read(client, &arguments.id).await?;
    anyhow::ensure!(
        matches!(status.state, Some(State::Sent | State::Stopped)),
        "{}; resend it after it has been sent",
        status.line()
    );
    if let Some(warning) = Results::read(client, &arguments.id).await?.resend_warning() {
        remark(format!("warning: {warning}"));
    }
    let id = match &arguments.new_id {
        Some(id) => id.clone(),
        None => id_of(&format!("{}_resend", name_of(&arguments.id)))?,
    };
    let settings = Broadcast {
        schedule: flags::schedule(&arguments.time, None)?,
        ..status.settings.resend(&id)
    };
    let message = changed_message(client, &arguments.message, published).await?;
    let submission = Submission {
        text: settings.documents(&message)?,
        settings,
        message,
        replaces: None,
    };
    send::submit(submission, &arguments.confirm, nodes, output).await
}

/// A published broadcast and its content.
async fn read(client: &Client, id: &str) -> anyhow::Result<(Status, Value)> {
    let status = Status::read(client, id).await?;
    anyhow::ensure!(
        status.state.is_some(),
        "`{id}` has settings that a broadcast does not have; change it with `journeyctl journey publish`"
    );
    Ok((status, send::published_content(client, id).await?))
}

/// The content with the changes that the flags ask for.
async fn changed_message(
    client: &Client,
    arguments: &MessageArguments,
    mut content: Value,
) -> anyhow::Result<Value> {
    if let Some(id) = &arguments.content {
        copy_message(&send::published_content(client, id).await?, &mut content);
    }
    if let Some(subject) = &arguments.subject {
        set_subject(&mut content, subject)?;
    }
    if let Some((format, body)) = send::body(arguments)? {
        set_body(&mut content, format, &body)?;
    }
    Ok(content)
}
