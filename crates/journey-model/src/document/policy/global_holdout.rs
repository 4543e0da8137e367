//! The `global_holdout` section of a policy: a control group that gets no messages of the covered
//! purposes from any journey or broadcast.

pub(crate) mod read;

use journey_types::{CustomerKey, Value, draw};

use super::emails::texts;
use super::{GlobalHoldout, SERVICE_PURPOSE};
use crate::document::journey::goal;
use crate::document::share::share_text;
use crate::plan::HOLDOUT_WHOLE;

impl GlobalHoldout {
    /// Takes the place of a step id in experiment results. No step can have this id.
    pub const EXPERIMENT: &str = "(global holdout)";

    /// Whether held-out customers get no messages of this purpose.
    #[must_use]
    pub fn covers(&self, purpose: &str) -> bool {
        match &self.purposes {
            Some(purposes) => purposes.iter().any(|it| it == purpose),
            None => purpose != SERVICE_PURPOSE,
        }
    }

    /// Whether the identifier is drawn into the holdout.
    ///
    /// The share is part of the hash, so another share draws new groups. Groups that overlapped with
    /// earlier ones would differ before the new measurement begins.
    #[must_use]
    pub fn draws(&self, customer: &CustomerKey) -> bool {
        let (workspace, id) = (customer.workspace.as_str(), customer.customer.as_str());
        let share = self.share.to_string();
        let drawn = draw(["global holdout", workspace, &self.period, &share, id]);
        drawn % u64::from(HOLDOUT_WHOLE) < u64::from(self.share)
    }

    pub(super) fn canonical(&self) -> Value {
        Value::List(vec![
            Value::text(share_text(self.share)),
            Value::text(self.period.as_str()),
            self.purposes.as_deref().map_or(Value::Null, texts),
            Value::List(self.goals.iter().map(goal::canonical).collect()),
        ])
    }
}

/// For example, "5% of customers get no marketing messages".
impl std::fmt::Display for GlobalHoldout {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} of customers get ", share_text(self.share))?;
        match &self.purposes {
            Some(purposes) => write!(formatter, "no {} messages", purposes.join(" or ")),
            None => write!(formatter, "only {SERVICE_PURPOSE} messages"),
        }
    }
}

#[cfg(test)]
mod tests;
