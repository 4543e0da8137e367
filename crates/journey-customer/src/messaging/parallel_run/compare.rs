//! Compares one customer's decisions in a parallel run with the other tool's sends.

use std::ops::RangeInclusive;

use journey_model::{Catalog, ParallelRun, Plan};
use journey_types::{ClusterKey, TimeSpan, Timestamp};

use super::pairing::pair;
use super::record::{RunRecord, RunRecordKind};
use crate::kernel::stored_constants::RUN_RECORDS_MAX;
use crate::kernel::{CustomerState, describe_reason};
use crate::messaging::arbiter::{Reason, broken_rules};

/// The settings of a report, which are the same for all customers.
#[derive(Debug, Clone)]
pub struct Comparison<'c> {
    /// The newest version of the journey.
    pub plan: &'c Plan,
    /// Its `parallel_run`.
    pub run: &'c ParallelRun,
    /// The largest distance between two sends that count as simultaneous.
    pub tolerance: TimeSpan,
    /// The period in which a missing row means that the other tool did not send.
    pub logged: RangeInclusive<Timestamp>,
    /// The period in which a missing decision means that journeyd would not have sent.
    pub running: RangeInclusive<Timestamp>,
}

/// The result for one message, or a rule that one of the other tool's sends broke.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FindingKind {
    /// Both sent within the tolerance.
    Same,
    /// Both sent, further apart.
    OtherTime,
    /// Only journeyd would have sent.
    OnlyHere,
    /// Only the other tool sent.
    OnlyThere,
    /// journeyd would have sent at a time that the send log does not cover.
    OutsideLog,
    /// The other tool sent at a time, or for an entry, that the run does not cover.
    OutsideRun,
    /// The customer's oldest records were evicted, so only the later ones are compared.
    Truncated,
    /// The other tool sent after an opt-out.
    AfterOptOut,
    /// The other tool sent during quiet hours.
    InQuietHours,
    /// The other tool exceeded a frequency cap.
    OverCap,
}

impl FindingKind {
    /// Whether the finding is a difference or a broken rule. Other findings are only counted.
    #[must_use]
    pub const fn is_listed(self) -> bool {
        !matches!(
            self,
            Self::Same | Self::OutsideLog | Self::OutsideRun | Self::Truncated
        )
    }

    /// The code in the API.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::Same => "same",
            Self::OtherTime => "other_time",
            Self::OnlyHere => "only_here",
            Self::OnlyThere => "only_there",
            Self::OutsideLog => "outside_log",
            Self::OutsideRun => "outside_run",
            Self::Truncated => "truncated",
            Self::AfterOptOut => "after_opt_out",
            Self::InQuietHours => "in_quiet_hours",
            Self::OverCap => "over_cap",
        }
    }
}

/// One line of the report.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The kind.
    pub kind: FindingKind,
    /// The step; empty if a row matches no step, or several.
    pub step: String,
    /// When journeyd would have sent or skipped the message.
    pub here_at: Option<Timestamp>,
    /// When the other tool sent it.
    pub there_at: Option<Timestamp>,
    /// The explanation.
    pub reason: String,
}

impl CustomerState {
    /// The findings of this customer. Broken rules are judged by the current policies.
    #[must_use]
    pub fn compare_run(
        &self,
        comparison: &Comparison<'_>,
        catalog: &Catalog,
        cluster_key: &ClusterKey,
    ) -> Vec<Finding> {
        let all = &self.contact.run_records;
        let own = all
            .iter()
            .filter(|it| it.journey == comparison.plan.journey);
        let own: Vec<&RunRecord> = own.collect();
        let Some(last) = own.last() else {
            return Vec::new();
        };
        let (pairs, rows) = pair(comparison.run, own.iter().copied(), comparison.tolerance);
        let paired = pairs.into_iter();
        let paired = paired.filter_map(|(decision, row)| comparison.of_pair(&own, decision, row));
        let unpaired = rows.into_iter();
        let unpaired = unpaired.map(|row| self.unpaired_row(comparison, &own, row));
        let mut findings: Vec<Finding> = paired.chain(unpaired).collect();
        self.inspect(catalog, cluster_key, None, |turn| {
            for row in own.iter().filter(|it| it.is_external()) {
                for reason in broken_rules(turn, comparison.plan, row) {
                    let kind = if reason == Reason::NoConsent {
                        FindingKind::AfterOptOut
                    } else if reason == Reason::QuietHours {
                        FindingKind::InQuietHours
                    } else {
                        FindingKind::OverCap
                    };
                    findings.push(comparison.of_row(kind, row, describe_reason(&reason.code())));
                }
            }
        });
        // Near the oldest record of a full list, the counterpart of a record may have been evicted.
        let complete_since = all[0].at.plus(comparison.tolerance);
        if all.len() >= RUN_RECORDS_MAX && complete_since >= *comparison.running.start() {
            findings.retain(|finding| finding.here_at.max(finding.there_at) > Some(complete_since));
            findings.push(comparison.of_row(FindingKind::Truncated, last, String::new()));
        }
        findings
    }

