//! `FindCustomers`: resolves an identifier or an address with a few reads by key.
//!
//! ```text
//!   query ─┬─► the identifiers that it may spell ─┬─► follow merges ─► customers
//!          └─► its address record ─► holders ─────┘
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::try_join_all;
use journey_analysis::requests::admitted_workspace;
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{Address, ConsentReader};
use journey_model::Normaliser;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::paging::Page;
use journey_node::router::scope::RequestScope;
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_types::{CustomerId, CustomerKey, IdentifierKind, WorkspaceId};
use tonic::{Code, Status};

use super::customer_to_wire;
use crate::limits::FOUND_CUSTOMERS_MAX;

pub(super) async fn find(
    node: &Node,
    scope: &RequestScope,
    request: &wire::FindCustomersRequest,
) -> Result<wire::FindCustomersResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    let query = request.query.as_str();
    if query.trim().is_empty() {
        let text = "is empty; set it to an email address, a phone number or an identifier";
        return Err(ServerError::invalid("query", text).into());
    }
    let index_behind = node.is_address_index_behind();
    let by_address = async {
        let mut holders = holders(node, &workspace, without_kind(query.trim())).await?;
        let has_more = holders.len() > FOUND_CUSTOMERS_MAX;
        holders.truncate(FOUND_CUSTOMERS_MAX);
        Ok::<_, Status>((people(node, &workspace, holders).await?, has_more))
    };
    let by_identifier = people(node, &workspace, identifiers(query));
    let (by_identifier, (by_address, has_more)) = futures::try_join!(by_identifier, by_address)?;

    let catalog = node.catalog();
    let consent = ConsentReader::new(&catalog, node.cluster_key(), &workspace);
    let (mut page, mut seen) = (Page::new(FOUND_CUSTOMERS_MAX), BTreeSet::new());
    let found = by_identifier.iter().chain(&by_address);
    let is_whole = found.filter(|it| seen.insert(&it.key.customer)).all(|it| {
        page.push(customer_to_wire(
            node.partition_of(&it.key),
            &it.with_new_segments(&catalog, node.cluster_key()),
            catalog.within(&workspace),
            &consent,
        ))
    });
    Ok(wire::FindCustomersResponse {
        customers: page.into_items(),
        truncated: has_more || !is_whole,
        index_behind,
    })
}

/// The address in an identifier such as `email:ann@example.org`.
fn without_kind(query: &str) -> &str {
    let mut kinds = [IdentifierKind::Email, IdentifierKind::Phone].into_iter();
    kinds
        .find_map(|it| query.strip_prefix(it.prefix()))
        .unwrap_or(query)
}

/// The identifiers that a query may spell, starting with the query itself.
fn identifiers(query: &str) -> Vec<CustomerId> {
    let trimmed = query.trim();
    let with = |kind: IdentifierKind, text: &str| format!("{}{text}", kind.prefix());
    let mut texts = vec![query.to_owned(), trimmed.to_owned()];
    texts.extend([IdentifierKind::Anonymous, IdentifierKind::Device].map(|it| with(it, trimmed)));
    let bare = without_kind(trimmed);
    let address = Address::new(bare);
    // An address record spells an international domain in Punycode, but an identifier does not.
    for text in [bare]
        .into_iter()
        .chain(address.as_ref().map(Address::as_str))
    {
        if let Some(email) = Normaliser::Email.normalise(text) {
            texts.extend([
                with(IdentifierKind::Email, text),
                with(IdentifierKind::Email, &email),
                email,
            ]);
        } else if let Some(phone) = Normaliser::Phone.normalise(text) {
            let digits = phone.trim_start_matches('+');
            let spellings =
                [text, digits, &format!("+{digits}")].map(|it| with(IdentifierKind::Phone, it));
            texts.extend(spellings);
            texts.push(phone);
        }
    }
    let mut seen = BTreeSet::new();
    texts.retain(|it| seen.insert(it.clone()));
    texts
        .into_iter()
        .filter_map(|it| CustomerId::new(it).ok())
        .collect()
}

/// The customers who have the address now.
async fn holders(
    node: &Node,
    workspace: &WorkspaceId,
    text: &str,
) -> Result<Vec<CustomerId>, Status> {
    let Some(address) = Address::new(text) else {
        return Ok(Vec::new());
    };
    let mut holders = BTreeSet::new();
    for id in address.ids(node.cluster_key(), workspace, None) {
        let record = if_found(node.identifier(&id.record_key()).await)?;
        let current = record.iter().flat_map(|it| it.addresses.current_holders());
        holders.extend(current.cloned());
    }
    Ok(holders.into_iter().collect())
}

/// The customers that the identifiers resolve to. Unknown and erased identifiers resolve to none.
async fn people(
    node: &Node,
    workspace: &WorkspaceId,
    identifiers: Vec<CustomerId>,
) -> Result<Vec<Arc<CustomerState>>, Status> {
    let reads = identifiers.into_iter().map(|customer| async move {
        let workspace = workspace.clone();
        if_found(
            node.person(&CustomerKey {
                workspace,
                customer,
            })
            .await,
        )
    });
    Ok(try_join_all(reads).await?.into_iter().flatten().collect())
}

fn if_found(read: Result<Remembered, Status>) -> Result<Option<Arc<CustomerState>>, Status> {
    match read {
        Ok(found) => Ok(Some(found.state)),
        Err(status) if status.code() == Code::NotFound => Ok(None),
        Err(status) => Err(status),
    }
}

#[cfg(test)]
mod tests {
    use super::identifiers;

    #[test]
    fn a_query_stands_for_each_identifier_that_it_may_spell() {
        for (query, expected) in [
            (" ann ", "ann"),
            ("4f1c", "anonymous:4f1c"),
            ("tablet-7", "device:tablet-7"),
            ("Ann@Example.org", "ann@example.org"),
            ("email:Ann@Example.org", "email:ann@example.org"),
            ("Ann Lee <Ann@Example.org>", "email:ann@example.org"),
            ("ann@Bücher.example", "email:ann@bücher.example"),
            ("0049 171 555-0100", "phone:+491715550100"),
            ("491715550100", "phone:+491715550100"),
        ] {
            let found = identifiers(query);
            assert!(
                found.iter().any(|it| it.as_str() == expected),
                "{query}: {found:?}"
            );
        }
    }
}
