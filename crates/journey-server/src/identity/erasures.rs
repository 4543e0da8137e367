//! Erases a person, and reports the progress of erasures in the files and backups of all nodes.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::join_all;
use journey_customer::kernel::{CustomerState, RelayBody};
use journey_customer::messaging::Address;
use journey_node::archive::moved;
use journey_node::error::{ServerError, internal};
use journey_node::identity::backup_erasure::erase_from_place;
use journey_node::identity::erased::found_in;
use journey_node::identity::relay::until;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::operations;
use journey_node::router::scope::peer_request;
use journey_node::routes::Leader;
use journey_proto::v1 as wire;
use journey_proto::v1::identity_service_client::IdentityServiceClient;
use journey_transport::CallChannel;
use journey_types::{CustomerId, CustomerKey};
use tonic::Status;

use super::{by_address, person_to_wire};
use crate::received::rejected;

/// Erases the person behind an identifier. An identifier that only rejected events name also gets a
/// tombstone, because nodes remove those events when they find it.
pub(super) async fn erase(node: &Node, key: &CustomerKey) -> Result<wire::Person, Status> {
    let unknown = match erase_known(node, key).await {
        Err(status) if status.code() == tonic::Code::NotFound => status,
        erased => return erased,
    };
    let key = &normalized(node, key).map_or_else(|| key.clone(), |id| key.beside(&id));
    if !rejected::names_customer(node, key).await? {
        return Err(unknown);
    }
    node.ask(key, RelayBody::Erase).await?;
    erase_person(node, key).await
}

/// The normalized spelling of an `email:` or `phone:` id, if that is another one.
fn normalized(node: &Node, key: &CustomerKey) -> Option<CustomerId> {
    let (catalog, id) = (node.catalog(), &key.customer);
    let by_rule = catalog.within(&key.workspace).identity.normalized(id);
    let normalized = by_rule.or_else(|| Address::of_identifier(id)?.identifier());
    normalized.filter(|normalized| normalized != id)
}

/// An e-mail address or a phone number is erased both as typed and in its normalized spelling.
async fn erase_known(node: &Node, key: &CustomerKey) -> Result<wire::Person, Status> {
    let typed = erase_with_addresses(node, key).await;
    let Some(normalized) = normalized(node, key) else {
        return typed;
    };
    match (
        typed,
        erase_with_addresses(node, &key.beside(&normalized)).await,
    ) {
        (Err(status), other) if status.code() == tonic::Code::NotFound => other,
        (typed, Err(status)) if status.code() == tonic::Code::NotFound => typed,
        (typed, other) => other.and(typed),
    }
}

/// Erases a customer at the customer's own request. The address may be a stranger's, so the profiles
/// that hold it stay unless the customer has proved it.
pub(super) async fn erase_own(node: &Node, person: &CustomerState) -> Result<wire::Person, Status> {
    by_address::detach_unproved(node, person).await?;
    if by_address::has_proved_address(node, person) {
        erase_with_addresses(node, &person.key).await
    } else {
        erase_person(node, &person.key).await
    }
}

/// The person goes last, so that a repeated call still finds the addresses.
async fn erase_with_addresses(node: &Node, key: &CustomerKey) -> Result<wire::Person, Status> {
    let person = last_of_links(node, key).await?;
    for profile in by_address::erase_addresses(node, &person).await? {
        node.ask(&profile, RelayBody::Erase).await?;
        erase_person(node, &profile).await?;
    }
    erase_person(node, key).await
}

async fn last_of_links(node: &Node, key: &CustomerKey) -> Result<Arc<CustomerState>, Status> {
    // Do not wait for undeliverable cross-partition messages: a customer at the size limit must
    // still be erasable.
    let mut person = node.identifier(key).await?.state;
    while let Some(stronger) = person.merged_into() {
        match node.find_identifier(&key.beside(stronger)).await? {
            Some(found) => person = found,
            None => break,
        }
    }
    Ok(person)
}

/// Returns once the erasure of each of the person's identifiers is journaled.
async fn erase_person(node: &Node, key: &CustomerKey) -> Result<wire::Person, Status> {
    let person = last_of_links(node, key).await?;
    node.ask(&person.key, RelayBody::Erase).await?;
    let members = person
        .identity
        .merges
        .members
        .keys()
        .map(|member| key.beside(member));
    for key in [person.key.clone()]
        .into_iter()
        .chain(members)
        .collect::<Vec<_>>()
    {
        until("the erasure", || async {
            let erasure = node.identifier(&key).await?.state.identity.erasure;
            Ok((erasure.forgotten.is_some() && erasure.forgets_after.is_none()).then_some(()))
        })
        .await?;
    }
    Ok(person_to_wire(&person))
}

/// The erasure status of all nodes, or only of this node for a forwarded request.
pub(super) async fn status(
    node: &Node,
    is_forwarded: bool,
    backups: &str,
) -> Result<wire::GetErasuresResponse, Status> {
    if is_forwarded {
        return Ok(of_this_node(node).await?);
    }
    if !backups.is_empty() {
        erase_from_place(node, Some(backups.to_owned())).await?;
    }
    let table = node.routes().table();
    let others = table
        .addresses
        .iter()
        .filter(|(id, _)| Some(**id) != table.own)
        .map(|(id, address)| async move {
            let asked = async {
                let channel = node.channels().of(&Leader {
                    node: *id,
                    address: address.clone(),
                })?;
                service(channel)
                    .get_erasures(peer_request(wire::GetErasuresRequest::default(), &[]))
                    .await
            };
            let silent = || wire::GetErasuresResponse {
                pending: vec!["does not answer".to_owned()],
                ..Default::default()
            };
            (
                format!("node {id}"),
                asked
                    .await
                    .map_or_else(|_| silent(), tonic::Response::into_inner),
            )
        });
    let mut answers = join_all(others).await;
    answers.push((
        table
            .own
            .map_or_else(|| "the node".to_owned(), |id| format!("node {id}")),
        of_this_node(node).await?,
    ));
    let mut sum = sum_up(&answers, node.n_partitions());
    // Last, because the check depends on the address records that the erasures have reached.
    if sum.pending.is_empty()
        && let Err(status) = Box::pin(operations::erasure::remove_erased(node)).await
    {
        let cause = status.message();
        sum.pending.push(format!(
            "the filters of operations are not yet checked: {cause}"
        ));
    }
    Ok(sum)
}

