//! The input data of the atlas, limited to the caller's workspaces.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::try_join_all;
use journey_customer::kernel::CustomerState;
use journey_model::{Catalog, Instruction, Plan};
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::results;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::arm_comparison::Verdict;
use journey_proto::v1::atlas_service_client::AtlasServiceClient;
use journey_types::{JourneyId, Verb};
use journey_wire::FAILURE_CODES;
use tonic::Status;

use super::limits::HOLDOUTS_MAX;
use crate::absent_traits::sample;
use crate::counts::{counts_to_wire, merge_counts, sum_here, total_counts};
use crate::segments;

/// The skip reason code of a parked instance.
pub(super) const PARKED: &str = "parked";

/// All journeys and segments with their metrics.
#[derive(Debug, Default)]
pub(super) struct Portfolio {
    pub(super) catalog: Arc<Catalog>,
    /// By journey.
    pub(super) counts: BTreeMap<String, wire::JourneyCounts>,
    pub(super) segments: Vec<wire::Segment>,
    /// An effectively random sample of customers.
    pub(super) sample: Vec<Arc<CustomerState>>,
    /// Journeys that perform worse than their holdout, each with an explanation.
    pub(super) harmful: BTreeMap<JourneyId, String>,
    /// The other journeys that perform better than their holdout, each with an explanation.
    pub(super) helpful: BTreeMap<JourneyId, String>,
}

impl Portfolio {
    pub(super) async fn of(node: &Node, scope: &RequestScope) -> Result<Self, Status> {
        let mut estate = Self::without_holdouts(node, scope).await?;
        for (journey, comparison) in estate.holdout_verdicts(node, scope).await? {
            let of_verdict = match comparison.verdict() {
                Verdict::Worse => &mut estate.harmful,
                Verdict::Better => &mut estate.helpful,
                Verdict::Undecided | Verdict::Unspecified => continue,
            };
            of_verdict.insert(journey, comparison.text);
        }
        Ok(estate)
    }

    /// Compares no journey with its holdout, which saves a query of all nodes for each.
    pub(super) async fn without_holdouts(
        node: &Node,
        scope: &RequestScope,
    ) -> Result<Self, Status> {
        let mut estate = Self {
            catalog: node.catalog_for(&scope.workspaces).without_archived(),
            counts: counts(node, scope).await?,
            sample: sample(node, &scope.workspaces).await,
            ..Self::default()
        };
        let mut request = wire::ListSegmentsRequest::default();
        loop {
            let page = segments::list(node, scope, &request).await?;
            estate.segments.extend(page.segments);
            if page.next_page_token.is_empty() {
                return Ok(estate);
            }
            request.page_token = page.next_page_token;
        }
    }

    /// Each journey's newest version and its counts across all versions, ordered by ID.
    pub(super) fn journeys(&self) -> impl Iterator<Item = (&Plan, &wire::JourneyCounts)> {
        self.catalog.journeys.keys().filter_map(|id| {
            let plan = self.catalog.newest_plan(id)?;
            Some((&**plan, self.counts.get(id.as_str())?))
        })
    }

    /// `paused` or `stopped` with the operator's instruction, or `None` while the journey runs.
    pub(super) fn halt(&self, plan: &Plan) -> Option<(&'static str, &Instruction)> {
        let control = self.catalog.controls.get(&plan.journey)?;
        let paused = control.paused.as_ref().map(|said| ("paused", said));
        paused.or_else(|| control.stopped.as_ref().map(|said| ("stopped", said)))
    }

    /// The operations that have paused or stopped the journey for some customers.
    pub(super) fn halted_in_part_by(&self, plan: &Plan) -> BTreeSet<u32> {
        let control = self.catalog.controls.get(&plan.journey);
        let filters = control.into_iter().flat_map(|it| &it.filters);
        let halts = filters.filter(|(_, it)| it.verb != Verb::Resume);
        halts.map(|(number, _)| *number).collect()
    }

    /// Each journey's worst significant comparison with its holdout.
    async fn holdout_verdicts(
        &self,
        node: &Node,
        scope: &RequestScope,
    ) -> Result<Vec<(JourneyId, wire::ArmComparison)>, Status> {
        let journeys = self.journeys();
        let mut tried: Vec<_> = journeys.filter(|(it, _)| it.policy.holdout > 0).collect();
        tried.sort_by_key(|(_, counts)| Reverse(counts.people));
        tried.truncate(HOLDOUTS_MAX);
        let mut asked = Vec::new();
        for (plan, _) in &tried {
            asked.push(results::answer(node, scope, &plan.journey));
        }
        let answers = try_join_all(asked).await?;
        let verdicts = tried.iter().zip(answers).filter_map(|((plan, _), answer)| {
            let mut experiments = answer.experiments.into_iter();
            let holdout = experiments.find(|it| it.step.is_empty() && !it.is_over)?;
            let with = |verdict| {
                holdout
                    .comparisons
                    .iter()
                    .find(|it| it.verdict() == verdict)
            };
            let decided = with(Verdict::Worse).or_else(|| with(Verdict::Better))?;
            Some((plan.journey.clone(), decided.clone()))
        });
        Ok(verdicts.collect())
    }
}

/// The counts of every journey, summed over the partitions in scope.
pub(super) async fn counts(
    node: &Node,
    scope: &RequestScope,
) -> Result<BTreeMap<String, wire::JourneyCounts>, Status> {
    let scatter = node.scatter(scope).await?;
    let mut sums = BTreeMap::new();
    let catalog = node.catalog_for(&scope.workspaces).without_archived();
    for id in catalog.journeys.keys() {
        let mut sum = counts_to_wire(&sum_here(&scatter.here, id, 0), node.now());
        // Drop the other skip reasons, which would dominate the response to another node.
        let is_ranked = |code: &str| code == PARKED || FAILURE_CODES.contains(&code);
        sum.obstacles
            .retain(|skip_reason| is_ranked(&skip_reason.code));
        sums.insert(id.to_string(), sum);
        tokio::task::consume_budget().await;
    }
    let call = |channel, request| async move {
        let service = AtlasServiceClient::new(channel);
        let mut service = service.max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX);
        service.get_atlas(request).await
    };
    let request = wire::GetAtlasRequest::default();
    let elsewhere: Vec<wire::Atlas> = scatter.ask(node, &request, call).await?;
    for (id, counts) in elsewhere.into_iter().flat_map(|atlas| atlas.counts) {
        merge_counts(sums.entry(id).or_default(), counts);
    }
    if !scope.is_forwarded {
        sums.values_mut().for_each(total_counts);
    }
    Ok(sums)
}
