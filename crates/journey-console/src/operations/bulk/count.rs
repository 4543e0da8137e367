//! The dry run of a proposal. Each update of the confirmation adds one page of customers, so a
//! count runs only while its page is open.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use journey_client::{Client, ClientError, add_effect, wire};
use parking_lot::Mutex;

use super::Proposal;
use crate::shell::limits::LISTED_AT_ONCE;

/// The counts that are kept for one caller. A count is small, and few confirmations are open at once.
const COUNTS_MAX: usize = 32;
/// The interval between two pages of a count. The node limits each page to two seconds.
pub(crate) const PAGE_INTERVAL: Duration = Duration::from_millis(50);
/// How long a page waits for the number of all customers, which only scales a progress bar.
const TOTAL_WAIT_MAX: Duration = Duration::from_secs(1);

type Shared<C> = Arc<tokio::sync::Mutex<C>>;

/// The latest counts, each by a key from the URL of its page.
#[derive(Debug, Default)]
pub(crate) struct Counts<C>(Mutex<VecDeque<(String, Shared<C>)>>);

impl<C: Default> Counts<C> {
    /// Returns the count, and whether it is new.
    pub(crate) fn get(&self, id: &str) -> (Shared<C>, bool) {
        let mut counts = self.0.lock();
        let position = counts.iter().position(|(known, _)| known == id);
        let found = position.and_then(|at| counts.remove(at));
        let (id, count) = found.unwrap_or_else(|| (id.to_owned(), Arc::default()));
        counts.truncate(COUNTS_MAX - 1);
        counts.push_front((id, Arc::clone(&count)));
        (count, position.is_none())
    }
}

/// The pages of a dry run so far.
#[derive(Debug, Clone, Default)]
pub(super) struct Count {
    pub(super) effect: wire::OperationEffect,
    /// For a pause or stop of a whole journey: the customers in it. No scan is needed then.
    pub(super) n_inside: Option<u64>,
    /// The number of all customers, if it is known.
    pub(super) n_total: Option<u64>,
    pub(super) is_complete: bool,
    /// Whether `n_inside` omits a partition. Each update then reads it again, so that the page keeps
    /// its notice until the number is complete.
    pub(super) is_partial: bool,
}

impl Count {
    /// Adds the next page. After an error or a cancellation, the next call repeats that page.
    pub(super) async fn advance(
        &mut self,
        client: &Client,
        proposal: &Proposal,
    ) -> Result<(), ClientError> {
        if self.is_complete && !self.is_partial {
            return Ok(());
        }
        if proposal.is_urgent() && !proposal.has_filter() {
            let request = wire::GetJourneyControlRequest {
                id: proposal.journey.clone(),
                ..Default::default()
            };
            let control = client.get_journey_control(request).await?;
            self.n_inside = Some(control.people);
            self.is_partial = !control.partitions_missing.is_empty();
            self.is_complete = true;
            return Ok(());
        }
        let request = wire::PreviewOperationRequest {
            directives: vec![proposal.to_wire()],
            page_token: self.effect.next_page_token.clone(),
            ..Default::default()
        };
        add_effect(&mut self.effect, client.preview_operation(request).await?);
        self.is_complete = self.effect.next_page_token.is_empty();
        if !self.is_complete && self.n_total.is_none() {
            self.n_total = n_customers(client).await;
        }
        Ok(())
    }
}

/// The number of customers in the caller's workspaces. `None` if it is not known in time.
pub(super) async fn n_customers(client: &Client) -> Option<u64> {
    let request = wire::ListWorkspacesRequest {
        page_size: LISTED_AT_ONCE,
        ..Default::default()
    };
    let listed = tokio::time::timeout(TOTAL_WAIT_MAX, client.list_workspaces(request));
    let listed = listed.await.ok()?.ok()?;
    let is_complete = listed.partitions_counting == 0
        && listed.partitions_missing.is_empty()
        && listed.next_page_token.is_empty();
    is_complete.then(|| listed.workspaces.iter().map(|it| it.customers).sum())
}
