//! Filters customers by the messages that a report has counted.

use std::collections::BTreeMap;

use journey_analysis::reports::invalid;
use journey_analysis::requests::selects;
use journey_customer::kernel::CustomerState;
use journey_model::Catalog;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::report::{Dimension, Metric};
use journey_types::{Timestamp, WorkspaceId};
use journey_wire::labels_from_wire;

use super::message_log::check_journey;

/// A validated [`wire::MessageFilter`].
pub(super) struct Recipients<'r> {
    journey: &'r str,
    metric: Metric,
    filter: BTreeMap<Dimension, String>,
    now: Timestamp,
}

impl<'r> Recipients<'r> {
    pub(super) fn of(
        node: &Node,
        workspace: &WorkspaceId,
        asked: &'r wire::MessageFilter,
    ) -> Result<Self, ServerError> {
        check_journey(&node.catalog(), workspace, &asked.journey)?;
        let mut metrics = Metric::OF_RECIPIENTS.into_iter();
        let Some(metric) = metrics.find(|it| it.as_str() == asked.metric) else {
            let names = Metric::OF_RECIPIENTS.map(Metric::as_str).join(", ");
            let problem = format!("is not a metric of recipients; use one of {names}");
            return Err(ServerError::invalid("message.metric", problem));
        };
        let filter = labels_from_wire("message.filter", asked.filter.clone()).map_err(invalid)?;
        if filter.contains_key(&Dimension::Goal) || filter.contains_key(&Dimension::Reason) {
            let problem = "names `goal` or `reason`, which a message does not have; remove it";
            return Err(ServerError::invalid("message.filter", problem));
        }
        Ok(Self {
            journey: &asked.journey,
            metric,
            filter,
            now: node.now(),
        })
    }

    pub(super) fn contains(&self, state: &CustomerState, catalog: &Catalog) -> bool {
        let messages = state.all_messages(catalog, self.now);
        messages.values().any(|it| {
            selects(self.journey, &it.journey) && it.is_counted(self.metric, &self.filter)
        })
    }
}
