//! Changes compared with previous weeks, and the members of segments.

use journey_proto::v1 as wire;
use journey_proto::v1::discovery_service_client::DiscoveryServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::Pages;
use crate::error::ClientError;

/// The largest page that a node returns.
const MEMBERS_PAGE_SIZE: u32 = 1_000;

impl Client {
    fn discovery_service(&self) -> DiscoveryServiceClient<CallChannel> {
        DiscoveryServiceClient::new(self.channel.clone())
    }

    unary!(
        /// Lists the changes compared with previous weeks.
        list_changes, discovery_service, ListChangesRequest => ListChangesResponse
    );

    /// Calls `take` with the id of every customer in a segment.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn each_member(
        &self,
        workspace: &str,
        segment: &str,
        mut take: impl FnMut(&str),
    ) -> Result<(), ClientError> {
        let request = wire::ListCustomersRequest {
            workspace: workspace.to_owned(),
            segment: segment.to_owned(),
            page_size: MEMBERS_PAGE_SIZE,
            only_ids: true,
            ..Default::default()
        };
        let mut pages = Pages::new(request, |it| self.list_customers(it));
        while let Some(page) = pages.next().await? {
            page.customers.iter().for_each(|it| take(&it.customer_id));
        }
        Ok(())
    }
}
