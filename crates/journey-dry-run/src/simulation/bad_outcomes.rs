//! The predictive signals that a simulation found for the bad outcomes of its policies.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::insight::{Accuracy, Learned, OutcomeReport};
use journey_customer::reporting::JourneyCounts;
use journey_model::Catalog;
use journey_types::{DefinitionVersion, JourneyId, WorkspaceId};
use serde::Serialize;

/// The results of one bad outcome in one workspace. The fields mean the same as in
/// `BadOutcomeReport` of the API.
#[derive(Debug, Clone, Serialize)]
pub struct OutcomeResults {
    /// The name of the outcome.
    pub name: String,
    /// The workspace; empty for the default one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub workspace: String,
    /// The number of closed cases.
    pub cases: u64,
    /// The number of cases that ended badly.
    pub bad_cases: u64,
    /// Predictive signals first, then by precision.
    pub signals: Vec<SignalResults>,
    /// The accuracy of the risk, by ascending threshold.
    pub thresholds: Vec<ThresholdResults>,
}

/// How well one signal predicts the outcome.
#[derive(Debug, Clone, Serialize)]
pub struct SignalResults {
    /// `event` or `detector`.
    pub kind: String,
    /// The name of the event or the detector.
    pub name: String,
    /// Whether the signal raises the risk.
    pub is_predictive: bool,
    /// The cases with the signal.
    #[serde(flatten)]
    pub selected: SelectedCases,
}

/// How well a threshold on the risk predicts the outcome.
#[derive(Debug, Clone, Serialize)]
pub struct ThresholdResults {
    /// The lowest selected risk.
    pub threshold: f64,
    /// The cases that reached it.
    #[serde(flatten)]
    pub selected: SelectedCases,
}

/// The cases that a signal or a threshold selects.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct SelectedCases {
    /// The number of cases.
    pub cases: u64,
    /// The share of these cases that ended badly.
    pub precision: f64,
    /// The share of all bad cases that were selected.
    pub recall: f64,
}

/// An outcome without closed cases is listed too, so that a misspelled event name is noticed.
pub(super) fn results(
    counts: &BTreeMap<(JourneyId, DefinitionVersion), JourneyCounts>,
    catalog: &Catalog,
) -> Vec<OutcomeResults> {
    let sums = counts.iter().flat_map(|((subject, _), counts)| {
        let learned = counts.learned.iter();
        learned.map(|(key, sums)| (subject.clone(), key.clone(), sums.clone()))
    });
    let learned = Learned::of(sums);
    let default = WorkspaceId::default_workspace();
    let keys = counts.values().flat_map(|it| it.learned.keys());
    let mut workspaces: BTreeSet<_> = keys.map(|it| &it.workspace).collect();
    if workspaces.is_empty() {
        workspaces.insert(&default);
    }
    let mut results = Vec::new();
    for workspace in workspaces {
        for (name, rule) in &catalog.within(workspace).policies.care.bad_outcomes {
            let label = if *workspace == default {
                ""
            } else {
                workspace.as_str()
            };
            results.push(OutcomeResults::of(
                name,
                label,
                &OutcomeReport::of(&learned, workspace, rule),
            ));
        }
    }
    results
}

impl OutcomeResults {
    fn of(name: &str, workspace: &str, report: &OutcomeReport<'_>) -> Self {
        let selected = |it: Accuracy| SelectedCases {
            cases: it.cases,
            precision: it.precision(),
            recall: it.recall(report.all),
        };
        let signals = report.signals.iter().map(|it| SignalResults {
            kind: it.kind.to_owned(),
            name: it.name.to_owned(),
            is_predictive: it.is_predictive,
            selected: selected(it.accuracy),
        });
        let thresholds = report
            .thresholds
            .iter()
            .map(|(threshold, it)| ThresholdResults {
                threshold: *threshold,
                selected: selected(*it),
            });
        Self {
            name: name.to_owned(),
            workspace: workspace.to_owned(),
            cases: report.all.cases,
            bad_cases: report.all.bad_cases,
            signals: signals.collect(),
            thresholds: thresholds.collect(),
        }
    }
}
