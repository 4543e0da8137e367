//! Additive counts of the emotions at each step of a journey, and of how struggles ended.

use std::collections::BTreeMap;

use journey_types::StepId;

use super::Emotion;
use crate::kernel::stored_constants::NEXT_MOVES_MAX;

/// The care counts of one journey version.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CareCounts {
    /// The counts by the customer's step.
    pub steps: BTreeMap<StepId, StepCare>,
    /// Ended struggles by the customer's next event; `""` if there was none.
    pub next_moves: BTreeMap<String, NextMove>,
}

/// The care counts of one step.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StepCare {
    /// The number of signals received at the step.
    pub n_signals: u64,
    /// The sum of the emotions after them.
    pub sum: Emotion,
    /// The number of struggles in the journey that began at the step.
    pub n_struggles: u64,
    /// By `csat`, `nps` or `ces`.
    pub surveys: BTreeMap<String, SurveyCounts>,
}

/// Answers to one survey; scores are in hundredths.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct SurveyCounts {
    /// The number of answers.
    pub n_answers: u64,
    /// The sum of their scores.
    pub sum: i64,
    /// The number of answers that include an expected score.
    pub n_expecting: u64,
    /// The sum of score minus expected score over those answers.
    pub gap_sum: i64,
}

impl SurveyCounts {
    /// The counts for a single answer.
    #[expect(clippy::cast_possible_truncation, reason = "scores are at most 10")]
    pub(super) fn of(score: f64, expected: Option<f64>) -> Self {
        let hundredths = |score: f64| (score * 100.0).round() as i64;
        Self {
            n_answers: 1,
            sum: hundredths(score),
            n_expecting: u64::from(expected.is_some()),
            gap_sum: expected.map_or(0, |expected| hundredths(score - expected)),
        }
    }

    const fn add(&mut self, other: Self) {
        self.n_answers += other.n_answers;
        self.sum += other.sum;
        self.n_expecting += other.n_expecting;
        self.gap_sum += other.gap_sum;
    }
}

/// How struggles ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct NextMove {
    /// Struggles that a goal ended.
    pub n_recovered: u64,
    /// Struggles that ended by decay.
    pub n_faded: u64,
}

impl CareCounts {
    /// The overflow key for next events beyond the limit on distinct names.
    pub const OTHERS: &str = "(others)";

    pub(crate) fn add(&mut self, others: &Self) {
        for (step, other) in &others.steps {
            let own = self.steps.entry(step.clone()).or_default();
            own.n_signals += other.n_signals;
            own.n_struggles += other.n_struggles;
            for (survey, more) in &other.surveys {
                own.surveys.entry(survey.clone()).or_default().add(*more);
            }
            let sums = [
                &mut own.sum.valence,
                &mut own.sum.trust,
                &mut own.sum.effort,
                &mut own.sum.urgency,
            ];
            sums.into_iter()
                .zip(other.sum.levels())
                .for_each(|(sum, more)| sum.0 += more.0);
        }
        for (event, other) in &others.next_moves {
            let has_room =
                self.next_moves.len() < NEXT_MOVES_MAX || self.next_moves.contains_key(event);
            let own = self
                .next_moves
                .entry(if has_room { event } else { Self::OTHERS }.to_owned())
                .or_default();
            own.n_recovered += other.n_recovered;
            own.n_faded += other.n_faded;
        }
    }
}
