//! The invariants that hold once the faults have ended and the cluster has finished its work.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, ensure};
use journey_backup::{BackupKey, Location, S3Options, Store};
use journey_client::{Client, wire};
use journey_proto::internal::HashStateRequest;
use journey_proto::internal::members_client::MembersClient;
use tonic::transport::Endpoint;

use super::N_NODES;
use super::api::Api;
use super::customers::{N_ROUNDS, Story, kept_orders, pairs};
use super::inbox::Inbox;
use super::machine::{BACKUP_KEY, BACKUPS};
use super::operations::DELETED_WORKSPACE;
use super::visitors::{UNCAPPED_JOURNEYS, view_ids, visitors};
use super::workload::{History, members};

pub(super) async fn all(api: Api, history: History) -> anyhow::Result<()> {
    messages(&history.inbox).context("invariant messages")?;
    caps(&history.inbox).context("invariant caps")?;
    let mut digests = history.inbox.of_journey("digested");
    digests.retain(|it| it.causes.len() > 1);
    api.environment.report.count("digest", digests.len() as u64);
    stream(&history).context("invariant stream")?;
    let status = api.wait_healthy(N_NODES).await;
    profiles(&api).await.context("invariant profiles")?;
    let are_complete = async |node: Client| {
        let erasures = node
            .get_erasures(wire::GetErasuresRequest::default())
            .await?;
        ensure!(erasures.pending.is_empty(), "{:?}", erasures.pending);
        Ok(())
    };
    api.until("erasures", are_complete).await;
    archive(&api).await.context("invariant archive")?;
    backups(&api).await.context("invariant backups")?;
    api.until("invariant equal_replicas", |_| {
        equal_replicas(&api, &status)
    })
    .await;
    Ok(())
}

/// Each order, member and view is in one message of each of its journeys. An erased customer may
/// have got a receipt before the erasure.
fn messages(inbox: &Inbox) -> anyhow::Result<()> {
    let mut expected = vec![("receipt", kept_orders()), ("sale", members().collect())];
    expected.extend(UNCAPPED_JOURNEYS.map(|it| (it, Vec::from_iter(view_ids()))));
    for (journey, causes) in expected {
        let counts = inbox.counts(journey);
        for cause in causes {
            ensure!(
                counts.contains_key(&cause),
                "{journey} has not sent {cause}"
            );
        }
        for (cause, n) in counts {
            ensure!(n == 1, "{journey} has sent {cause} in {n} effects");
        }
    }
    Ok(())
}

/// Each visitor gets the one message that the daily cap allows.
fn caps(inbox: &Inbox) -> anyhow::Result<()> {
    let messages = inbox.of_journey("capped").into_iter();
    let mut recipients: Vec<_> = messages.map(|it| it.customer_id).collect();
    recipients.sort();
    ensure!(visitors().eq(recipients.clone()), "sent to {recipients:?}");
    Ok(())
}

/// The stream has no gap, keeps the order of each customer, and has one entry of each member.
fn stream(history: &History) -> anyhow::Result<()> {
    let (mut sequences, mut entered) = (BTreeMap::new(), Vec::new());
    for record in &history.stream {
        ensure!(record.r#type != "stream_gap", "{record:?}");
        let previous = sequences.insert(&record.customer_id, record.sequence);
        ensure!(
            previous < Some(record.sequence),
            "{record:?} follows {previous:?}"
        );
        if record.r#type == "journey_entered" && members().any(|it| it == record.customer_id) {
            entered.push(record.customer_id.clone());
        }
    }
    entered.sort();
    ensure!(members().eq(entered.clone()), "entries of {entered:?}");
    Ok(())
}

/// Each order counts once, in the right profile. Erased and deleted customers stay absent.
async fn profiles(api: &Api) -> anyhow::Result<()> {
    for pair in pairs() {
        // A backfill may miss an identifier that is merged or split while it runs.
        let (n_orders, labels): (_, &[&str]) = match pair.story {
            Story::Separate => (N_ROUNDS, &["count(ordered)", "sum(ordered, total)"]),
            Story::Merged => (2 * N_ROUNDS, &["count(ordered)"]),
            Story::MergedAndSplit => (N_ROUNDS, &["count(ordered)"]),
            Story::MergedAndErased => {
                pair.check_erased(api).await?;
                continue;
            }
        };
        for id in &pair.ids {
            let history = api.customer("", id).await?.unwrap_or_default().history;
            for label in labels {
                let n_counted = history
                    .iter()
                    .find(|it| it.label == *label)
                    .map(|it| it.count);
                ensure!(
                    n_counted == Some(n_orders.into()),
                    "{label} of {id} in {pair:?} is {n_counted:?}"
                );
            }
        }
    }
    for id in members() {
        let deleted = api.customer(DELETED_WORKSPACE, &id).await?;
        ensure!(deleted.is_none(), "{deleted:?} was not deleted");
    }
    Ok(())
}

/// The archive has each event once, and nothing of erased customers or the deleted workspace.
async fn archive(api: &Api) -> anyhow::Result<()> {
    let kept = kept_orders().into_iter().chain(members());
    let kept = kept.chain(view_ids()).collect();
    for (workspace, expected) in [("", kept), (DELETED_WORKSPACE, Vec::new())] {
        let found = api
            .until("archive", |node| archived_ids(node, workspace))
            .await;
        ensure!(found == expected, "expected {expected:?}, found {found:?}");
    }
    Ok(())
}

async fn archived_ids(node: Client, workspace: &str) -> anyhow::Result<Vec<String>> {
    let mut ids = Vec::new();
    let described = node
        .describe_archive(wire::DescribeArchiveRequest::default())
        .await?;
    for archive in described.partitions {
        let mut page = wire::ReadArchiveResponse::default();
        while !page.is_last {
            let request = wire::ReadArchiveRequest {
                workspace: workspace.to_owned(),
                partition: archive.partition,
                after_index: page.next_index,
                ..Default::default()
            };
            page = node.read_archive(request).await?;
            ids.extend(page.events.drain(..).filter_map(|it| Some(it.event?.id)));
        }
    }
    ids.sort();
    Ok(ids)
}

/// Every backup with a manifest passes verification.
async fn backups(api: &Api) -> anyhow::Result<()> {
    let directory = &api.environment.directory;
    let store = Store::open(
        Location::Directory(directory.join(BACKUPS)),
        &S3Options::default(),
    )?;
    let (key, manifests) = (
        BackupKey::read(&directory.join(BACKUP_KEY))?,
        store.list().await?,
    );
    ensure!(manifests.len() >= 2, "only {manifests:?}");
    for manifest in manifests {
        journey_backup::verify(store.clone(), Some(&manifest.name), &key).await?;
    }
    Ok(())
}

/// All replicas of each partition have the same state hash.
async fn equal_replicas(api: &Api, status: &wire::GetStatusResponse) -> anyhow::Result<()> {
    let mut states = BTreeSet::new();
    for node in &status.nodes {
        let endpoint = Endpoint::from_shared(format!("http://{}", node.peer_address))?;
        let mut peer = MembersClient::new(api.dialer.connect_lazy(&endpoint));
        let hashes = peer
            .hash_state(HashStateRequest {})
            .await?
            .into_inner()
            .hashes;
        states.extend(hashes.into_iter().map(|it| (it.partition, it.hash)));
    }
    let n_partitions = status.partitions.unwrap_or_default().total;
    ensure!(
        states.iter().map(|it| it.0).eq(0..n_partitions),
        "{states:?}"
    );
    Ok(())
}
