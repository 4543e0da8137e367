//! Reads the message history of customers, without holding the replica's lock.

use std::borrow::Cow;
use std::sync::Arc;

use journey_customer::kernel::{CustomerState, TimelineSegment};

use super::SharedReplica;
use super::place::Place;
use crate::error::PartitionError;

/// The message histories of one partition. The caller must not hold the replica's lock.
#[derive(Debug, Clone, Default)]
pub struct StoredMessages(Option<SharedReplica>);

impl StoredMessages {
    pub(crate) fn of(replica: &SharedReplica) -> Self {
        Self(Some(Arc::clone(replica)))
    }

    /// The segments that the state refers to.
    pub(crate) fn segments(
        &self,
        state: &CustomerState,
    ) -> Result<Vec<Arc<TimelineSegment>>, PartitionError> {
        let Some(replica) = &self.0 else {
            return Ok(Vec::new());
        };
        let locked = replica.lock();
        locked.check_running()?;
        let place = Place::of(&locked.cluster_key, &state.key);
        let rows = locked.rows.clone();
        drop(locked);
        rows.message_segments(&place, state)
    }

    /// The customer with the whole message history, for reading.
    ///
    /// # Errors
    /// When the replica is stopped, or rows cannot be read.
    pub fn include<'s>(
        &self,
        state: &'s CustomerState,
    ) -> Result<Cow<'s, CustomerState>, PartitionError> {
        let mut whole = Cow::Borrowed(state);
        if !state.contact.message_segments().is_empty() {
            whole.to_mut().include_messages(&self.segments(state)?);
        }
        Ok(whole)
    }
}
