//! Keeps a customer's address book in step with the profile and with the address records.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{AddressId, Channel, CustomerEvent, IdentifierKind, Timestamp, Value};

use super::delegation;
use super::fact::AddressFact;
use super::owner::joining_address;
use super::{
    Address, AddressBook, AddressChange, AddressLookup, AddressRequest, AddressStatus,
    AddressSuppression, SendClaim, SuppressionReason,
};
use crate::kernel::limits::{FORMER_ADDRESSES_MAX, NAMED_RECIPIENTS_MAX};
use crate::kernel::{CustomerState, OWN_SOURCE, RelayBody, Turn};
use crate::messaging::arbiter::{addresses_of, normalized_address_on};
use crate::messaging::contact::{ConsentScope, Suppression, spelling};
use crate::messaging::message;

impl Turn<'_> {
    /// The id of an address in the customer's workspace.
    pub(in crate::messaging) fn address_id(&self, address: &Address) -> AddressId {
        address.id(self.context.cluster_key, &self.state.key.workspace)
    }

    /// The ids of all records that can restrict an address on a channel, or on any channel.
    pub(in crate::messaging) fn address_ids(
        &self,
        address: &Address,
        on: Option<&Channel>,
    ) -> Vec<AddressId> {
        let kind = on.map(|it| self.context.catalog.policies.kind_of(it.as_str()));
        address.ids(self.context.cluster_key, &self.state.key.workspace, kind)
    }

    /// The record in which a broadcast claims the customer's address on a channel.
    pub(in crate::messaging) fn claimed_id(&self, channel: &Channel) -> Option<AddressId> {
        let kind = self.context.catalog.policies.kind_of(channel.as_str());
        let address = normalized_address_on(self, channel)?;
        Some(address.shared_id(self.context.cluster_key, &self.state.key.workspace, kind))
    }

    /// The cached record of an address. Of a phone number's spellings, the strictest one counts.
    pub(in crate::messaging) fn lookup_of(
        &self,
        address: &Address,
        channel: &Channel,
    ) -> Option<&AddressLookup> {
        let resolved = self.context.catalog.policies.resolve(channel);
        let ids = self.address_ids(address, Some(channel)).into_iter().rev();
        let lookups = ids.filter_map(|id| self.state.addresses.book.current.get(&id));
        lookups.max_by_key(|it| {
            let opt_outs = it.restrictions.opt_outs.iter();
            let on_channel = opt_outs.filter(|(scope, _)| {
                let named = scope.channel.as_ref();
                named.is_none_or(|named| resolved.is_covered_by(named))
            });
            let opted_out_at = on_channel.map(|(_, at)| *at).max();
            (it.restrictions.suppresses(resolved), opted_out_at)
        })
    }

    /// The cached record of the customer's address on a channel.
    pub(in crate::messaging) fn lookup_on(&self, channel: &Channel) -> Option<&AddressLookup> {
        let current = &self.state.addresses.book.current;
        // Nearly always no address is restricted, and nothing needs to be resolved.
        let mut restrictions = current.values().map(|it| &it.restrictions);
        if restrictions.all(|it| it.suppressions.is_empty() && it.opt_outs.is_empty()) {
            return None;
        }
        if let Some(address) = normalized_address_on(self, channel) {
            return self.lookup_of(&address, channel);
        }
        // On a channel without an address, an email connector or a worker sends to a trait. A
        // suppression that names the channel applies nevertheless.
        let resolved = self.context.catalog.policies.resolve(channel);
        let names_channel =
            |it: &AddressSuppression| it.channel.iter().any(|it| resolved.is_covered_by(it));
        let mut lookups = current.values();
        let found = lookups.find(|it| it.restrictions.suppressions.iter().any(names_channel));
        found.filter(|_| !self.context.catalog.policies.uses_devices(channel))
    }

    /// Starts the lookup that a message on the channel needs, unless its answer is cached.
    pub(in crate::messaging) fn look_up_address(&mut self, channel: &Channel) -> Option<AddressId> {
        let address = normalized_address_on(self, channel)?;
        let ids = self.address_ids(&address, Some(channel));
        let current = &self.state.addresses.book.current;
        if !ids.iter().all(|id| current.contains_key(id)) {
            self.sync_addresses();
        }
        ids.first().copied()
    }

    /// Repeats the lookup of an address whose record pushes no changes to this customer.
    pub(in crate::messaging) fn refresh_untracked(&mut self, id: AddressId) {
        let lookup = self.state.addresses.book.current.get(&id);
        if lookup.is_some_and(|it| it.is_untracked) && !self.state.awaits_record(id) {
            self.send_to_record(id, None, AddressChange::Register);
        }
    }

    /// Asks the record of an address for the right to send a message to it.
    pub(in crate::messaging) fn claim_send(&mut self, id: AddressId, claim: SendClaim) {
        self.send_to_record(id, None, AddressChange::Claim(claim));
    }

    /// Registers new addresses and releases those that the customer has stopped using.
    pub(crate) fn sync_addresses(&mut self) {
        self.prune_devices();
        self.messaging.addresses_may_differ = false;
        let mut addresses = Vec::new();
        if self.state.is_person() {
            addresses = addresses_of(self);
            // An `email:` id without the trait still stands for its address.
            if self.state.key.customer.kind() == IdentifierKind::Email {
                addresses.extend(joining_address(self));
            }
        }
        let spellings = addresses.iter().filter(|it| it.is_phone());
        let spellings = spellings.flat_map(|it| self.address_ids(it, None).split_off(1));
        let spellings: Vec<AddressId> = spellings.collect();
        let wanted = addresses.into_iter();
        let wanted = wanted.map(|it| (self.address_id(&it), Some(it)));
        let devices = self.state.contact.registered_devices();
        let wanted = wanted.chain(devices.map(|(it, _)| (it.id, None)));
        let wanted = spellings.iter().map(|id| (*id, None)).chain(wanted);
        let wanted: BTreeMap<AddressId, Option<Address>> = wanted.collect();
        if !wanted.keys().eq(self.state.addresses.book.current.keys()) {
            let mut book = self.state.addresses.book.clone();
            for (id, _) in book
                .current
                .extract_if(.., |id, _| !wanted.contains_key(id))
            {
                book.former.push(id);
                delegation::leave(self, id, AddressChange::Release);
            }
            book.replacements.retain(|id| wanted.contains_key(id));
            let is_change = book.former.iter().any(|id| !wanted.contains_key(id));
            for (id, address) in &wanted {
                book.former.retain(|former| former != id);
                book.unwatched.retain(|it| it != id);
                if is_change && address.is_some() && !book.current.contains_key(id) {
                    book.replacements.push(*id);
                }
                book.current.entry(*id).or_insert_with(|| {
                    if address.is_some() || spellings.contains(id) {
                        self.send_to_record(*id, address.as_ref(), AddressChange::Register);
                    }
                    AddressLookup::default()
                });
            }
            self.set_book(book);
        }
        self.register_devices();
        self.migrate_suppressions();
    }

    /// Sends new registrations to the records of their devices. A record never stores the token.
    fn register_devices(&mut self) {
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
            self.send_to_record(id, None, AddressChange::RegisterDevice { at });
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
    pub(in crate::messaging) fn suppress_address(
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
    pub(in crate::messaging) fn lift_address(&mut self, address: &Address, channel: &Channel) {
        self.sync_addresses();
        for id in self.address_ids(address, Some(channel)) {
            if let Some(mut lookup) = self.state.addresses.book.current.get(&id).cloned() {
                lookup.restrictions.lift(Some(channel), None);
                self.set_lookup(id, lookup);
            }
            let (channel, reason) = (Some(channel.clone()), None);
            self.change_address(id, None, AddressChange::Lift { channel, reason });
        }
    }

    /// Passes an opt-out on to the addresses that it concerns.
    ///
    /// A customer can type any address into the profile. An opt-out from a message therefore covers
    /// only the address of that message. Any other opt-out covers the customer's own addresses,
    /// unless somebody else has the address, and the customer has changed to it or uses a page.
    pub(in crate::messaging) fn opt_out_addresses(
        &mut self,
        event: &CustomerEvent,
        scopes: &[ConsentScope],
        at: Timestamp,
    ) {
        let scopes: Vec<ConsentScope> =
            scopes.iter().filter(|it| !it.is_pause()).cloned().collect();
        if scopes.is_empty() {
            return;
        }
        self.sync_addresses();
        let text = |name| spelling::property(event, name).and_then(Value::as_text);
        let by_id = text("address_id").and_then(|it| it.parse::<AddressId>().ok());
        let effect = message::effect_named_by(self, event);
        let tracked = effect.and_then(|it| self.state.contact.messages.get(&it)?.address);
        let is_page = event.source.as_str() == OWN_SOURCE;
        let is_link = is_page && text("effect_id").is_some();
        // The link in an old message names an address that the customer may have replaced.
        let book = &self.state.addresses.book;
        let known = by_id.filter(|id| book.knows(id));
        let named = text("address").and_then(Address::new);
        let named = named.map(|it| self.address_id(&it)).into_iter();
        let mut proven: BTreeSet<AddressId> = named.chain(known.or(tracked)).collect();
        let own = if is_link || by_id.or(tracked).is_some() {
            BTreeSet::new()
        } else {
            proven.extend(self.address_of_identifier());
            self.addresses_in(&scopes)
        };
        for id in proven.union(&own) {
            let may_be_foreign = self.state.addresses.book.replacements.contains(id) || is_page;
            let unless_shared = may_be_foreign && !proven.contains(id);
            // The record does not list a profile that has joined this customer.
            let mut members = self.state.identity.merges.members.values();
            if unless_shared && members.any(|member| member.unproved_address == Some(*id)) {
                continue;
            }
            let change = AddressChange::OptOut {
                scopes: scopes.clone(),
                at,
                unless_shared,
            };
            self.change_address(*id, None, change);
        }
    }

    /// The address in the current event's customer id, if that is an `email:` or `phone:` id.
    fn address_of_identifier(&self) -> Option<AddressId> {
        let speaker = self.state.identity.speaker.as_ref();
        let identifier = speaker.unwrap_or(&self.state.key.customer).as_str();
        let mut kinds = [IdentifierKind::Email, IdentifierKind::Phone].into_iter();
        let text = kinds.find_map(|it| identifier.strip_prefix(it.prefix()))?;
        Some(self.address_id(&Address::new(text)?))
    }

    /// The customer's current addresses on the channels of the scopes.
    fn addresses_in(&self, scopes: &[ConsentScope]) -> BTreeSet<AddressId> {
        let channels: Option<Vec<&Channel>> = scopes.iter().map(|it| it.channel.as_ref()).collect();
        let own = channels.map_or_else(
            || addresses_of(self),
            |channels| {
                let policies = &self.context.catalog.policies;
                let of_kind = policies.channels.keys().filter(|it| {
                    let resolved = policies.resolve(it);
                    channels.iter().any(|named| resolved.is_covered_by(named))
                });
                let covered = channels.iter().copied().chain(of_kind);
                covered
                    .filter_map(|it| normalized_address_on(self, it))
                    .collect()
            },
        );
        own.iter().map(|it| self.address_id(it)).collect()
    }

    /// Sends a change to any record, and remembers the record for an erasure.
    pub(in crate::messaging) fn change_address(
        &mut self,
        id: AddressId,
        address: Option<&Address>,
        change: AddressChange,
    ) {
        let book = &self.state.addresses.book;
        if !book.knows(&id) {
            let mut book = book.clone();
            book.former.push(id);
            self.set_book(book);
        }
        self.send_to_record(id, address, change);
    }

    /// Applies the reply or the notification of an address record.
    pub(crate) fn apply_address_status(&mut self, status: &AddressStatus) {
        let acknowledged = self.state.identity.outgoing.iter().filter(|it| {
            let is_to_record = matches!(&it.body, RelayBody::ToAddress(it) if it.id == status.id);
            is_to_record && it.number <= status.acknowledges
        });
        let numbers: Vec<_> = acknowledged.map(|it| it.number).collect();
        self.record_delivered(&numbers);
        self.apply_watched_status(status);
        let known = self.state.addresses.book.current.get(&status.id);
        let is_newer = known.is_some_and(|it| it.version < status.lookup.version);
        // The reply to a request that is still open will be newer than this status.
        if is_newer && !self.state.awaits_record(status.id) {
            let mut lookup = status.lookup.clone();
            let delegated = known.filter(|known| known.is_delegated);
            let claims = delegated.map(|known| known.own_claims.clone());
            if lookup.is_delegated {
                lookup.own_claims = claims.unwrap_or(lookup.own_claims);
            } else if claims.is_some() || status.recalls_claims {
                let claims = claims.unwrap_or_default();
                self.send_to_record(status.id, None, AddressChange::ReturnClaims { claims });
            }
            self.set_lookup(status.id, lookup);
            self.prune_devices();
            self.withdraw_ineligible();
        } else if let Some((known, claim)) = known.cloned().zip(status.lookup.claim) {
            // A claim never changes. The record of a forecast is new, so its version is lower.
            let claim = Some(claim);
            self.set_lookup(status.id, AddressLookup { claim, ..known });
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
    pub(crate) fn remove_addresses(&mut self, removal: &AddressChange) {
        let book = self.state.addresses.book.clone();
        let mut seen = BTreeSet::new();
        for id in book.records().filter(|id| seen.insert(**id)) {
            delegation::leave(self, *id, removal.clone());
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
            remaining.unwatched = book.unwatched;
            remaining.unwatched.extend(book.watched.keys());
        }
        self.set_book(remaining);
        self.messaging.addresses_may_differ = true;
    }

    pub(in crate::messaging) fn set_book(&mut self, mut book: AddressBook) {
        for (ids, n_max) in [
            (&mut book.former, FORMER_ADDRESSES_MAX),
            (&mut book.unwatched, NAMED_RECIPIENTS_MAX),
        ] {
            // A later erasure would not reach these records.
            for id in ids.drain(..ids.len().saturating_sub(n_max)) {
                self.send_to_record(id, None, AddressChange::Erase);
            }
        }
        if book != self.state.addresses.book {
            self.record(AddressFact::BookSet(book));
        }
    }

    pub(in crate::messaging) fn send_to_record(
        &mut self,
        id: AddressId,
        address: Option<&Address>,
        change: AddressChange,
    ) {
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

    /// Calls [`Self::sync_addresses`] if the profile or the devices have changed since the last call.
    pub(crate) fn sync_changed_addresses(&mut self) {
        if self.messaging.addresses_may_differ {
            self.sync_addresses();
        }
    }
}

impl CustomerState {
    /// Whether a record that may restrict the address has not answered. No message goes to the
    /// address then. A registration without an address's text can be that of another spelling.
    #[must_use]
    pub fn awaits_lookup(&self, address: AddressId) -> bool {
        self.identity.outgoing.iter().any(|it| {
            matches!(&it.body, RelayBody::ToAddress(request) if request.id == address
                || (request.change == AddressChange::Register && request.address.is_none()))
        })
    }

    /// Whether a request to this address record is unanswered.
    pub(in crate::messaging) fn awaits_record(&self, address: AddressId) -> bool {
        let mut outgoing = self.identity.outgoing.iter();
        outgoing
            .any(|it| matches!(&it.body, RelayBody::ToAddress(request) if request.id == address))
    }

    /// Whether a device on the channel may still turn out to belong to another customer.
    pub(crate) fn awaits_device_lookup(&self, channel: Option<&Channel>) -> bool {
        let mut devices = self.contact.registered_devices();
        devices.any(|(it, _)| Some(&it.channel) == channel && self.awaits_record(it.id))
    }

    /// Every suppression that applies to the customer, with its channel; `None` means all channels.
    #[must_use]
    pub fn suppressions(&self) -> Vec<(Option<Channel>, Suppression)> {
        let of_channels = self.contact.suppressed.iter();
        let of_channels = of_channels.map(|(channel, it)| (Some(channel.clone()), it.clone()));
        let of_addresses = self.addresses.book.current.values().flat_map(|lookup| {
            lookup.restrictions.suppressions.iter().map(|it| {
                let suppression = Suppression {
                    since: it.since,
                    address: lookup.address.clone(),
                    cause: it.reason.as_str().to_owned(),
                };
                (it.channel.clone(), suppression)
            })
        });
        of_channels.chain(of_addresses).collect()
    }
}
