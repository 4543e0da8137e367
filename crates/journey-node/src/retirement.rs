//! Retires unused document versions as part of each publish.
//!
//! Schemas, maps and journey controls need only their newest version. Content also keeps the
//! earlier versions that the catalog retains for waiting instances, and those that messages in the
//! message history may have. A form keeps some versions for its confirmation links.
//!
//! Instances stay on their journey version until migrated, so a superseded version is retired only
//! when every partition reports it as unused. It then stays unused, because no customer can enter
//! it. A publish can therefore query first and list the retired versions in its log entry.

use std::collections::{BTreeMap, BTreeSet};

use journey_consensus::{MetadataState, NewDocument, RetiredVersions};
use journey_model::{Catalog, DocumentKind, TOMBSTONE_HASH};
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::journey_service_client::JourneyServiceClient;
use journey_types::report::REPORT_RETENTION_DEFAULT;
use journey_types::{DefinitionVersion, JourneyId};
use tokio::task::spawn_blocking;
use tokio::time::Instant;
use tonic::Status;

use crate::error::{ServerError, internal};
use crate::limits::{ADOPTION_TIMEOUT, CUSTOMERS_READ_AT_ONCE, UNUSED_ASK_MAX, UNUSED_LOOK_MAX};
use crate::limits::{EARLIER_FORM_VERSIONS_MAX, SENT_CONTENT_VERSIONS_MAX};
use crate::node::Node;
use crate::router::scope::RequestScope;
use crate::work_budget::WorkKind;

/// A version of a journey.
pub type JourneyVersion = (JourneyId, DefinitionVersion);

/// Returns the versions to retire when `documents` are published on top of `catalog`.
pub async fn retired_by(
    node: &Node,
    catalog: &Catalog,
    documents: &[NewDocument],
) -> Vec<RetiredVersions> {
    let mut retired = replaced(&node.metadata().current(), catalog, documents);
    let everywhere = RequestScope::default();
    let asked = unused(node, &everywhere, catalog);
    let unused = match tokio::time::timeout(UNUSED_ASK_MAX, asked).await {
        Ok(Ok(unused)) => unused,
        Ok(Err(status)) => {
            tracing::debug!(%status, "retirement of old journey versions postponed");
            BTreeSet::new()
        }
        Err(_) => BTreeSet::new(),
    };
    let mut by_journey: BTreeMap<JourneyId, BTreeSet<u32>> = BTreeMap::new();
    for (journey, version) in unused {
        by_journey.entry(journey).or_default().insert(version.get());
    }
    let of_journeys = by_journey.into_iter();
    retired.extend(of_journeys.map(|(journey, versions)| RetiredVersions {
        kind: DocumentKind::Journey.to_string(),
        id: journey.to_string(),
        versions,
    }));
    retired
}

/// Returns the versions of non-journey documents that are outdated or replaced by `documents`, and
/// all versions of the journeys that `documents` delete.
pub(crate) fn replaced(
    metadata: &MetadataState,
    catalog: &Catalog,
    documents: &[NewDocument],
) -> Vec<RetiredVersions> {
    let published = documents
        .iter()
        .map(|it| (it.kind.as_str(), it.id.as_str()));
    let published: BTreeSet<_> = published.collect();
    let counting = metadata.documents();
    let is_deleted = |kind: &str, id: &str| {
        let mut tombstones = documents.iter().filter(|it| it.hash == TOMBSTONE_HASH);
        tombstones.any(|it| it.kind == kind && it.id == id)
    };
    let counting = counting.filter(|newest| {
        newest.kind != DocumentKind::Journey.word() || is_deleted(&newest.kind, &newest.id)
    });
    let replaced = counting.map(|newest| {
        let (kind, id) = (newest.kind.as_str(), newest.id.as_str());
        let versions = metadata.versions(kind, id);
        let n_counting = usize::from(!published.contains(&(kind, id)));
        let versions = versions[..versions.len() - n_counting].iter();
        let mut versions: BTreeSet<u32> = versions.map(|document| document.version).collect();
        if kind == DocumentKind::Content.word() && !is_deleted(kind, id) {
            // The next publish retires the replaced version, unless the catalog then retains it.
            let earlier = catalog.earlier_contents.get(id).into_iter().flatten();
            for content in earlier
                .map(|it| &it.content)
                .chain(catalog.contents.get(id))
            {
                versions.remove(&content.version.get());
            }
            // The newest version's time stands in for a clock, so a version is never retired early.
            let retention = catalog.policies.report_retention;
            let kept_since =
                newest.published_at_ms - retention.unwrap_or(REPORT_RETENTION_DEFAULT).ms();
            let successions = metadata.versions(kind, id).windows(2).rev();
            for pair in successions.take(SENT_CONTENT_VERSIONS_MAX) {
                if pair[1].published_at_ms >= kept_since {
                    versions.remove(&pair[0].version);
                }
            }
        } else if kind == DocumentKind::Form.word() && !is_deleted(kind, id) {
            versions.retain(|it| newest.version - it >= EARLIER_FORM_VERSIONS_MAX);
        }
        RetiredVersions {
            kind: kind.to_owned(),
            id: id.to_owned(),
            versions,
        }
    });
    replaced.filter(|it| !it.versions.is_empty()).collect()
}

