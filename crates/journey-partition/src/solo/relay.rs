//! Delivers messages between the customers of a simulated partition.

use std::sync::Arc;

use journey_customer::kernel::{RelayBody, RelayMessage, Reply};
use journey_types::CustomerKey;

use super::SoloPartition;
use crate::core::{Answer, Input};
use crate::error::PartitionError;

impl SoloPartition {
    /// Delivers a sender's messages as a node's relay does. A timer resends rejected messages.
    pub(super) fn run_relay(&mut self, sender: &CustomerKey) -> Result<(), PartitionError> {
        let messages = self.replica.lock().relay_messages(sender)?;
        let mut numbers = Vec::new();
        for message in messages.into_values().flatten() {
            let number = message.number;
            self.has_linked_customers |= !matches!(
                message.body,
                RelayBody::ToAddress(_) | RelayBody::FromAddress(_)
            );
            match self.hand_in(message.receiver(sender), message)? {
                Some(Reply::Answered(answer)) => {
                    self.hand_in(sender.clone(), Arc::unwrap_or_clone(answer))?;
                }
                Some(_) => numbers.push(number),
                None => {}
            }
        }
        if !numbers.is_empty() {
            let receipt = RelayMessage::request(&sender.customer, RelayBody::Delivered { numbers });
            self.hand_in(sender.clone(), receipt)?;
        }
        Ok(())
    }

    /// Returns the receiver's reply, unless the relay message was rejected.
    fn hand_in(
        &mut self,
        receiver: CustomerKey,
        message: RelayMessage,
    ) -> Result<Option<Reply>, PartitionError> {
        let (ticket, commands) = (self.next_ticket(), vec![(receiver, message.into())]);
        self.run(Input::Submit {
            ticket,
            commands,
            order: None,
        })?;
        Ok(
            match self.answers.remove(&ticket).and_then(|mut it| it.pop()) {
                Some(Answer::Done { reply, .. }) => Some(reply),
                Some(Answer::Rejected(_) | Answer::Refused(_)) | None => None,
            },
        )
    }
}
