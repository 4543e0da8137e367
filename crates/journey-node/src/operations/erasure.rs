//! Replaces the ids and addresses of erased customers in the filters of operations.
//!
//! Each literal is looked up in the tombstones and address records. This also finds the erasures of
//! an earlier release, and those that are newer than a restored backup. A literal is replaced only
//! if no other customer has it, so the filter still selects the same customers.

use std::collections::BTreeSet;

use journey_consensus::NewDocument;
use journey_customer::messaging::Address;
use journey_expression::{Expression, Site};
use journey_model::{Catalog, Directive, DocumentKind, Operation};
use journey_proto::v1 as wire;
use journey_types::{CustomerId, CustomerKey, JourneyId, WorkspaceId};
use tonic::{Code, Status};

use super::document_of;
use crate::identity::erased::is_erased_address;
use crate::limits::PAGE_SIZE_MAX;
use crate::node::Node;
use crate::router::scope::RequestScope;
use crate::{catalogs, control, workspaces};

/// Replaces an erased literal.
const ERASED: &str = "(erased)";

/// The expression that reads a customer's id.
const ID_PATH: &str = "customer.id";

/// The characters of `&&` and `||`.
const CLAUSE_ENDS: [char; 2] = ['&', '|'];

/// A string literal that can identify a customer.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Literal {
    text: String,
    /// Whether it is compared with the id. Otherwise, `'42'` could be a store number.
    is_id: bool,
}

type Literals = BTreeSet<(JourneyId, Literal)>;

/// Rewrites the operations and journey controls whose filters name an erased customer.
///
/// # Errors
/// When a partition's leader or the metadata group is unavailable.
///
/// # Cancel safety
/// Safe. All documents change in one entry.
pub async fn remove_erased(node: &Node) -> Result<(), Status> {
    let (_, catalog) = catalogs::current(node).await?;
    let literals = literals_in(&catalog);
    if literals.is_empty() {
        return Ok(());
    }
    let all = all_workspaces(node).await?;
    let mut erased = Literals::new();
    for (journey, literal) in literals {
        let owner = catalog.owners.of(DocumentKind::Journey, journey.as_str());
        let workspaces = owner.map_or(all.as_slice(), std::slice::from_ref);
        if is_erased(node, workspaces, &literal).await? {
            erased.insert((journey, literal));
        }
    }
    let write = control::write(node, |_, catalog| Ok(rewritten(catalog, &erased)));
    let (revision, has_written) = write.await?;
    if has_written {
        catalogs::adopt(node, revision).await?;
    }
    Ok(())
}

fn literals_in(catalog: &Catalog) -> Literals {
    let operations = catalog.operations.values();
    let of_operations = operations.flat_map(|it| it.directives.iter().chain(&it.lifted));
    let filters = catalog.controls.values().flat_map(|it| &it.filters);
    let mut literals = Literals::new();
    for directive in of_operations.chain(filters.map(|(_, it)| it)) {
        let source = directive.condition.as_ref().map_or("", Expression::source);
        replace_literals(source, &mut |literal| {
            literals.insert((directive.journey.clone(), literal));
            false
        });
    }
    literals
}

/// The workspaces whose customers can be in a shared journey.
async fn all_workspaces(node: &Node) -> Result<Vec<WorkspaceId>, Status> {
    let scope = RequestScope::default();
    let mut request = wire::ListWorkspacesRequest {
        page_size: u32::try_from(PAGE_SIZE_MAX).unwrap_or_default(),
        ..Default::default()
    };
    let mut all = BTreeSet::from([WorkspaceId::default_workspace()]);
    loop {
        let page = workspaces::list(node, &scope, &request).await?;
        all.extend(
            page.workspaces
                .iter()
                .flat_map(|it| WorkspaceId::new(&it.name)),
        );
        if page.next_page_token.is_empty() {
            return Ok(all.into_iter().collect());
        }
        request.page_token = page.next_page_token;
    }
}

/// Whether the literal was erased in one of the workspaces, and is in use in none.
async fn is_erased(
    node: &Node,
    workspaces: &[WorkspaceId],
    literal: &Literal,
) -> Result<bool, Status> {
    let address = address_in(&literal.text);
    let may_be_id = literal.is_id || address.as_ref().is_some_and(Address::is_email);
    let id = CustomerId::new(&literal.text).ok().filter(|_| may_be_id);
    let mut keys = Vec::new();
    for workspace in workspaces {
        let records = address
            .iter()
            .flat_map(|it| it.ids(node.cluster_key(), workspace, None));
        keys.extend(records.map(|it| it.record_key()));
        keys.extend(id.clone().map(|customer| CustomerKey {
            workspace: workspace.clone(),
            customer,
        }));
    }
    let mut was_erased = false;
    for key in keys {
        let state = match node.identifier(&key).await {
            Err(status) if status.code() == Code::NotFound => continue,
            found => found?.state,
        };
        let erasure = state.identity.erasure;
        let is_in_use = if key.is_address_record() {
            state.addresses.current_holders().next().is_some()
        } else {
            !erasure.is_tombstone
        };
        if is_in_use {
            return Ok(false);
        }
        was_erased |= is_erased_address(&state) || (erasure.is_tombstone && !erasure.is_expiry);
    }
    Ok(was_erased)
}

