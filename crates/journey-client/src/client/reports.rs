//! Reports over time.

use journey_proto::v1 as wire;
use journey_proto::v1::report_service_client::ReportServiceClient;
use journey_transport::CallChannel;
use journey_types::report::{Funnel, Report};
use journey_wire::{funnel_from_wire, report_from_wire};
use tonic::Status;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn report_service(&self) -> ReportServiceClient<CallChannel> {
        ReportServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    totals!(
        /// Returns time series of a journey, as the API message.
        get_report, report_service, GetReportRequest => Report
    );
    totals!(
        /// Returns the funnel of a journey, as the API message.
        get_funnel, report_service, GetFunnelRequest => Funnel
    );
    totals!(
        /// Returns the lift of all journeys together, measured against the global holdout.
        get_global_holdout_report, report_service,
        GetGlobalHoldoutReportRequest => GlobalHoldoutReport
    );

    /// Returns time series of a journey.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    pub async fn report(&self, request: wire::GetReportRequest) -> Result<Report, ClientError> {
        let report = report_from_wire(self.get_report(request).await?);
        report.map_err(|error| Status::data_loss(error.to_string()).into())
    }

    /// Returns the funnel of a journey.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    pub async fn funnel(&self, request: wire::GetFunnelRequest) -> Result<Funnel, ClientError> {
        self.get_funnel(request).await.map(funnel_from_wire)
    }
}