    fn unpaired_row(
        &self,
        comparison: &Comparison<'_>,
        own: &[&RunRecord],
        row: &RunRecord,
    ) -> Finding {
        let memory = self.journeys.memories.get(&comparison.plan.journey);
        let has_entered = memory.is_some_and(|it| it.newest.is_some());
        let is_earlier = |it: &&RunRecord| it.at < *comparison.running.start();
        if !comparison.running.contains(&row.at) || (!has_entered && own.iter().any(is_earlier)) {
            return comparison.of_row(FindingKind::OutsideRun, row, String::new());
        }
        let reason = if comparison.steps_of(row).next().is_none() {
            let name = &row.message;
            format!("no step has the message `{name}`; add it to `parallel_run.messages`")
        } else {
            self.position_text(comparison.plan, own)
        };
        comparison.of_row(FindingKind::OnlyThere, row, reason)
    }

    /// Explains why the journey has not reached a message.
    fn position_text(&self, plan: &Plan, own: &[&RunRecord]) -> String {
        let mut instances = self.instances.values();
        if let Some(instance) = instances.find(|it| it.journey == plan.journey) {
            let (step, mut records) = (instance.step.as_str(), own.iter().rev());
            let deferral = records.find(|it| it.kind == RunRecordKind::Deferred);
            return match (
                &instance.parked,
                deferral.filter(|_| instance.is_deferred()),
            ) {
                _ if instance.held_out => "the customer is in the journey's holdout".to_owned(),
                (Some(reason), _) => format!("the customer is parked at {step}: {reason}"),
                (None, Some(it)) => format!("{step} is deferred: {}", describe_reason(&it.reason)),
                (None, None) => format!("the customer is at step {step}"),
            };
        }
        if let Some(memory) = self.journeys.memories.get(&plan.journey)
            && !memory.outcome.is_empty()
        {
            let outcome = &memory.outcome;
            return format!("the journey ended without this message: {outcome}");
        }
        match self.latest_skip_reason(&plan.journey) {
            Some(reason) => format!("the customer did not enter: {reason}"),
            None if self.profile.traits.is_empty() => {
                "the id has no profile; check that both tools use the same ids".to_owned()
            }
            None => "the customer did not enter: no trigger was recorded".to_owned(),
        }
    }
}

impl Comparison<'_> {
    /// `None` if neither side sent the message.
    fn of_pair(
        &self,
        own: &[&RunRecord],
        decision: &RunRecord,
        row: Option<&RunRecord>,
    ) -> Option<Finding> {
        let is_skipped = decision.kind == RunRecordKind::Skipped;
        let kind = match row {
            None if decision.kind != RunRecordKind::WouldSend => return None,
            None if self.logged.contains(&decision.at) => FindingKind::OnlyHere,
            None => FindingKind::OutsideLog,
            Some(_) if is_skipped => FindingKind::OnlyThere,
            Some(row) if decision.distance(row) <= self.tolerance => FindingKind::Same,
            Some(_) => FindingKind::OtherTime,
        };
        let earlier = own.iter().take_while(|it| !std::ptr::eq(**it, decision));
        let previous = earlier.filter(|it| !it.is_external() && it.message == decision.message);
        let deferral = previous.last();
        let reason = match deferral.filter(|it| it.kind == RunRecordKind::Deferred) {
            _ if !decision.reason.is_empty() => {
                format!("skipped: {}", describe_reason(&decision.reason))
            }
            Some(deferral) => format!("deferred: {}", describe_reason(&deferral.reason)),
            None => "the step was due, and no rule held the message".to_owned(),
        };
        Some(Finding {
            kind,
            step: decision.message.clone(),
            here_at: Some(decision.at),
            there_at: row.map(|it| it.at),
            reason,
        })
    }

    fn of_row(&self, kind: FindingKind, row: &RunRecord, reason: String) -> Finding {
        let mut steps = self.steps_of(row);
        let only = steps.next().filter(|_| steps.next().is_none());
        Finding {
            kind,
            step: only.unwrap_or_default().to_owned(),
            here_at: None,
            there_at: Some(row.at),
            reason,
        }
    }

    fn steps_of<'s>(&'s self, row: &'s RunRecord) -> impl Iterator<Item = &'s str> {
        let steps = self.plan.messages().map(|(step, _)| step.id.as_str());
        steps.filter(|step| self.run.covers_message(step, &row.message))
    }
}