/// Returns the superseded versions that a brief scan finds unused in all partitions in `scope`.
///
/// The result is empty during a resize, because an instance can move to a partition that has
/// already been queried.
///
/// # Errors
/// [`ServerError::NotLeader`] while a partition cannot be asked.
pub async fn unused(
    node: &Node,
    scope: &RequestScope,
    catalog: &Catalog,
) -> Result<BTreeSet<JourneyVersion>, Status> {
    let mut unused = catalog.superseded(node.now());
    if unused.is_empty() {
        return Ok(unused);
    }
    let layout = node.layout();
    if layout.resize.is_some() {
        return Ok(BTreeSet::new());
    }
    let scatter = node.scatter(scope).await?;
    let request = wire::AwaitRevisionRequest {
        revision: catalog.revision.get(),
        find_unused: true,
    };
    let call = |channel, request| async move {
        let mut service = JourneyServiceClient::new(channel);
        service.await_revision(request).await
    };
    let elsewhere: Vec<wire::AwaitRevisionResponse> = scatter.ask(node, &request, call).await?;
    for other in elsewhere {
        let other = other.unused.into_iter();
        let other = other
            .map(|it| (it.journey, it.version))
            .collect::<BTreeSet<_>>();
        unused.retain(|(journey, version)| other.contains(&(journey.to_string(), version.get())));
    }
    let until = Instant::now() + UNUSED_LOOK_MAX;
    for handle in &scatter.here {
        look(node, handle, catalog, Some(until)).await?;
        let found = handle.unused_versions();
        unused.retain(|version| found.contains(version));
    }
    if node.layout().n_moves != layout.n_moves {
        unused.clear();
    }
    Ok(unused)
}

/// Continues the scans that a publish had no time to finish, in partitions that this node leads.
pub async fn look_on(node: &Node) {
    let catalog = node.catalog();
    if catalog.superseded(node.now()).is_empty() {
        return;
    }
    for handle in node.partitions().values().filter(|handle| handle.leads()) {
        if let Err(error) = look(node, handle, &catalog, None).await {
            tracing::debug!(%error, "retirement of old journey versions postponed");
        }
    }
}

/// Scans a partition's customers to the end or until the deadline. Without a deadline, the work
/// budget throttles the scan.
async fn look(
    node: &Node,
    handle: &PartitionHandle,
    catalog: &Catalog,
    until: Option<Instant>,
) -> Result<(), ServerError> {
    let adopted = handle.wait_catalog(catalog.revision);
    let adopted = tokio::time::timeout(ADOPTION_TIMEOUT, adopted).await;
    if !matches!(adopted, Ok(Ok(()))) {
        let partition = handle.partition();
        let reason = format!("partition {partition} still uses an older catalog");
        return Err(ServerError::Unavailable { reason });
    }
    handle.look_for_unused(catalog);
    loop {
        let work = node.work_budget().begin(WorkKind::Maintenance);
        let handle = handle.clone();
        let step = spawn_blocking(move || handle.look_on(CUSTOMERS_READ_AT_ONCE));
        let has_more = step.await.map_err(internal)?.map_err(internal)?;
        if !has_more || until.is_some_and(|until| Instant::now() > until) {
            return Ok(());
        }
        if until.is_none() {
            work.rest().await;
        }
    }
}
