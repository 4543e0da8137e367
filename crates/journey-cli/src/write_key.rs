//! `journeyctl write-key`: creates, lists and revokes the keys of the tracking API.

use std::process::ExitCode;

use journey_client::wire;
use journey_client::wire::WriteKeyScope;

use crate::arguments::{ScopeName, WriteKeyCommand};
use crate::nodes::Nodes;
use crate::output::{Output, instant, remark};

pub(crate) async fn run(
    command: WriteKeyCommand,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    match command {
        WriteKeyCommand::Create {
            name,
            scope,
            origin,
            events_per_second,
        } => {
            let scope = match scope {
                ScopeName::Server => WriteKeyScope::Server,
                ScopeName::Browser => WriteKeyScope::Browser,
            };
            let request = wire::CreateWriteKeyRequest {
                name,
                scope: scope.into(),
                workspace: workspace.to_owned(),
                origins: origin,
                events_per_second,
            };
            let created = client.create_write_key(request).await?;
            output.print_with(&created, || print_created(&created, output))?;
        }
        WriteKeyCommand::List => {
            let listed = client.list_write_keys(wire::ListWriteKeysRequest {});
            list(&listed.await?.keys, output)?;
        }
        WriteKeyCommand::Revoke { id } => {
            let revoked = client.revoke_write_key(wire::RevokeWriteKeyRequest { id });
            let key = revoked.await?.key.unwrap_or_default();
            output.print(&key, format!("{} ({}) is revoked", key.id, key.name))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn print_created(created: &wire::CreateWriteKeyResponse, output: &Output) -> anyhow::Result<()> {
    output.text(&created.text)?;
    if created.signing_secret.is_empty() {
        remark("the key is secret and is shown only once");
    } else {
        output.text(&created.signing_secret)?;
        remark(
            "the first line is the public write key; the second is the signing secret for your \
             backend, which is shown only once",
        );
    }
    Ok(())
}

fn list(keys: &[wire::WriteKey], output: &Output) -> anyhow::Result<()> {
    let row = |key: &wire::WriteKey| {
        let (scope, origins) = match key.scope() {
            WriteKeyScope::Browser if key.origins.is_empty() => ("browser", "all".to_owned()),
            WriteKeyScope::Browser => ("browser", key.origins.join(", ")),
            WriteKeyScope::Server => ("server", String::new()),
            WriteKeyScope::Unspecified => ("unknown", String::new()),
        };
        let rate = match key.events_per_second {
            0 => "unlimited".to_owned(),
            rate => rate.to_string(),
        };
        vec![
            key.id.clone(),
            key.name.clone(),
            scope.to_owned(),
            key.workspace.clone(),
            origins,
            rate,
            instant(key.created_at.as_ref()),
            key.public_text.clone(),
        ]
    };
    let columns = [
        "id",
        "name",
        "scope",
        "workspace",
        "origins",
        "events/s",
        "created",
        "public key",
    ];
    let empty = "there are no write keys; create one with `journeyctl write-key create`";
    output.print_list(&keys, &columns, keys.iter().map(row), empty)
}
