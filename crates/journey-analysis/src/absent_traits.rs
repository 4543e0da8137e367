//! Compares the traits that documents read with those of a sample of customers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_expression::{DIAGNOSTICS_PER_SOURCE_MAX, nearest, shortened};
use journey_model::{CheckReport, Diagnostic, Source};
use journey_node::access::grant::Workspaces;
use journey_node::node::Node;
use journey_types::{WorkspaceId, find_trait, name_words, trait_key};

use crate::limits::{SAMPLE_SIZE_BYTES_MAX, SAMPLED_CUSTOMERS_MAX};

/// Warns about each trait that the documents read and no sampled customer has. Adds to each warning
/// of an absent trait how many customers lack it.
pub async fn warn(
    node: &Node,
    workspaces: &Workspaces,
    sources: &[Source],
    report: &mut CheckReport,
) {
    let has_absent = report
        .diagnostics
        .iter()
        .any(|diagnostic| diagnostic.absent_trait().is_some());
    if !has_absent && report.read_traits.iter().all(BTreeSet::is_empty) {
        return;
    }
    let customers = sample(node, workspaces).await;
    if customers.is_empty() {
        return;
    }
    for diagnostic in &mut report.diagnostics {
        let Some(name) = diagnostic.absent_trait() else {
            continue;
        };
        let lacks =
            |customer: &&Arc<CustomerState>| find_trait(&customer.profile.traits, name).is_none();
        let (n_lacking, n_all) = (customers.iter().filter(lacks).count(), customers.len());
        diagnostic.message.push_str(&format!(
            "; it is missing for {n_lacking} of {n_all} sampled customers"
        ));
    }
    let unknown = unknown_traits(&customers, sources, report);
    report.diagnostics.extend(unknown);
}

fn unknown_traits(
    customers: &[Arc<CustomerState>],
    sources: &[Source],
    report: &CheckReport,
) -> Vec<Diagnostic> {
    let (mut warnings, mut keys_by_workspace) = (Vec::new(), BTreeMap::new());
    for (document, reads) in report.documents.iter().zip(&report.read_traits) {
        let workspace = document.workspace.as_ref();
        let known = keys_by_workspace
            .entry(workspace)
            .or_insert_with(|| trait_keys(customers, workspace));
        let source = sources
            .iter()
            .find(|source| source.name == document.source_name);
        // Nothing can be misspelled before the first traits arrive.
        let Some(source) = source.filter(|_| !known.is_empty()) else {
            continue;
        };
        let unknown = reads
            .difference(known)
            .filter(|name| !report.written_traits.contains(*name));
        for name in unknown.take(DIAGNOSTICS_PER_SOURCE_MAX.saturating_sub(warnings.len())) {
            let advice = match nearest_trait(name, known) {
                // The document falls back from one name to the other.
                Some(near) if reads.contains(near) && is_part(name, near) => continue,
                Some(near) => format!("did you mean `{near}`?"),
                None => "check the name, or set the trait with an import or `identify`".to_owned(),
            };
            let message = format!("no sampled customer has the trait `{}`", shortened(name));
            warnings.push(Diagnostic::of_trait(
                source,
                &document.source,
                name,
                message,
                &advice,
            ));
        }
    }
    warnings
}

/// The traits of the customers in a workspace, or in all workspaces.
fn trait_keys(
    customers: &[Arc<CustomerState>],
    workspace: Option<&WorkspaceId>,
) -> BTreeSet<String> {
    let customers = customers
        .iter()
        .filter(|customer| workspace.is_none_or(|own| *own == customer.key.workspace));
    let names = customers.flat_map(|customer| customer.profile.traits.keys());
    names.map(|name| trait_key(name).into_owned()).collect()
}

/// A trait with nearly the same letters, or else one with more or fewer words.
fn nearest_trait<'k>(name: &str, known: &'k BTreeSet<String>) -> Option<&'k str> {
    let known = known.iter().map(String::as_str);
    nearest(name, known.clone()).or_else(|| {
        known
            .filter(|other| is_part(name, other))
            .min_by_key(|other| other.len())
    })
}

/// Whether one name has all words of the other, as `home_city` and `city` do.
fn is_part(one: &str, other: &str) -> bool {
    let (one, other) = (name_words(one), name_words(other));
    let has_all = |whole: &[String], part: &[String]| {
        !part.is_empty() && part.iter().all(|word| whole.contains(word))
    };
    has_all(&one, &other) || has_all(&other, &one)
}

/// Samples the first customers of each local partition, filtered by workspace. Hash order makes the
/// sample effectively random.
pub(crate) async fn sample(node: &Node, workspaces: &Workspaces) -> Vec<Arc<CustomerState>> {
    let partitions = node.partitions();
    let n_each = SAMPLED_CUSTOMERS_MAX.div_ceil(partitions.len().max(1));
    let (mut customers, mut size_bytes) = (Vec::new(), 0);
    for partition in partitions.values() {
        // Read errors are reported elsewhere, and the other partitions still form a sample.
        let scanned = partition.scan(None).take(n_each).map_while(Result::ok);
        let scanned = scanned.filter(|it| workspaces.admit(&it.key().workspace).is_ok());
        let states = scanned.filter_map(|it| it.state().ok().flatten());
        let people = states.filter(|state| state.is_person());
        customers.extend(people.take_while(|state| {
            size_bytes += state.size_bytes();
            size_bytes <= SAMPLE_SIZE_BYTES_MAX
        }));
        tokio::task::yield_now().await;
    }
    customers
}
