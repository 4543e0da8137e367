//! Reads the pages of any call that takes a `page_token`.
//!
//! ```ignore
//! let all = Pages::new(request, |it| client.list_journeys(it)).all().await?;
//! ```

use crate::received_words::add_page;
use crate::{add_effect, wire};

/// A response that can continue on a further page.
pub trait Paged {
    /// The request that returns this response.
    type Request: Clone;

    /// Points `request` at the next page. Returns `false` if this page is the last.
    fn advance(&self, request: &mut Self::Request) -> bool;
}

/// A response whose pages combine into one.
pub trait Merge {
    /// Adds the items or counts of the next page, and takes over its `next_page_token`. For the
    /// missing partitions of all pages, use [`crate::Client::partitions_missing`].
    fn merge(&mut self, page: Self);
}

/// The remaining pages of a call.
#[derive(Debug)]
pub struct Pages<R, C> {
    /// The request for the next page. The caller may change its page size between pages.
    pub request: R,
    call: C,
    has_more: bool,
}

impl<R, C, F, P, E> Pages<R, C>
where
    R: Clone,
    C: FnMut(R) -> F,
    F: Future<Output = Result<P, E>>,
    P: Paged<Request = R>,
{
    /// Starts at the page that `request` names.
    pub const fn new(request: R, call: C) -> Self {
        Self {
            request,
            call,
            has_more: true,
        }
    }

    /// Reads the next page. Returns `None` after the last page.
    ///
    /// # Errors
    /// The call failed. The next read repeats the same page.
    pub async fn next(&mut self) -> Result<Option<P>, E> {
        if !self.has_more {
            return Ok(None);
        }
        self.read().await.map(Some)
    }

    /// Reads all pages into one response.
    ///
    /// # Errors
    /// A call failed.
    pub async fn all(self) -> Result<P, E>
    where
        P: Merge,
    {
        self.until(|_| false).await
    }

    /// Reads pages into one response until the last page, or until `is_enough` accepts the
    /// response. Its `next_page_token` names the first unread page.
    ///
    /// # Errors
    /// A call failed.
    pub async fn until(mut self, mut is_enough: impl FnMut(&P) -> bool) -> Result<P, E>
    where
        P: Merge,
    {
        let mut all = self.read().await?;
        while self.has_more && !is_enough(&all) {
            all.merge(self.read().await?);
        }
        Ok(all)
    }

    async fn read(&mut self) -> Result<P, E> {
        let page = (self.call)(self.request.clone()).await?;
        self.has_more = page.advance(&mut self.request);
        Ok(page)
    }
}

/// Implements [`Paged`] for each response, and [`Merge`] if a merge function follows it.
macro_rules! paged {
    ($($request:ident => $response:ident $(, $merge:expr)?;)*) => {$(
        impl Paged for wire::$response {
            type Request = wire::$request;

            fn advance(&self, request: &mut Self::Request) -> bool {
                request.page_token.clone_from(&self.next_page_token);
                !request.page_token.is_empty()
            }
        }
        $(impl Merge for wire::$response {
            fn merge(&mut self, page: Self) {
                let merge: fn(&mut Self, Self) = $merge;
                self.next_page_token.clone_from(&page.next_page_token);
                merge(self, page);
            }
        })?
    )*};
}

paged! {
    ChangeRejectedEventsRequest => ChangeRejectedEventsResponse, add_page;
    CompareParallelRunRequest => CompareParallelRunResponse, crate::add_comparison;
    CountAudienceRequest => CountAudienceResponse;
    ForecastRequest => ForecastResponse;
    ProofreadRequest => ProofreadResponse, crate::add_proofreading;
    GetAtlasRequest => Atlas, |all, page| all.journeys.extend(page.journeys);
    GetCustomerJourneyMapRequest => GetCustomerJourneyMapResponse,
        |all, page| all.instances.extend(page.instances);
    GetTimelineRequest => GetTimelineResponse, |all, page| {
        all.entries.extend(page.entries);
        all.complete_since = page.complete_since;
    };
    ListCustomersRequest => ListCustomersResponse, |all, page| all.customers.extend(page.customers);
    ListDocumentsRequest => ListDocumentsResponse, |all, page| all.documents.extend(page.documents);
    ListDraftsRequest => ListDraftsResponse, |all, page| all.drafts.extend(page.drafts);
    ListInstancesRequest => ListInstancesResponse, |all, page| all.instances.extend(page.instances);
    ListJourneysRequest => ListJourneysResponse, |all, page| all.journeys.extend(page.journeys);
    ListMessagesRequest => ListMessagesResponse, |all, page| all.messages.extend(page.messages);
    ListRejectedEventsRequest => ListRejectedEventsResponse;
    ListSegmentsRequest => ListSegmentsResponse, |all, page| all.segments.extend(page.segments);
    ListSetAsideRequest => ListDeadLettersResponse;
    ListSetAsideRequest => ListQuarantinedResponse;
    ListSuppressionsRequest => ListSuppressionsResponse;
    ListWorkspacesRequest => ListWorkspacesResponse, |all, page| {
        all.workspaces.extend(page.workspaces);
        all.partitions_counting = page.partitions_counting;
    };
    PreviewOperationRequest => OperationEffect, add_effect;
    PreviewRetentionRequest => PreviewRetentionResponse;
    RetryJourneyRequest => RetryJourneyResponse, |all, page| {
        all.people += page.people;
        all.instances += page.instances;
    };
    ReviewRestoreRequest => ReviewRestoreResponse;
    SearchCustomersRequest => SearchCustomersResponse, |all, page| {
        all.customers.extend(page.customers);
        if all.condition_error.is_empty() {
            all.condition_error = page.condition_error;
        }
    };
}

impl Paged for wire::PlanEditResponse {
    type Request = wire::PlanEditRequest;

    fn advance(&self, request: &mut Self::Request) -> bool {
        let effect = self.effect.as_ref();
        request.page_token = effect.map_or_else(String::new, |it| it.next_page_token.clone());
        !request.page_token.is_empty()
    }
}

#[cfg(test)]
mod tests;
