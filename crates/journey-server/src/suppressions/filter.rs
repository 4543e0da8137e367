//! Selects the suppressions that a list shows or a removal removes.

use journey_customer::messaging::{AddressSuppression, SuppressionReason};
use journey_node::error::ServerError;
use journey_proto::v1 as wire;
use journey_types::{Channel, Timestamp, WorkspaceId};
use journey_wire::timestamp_from_wire;

use super::records::requested_reason;

/// A validated filter. `None` matches everything.
pub(super) struct Filter {
    pub(super) workspace: WorkspaceId,
    channel: Option<Channel>,
    reason: Option<SuppressionReason>,
    since: Option<Timestamp>,
    until: Option<Timestamp>,
}

impl Filter {
    pub(super) fn new(
        workspace: WorkspaceId,
        filter: Option<&wire::SuppressionFilter>,
    ) -> Result<Self, ServerError> {
        let filter = filter.cloned().unwrap_or_default();
        let channel = Some(filter.channel.to_lowercase()).filter(|it| !it.is_empty());
        let channel = channel.map(Channel::new).transpose();
        let since = filter.since.as_ref().map(timestamp_from_wire);
        let until = filter.until.as_ref().map(timestamp_from_wire);
        if since
            .zip(until)
            .is_some_and(|(since, until)| since >= until)
        {
            let description = "must be later than `since`";
            return Err(ServerError::invalid("filter.until", description));
        }
        Ok(Self {
            workspace,
            channel: channel
                .map_err(|error| ServerError::invalid("filter.channel", error.to_string()))?,
            reason: requested_reason(filter.reason)
                .map_err(|error| ServerError::invalid("filter.reason", error))?,
            since,
            until,
        })
    }

    pub(super) fn matches(&self, suppression: &AddressSuppression) -> bool {
        (self.channel.is_none() || self.channel == suppression.channel)
            && self.reason.is_none_or(|it| it == suppression.reason)
            && self.since.is_none_or(|it| it <= suppression.since)
            && self.until.is_none_or(|it| suppression.since < it)
    }
}
