//! Keeps a customer's address book in step with the profile and with the address records.

use std::collections::BTreeMap;

use journey_types::{AddressId, Channel, CustomerEvent, IdentifierKind, Timestamp, Value};

use super::Turn;
use crate::address::fact::AddressFact;
use crate::address::{
    Address, AddressBook, AddressChange, AddressLookup, AddressRequest, AddressStatus,
    AddressSuppression, SuppressionReason,
};
use crate::arbiter::{addresses_of, normalized_address_on};
use crate::contact::{ConsentScope, spelling};
use crate::identity::RelayBody;
use crate::limits::FORMER_ADDRESSES_MAX;

impl Turn<'_> {
    /// The id of an address in the customer's workspace.
    pub(crate) fn address_id(&self, address: &Address) -> AddressId {
        address.id(self.context.cluster_key, &self.state.key.workspace)
    }

    /// The cached record of the customer's address on a channel.
    pub(crate) fn lookup_on(&self, channel: &Channel) -> Option<&AddressLookup> {
        let current = &self.state.addresses.book.current;
        // Nearly always no address is restricted, and nothing needs to be resolved.
        let mut restrictions = current.values().map(|it| &it.restrictions);
        if restrictions.all(|it| it.suppressions.is_empty() && it.opt_outs.is_empty()) {
            return None;
        }
        if let Some(address) = normalized_address_on(self, channel) {
            return current.get(&self.address_id(&address));
        }
        // On a channel without an address, an email connector or a worker sends to a trait. A
        // suppression that names the channel applies nevertheless.
        let names_channel = |it: &AddressSuppression| it.channel.as_ref() == Some(channel);
        let mut lookups = current.values();
        let found = lookups.find(|it| it.restrictions.suppressions.iter().any(names_channel));
        found.filter(|_| !self.context.catalog.policies.uses_devices(channel))
    }

    /// Starts the lookup that a message on the channel needs, unless its answer is cached.
    pub(crate) fn look_up_address(&mut self, channel: &Channel) -> Option<AddressId> {
        let address = normalized_address_on(self, channel).filter(|_| self.stores_messaging())?;
        let id = self.address_id(&address);
        if !self.state.addresses.book.current.contains_key(&id) {
            self.sync_addresses();
        }
        Some(id)
    }

    /// Repeats the lookup of an address whose record pushes no changes to this customer.
    pub(crate) fn refresh_untracked(&mut self, id: AddressId) {
        let lookup = self.state.addresses.book.current.get(&id);
        if lookup.is_some_and(|it| it.is_untracked) && !self.state.awaits_lookup(id) {
            self.ask_record(id, None, AddressChange::Register);
        }
    }

    /// Registers new addresses and releases those that the customer has stopped using.
    pub(crate) fn sync_addresses(&mut self) {
        self.review_devices();
        self.addresses_may_differ = false;
        if !self.stores_messaging() {
            return;
        }
        let addresses = match self.state.is_person() {
            true => addresses_of(self),
            false => Vec::new(),
        };
        let wanted = addresses.into_iter();
        let wanted = wanted.map(|it| (self.address_id(&it), Some(it)));
        let devices = self.state.contact.registered_devices();
        let wanted = wanted.chain(devices.map(|(it, _)| (it.id, None)));
        let wanted: BTreeMap<AddressId, Option<Address>> = wanted.collect();
        if !wanted.keys().eq(self.state.addresses.book.current.keys()) {
            let mut book = self.state.addresses.book.clone();
            for (id, _) in book
                .current
                .extract_if(.., |id, _| !wanted.contains_key(id))
            {
                book.former.push(id);
                self.ask_record(id, None, AddressChange::Release);
            }
            for (id, address) in &wanted {
                book.former.retain(|former| former != id);
                book.current.entry(*id).or_insert_with(|| {
                    if let Some(address) = address {
                        self.ask_record(*id, Some(address), AddressChange::Register);
                    }
                    AddressLookup::default()
                });
            }
            self.set_book(book);
        }
        self.announce_devices();
        self.migrate_suppressions();
    }

    /// Sends new registrations to the records of their devices. A record never stores the token.
    fn announce_devices(&mut self) {
        let current = &self.state.addresses.book.current;
        let devices = self.state.contact.registered_devices();
        let new = devices.map(|(it, at)| (it.id, at)).filter(|(id, at)| {
            let lookup = current.get(id);
            lookup.is_some_and(|it| it.restrictions.registered_at < Some(*at))
        });
        for (id, at) in new.collect::<Vec<_>>() {
            let mut book = self.state.addresses.book.clone();
            let lookup = book.current.entry(id).or_default();
            lookup.restrictions.registered_at = Some(at);
            self.set_book(book);
            self.ask_record(id, None, AddressChange::RegisterDevice { at });
        }
    }

    /// Moves suppressions that an earlier stored format or an import has left with the customer.
    fn migrate_suppressions(&mut self) {
        for (channel, known) in self.state.contact.suppressed.clone() {
            let Some(address) = known.address.as_deref().and_then(Address::new) else {
                continue;
            };
            let suppression = AddressSuppression {
                channel: Some(channel.clone()),
                reason: SuppressionReason::named(&known.cause).unwrap_or(SuppressionReason::Manual),
                since: known.since,
            };
            self.send_suppression(self.address_id(&address), Some(&address), suppression);
            self.record(AddressFact::SuppressionMigrated { channel });
        }
    }

    /// Suppresses an address: for this customer at once, and for all others through its record.
    pub(super) fn suppress_address(
        &mut self,
        id: AddressId,
        address: Option<&Address>,
        suppression: AddressSuppression,
    ) {
        self.sync_addresses();
        let known = self.state.addresses.book.current.get(&id);
        let mut known = known
            .into_iter()
            .flat_map(|it| &it.restrictions.suppressions);
        if !known.any(|it| it.competes_with(&suppression) && it.reason >= suppression.reason) {
            self.record(AddressFact::SuppressionChanged {
                channel: suppression.channel.clone(),
                address: address.map(|it| it.as_str().to_owned()),
                reason: Some(suppression.reason),
            });
        }
        // Sent even when it seems known: an operator may have lifted it a moment ago.
        self.send_suppression(id, address, suppression);
    }

    fn send_suppression(
        &mut self,
        id: AddressId,
        address: Option<&Address>,
        suppression: AddressSuppression,
    ) {
        let mut book = self.state.addresses.book.clone();
        if let Some(lookup) = book.current.get_mut(&id) {
            lookup.restrictions.suppress(&suppression);
            lookup.address = address
                .map(|it| it.as_str().to_owned())
                .or(lookup.address.take());
        }
        self.set_book(book);
        self.change_address(id, address, AddressChange::Suppress(suppression));
    }

    /// Lifts the suppression of an address on a channel, for this customer at once.
    pub(super) fn lift_address(&mut self, address: &Address, channel: &Channel) {
        self.sync_addresses();
        let id = self.address_id(address);
        if let Some(mut lookup) = self.state.addresses.book.current.get(&id).cloned() {
            lookup.restrictions.lift(Some(channel), None);
            self.set_lookup(id, lookup);
        }
        let (channel, reason) = (Some(channel.clone()), None);
        self.change_address(id, None, AddressChange::Lift { channel, reason });
    }

    /// Passes an opt-out on to the addresses that it concerns: the one that the event names, and
    /// the customer's own.
    pub(super) fn opt_out_addresses(
        &mut self,
        event: &CustomerEvent,
        scopes: &[ConsentScope],
        at: Timestamp,
    ) {
        let scopes: Vec<ConsentScope> =
            scopes.iter().filter(|it| !it.is_pause()).cloned().collect();
        if scopes.is_empty() || !self.stores_messaging() {
            return;
        }
        let channels: Option<Vec<&Channel>> = scopes.iter().map(|it| it.channel.as_ref()).collect();
        let own = channels.map_or_else(
            || addresses_of(self),
            |channels| {
                channels
                    .into_iter()
                    .filter_map(|it| normalized_address_on(self, it))
                    .collect()
            },
        );
        let identifier = self
            .state
            .identity
            .speaker
            .as_ref()
            .unwrap_or(&self.state.key.customer);
        let kinds = [IdentifierKind::Email, IdentifierKind::Phone].into_iter();
        let of_identifier = kinds.filter_map(|it| identifier.as_str().strip_prefix(it.prefix()));
        let named = spelling::property(event, "address").and_then(Value::as_text);
        let others = of_identifier.chain(named).filter_map(Address::new);
        let ids = own.into_iter().chain(others).map(|it| self.address_id(&it));
        let mut ids: std::collections::BTreeSet<AddressId> = ids.collect();
        // The link in an old message names an address that the customer may have replaced.
        let book = &self.state.addresses.book;
        let by_id = spelling::property(event, "address_id").and_then(Value::as_text);
        let by_id = by_id.and_then(|it| it.parse::<AddressId>().ok());
        ids.extend(by_id.filter(|id| book.former.contains(id) || book.current.contains_key(id)));
        self.sync_addresses();
        for id in ids {
            let scopes = scopes.clone();
            self.change_address(id, None, AddressChange::OptOut { scopes, at });
        }
    }

    /// Sends a change to any record, and remembers the record for an erasure.
    fn change_address(&mut self, id: AddressId, address: Option<&Address>, change: AddressChange) {
        let book = &self.state.addresses.book;
        if !book.current.contains_key(&id) && !book.former.contains(&id) {
            let mut book = book.clone();
            book.former.push(id);
            self.set_book(book);
        }
        self.ask_record(id, address, change);
    }

    /// Applies the reply or the notification of an address record.
    pub(crate) fn take_address_status(&mut self, status: &AddressStatus) {
        let acknowledged = self.state.identity.outgoing.iter().filter(|it| {
            let is_to_record = matches!(&it.body, RelayBody::ToAddress(it) if it.id == status.id);
            is_to_record && it.number <= status.acknowledges
        });
        let numbers: Vec<_> = acknowledged.map(|it| it.number).collect();
        self.note_delivered(&numbers);
        let known = self.state.addresses.book.current.get(&status.id);
        let is_newer = known.is_some_and(|it| it.version < status.lookup.version);
        // The reply to a request that is still open will be newer than this status.
        if is_newer && !self.state.awaits_lookup(status.id) {
            self.set_lookup(status.id, status.lookup.clone());
            self.review_devices();
            self.withdraw_unwanted();
        }
    }

    /// Replaces a cached record, with a timeline entry for each suppression that came or went.
    fn set_lookup(&mut self, id: AddressId, lookup: AddressLookup) {
        let mut book = self.state.addresses.book.clone();
        let before = book.current.insert(id, lookup.clone()).unwrap_or_default();
        self.set_book(book);
        let (old, new) = (
            before.restrictions.suppressions,
            lookup.restrictions.suppressions,
        );
        let lacks = |all: &[AddressSuppression], one: &AddressSuppression| {
            all.iter().all(|it| !it.competes_with(one))
        };
        let added = new
            .iter()
            .filter(|it| lacks(&old, it))
            .map(|it| (it, Some(it.reason)));
        let lifted = old.iter().filter(|it| lacks(&new, it)).map(|it| (it, None));
        for (suppression, reason) in added.chain(lifted) {
            self.record(AddressFact::SuppressionChanged {
                channel: suppression.channel.clone(),
                address: lookup.address.clone(),
                reason,
            });
        }
    }

    /// Removes the customer from all its address records.
    pub(super) fn remove_addresses(&mut self, removal: &AddressChange) {
        let book = self.state.addresses.book.clone();
        for id in book.current.keys().chain(&book.former) {
            self.ask_record(*id, None, removal.clone());
        }
        let mut remaining = AddressBook::default();
        if *removal == AddressChange::Expire {
            // Backups of these records still name the customer, until an erasure reaches them.
            remaining.former = book
                .former
                .iter()
                .chain(book.current.keys())
                .copied()
                .collect();
        }
        self.set_book(remaining);
        self.addresses_may_differ = true;
    }

    fn set_book(&mut self, mut book: AddressBook) {
        let n_evicted = book.former.len().saturating_sub(FORMER_ADDRESSES_MAX);
        // A later erasure would not reach these records.
        for id in book.former.drain(..n_evicted) {
            self.ask_record(id, None, AddressChange::Erase);
        }
        if book != self.state.addresses.book {
            self.record(AddressFact::BookSet(book));
        }
    }

    fn ask_record(&mut self, id: AddressId, address: Option<&Address>, change: AddressChange) {
        let request = AddressRequest {
            id,
            workspace: self.state.key.workspace.clone(),
            address: address.map(|it| it.as_str().to_owned()),
            change,
        };
        self.send(
            &id.record_key().customer,
            RelayBody::ToAddress(Box::new(request)),
        );
    }
}
