//! How many customers lack a trait that a journey or a message reads without a default: about, from
//! a few of them.

use std::sync::Arc;

use journey_customer::CustomerState;
use journey_model::Diagnostic;
use journey_node::access::grant::Workspaces;
use journey_node::node::Node;

use crate::limits::SAMPLED_CUSTOMERS_MAX;

/// Adds to each warning of an absent trait how many customers have none.
pub(crate) async fn count(node: &Node, workspaces: &Workspaces, diagnostics: &mut [Diagnostic]) {
    if diagnostics.iter().all(|it| it.absent_trait().is_none()) {
        return;
    }
    let customers = sample(node, workspaces).await;
    if customers.is_empty() {
        return;
    }
    for diagnostic in diagnostics {
        let Some(name) = diagnostic.absent_trait() else {
            continue;
        };
        let lacks = |customer: &&Arc<CustomerState>| !customer.profile.traits.contains_key(name);
        let (n_lacking, n_all) = (customers.iter().filter(lacks).count(), customers.len());
        diagnostic.message.push_str(&format!(
            "; it is missing for {n_lacking} of {n_all} sampled customers"
        ));
    }
}

/// The first customers of each partition that lies here, of these workspaces. They are in the order
/// of their hashes: as good as drawn.
pub(crate) async fn sample(node: &Node, workspaces: &Workspaces) -> Vec<Arc<CustomerState>> {
    let partitions = node.partitions();
    let n_each = SAMPLED_CUSTOMERS_MAX.div_ceil(partitions.len().max(1));
    let mut customers = Vec::new();
    for partition in partitions.values() {
        // A partition that cannot be read is told of elsewhere; the others are a sample too.
        let scanned = partition.scan(None).take(n_each).map_while(Result::ok);
        let scanned = scanned.filter(|it| workspaces.admit(&it.key().workspace).is_ok());
        let states = scanned.filter_map(|it| it.state().ok().flatten());
        customers.extend(states.filter(|it| it.is_person()));
        tokio::task::yield_now().await;
    }
    customers
}
