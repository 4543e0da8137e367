//! The customers: each places orders under two identifiers, which may be merged, split or erased.

use anyhow::ensure;
use journey_client::{Client, wire};

use super::api::Api;

/// Each identifier places one order in each round. An identity change follows each round but the
/// last.
pub(super) const N_ROUNDS: u32 = 3;

/// What happens to a pair of identifiers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Story {
    Separate,
    Merged,
    MergedAndSplit,
    MergedAndErased,
}

#[derive(Debug, Clone)]
pub(super) struct Pair {
    pub(super) story: Story,
    /// The second one survives a merge.
    pub(super) ids: [String; 2],
}

/// Three pairs for each story, so that most partitions have each.
pub(super) fn pairs() -> impl Iterator<Item = Pair> {
    let stories = [
        Story::Separate,
        Story::Merged,
        Story::MergedAndSplit,
        Story::MergedAndErased,
    ];
    stories
        .repeat(3)
        .into_iter()
        .enumerate()
        .map(|(n, story)| Pair {
            story,
            ids: [format!("a{n}"), format!("b{n}")],
        })
}

/// The IDs of the orders of customers who are not erased, sorted.
pub(super) fn kept_orders() -> Vec<String> {
    let kept = pairs().filter(|it| it.story != Story::MergedAndErased);
    let orders_of = |id: String| (0..N_ROUNDS).map(move |round| order(&id, round).id);
    let mut orders: Vec<String> = kept.flat_map(|it| it.ids).flat_map(orders_of).collect();
    orders.sort();
    orders
}

pub(super) fn order(customer: &str, round: u32) -> wire::CustomerEvent {
    wire::CustomerEvent {
        customer_id: customer.to_owned(),
        id: format!("{customer}-{round}"),
        name: "ordered".to_owned(),
        properties_json: r#"{"total":1}"#.to_owned(),
        ..Default::default()
    }
}

impl Pair {
    pub(super) async fn run(self, api: &Api) -> anyhow::Result<()> {
        let (report, first) = (&api.environment.report, &self.ids[0]);
        self.place_orders(api, 0).await?;
        if self.story != Story::Separate {
            let request = wire::MergeRequest {
                customer_id: first.clone(),
                other_id: self.ids[1].clone(),
                ..Default::default()
            };
            let (what, merge) = (format!("merge {first}"), async |node: Client, it| {
                node.merge(it).await
            });
            report
                .during("fault in a merge", api.call(&what, request, merge))
                .await?;
        }
        self.place_orders(api, 1).await?;
        let request = wire::IdentifierRequest {
            customer_id: first.clone(),
            ..Default::default()
        };
        match self.story {
            Story::Separate | Story::Merged => {}
            Story::MergedAndSplit => {
                let split = async |node: Client, it| node.split(it).await;
                api.call(&format!("split {first}"), request, split).await?;
            }
            Story::MergedAndErased => {
                let (what, erase) = (format!("erase {first}"), async |node: Client, it| {
                    node.erase(it).await
                });
                report
                    .during("fault in an erasure", api.call(&what, request, erase))
                    .await?;
                return self.check_erased(api).await;
            }
        }
        self.place_orders(api, 2).await
    }

    async fn place_orders(&self, api: &Api, round: u32) -> anyhow::Result<()> {
        for id in &self.ids {
            api.stagger(2 * N_ROUNDS).await;
            api.accept(&order(id, round)).await?;
        }
        Ok(())
    }

    pub(super) async fn check_erased(&self, api: &Api) -> anyhow::Result<()> {
        for id in &self.ids {
            let result = api.ingest(&order(id, N_ROUNDS)).await;
            ensure!(
                result.reason == "ERASED",
                "invariant erased: {id}: {result:?}"
            );
        }
        Ok(())
    }
}
