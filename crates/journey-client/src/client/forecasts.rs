//! Forecasts of messages.

use std::time::Duration;

use journey_proto::v1 as wire;
use journey_proto::v1::forecast_service_client::ForecastServiceClient;
use journey_transport::CallChannel;
use tokio::time::Instant;

use super::{Client, bounded};
use crate::Pages;
use crate::error::ClientError;
use crate::forecast::Forecast;
use crate::limits::{DECODED_SIZE_BYTES_MAX, ends_sample};

impl Client {
    fn forecast_service(&self) -> ForecastServiceClient<CallChannel> {
        ForecastServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Returns the forecast of one page of customers.
        forecast, forecast_service, ForecastRequest => ForecastResponse
    );

    /// Returns the forecast of all customers. After `budget`, no further page is requested, and the
    /// result is an estimate from the pages so far. [`Duration::MAX`] gives the exact forecast. A
    /// small sample gets more time.
    ///
    /// # Errors
    /// When the first page fails, or a later page fails twice.
    pub async fn estimate_forecast(
        &self,
        request: wire::ForecastRequest,
        budget: Duration,
    ) -> Result<Forecast, ClientError> {
        let (started, mut pages) = (Instant::now(), Vec::new());
        let mut has_failed = false;
        let mut unread = Pages::new(request, |it| self.forecast(it));
        loop {
            let page = match unread.next().await {
                Ok(Some(page)) => page,
                Ok(None) => break,
                // A failover or a burst of events must not discard a long forecast.
                Err(_) if !pages.is_empty() && !std::mem::replace(&mut has_failed, true) => {
                    continue;
                }
                Err(error) => return Err(error),
            };
            has_failed = false;
            let progress = page.progress;
            pages.push(page);
            let n_customers = pages.iter().map(|it| it.customers).sum();
            if progress > 0.0 && ends_sample(started.elapsed(), budget, n_customers, progress) {
                break;
            }
        }
        Ok(Forecast::of(&pages))
    }
}
