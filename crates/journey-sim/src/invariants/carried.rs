//! A model of the data that merges and splits carry between customers. An invariant uses it to find
//! the consent or the earlier messages that a customer must take into account.

use std::collections::BTreeMap;

use journey_customer::identity::{IdentityChange, IdentityFact};
use journey_customer::kernel::{FactBody, RelayBody};
use journey_types::{CustomerId, CustomerKey};

use crate::oracle::Journaled;

/// What a split does with the items.
#[derive(Clone, Copy)]
pub(super) enum OnSplit {
    /// Each identifier gets its own items back.
    Return,
    /// Both customers keep all items.
    Copy,
}

/// Items, each with the identifier that it came from.
type Items<'o, T> = Vec<(&'o CustomerId, T)>;

pub(super) struct Carried<'o, T> {
    on_split: OnSplit,
    held: BTreeMap<&'o CustomerId, Items<'o, T>>,
    /// By the identifier that is being merged or split off.
    in_transit: BTreeMap<&'o CustomerId, Items<'o, T>>,
}

impl<'o, T: Clone> Carried<'o, T> {
    pub(super) const fn new(on_split: OnSplit) -> Self {
        Self {
            on_split,
            held: BTreeMap::new(),
            in_transit: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, holder: &'o CustomerKey, origin: &'o CustomerKey, item: T) {
        let held = self.held.entry(&holder.customer).or_default();
        held.push((&origin.customer, item));
    }

    pub(super) fn of(&self, holder: &'o CustomerKey) -> impl Iterator<Item = &T> {
        let held = self.held.get(&holder.customer).into_iter().flatten();
        held.map(|(_, item)| item)
    }

    pub(super) fn retain(&mut self, keeps: impl Fn(&T) -> bool) {
        for items in self.held.values_mut().chain(self.in_transit.values_mut()) {
            items.retain(|(_, item)| keeps(item));
        }
    }

    /// Moves the items as the fact moves the customer's data.
    pub(super) fn follow(&mut self, journaled: &'o Journaled) {
        let FactBody::Identity(fact) = &journaled.fact.body else {
            return;
        };
        let own = &journaled.customer.customer;
        let held = self.held.entry(own).or_default();
        match fact {
            IdentityFact::Sent(message) => match &message.body {
                RelayBody::Merge {
                    member,
                    transfer: Some(_),
                    ..
                } if member == own => {
                    self.in_transit.insert(own, std::mem::take(held));
                }
                RelayBody::Return(transfer) => {
                    let members = &transfer.holdings.merges.members;
                    let leaves = |id: &CustomerId| *id == message.to || members.contains_key(id);
                    let returned = match self.on_split {
                        OnSplit::Return => held.extract_if(.., |(id, _)| leaves(id)).collect(),
                        OnSplit::Copy => held.clone(),
                    };
                    self.in_transit.insert(&message.to, returned);
                }
                _ => {}
            },
            IdentityFact::HoldingsSet { holdings, .. } => {
                for member in holdings.merges.members.keys() {
                    held.extend(self.in_transit.remove(member).unwrap_or_default());
                }
            }
            IdentityFact::Changed {
                change: IdentityChange::Split,
                detail,
            } if detail == own.as_str() => {
                held.extend(self.in_transit.remove(own).unwrap_or_default());
            }
            IdentityFact::ErasureSet(erasure) if erasure.is_tombstone => held.clear(),
            _ => {}
        }
    }
}
