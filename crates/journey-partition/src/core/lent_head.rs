//! Lends a customer's head to a turn.
//!
//! A turn usually works on a copy, because a rejection or a panic must leave the head unchanged. A
//! customer who was just unpacked needs no copy: the packed form serves as the head during the
//! turn.

use std::cell::Cell;
use std::sync::Arc;

use journey_customer::{CustomerState, StateSource};

use crate::body::Body;
use crate::core::active_customer::ActiveCustomer;

/// The head of a customer during a turn.
pub(super) struct LentHead<'a> {
    customer: &'a ActiveCustomer,
    /// The state that the turn may change, until the turn takes it.
    unshared: Cell<Option<Body>>,
}

impl ActiveCustomer {
    /// Lends the head to a turn. Afterwards, the caller sets a new head or restores this one.
    pub(super) fn lend_head(&mut self) -> LentHead<'_> {
        let packed = self.packed_head.take().map(Body::Packed);
        let unshared = Cell::new(packed.and_then(|packed| self.head.replace(packed)));
        LentHead {
            customer: self,
            unshared,
        }
    }

    /// Restores a lent head after a turn that changed nothing. If the turn has returned its state,
    /// the head need not be unpacked again.
    pub(super) fn restore_head(&mut self, returned: Option<CustomerState>) -> Arc<CustomerState> {
        if let Some(state) = self.live_head() {
            return Arc::clone(state);
        }
        let state = Arc::new(returned.unwrap_or_else(|| self.copy_head()));
        self.head = Some(Body::of(Arc::clone(&state)));
        state
    }

    fn copy_head(&self) -> CustomerState {
        match self.head.as_ref().expect("only a loaded head is lent") {
            Body::Live { state, .. } => state.working_copy(),
            Body::Packed(packed) => packed.unpack(&self.key).expect("it was unpacked before"),
        }
    }
}

impl StateSource for LentHead<'_> {
    fn working_copy(&self) -> CustomerState {
        match self.unshared.take() {
            Some(Body::Live { state, .. }) => Arc::unwrap_or_clone(state),
            Some(Body::Packed(_)) | None => self.customer.copy_head(),
        }
    }
}
