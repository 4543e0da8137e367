//! `journeyctl customer merge`, `split`, `erase`, `import`, `link` and their kin.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use journey_client::{Client, ClientError, wire};

use super::{candidates, join_addresses};
use crate::arguments::IdentityCommand;
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant, must_confirm, remark};

/// Maximum size of a customer's export, which must fit in one request.
const EXPORT_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// How often `erasures --wait` asks: as often as nodes look.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

pub(super) async fn run(
    command: IdentityCommand,
    nodes: &Nodes,
    client: &Client,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let named = |customer_id| wire::IdentifierRequest {
        workspace: workspace.to_owned(),
        customer_id,
    };
    let workspace = workspace.to_owned();
    let (person, what) = match command {
        IdentityCommand::Merge { id, other } => (
            client
                .merge(wire::MergeRequest {
                    workspace,
                    customer_id: id,
                    other_id: other,
                })
                .await?,
            "is merged",
        ),
        IdentityCommand::Split { id } => (
            client.split(named(id)).await?,
            "is a separate customer again",
        ),
        IdentityCommand::Erase { id, yes } => {
            if !yes {
                confirm_erasure(&id)?;
            }
            (
                client.erase(named(id)).await?,
                "is erased; `journeyctl customer erasures --wait` waits until the data is gone \
                 from all files",
            )
        }
        IdentityCommand::Readmit { id } => (
            client.readmit(named(id)).await?,
            "is readmitted; events are accepted",
        ),
        IdentityCommand::Import { file, trust, id } => {
            let document = read(&file).with_context(|| format!("reading {}", file.display()))?;
            let request = wire::ImportRequest {
                workspace,
                customer_id: id.unwrap_or_default(),
                document,
                trusted_key: trust.unwrap_or_default(),
            };
            (client.import(request).await?, "is imported")
        }
        IdentityCommand::Link {
            id,
            valid_for,
            correct,
        } => {
            let request = wire::CreateLinkRequest {
                workspace,
                customer_id: id,
                valid_for: valid_for.unwrap_or_default(),
                correctable: correct,
            };
            return link(client, request, output).await;
        }
        IdentityCommand::Erasures { wait, backups } => {
            return erasures(client, wait, backups.unwrap_or_default(), output).await;
        }
        IdentityCommand::JoinAddresses { apply } => {
            return join_addresses::run(client, &workspace, apply, output).await;
        }
        IdentityCommand::Candidates { limit } => {
            return candidates::run(nodes, client, &workspace, limit, output).await;
        }
    };
    tell(&person, what, output)
}

fn confirm_erasure(id: &str) -> anyhow::Result<()> {
    must_confirm(&format!(
        "Erase {id} and all linked identifiers? This cannot be undone, even from a backup."
    ))
}

fn tell(person: &wire::Person, what: &str, output: Output) -> anyhow::Result<ExitCode> {
    let text = match person.identifiers.join(", ").as_str() {
        "" => format!("{} {what}", person.customer_id),
        others => format!("{} (also {others}) {what}", person.customer_id),
    };
    output.print(person, text)?;
    Ok(ExitCode::SUCCESS)
}

fn read(path: &Path) -> anyhow::Result<String> {
    let advice = "specify the export of one customer";
    let bytes = journey_event_files::read_bytes(path, EXPORT_SIZE_BYTES_MAX, advice)?;
    let text = journey_event_files::decode_text(&bytes)?;
    anyhow::ensure!(
        text.trim_start().starts_with('{'),
        "the file is not an export from `journeyctl customer export`; to import a list of \
         customers, such as a CSV file, use `journeyctl customer import-list`"
    );
    Ok(text)
}

pub(super) async fn export(
    client: &Client,
    workspace: &str,
    customer_id: String,
    output: Output,
) -> anyhow::Result<()> {
    let export = client
        .export(wire::IdentifierRequest {
            workspace: workspace.to_owned(),
            customer_id,
        })
        .await?;
    remark(format_args!(
        "to import it into another cluster, use --trust {}",
        export.public_key
    ));
    output.file(&export.document)
}

async fn link(
    client: &Client,
    request: wire::CreateLinkRequest,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let link = client.create_link(request).await?;
    output.print_with(&link, || {
        output.text(&link.path)?;
        remark(format_args!(
            "this path is valid on the HTTP port of any node until {}; anyone who has it can \
             export and erase the customer",
            instant(link.expires_at.as_ref())
        ));
        Ok(())
    })?;
    Ok(ExitCode::SUCCESS)
}

async fn erasures(
    client: &Client,
    waits: bool,
    backups: String,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let mut told = Vec::new();
    let status = loop {
        let status = client
            .get_erasures(wire::GetErasuresRequest {
                backups: backups.clone(),
            })
            .await;
        let status = match status {
            Err(error @ ClientError::Unreachable { .. }) => return Err(error.into()),
            // The call also purges the backups. After a timeout, the next call continues that work.
            Err(error) if waits && error.is_retryable() => wire::GetErasuresResponse {
                pending: vec![format!("retrying: {error}")],
                ..Default::default()
            },
            status => status?,
        };
        if !waits || status.pending.is_empty() {
            break status;
        }
        status
            .pending
            .iter()
            .filter(|it| !told.contains(*it))
            .for_each(remark);
        told = status.pending;
        tokio::time::sleep(LOOK_INTERVAL).await;
    };
    let erased = counted(status.erased, "identifier");
    let text = match status.pending.as_slice() {
        [] => format!("{erased} erased; erasure is complete in the files and backups of all nodes"),
        pending => format!("{erased} erased\n{}", pending.join("\n")),
    };
    output.print(&status, text)?;
    Ok(ExitCode::from(u8::from(!status.pending.is_empty())))
}
