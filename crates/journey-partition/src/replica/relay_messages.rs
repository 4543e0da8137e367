//! The relay messages of a customer, ready for a relay.

use std::collections::BTreeMap;

use journey_codec::decode_id_segment;
use journey_customer::kernel::{RelayBody, RelayMessage};
use journey_types::CustomerKey;

use super::Replica;
use super::place::Place;
use crate::error::PartitionError;
use crate::limits::{ID_SEGMENTS_MOVED_MAX, RELAY_MESSAGES_AT_ONCE};

impl Replica {
    /// Returns a customer's oldest outgoing relay messages, grouped by receiver and in order.
    ///
    /// # Errors
    /// When its rows cannot be read.
    pub fn relay_messages(
        &mut self,
        sender: &CustomerKey,
    ) -> Result<BTreeMap<CustomerKey, Vec<RelayMessage>>, PartitionError> {
        let mut by_receiver: BTreeMap<CustomerKey, Vec<RelayMessage>> = BTreeMap::new();
        let Some(state) = self.customer(sender)? else {
            return Ok(by_receiver);
        };
        for message in &state.identity.outgoing {
            let queue = by_receiver.entry(message.receiver(sender)).or_default();
            if queue.len() == RELAY_MESSAGES_AT_ONCE {
                continue;
            }
            let after = queue.last().map(|it| it.number).unwrap_or_default();
            let mut message = RelayMessage {
                after,
                ..RelayMessage::clone(message)
            };
            if let RelayBody::Merge {
                transfer: Some(transfer),
                ..
            } = &mut message.body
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
            queue.push(message);
        }
        Ok(by_receiver)
    }
}
