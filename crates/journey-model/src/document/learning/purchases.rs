//! The `purchases` section of a policy: the events from which churn risk and lifetime value are
//! predicted.

mod read;

use journey_expression::AggregateNeed;
use journey_types::{TimeSpan, Value};

use crate::document::canonical::{map, text, texts};

/// The settings of customer predictions.
#[derive(Debug, Clone)]
pub struct PurchasePolicy {
    /// The aggregate that keeps each purchase with its value.
    pub purchases: AggregateNeed,
    /// The aggregate that sums refunds.
    pub refunds: Option<AggregateNeed>,
    /// The period without a purchase that counts as churn.
    pub churn_after: TimeSpan,
    /// The period of the expected purchases and their value.
    pub horizon: TimeSpan,
}

impl PurchasePolicy {
    /// Distinguishes the sums of different purchase events and value properties.
    #[must_use]
    pub fn shape(&self) -> u64 {
        self.purchases.id.get()
    }

    pub(crate) fn aggregates(&self) -> impl Iterator<Item = &AggregateNeed> {
        std::iter::once(&self.purchases).chain(&self.refunds)
    }

    pub(crate) fn canonical(&self) -> Value {
        map([
            ("event", text(&self.purchases.event)),
            ("value", texts(&self.purchases.property)),
            ("refund", texts(self.refunds.iter().map(|it| &it.event))),
            ("churn_after", text(self.churn_after)),
            ("horizon", text(self.horizon)),
        ])
    }
}
