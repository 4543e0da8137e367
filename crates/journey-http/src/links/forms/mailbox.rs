//! Limits the unconfirmed sign-ups of each mailbox across the cluster.
//!
//! The sign-ups are the claims of an address record that belongs to no real address, so they evict
//! no claim of a broadcast. A claim's `send` is its sequence number: of concurrent submissions, only
//! one gets the next number. Its `sender` holds the time in seconds and 32 random bits. It identifies
//! the attempt, and a second claim with the same `sender` is a refund.

use std::sync::Arc;

use journey_customer::kernel::RelayBody;
use journey_customer::messaging::{Address, AddressChange, AddressRequest, SendClaim};
use journey_types::{AddressId, Timestamp, WorkspaceId};

use crate::backend::Backend;
use crate::error::HttpError;
use crate::limits::{FORM_LINK_LIFETIME, FORM_UNCONFIRMED_MAX};
use crate::message::{self, identifier};

/// The record of a mailbox.
pub(super) struct Mailbox<'m> {
    backend: &'m Backend,
    workspace: &'m WorkspaceId,
    id: AddressId,
}

impl<'m> Mailbox<'m> {
    pub(super) fn of(backend: &'m Backend, workspace: &'m WorkspaceId, address: &Address) -> Self {
        let id = AddressId::of(backend.node.cluster_key(), workspace, &mailbox_of(address));
        Self {
            backend,
            workspace,
            id,
        }
    }

    /// Counts a sign-up, and returns its attempt if it is within the limit. `has_failed` says
    /// whether the email of an earlier attempt is known not to have arrived.
    pub(super) async fn admit(
        &self,
        has_failed: impl Fn(u64) -> bool,
    ) -> Result<Option<u64>, HttpError> {
        let (earlier, now) = (self.claims().await?, self.backend.node.now());
        let attempt = stamp(now) | u64::from(rand::random::<u32>());
        let has_room = n_unconfirmed(&earlier, now, has_failed) < FORM_UNCONFIRMED_MAX;
        let is_admitted = has_room && self.append(&earlier, attempt).await?;
        Ok(is_admitted.then_some(attempt))
    }

    /// Stops counting an attempt whose email was not accepted. If a concurrent submission takes the
    /// refund's sequence number, the attempt still counts.
    pub(super) async fn refund(&self, attempt: u64) -> Result<(), HttpError> {
        self.append(&self.claims().await?, attempt).await.map(drop)
    }

    /// Records a confirmation as a claim without a time. The earlier sign-ups then no longer count.
    pub(super) async fn reset(&self) -> Result<(), HttpError> {
        self.append(&self.claims().await?, 0).await.map(drop)
    }

    async fn claims(&self) -> Result<Vec<SendClaim>, HttpError> {
        let state = identifier(self.backend, self.id.record_key()).await?;
        let claims = state.and_then(|it| Some(it.addresses.record.as_ref()?.claims.clone()));
        Ok(claims.unwrap_or_default())
    }

    /// Returns false if a concurrent claim has won.
    async fn append(&self, earlier: &[SendClaim], sender: u64) -> Result<bool, HttpError> {
        let send = earlier.last().map_or(0, |it| it.send) + 1;
        let claim = SendClaim { send, sender };
        let request = RelayBody::ToAddress(Box::new(AddressRequest {
            id: self.id,
            workspace: self.workspace.clone(),
            address: None,
            change: AddressChange::Claim(claim),
        }));
        let (node, key) = (Arc::clone(&self.backend.node), self.id.record_key());
        let ask = async move { node.ask(&key, request).await };
        message::read(self.backend, Box::pin(ask)).await?;
        Ok(self.claims().await?.contains(&claim))
    }
}

/// The attempts since the last confirmation whose link is valid, and whose email may have arrived.
pub(super) fn n_unconfirmed(
    claims: &[SendClaim],
    now: Timestamp,
    has_failed: impl Fn(u64) -> bool,
) -> usize {
    let since = stamp(now.minus(FORM_LINK_LIFETIME));
    let newest_first = claims.iter().rev().map(|claim| claim.sender);
    let is_refunded = |attempt: u64| {
        claims
            .iter()
            .filter(|claim| claim.sender == attempt)
            .count()
            > 1
    };
    newest_first
        .take_while(|attempt| *attempt >= since)
        .filter(|attempt| !is_refunded(*attempt) && !has_failed(*attempt))
        .count()
}

pub(super) fn stamp(at: Timestamp) -> u64 {
    u64::try_from(at.unix_ms() / 1000).unwrap_or_default() << 32
}

/// The key that the aliases of an address share: `ann+news@` and `a.nn@` often reach `ann@`. It has
/// a space, unlike every real address.
pub(super) fn mailbox_of(address: &Address) -> String {
    let (user, domain) = address.as_str().rsplit_once('@').unwrap_or_default();
    let user = user.split('+').next().unwrap_or(user).replace('.', "");
    format!("{user} {}", domain.replace("googlemail.com", "gmail.com"))
}
