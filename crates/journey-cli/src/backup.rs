//! `journeyctl backup`: take a backup, list and verify them, make a key.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use journey_backup::{BackupKey, BackupName, Location, S3Options, Store, verify};
use journey_client::{ClientError, wire};
use journey_types::size_text;

use crate::arguments::BackupCommand;
use crate::asking::{LOOK_MAX, ask};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};

/// What is said when the node has gone while it took a backup.
const CUT_OFF: &str =
    "the node stopped before the backup finished, so no backup was created; run the command again";

pub(crate) async fn run(
    command: BackupCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    match command {
        BackupCommand::Create { to, incremental } => create(to, incremental, nodes, output).await?,
        BackupCommand::List { place } => list(place, nodes, output).await?,
        BackupCommand::Verify {
            place,
            backup,
            key_file,
        } => check(place, backup, &key_file, output).await?,
        BackupCommand::NewKey { file } => new_key(&file, output)?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn create(
    to: Option<Location>,
    incremental: bool,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<()> {
    let to = to.map(from_here).transpose()?;
    let client = nodes.connect().await?;
    let to = to.map(|to| to.to_string()).unwrap_or_default();
    let mut progress = client
        .create_backup(wire::CreateBackupRequest { to, incremental })
        .await?;
    let mut printed = None;
    while let Some(told) = progress.next().await.map_err(reason_of)? {
        let Some(backup) = told.backup else {
            let step = Some((told.percent, told.partitions_written));
            if std::mem::replace(&mut printed, step) != step {
                remark(progress_text(&told));
            }
            continue;
        };
        if !backup.full_reason.is_empty() {
            remark(format_args!("wrote a full backup: {}", backup.full_reason));
        }
        let needs = if backup.base.is_empty() {
            String::new()
        } else {
            format!("; incremental, based on {}: keep both", backup.base)
        };
        let text = format!(
            "backup {} in {}: {} customers, {} bytes, encrypted with key {}{needs}",
            backup.name, backup.place, backup.customers, backup.size_bytes, backup.key
        );
        return output.print(&backup, text);
    }
    anyhow::bail!(CUT_OFF)
}

/// Describes the progress of a running backup.
pub(crate) fn progress_text(progress: &wire::BackupProgress) -> String {
    let partitions = counted(progress.partitions, "partition");
    let partitions = format!("{} of {partitions} written", progress.partitions_written);
    match progress.size_bytes {
        // Nothing is written yet.
        0 => partitions,
        size => format!("{}%, {}, {partitions}", progress.percent, size_text(size)),
    }
}

/// Why there is no backup; where the connection broke, in other words than those of its protocol.
fn reason_of(error: ClientError) -> anyhow::Error {
    if let ClientError::Refused { status } = &error
        && status.details().is_empty()
    {
        return anyhow::anyhow!(CUT_OFF);
    }
    error.into()
}

/// A directory as the node must hear of it: paths are read from where the command is given.
fn from_here(location: Location) -> anyhow::Result<Location> {
    let Location::Directory(path) = location else {
        return Ok(location);
    };
    let whole = std::path::absolute(&path);
    let whole = whole.with_context(|| format!("resolving the directory {}", path.display()))?;
    Ok(Location::Directory(whole))
}

async fn list(place: Option<Location>, nodes: &Nodes, output: &Output) -> anyhow::Result<()> {
    let listed = match place {
        Some(place) => {
            let store = open(place)?;
            let of_manifest = |manifest| store.to_wire(manifest);
            wire::ListBackupsResponse {
                backups: store.list().await?.into_iter().map(of_manifest).collect(),
                place: store.location().to_string(),
            }
        }
        None => {
            let asked = ask(nodes, LOOK_MAX, |client| async move {
                let request = wire::ListBackupsRequest::default();
                client.list_backups(request).await
            });
            asked.await?
        }
    };
    let row = |backup: &wire::Backup| {
        vec![
            backup.name.clone(),
            backup.began_at.clone(),
            backup.customers.to_string(),
            backup.size_bytes.to_string(),
            backup.key.clone(),
            backup.base.clone(),
        ]
    };
    let headings = [
        "backup",
        "complete up to",
        "customers",
        "bytes",
        "key",
        "based on",
    ];
    output.print_with(&listed, || {
        if listed.backups.is_empty() {
            remark(format_args!("no backups found in {}", listed.place));
        }
        output.table(&headings, listed.backups.iter().map(row).collect())
    })
}

/// Opens a place from here; where a bucket is, the environment says.
fn open(place: Location) -> anyhow::Result<Store> {
    let options = S3Options::from_environment(std::env::vars_os());
    Ok(Store::open(place, &options)?)
}

async fn check(
    place: Location,
    backup: Option<BackupName>,
    key_file: &Path,
    output: &Output,
) -> anyhow::Result<()> {
    let key = BackupKey::read(key_file)?;
    let store = open(place)?;
    let verified = verify(store.clone(), backup.as_ref(), &key).await?;
    let (manifest, n_documents) = (verified.manifest, verified.n_documents);
    let text = format!(
        "backup {} is intact: {} customers in {} partitions, {n_documents} documents, {} bytes",
        manifest.name,
        manifest.customers(),
        manifest.partitions.len(),
        manifest.size_bytes()
    );
    output.print(&store.to_wire(manifest), text)
}

fn new_key(file: &Path, output: &Output) -> anyhow::Result<()> {
    let key = BackupKey::create(file)?;
    output.text(&format!(
        "key {} written to {}: keep a copy elsewhere; backups cannot be restored without it",
        key.fingerprint(),
        file.display()
    ))
}
