//! The address records of a test, with a relay that delivers at once.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::CustomerKey;

use crate::identity::IdentityFact;
use crate::kernel::{
    Command, CustomerState, DecideContext, FactBody, RelayBody, RelayMessage, Reply, decide,
};
use crate::messaging::ContactFact;

#[derive(Debug, Clone, Default)]
pub(super) struct Records {
    pub(super) states: BTreeMap<CustomerKey, CustomerState>,
}

impl Records {
    /// Delivers a customer's oldest address request. Returns the reply and the notifications.
    pub(super) fn answer(
        &mut self,
        sender: &CustomerState,
        context: &DecideContext<'_>,
    ) -> Vec<RelayMessage> {
        let mut outgoing = sender.identity.outgoing.iter();
        let Some(message) = outgoing.find(|it| matches!(it.body, RelayBody::ToAddress(_))) else {
            return Vec::new();
        };
        let key = message.receiver(&sender.key);
        let state = self
            .states
            .entry(key.clone())
            .or_insert_with(|| CustomerState::new(key));
        let decision = decide(state, &Command::Receive(Arc::clone(message)), context).unwrap();
        let Reply::Answered(reply) = decision.reply else {
            panic!("an address record answers: {:?}", decision.reply);
        };
        let pushed = &decision.state.identity.outgoing;
        let numbers = pushed.iter().map(|it| it.number).collect();
        let receipt = RelayMessage::request(&state.key.customer, RelayBody::Delivered { numbers });
        *state = decide(&decision.state, &receipt.into(), context)
            .unwrap()
            .state;
        [&reply]
            .into_iter()
            .chain(pushed)
            .map(|it| RelayMessage::clone(it))
            .collect()
    }
}

/// Whether a fact only maintains address lookups, message statuses, recent events or the data of reports.
pub(super) fn is_bookkeeping(fact: &FactBody) -> bool {
    match fact {
        FactBody::Address(fact) => !matches!(
            fact,
            crate::messaging::AddressFact::SuppressionChanged { .. }
        ),
        FactBody::Identity(IdentityFact::Sent(it)) => matches!(it.body, RelayBody::ToAddress(_)),
        FactBody::Entry(crate::journeys::EntryFact::DroppedOff { .. })
        | FactBody::Identity(
            IdentityFact::ResendArmed { .. }
            | IdentityFact::Delivered { .. }
            | IdentityFact::RecentEventsChanged { .. },
        )
        | FactBody::Contact(
            ContactFact::StatusChanged { .. }
            | ContactFact::MessageTouched { .. }
            | ContactFact::OrderRecorded { .. }
            | ContactFact::SubscriberCounted { .. },
        ) => true,
        _ => false,
    }
}
