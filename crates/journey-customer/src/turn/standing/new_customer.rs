//! New customers enter segments and `qualify` journeys whose conditions hold for an empty profile.
//!
//! Such a condition never changes from false to true. It is noted as met when the customer is
//! created, and counts as newly met if it still holds after the customer's first input.

use std::collections::BTreeSet;

use journey_model::ConditionOwner;
use journey_types::ConditionId;

use crate::command::Command;
use crate::history::IngestMode;
use crate::identity::RelayBody;
use crate::turn::Turn;

/// The state of a turn that creates its customer. Empty in all other turns.
#[derive(Debug, Default)]
pub(in crate::turn) struct NewCustomer {
    /// Whether the first event or enroll call is still to come.
    awaits_input: bool,
    /// The conditions that held for the empty profile and have not been evaluated since.
    met_when_empty: BTreeSet<ConditionId>,
}

impl NewCustomer {
    /// Whether the condition has only been evaluated on the empty profile so far.
    pub(super) fn take_first_review(&mut self, id: ConditionId) -> bool {
        self.met_when_empty.remove(&id)
    }
}

impl Command {
    /// Whether a customer who is created by this command is new to the business. Imported customers
    /// are not, and a merged e-mail address or phone number has had its own first turn.
    pub(crate) fn introduces_customer(&self) -> bool {
        let Self::Receive(message) = self else {
            return matches!(
                self,
                Self::Ingest {
                    mode: IngestMode::Live,
                    ..
                } | Self::Enroll(_)
                    | Self::Send(_)
            );
        };
        if let RelayBody::Merge { member, .. } = &message.body {
            return member.kind().changes_hands();
        }
        matches!(
            message.body,
            RelayBody::Event {
                mode: IngestMode::Live,
                ..
            } | RelayBody::Enroll { .. }
        )
    }
}

impl Turn<'_> {
    /// Marks the customer as new, before its first input. An anonymous id or a device may belong to
    /// a known customer, who must not enter again with each new browser.
    pub(crate) fn introduce_customer(&mut self) {
        if !self.state.key.customer.kind().changes_hands() {
            self.new_customer = NewCustomer {
                awaits_input: true,
                met_when_empty: self.state.standing.met.clone(),
            };
        }
    }

    /// Schedules the first review of a new customer. It includes every `qualify` condition, so that
    /// one that cannot be evaluated is reported.
    pub(in crate::turn) fn review_new_customer(&mut self) {
        if !std::mem::take(&mut self.new_customer.awaits_input) {
            return;
        }
        let conditions = self.context.catalog.conditions.iter();
        let qualifying =
            conditions.filter(|(_, it)| matches!(it.owner, ConditionOwner::Journey(_)));
        let met = self.new_customer.met_when_empty.iter().copied();
        self.changes
            .wait(qualifying.map(|(id, _)| id).chain(met).collect());
    }
}
