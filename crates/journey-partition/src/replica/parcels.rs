//! The parcels of a customer, ready for a courier.

use std::collections::BTreeMap;

use journey_codec::decode_id_segment;
use journey_customer::{Parcel, ParcelBody};
use journey_types::CustomerKey;

use super::Replica;
use super::place::Place;
use crate::error::PartitionError;
use crate::limits::{ID_SEGMENTS_MOVED_MAX, PARCELS_AT_ONCE};

impl Replica {
    /// The oldest parcels that a customer has on their way, by receiver and in order.
    ///
    /// # Errors
    /// When its rows cannot be read.
    pub fn parcels(
        &mut self,
        sender: &CustomerKey,
    ) -> Result<BTreeMap<CustomerKey, Vec<Parcel>>, PartitionError> {
        let mut by_receiver: BTreeMap<CustomerKey, Vec<Parcel>> = BTreeMap::new();
        let Some(state) = self.customer(sender)? else {
            return Ok(by_receiver);
        };
        for parcel in &state.identity.outgoing {
            let queue = by_receiver.entry(parcel.receiver(sender)).or_default();
            if queue.len() == PARCELS_AT_ONCE {
                continue;
            }
            let after = queue.last().map(|it| it.number).unwrap_or_default();
            let mut parcel = Parcel {
                after,
                ..Parcel::clone(parcel)
            };
            if let ParcelBody::Merge {
                transfer: Some(transfer),
                ..
            } = &mut parcel.body
            {
                let segments = self
                    .rows
                    .segments_of(&Place::of(&self.cluster_key, sender), &state)?;
                let newest = segments
                    .range(..std::mem::take(&mut transfer.id_segments_end))
                    .rev();
                for (_, row) in newest.take(ID_SEGMENTS_MOVED_MAX) {
                    let ids = decode_id_segment(row).map_err(self.rows.unreadable("event ids"))?;
                    transfer.ids.extend(ids.into_iter().map(|(id, _)| id));
                }
            }
            queue.push(parcel);
        }
        Ok(by_receiver)
    }
}
