//! One customer's purchases, and the table to which all customers of a workspace add up.
//!
//! The table has a row for each period in which a last purchase falls. A row has a cell for each
//! range of purchase counts and range of times from the first purchase to the last. A cell sums the
//! exact values of its customers. When a customer's purchases change, the old values are subtracted
//! and the new ones are added, so the table does not depend on the order of events.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use journey_model::PurchasePolicy;
use journey_types::{JourneyId, TimeSpan, Timestamp, WorkspaceId};

use super::sums::{ModelKey, Sums};
use crate::kernel::{Measure, RECORD_SIZE_BYTES};
use crate::profile::History;

/// The table is stored with the counts of version 0 under this id, as the sums of placements are.
pub(super) static PURCHASE_COUNTS: LazyLock<JourneyId> =
    LazyLock::new(|| JourneyId::new("journeyd/purchases").expect("a valid id"));

/// Orders this close together are one purchase, because the model assumes independent purchases.
/// Unlike a calendar day, the period needs no time zone.
const SAME_PURCHASE_WITHIN: TimeSpan = TimeSpan::from_hours(12);
/// The largest value of a purchase or a refund. It keeps the sums of squares within 128 bits.
const VALUE_MAX: f64 = 1e10;

// The layout of the table is part of the stored format.
/// The period of a row. Shorter periods make the table larger, and hardly improve the fit.
const ROW_PERIOD: TimeSpan = TimeSpan::from_days(14);
/// The ranges of repeat purchases: 1, 2 to 3, 4 to 7 and so on, up to 32 and more.
const N_COUNT_RANGES: u32 = 6;
/// The ranges of weeks from the first purchase to the last: 0, 1, 2 to 3 and so on.
const N_SPAN_RANGES: u32 = 9;
/// A cell sums customers, repeat purchases, days from first to last purchase, and the last's day.
pub(super) const N_CELL_TERMS: usize = 4;
/// The name of the row that sums the values of purchases. It has a cell for each power of 2 of a
/// customer's mean value, so that the model can leave out extreme values.
pub(super) const VALUE_ROW: &str = "values";
/// Such a cell sums customers, purchases and their squares, values, and two kinds of squared
/// values.
pub(super) const N_VALUE_TERMS: usize = 6;

/// A summary of one customer's purchases.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Purchases {
    /// See [`PurchasePolicy::shape`].
    pub shape: u64,
    /// The number of purchases, at least 1.
    pub count: u64,
    /// The time of the first purchase.
    pub first: Timestamp,
    /// The time of the last purchase.
    pub last: Timestamp,
    /// The value of all purchases, less refunds.
    pub total: f64,
    /// The sum of the squared values. Refunds reduce each value in proportion.
    pub squares: f64,
    /// Set until the model has enough data and has settled after the import of this customer.
    pub awaits_model_since: Option<Timestamp>,
}

impl Measure for Purchases {
    fn size_bytes(&self) -> usize {
        2 * RECORD_SIZE_BYTES
    }
}

/// The length of a span in days.
pub(super) fn days(span: TimeSpan) -> f64 {
    span.ms() as f64 / TimeSpan::from_days(1).ms() as f64
}

fn value_of(nanos: i128) -> f64 {
    (nanos as f64 / 1e9).clamp(-VALUE_MAX, VALUE_MAX)
}

impl Purchases {
    /// Summarizes a customer's history. Returns `None` if it has no purchase.
    pub(super) fn of(history: &History, policy: &PurchasePolicy, now: Timestamp) -> Option<Self> {
        let refunds = policy.refunds.as_ref().and_then(|it| history.get(&it.id));
        let mut refunded = refunds.map_or(0.0, |it| value_of(it.sum_nanos).abs());
        let mut purchases: Vec<(Timestamp, f64)> = Vec::new();
        for &(at, nanos) in &history.get(&policy.purchases.id)?.recent {
            let (at, value) = (at.min(now), value_of(nanos));
            match purchases.last_mut() {
                _ if value < 0.0 => refunded -= value,
                Some((since, sum)) if at.since(*since) < SAME_PURCHASE_WITHIN => *sum += value,
                _ => purchases.push((at, value)),
            }
        }
        let values = purchases.iter().map(|(_, value)| *value);
        let gross: f64 = values.clone().sum();
        let total = (gross - refunded).max(0.0);
        let kept = if gross > 0.0 { total / gross } else { 0.0 };
        Some(Self {
            shape: policy.shape(),
            count: purchases.len() as u64,
            first: purchases.first()?.0,
            last: purchases.last()?.0,
            total,
            squares: values.map(|it| (it * kept) * (it * kept)).sum(),
            awaits_model_since: None,
        })
    }

    /// Adds the customer to a table (`sign` 1), or subtracts the customer (−1).
    pub(crate) fn add_to(
        &self,
        table: &mut BTreeMap<ModelKey, Sums>,
        workspace: &WorkspaceId,
        sign: i8,
    ) {
        let (n, total) = (self.count as f64, self.total);
        let mut row = vec![0.0; self.cell() * N_CELL_TERMS];
        let last_day = days(self.last.since(Timestamp::EPOCH));
        row.extend([1.0, n - 1.0, days(self.last.since(self.first)), last_day]);
        let limits = (0..u64::BITS).map(|power| (1_u64 << power) as f64);
        let value_cell = limits.take_while(|limit| *limit <= total / n).count();
        let mut values = vec![0.0; value_cell * N_VALUE_TERMS];
        values.extend([1.0, n, n * n, total, total * total / n, self.squares]);
        let period = self.last.unix_ms().div_euclid(ROW_PERIOD.ms());
        for (name, terms) in [(period.to_string(), row), (VALUE_ROW.to_owned(), values)] {
            let key = ModelKey {
                workspace: workspace.clone(),
                shape: self.shape,
                name,
            };
            let sums = table.entry(key.clone()).or_default();
            sums.add(&Sums::of_terms(self.last, terms, sign));
            if sums.terms.iter().all(|it| *it == 0) {
                table.remove(&key);
            }
        }
    }

    /// The customer's cell in its row. Cell 0 has the customers with one purchase.
    fn cell(&self) -> usize {
        let Some(count_range) = self.count.saturating_sub(1).checked_ilog2() else {
            return 0;
        };
        let weeks = self.last.since(self.first).ms() / TimeSpan::from_days(7).ms();
        let span_range = weeks.checked_ilog2().map_or(0, |it| it + 1);
        let (count_range, span_range) = (
            count_range.min(N_COUNT_RANGES - 1),
            span_range.min(N_SPAN_RANGES - 1),
        );
        (1 + count_range * N_SPAN_RANGES + span_range) as usize
    }
}