/// Combines the responses, each paired with its node's name.
fn sum_up(
    answers: &[(String, wire::GetErasuresResponse)],
    n_partitions: u32,
) -> wire::GetErasuresResponse {
    let journaled = |partition: u32| {
        answers
            .iter()
            .filter_map(|(_, it)| it.journaled.get(&partition).copied())
            .max()
            .unwrap_or_default()
    };
    // Use the count of the most up-to-date replica.
    let erased = |partition: u32| {
        let of_nodes = answers.iter().filter_map(|(_, it)| {
            Some((
                it.journaled.get(&partition)?,
                *it.erased_in.get(&partition)?,
            ))
        });
        of_nodes.max().map_or(0, |(_, n)| n)
    };
    let mut pending = Vec::new();
    for (name, answer) in answers {
        let behind = answer
            .followed
            .iter()
            .filter(|(partition, n)| **n < journaled(**partition));
        pending.extend(behind.map(|(partition, _)| {
            format!("{name} has not yet erased the data from its files of partition {partition}")
        }));
        pending.extend(answer.pending.iter().map(|what| format!("{name} {what}")));
    }
    wire::GetErasuresResponse {
        erased: (0..n_partitions).map(erased).sum(),
        pending,
        ..Default::default()
    }
}

async fn of_this_node(node: &Node) -> Result<wire::GetErasuresResponse, ServerError> {
    let mut answer = wire::GetErasuresResponse::default();
    if node.backup_source().is_taking() {
        answer.pending.push("is taking a backup".to_owned());
    }
    // The directory has its own copy of the keys, which no erasure destroys.
    if node.rebuild_files().holds_damaged_customers() {
        let text = "keeps its former data in damaged/ until its rebuild finishes";
        answer.pending.push(text.to_owned());
    }
    for (partition, handle) in node.partitions().iter() {
        let (journaled, followed) = handle.n_erasures().map_err(internal)?;
        let archived = node.archives().n_erasures(*partition).unwrap_or(followed);
        // A replica that has not seen the latest slot move does not know which erasures it lacks.
        // With this offset, it appears to be behind the other replicas.
        let offset = handle.moves().frozen_at.get();
        answer.journaled.insert(partition.get(), offset + journaled);
        answer
            .followed
            .insert(partition.get(), offset + followed.min(archived));
        answer.erased_in.insert(partition.get(), handle.n_erased());
        let logged = node.backup_source().n_logged_erasures(*partition);
        let is_behind = logged.is_some_and(|logged| logged < journaled);
        if handle.leads() && (is_behind || node.backup_source().logs_moved_customers(handle)) {
            answer.pending.push(format!(
                "has not yet erased the data from the restore log of partition {partition}"
            ));
        }
        if followed >= journaled && found_in(handle.clone()).await?.is_under_way {
            answer.pending.push(format!(
                "has not yet notified all customers of an erasure in partition {partition}"
            ));
        }
    }
    if let Some(console) = node.console() {
        // Each erasure has an audit entry, also if this node has no replica of its partition.
        let last_entry = node.metadata().current().audit().last();
        console.clear_caches(last_entry + answer.journaled.values().sum::<u64>());
    }
    answer.pending.extend(pending_after_moves(node).await);
    if let Err(status) = rejected::follow_erasures(node).await {
        answer.pending.push(format!(
            "has not yet erased the data from its rejected events: {}",
            status.message()
        ));
    }
    // Erase from backups last, to include all erasures received so far.
    if let Err(status) = erase_from_place(node, None).await {
        answer.pending.push(format!(
            "has not erased from its backups: {}",
            status.message()
        ));
    }
    Ok(answer)
}

/// The work that is left in the former partitions of erased customers.
async fn pending_after_moves(node: &Node) -> Vec<String> {
    let handles = node.partitions();
    if handles.values().all(|it| it.moves().frozen_at.get() == 0) {
        return Vec::new();
    }
    if let Err(error) = node.metadata().latest().await {
        return vec![format!("cannot read where customers have moved: {error}")];
    }
    let (mut partitions, mut unfinished) = (Vec::new(), Vec::new());
    for (partition, handle) in handles.iter() {
        unfinished.extend(moved::unfinished(node, handle));
        partitions.resize(unfinished.len(), *partition);
    }
    let last_steps = moved::last_steps(node, &unfinished).await;
    let behind = partitions.iter().zip(&unfinished);
    let behind = behind.filter(|(_, it)| !moved::has_reached(it, &last_steps));
    let behind: BTreeSet<_> = behind.map(|(partition, _)| partition).collect();
    let text = |partition| {
        format!("has not yet erased moved customers from its files of partition {partition}")
    };
    behind.into_iter().map(text).collect()
}

pub(super) fn service(channel: CallChannel) -> IdentityServiceClient<CallChannel> {
    IdentityServiceClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}