fn address_in(text: &str) -> Option<Address> {
    Address::new(text).filter(|it| it.is_email() || it.is_phone())
}

/// The documents that change.
fn rewritten(catalog: &Catalog, erased: &Literals) -> Vec<NewDocument> {
    let mut documents = Vec::new();
    for before in catalog.operations.values() {
        let mut after = Operation::clone(before);
        for directive in after.directives.iter_mut().chain(&mut after.lifted) {
            rewrite(directive, erased);
        }
        if after != **before {
            documents.push(document_of(&after));
        }
    }
    for (journey, before) in catalog.controls.iter() {
        let mut after = before.clone();
        for (_, directive) in &mut after.filters {
            rewrite(directive, erased);
        }
        if after != *before {
            documents.push(control::document_of(journey, &after));
        }
    }
    documents
}

fn rewrite(directive: &mut Directive, erased: &Literals) {
    let before = directive.condition.as_ref().map_or("", Expression::source);
    let is_erased = &mut |literal: Literal| erased.contains(&(directive.journey.clone(), literal));
    let after = replace_literals(before, is_erased);
    if after != before
        && let Ok(condition) = Expression::compile(&after, &Site::of_filter(&directive.verb))
    {
        directive.condition = Some(condition);
    }
}

/// Replaces the ids and addresses in an expression for which `must_replace` returns true.
fn replace_literals(source: &str, must_replace: &mut dyn FnMut(Literal) -> bool) -> String {
    let (mut result, mut rest) = (String::new(), source);
    let mut follows_id = false;
    while let Some((code, quote, quoted, after)) = split_at_literal(rest) {
        // A literal is compared with the id if its clause, between `&&` and `||`, reads the id.
        let before = code.rsplit(CLAUSE_ENDS).next().unwrap_or_default();
        follows_id = before.contains(ID_PATH) || (follows_id && before == code);
        let rest_of_clause = after.split(CLAUSE_ENDS).next().unwrap_or_default();
        let is_id = follows_id || rest_of_clause.contains(ID_PATH);
        let text = quoted.replace('\\', "");
        let is_personal = text != ERASED && (is_id || address_in(&text).is_some());
        let is_replaced = is_personal && must_replace(Literal { text, is_id });
        result.extend([
            code,
            quote,
            if is_replaced { ERASED } else { quoted },
            quote,
        ]);
        rest = after;
    }
    result + rest
}

/// The code before the first string literal, its quote character, its content, and the rest.
fn split_at_literal(source: &str) -> Option<(&str, &str, &str, &str)> {
    let (code, rest) = source.split_at(source.find(['\'', '"'])?);
    let (quote, rest) = rest.split_at(1);
    let mut is_escaped = false;
    let end = rest.find(|it: char| {
        let is_end = !is_escaped && quote.starts_with(it);
        is_escaped = !is_escaped && it == '\\';
        is_end
    })?;
    Some((code, quote, &rest[..end], &rest[end + 1..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_ids_and_addresses_are_replaced() {
        for (before, after) in [
            ("customer.id == '42'", "customer.id == '(erased)'"),
            (
                "string(customer.id) == '42'",
                "string(customer.id) == '(erased)'",
            ),
            ("'42' in [customer.id]", "'(erased)' in [customer.id]"),
            (
                "vars.a == '42' || customer.id  in ['42']",
                "vars.a == '42' || customer.id  in ['(erased)']",
            ),
            ("\"42\" != customer.id", "\"(erased)\" != customer.id"),
            (
                "customer.id in ['bob', '42'] && customer.traits.store == '42'",
                "customer.id in ['bob', '(erased)'] && customer.traits.store == '42'",
            ),
            (
                r"customer.traits.email == 'o\'hara@example.org' || vars.a == 'b'",
                r"customer.traits.email == '(erased)' || vars.a == 'b'",
            ),
        ] {
            let replaced = replace_literals(before, &mut |it| it.text != "bob");
            assert_eq!(replaced, after);
        }
    }
}
