//! Keeps a resize from starting its next move while a backup marks the partitions.
//!
//! The lease only lets a backup make progress. Correctness comes from comparing the layouts before
//! and after the marks.

use journey_consensus::MetadataHandle;
use journey_node::error::ServerError;
use journey_node::layout::{CurrentLayout, Layout};
use journey_types::{TimeSpan, Timestamp};

/// Duration of the lease. A coordinator that stops or is cancelled delays a resize by this time.
const LEASE: TimeSpan = TimeSpan::from_secs(30);
/// An attempt to mark starts with at least this much of the lease left.
const LEASE_LEFT_MIN: TimeSpan = TimeSpan::from_secs(20);

/// One backup's use of `Resize::held_until`.
pub(super) struct ResizeLease {
    layout: CurrentLayout,
    /// The value that this backup has stored.
    until: Option<Timestamp>,
}

impl ResizeLease {
    pub(super) fn new(metadata: &MetadataHandle) -> Result<Self, ServerError> {
        Ok(Self {
            layout: CurrentLayout::new(metadata.clone())?,
            until: None,
        })
    }

    /// Takes or extends the lease if a resize is in progress. `now` is the cluster's time, because
    /// another node checks the lease.
    pub(super) async fn renew(&mut self, now: Timestamp) -> Result<(), ServerError> {
        let is_short = |held: Option<Timestamp>| held < Some(now.plus(LEASE_LEFT_MIN));
        let until = Some(now.plus(LEASE));
        if self.replace_if(is_short, until).await? {
            self.until = until;
        }
        Ok(())
    }

    /// Ends the lease, unless another backup has extended it.
    pub(super) async fn release(self) {
        let is_own = |held: Option<Timestamp>| held.is_some() && held == self.until;
        if let Err(error) = self.replace_if(is_own, None).await {
            tracing::info!(%error, "the resize continues when the backup's lease expires");
        }
    }

    /// Returns whether there is a resize whose lease met the condition and was replaced.
    async fn replace_if(
        &self,
        condition: impl Fn(Option<Timestamp>) -> bool,
        until: Option<Timestamp>,
    ) -> Result<bool, ServerError> {
        loop {
            let old = self.layout.get();
            let mut new = Layout::clone(&old);
            match &mut new.resize {
                Some(resize) if condition(resize.held_until) => resize.held_until = until,
                Some(_) | None => return Ok(false),
            }
            if self.layout.replace(&old, &new).await? {
                return Ok(true);
            }
        }
    }
}
