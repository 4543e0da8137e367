//! Audience sizes, and the fields that conditions can use.

use std::time::Duration;

use journey_proto::v1 as wire;
use journey_proto::v1::audience_service_client::AudienceServiceClient;
use journey_transport::CallChannel;
use journey_wire::{add_audience, audience_counts, deduplicate_audience};
use tokio::time::{Instant, sleep};

use super::{Client, bounded};
use crate::Pages;
use crate::error::ClientError;
use crate::limits::{DECODED_SIZE_BYTES_MAX, EXACT_TIME_MAX, ends_sample};

impl Client {
    fn audience_service(&self) -> AudienceServiceClient<CallChannel> {
        AudienceServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Returns the counts of one page of an audience.
        count_audience, audience_service, CountAudienceRequest => CountAudienceResponse
    );
    unary!(
        /// Reviews a broadcast for one page of its audience: counts the recipients and renders their copies.
        proofread, audience_service, ProofreadRequest => ProofreadResponse
    );
    unary!(
        /// Lists the traits, events and event properties that have arrived.
        list_fields, audience_service, ListFieldsRequest => ListFieldsResponse
    );

    /// Returns the counts of a whole audience. If the scan takes longer than `budget`, the counts
    /// are extrapolated, and `progress` is below 1. [`Duration::MAX`] gives exact counts. A small
    /// sample gets more time. The budget starts again after a node was busy, for example with
    /// searching the event archive.
    ///
    /// # Errors
    /// As [`Self::count_audience`].
    pub async fn estimate_audience(
        &self,
        request: wire::CountAudienceRequest,
        budget: Duration,
    ) -> Result<wire::CountAudienceResponse, ClientError> {
        let mut started = Instant::now();
        let retries_until = started + EXACT_TIME_MAX;
        let mut total = wire::CountAudienceResponse::default();
        let mut pages = Pages::new(request, |it| self.count_audience(it));
        loop {
            let page = match pages.next().await {
                Ok(Some(page)) => page,
                Ok(None) => break,
                Err(error) => {
                    let delay = error.retry_after();
                    let delay = delay.filter(|it| Instant::now() + *it < retries_until);
                    sleep(delay.ok_or(error)?).await;
                    started = Instant::now();
                    continue;
                }
            };
            let n_sampled = u32::try_from(page.sample.len()).unwrap_or(u32::MAX);
            pages.request.sample_size = pages.request.sample_size.saturating_sub(n_sampled);
            let is_last = page.next_page_token.is_empty();
            add_audience(&mut total, page);
            if is_last || ends_sample(started.elapsed(), budget, total.scanned, total.progress) {
                break;
            }
        }
        deduplicate_audience(&mut total);
        total.address_hashes = Vec::new();
        let progress = total.progress;
        if progress < 1.0 {
            for count in audience_counts(&mut total) {
                *count = extrapolate(*count, progress);
            }
        }
        Ok(total)
    }
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn extrapolate(count: u64, progress: f64) -> u64 {
    (count as f64 / progress).round() as u64
}
