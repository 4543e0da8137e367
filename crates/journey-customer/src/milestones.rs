//! The milestones that an instance has reached.
//!
//! They are stored in the variable `milestones`. Templates and conditions can therefore read them,
//! and they follow the instance through merges, migrations, exports and erasure.

use std::collections::BTreeMap;

use journey_model::{MILESTONES, Milestone, Plan};
use journey_types::{Timestamp, Value};

use crate::instance::Instance;

pub(crate) const AT: &str = "at";
pub(crate) const ETA: &str = "eta";

/// A milestone that an instance has reached.
#[derive(Debug, Clone, Copy)]
pub struct ReachedMilestone<'a> {
    /// The milestone in the instance's version of the journey.
    pub milestone: &'a Milestone,
    /// When its latest event occurred.
    pub at: Timestamp,
    /// A time, or a date as text.
    pub eta: Option<&'a Value>,
}

impl Instance {
    /// The reached milestones in the order of their times. The last one has the current ETA.
    #[must_use]
    pub fn reached_milestones<'a>(&'a self, plan: &'a Plan) -> Vec<ReachedMilestone<'a>> {
        let declared = plan.customer_view.milestones.iter();
        let reached = declared.filter_map(|milestone| {
            let Value::Map(fields) = self.stored_milestones()?.get(&milestone.id)? else {
                return None;
            };
            let Value::Time(at) = fields.get(AT)? else {
                return None;
            };
            let (at, eta) = (*at, fields.get(ETA));
            Some(ReachedMilestone { milestone, at, eta })
        });
        let mut reached: Vec<_> = reached.collect();
        reached.sort_by_key(|it| it.at);
        reached
    }

    pub(crate) fn stored_milestones(&self) -> Option<&BTreeMap<String, Value>> {
        let Value::Map(by_id) = self.vars.get(MILESTONES)? else {
            return None;
        };
        Some(by_id)
    }
}
