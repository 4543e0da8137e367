//! Pairs a journey's decisions with the rows of the send log, for the report and for going live.

use journey_model::ParallelRun;
use journey_types::TimeSpan;

use super::record::{RunRecord, RunRecordKind};

/// Sends that are at most this far apart count as simultaneous. Hosted tools queue a message for
/// some minutes, and a wrong delay is usually off by at least an hour.
pub const TOLERANCE_DEFAULT: TimeSpan = TimeSpan::from_secs(15 * 60);

/// A decision and its row.
type Pair<'r> = (&'r RunRecord, Option<&'r RunRecord>);

/// Returns each decision with its row, in the given order, and the rows that are left. The closest
/// pairs come first, so that one missing message in a loop does not shift all later ones.
pub(super) fn pair<'r>(
    run: &ParallelRun,
    records: impl Iterator<Item = &'r RunRecord>,
    tolerance: TimeSpan,
) -> (Vec<Pair<'r>>, Vec<&'r RunRecord>) {
    let (rows, decisions): (Vec<_>, Vec<_>) = records
        .filter(|it| it.kind != RunRecordKind::Deferred)
        .partition(|it| it.is_external());
    let mut candidates = Vec::new();
    for (decision_idx, decision) in decisions.iter().enumerate() {
        for (row_idx, row) in rows.iter().enumerate() {
            if row.at >= decision.triggered_at.minus(tolerance)
                && run.covers_message(&decision.message, &row.message)
            {
                // A row without a name stops a message only if no earlier step accounts for it.
                let is_guess =
                    decision.kind == RunRecordKind::AlreadySent && row.message.is_empty();
                candidates.push((is_guess, decision.distance(row), decision_idx, row_idx));
            }
        }
    }
    candidates.sort_unstable();
    let mut pairs: Vec<Pair<'r>> = decisions.into_iter().map(|it| (it, None)).collect();
    let mut left: Vec<_> = rows.into_iter().map(Some).collect();
    for (_, _, decision_idx, row_idx) in candidates {
        if pairs[decision_idx].1.is_none() {
            pairs[decision_idx].1 = left[row_idx].take();
        }
    }
    (pairs, left.into_iter().flatten().collect())
}
