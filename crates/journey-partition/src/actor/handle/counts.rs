//! A partition's journey counters.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::insight::{Learned, ModelKey, Sums};
use journey_customer::journeys::OperationCounts;
use journey_customer::kernel::JourneyPlace;
use journey_customer::messaging::Feedback;
use journey_customer::reporting::{JourneyCounts, SkipReasons};
use journey_types::report::{Report, ReportQuery};
use journey_types::{DefinitionVersion, JourneyId, Timestamp};

use super::PartitionHandle;
use crate::actor::instance_metrics::InstanceMetrics;
use crate::report::{ReportError, read_report};

impl PartitionHandle {
    /// The training statistics from this partition's customers, by placement or journey.
    #[must_use]
    pub fn learned_sums(&self) -> Vec<(JourneyId, ModelKey, Sums)> {
        self.shared.options.replica.lock().learned_sums()
    }

    /// Sets the models that the partition uses for later decisions.
    pub fn offer_learned(&self, learned: Arc<Learned>) {
        self.shared.learned.store(Some(Arc::clone(&learned)));
        self.input(crate::Input::Learned(learned));
    }

    /// The models that were offered last.
    #[must_use]
    pub fn learned(&self) -> Arc<Learned> {
        self.shared.learned.load_full().unwrap_or_default()
    }

    /// Counts of a journey; version 0 means every version.
    #[must_use]
    pub fn counts(&self, journey: &JourneyId, version: u32) -> Vec<JourneyCounts> {
        let wanted = |of: DefinitionVersion| version == 0 || of.get() == version;
        let replica = self.shared.options.replica.lock();
        let versions = versions_of(replica.counts(), journey);
        versions
            .filter(|(of, _)| wanted(*of))
            .map(|(_, counts)| counts.clone())
            .collect()
    }

    /// The ids under which this partition has counted transactional messages.
    #[must_use]
    pub fn transactional_ids(&self) -> Vec<JourneyId> {
        let replica = self.shared.options.replica.lock();
        let ids = replica.counts().keys().map(|(journey, _)| journey);
        ids.filter(|it| it.is_transactional()).cloned().collect()
    }

    /// The ids under which this partition has counted the totals of workspaces.
    #[must_use]
    pub fn workspace_totals_ids(&self) -> Vec<JourneyId> {
        let replica = self.shared.options.replica.lock();
        let ids = replica.counts().keys().map(|(journey, _)| journey);
        ids.filter(|id| id.is_workspace_totals()).cloned().collect()
    }

    /// This partition's part of a report. Blocks while it reads one row per day.
    ///
    /// # Errors
    /// When the report exceeds its size limits, or the replica has stopped.
    pub fn report(
        &self,
        journey: &JourneyId,
        query: &ReportQuery,
        now: Timestamp,
    ) -> Result<Report, ReportError> {
        read_report(&self.shared.options.replica, journey, query, now)
    }

    /// The sum of a journey's email cohorts that begin at `since` or later, over all versions.
    #[must_use]
    pub fn feedback(&self, journey: &JourneyId, since: Timestamp) -> Feedback {
        let mut sum = Feedback::default();
        let replica = self.shared.options.replica.lock();
        for (_, counts) in versions_of(replica.counts(), journey) {
            counts.cohorts.range(since..).for_each(|it| sum.add(*it.1));
        }
        sum
    }

    /// The counters of an operation in a journey, over all versions.
    #[must_use]
    pub fn operation_counts(&self, journey: &JourneyId, number: u32) -> OperationCounts {
        let mut sum = OperationCounts::default();
        let replica = self.shared.options.replica.lock();
        let versions = versions_of(replica.counts(), journey);
        for counts in versions.filter_map(|(_, counts)| counts.operations.get(&number)) {
            sum.add(counts);
        }
        sum
    }

    /// The skip reasons in a journey, over all versions.
    #[must_use]
    pub fn skip_reasons(&self, journey: &JourneyId) -> BTreeMap<JourneyPlace, SkipReasons> {
        let mut sum = JourneyCounts::default();
        let replica = self.shared.options.replica.lock();
        for (_, counts) in versions_of(replica.counts(), journey) {
            sum.add_skip_reasons(&counts.skip_reasons);
        }
        sum.skip_reasons
    }

    /// The instance metrics of each journey, over all versions. `None` if the replica is locked.
    #[must_use]
    pub fn instances_if_free(&self) -> Option<BTreeMap<JourneyId, InstanceMetrics>> {
        let replica = self.shared.options.replica.try_lock()?;
        let mut metrics: BTreeMap<JourneyId, InstanceMetrics> = BTreeMap::new();
        // Placements and the global holdout are not journeys.
        for ((journey, _), counts) in replica.counts().iter().filter(|(_, it)| {
            it.entered > 0 || (it.learned.is_empty() && it.global_holdout.is_empty())
        }) {
            match metrics.get_mut(journey) {
                Some(metrics) => metrics.add(&InstanceMetrics::of(counts)),
                None => drop(metrics.insert(journey.clone(), InstanceMetrics::of(counts))),
            }
        }
        Some(metrics)
    }
}

fn versions_of<'c>(
    counts: &'c BTreeMap<(JourneyId, DefinitionVersion), JourneyCounts>,
    journey: &JourneyId,
) -> impl Iterator<Item = (DefinitionVersion, &'c JourneyCounts)> + use<'c> {
    let at = |version| (journey.clone(), DefinitionVersion::new(version));
    let versions = counts.range(at(0)..=at(u32::MAX));
    versions.map(|((_, version), counts)| (*version, counts))
}
