//! Reports the signals of bad outcomes.

use journey_customer::insight::{Learned, OutcomeReport};
use journey_model::{BAD_OUTCOMES, Catalog};
use journey_proto::v1 as wire;
use journey_types::WorkspaceId;

/// Reports on the outcome with this name, or on all outcomes for [`BAD_OUTCOMES`].
pub(super) fn reports(
    learned: &Learned,
    catalog: &Catalog,
    workspace: &WorkspaceId,
    asked: &str,
) -> Vec<wire::BadOutcomeReport> {
    let outcomes = catalog.policies.care.bad_outcomes.iter();
    let outcomes = outcomes.filter(|(name, _)| asked == BAD_OUTCOMES || asked == name.as_str());
    let reports = outcomes.map(|(name, rule)| {
        let OutcomeReport {
            all,
            signals,
            thresholds,
        } = OutcomeReport::of(learned, workspace, rule);
        let signals = signals.iter().map(|it| wire::OutcomeSignal {
            kind: it.kind.to_owned(),
            name: it.name.to_owned(),
            cases: it.accuracy.cases,
            precision: it.accuracy.precision(),
            recall: it.accuracy.recall(all),
            is_predictive: it.is_predictive,
        });
        let thresholds = thresholds
            .iter()
            .map(|(threshold, it)| wire::RiskThreshold {
                threshold: *threshold,
                cases: it.cases,
                precision: it.precision(),
                recall: it.recall(all),
            });
        wire::BadOutcomeReport {
            name: name.clone(),
            cases: all.cases,
            bad_cases: all.bad_cases,
            signals: signals.collect(),
            thresholds: thresholds.collect(),
        }
    });
    reports.collect()
}
