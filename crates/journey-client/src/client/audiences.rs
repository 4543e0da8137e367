//! Audience sizes, and the fields that conditions can use.

use std::time::Duration;

use journey_proto::v1 as wire;
use journey_proto::v1::audience_service_client::AudienceServiceClient;
use journey_transport::CallChannel;
use journey_wire::deduplicate_audience;
use tokio::time::Instant;

use super::{Client, bounded};
use crate::Pages;
use crate::error::ClientError;
use crate::limits::{DECODED_SIZE_BYTES_MAX, ends_sample};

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
        /// Renders a broadcast for one page of its recipients, and groups the copies by problem.
        proofread, audience_service, ProofreadRequest => ProofreadResponse
    );
    unary!(
        /// Lists the traits, events and event properties that have arrived.
        list_fields, audience_service, ListFieldsRequest => ListFieldsResponse
    );

    /// Returns the counts of a whole audience. If the scan takes longer than `budget`, the counts
    /// are extrapolated, and `progress` is below 1. [`Duration::MAX`] gives exact counts. A small
    /// sample gets more time.
    ///
    /// # Errors
    /// As [`Self::count_audience`].
    pub async fn estimate_audience(
        &self,
        request: wire::CountAudienceRequest,
        budget: Duration,
    ) -> Result<wire::CountAudienceResponse, ClientError> {
        let started = Instant::now();
        let mut total = wire::CountAudienceResponse::default();
        let mut pages = Pages::new(request, |it| self.count_audience(it));
        while let Some(mut page) = pages.next().await? {
            for (sum, count) in counts(&mut total).into_iter().zip(counts(&mut page)) {
                *sum += *count;
            }
            if total.condition_error.is_empty() {
                total.condition_error = page.condition_error;
            }
            let n_sampled = u32::try_from(page.sample.len()).unwrap_or(u32::MAX);
            pages.request.sample_size = pages.request.sample_size.saturating_sub(n_sampled);
            total.sample.extend(page.sample);
            total.address_hashes.extend(page.address_hashes);
            total.progress = page.progress;
            if !page.next_page_token.is_empty()
                && ends_sample(started.elapsed(), budget, total.scanned, total.progress)
            {
                break;
            }
        }
        deduplicate_audience(&mut total);
        total.address_hashes = Vec::new();
        let progress = total.progress;
        if progress < 1.0 {
            for count in counts(&mut total) {
                *count = extrapolate(*count, progress);
            }
        }
        Ok(total)
    }
}

const fn counts(page: &mut wire::CountAudienceResponse) -> [&mut u64; 11] {
    [
        &mut page.scanned,
        &mut page.matching,
        &mut page.reachable,
        &mut page.no_consent,
        &mut page.no_address,
        &mut page.suppressed,
        &mut page.held_out,
        &mut page.paused,
        &mut page.unverified,
        &mut page.failed,
        &mut page.duplicates,
    ]
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn extrapolate(count: u64, progress: f64) -> u64 {
    (count as f64 / progress).round() as u64
}
