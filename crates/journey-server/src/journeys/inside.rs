//! How many instances are on each version of each journey, in the whole cluster.

use std::collections::BTreeMap;
use std::ops::RangeBounds;

use journey_model::Plan;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use tonic::Status;

use super::published;

/// Journeys of one page: the most that a list returns.
const PAGE_SIZE: u32 = 1_000;

/// Running and parked instances, by journey and version. Archived journeys are not counted.
#[derive(Debug, Default)]
pub(crate) struct Inside(BTreeMap<String, BTreeMap<u32, u64>>);

impl Inside {
    pub(crate) async fn count(node: &Node) -> Result<Self, Status> {
        let (scope, mut inside) = (RequestScope::default(), BTreeMap::new());
        let mut request = wire::ListJourneysRequest {
            page_size: PAGE_SIZE,
            ..Default::default()
        };
        loop {
            let page = node.read(&scope, || published::list(node, &scope, &request));
            let page = page.await?;
            let journeys = page.journeys.into_iter();
            inside.extend(journeys.map(|it| (it.id, it.inside_by_version)));
            if page.next_page_token.is_empty() {
                return Ok(Self(inside));
            }
            request.page_token = page.next_page_token;
        }
    }

    /// Returns a text such as `3 customers` for these versions, or `None` if they are empty. A
    /// journey that a customer can be in several times is counted in instances.
    pub(crate) fn describe(&self, plan: &Plan, versions: impl RangeBounds<u32>) -> Option<String> {
        let by_version = self.0.get(plan.journey.as_str())?;
        let n: u64 = by_version.range(versions).map(|(_, n)| n).sum();
        let noun = if plan.key.is_some() || plan.reentry.concurrent > 1 {
            "instance"
        } else {
            "customer"
        };
        let plural = if n == 1 { "" } else { "s" };
        (n > 0).then(|| format!("{n} {noun}{plural}"))
    }
}
