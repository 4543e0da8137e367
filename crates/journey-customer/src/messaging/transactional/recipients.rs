//! Watches the records that the envelopes of transactional messages need, and applies reports about
//! recipients who are not the customer.

use std::collections::BTreeSet;

use journey_types::report::Metric;
use journey_types::{AddressId, CustomerEvent};

use super::envelope::Envelope;
use crate::kernel::Turn;
use crate::messaging::address::{Address, AddressChange, AddressLookup, AddressStatus};
use crate::messaging::contact::{ConsentStatement, Contact};
use crate::messaging::effect::OutboxRow;
use crate::messaging::message::effect_named_by;
use crate::messaging::receipts::is_report;
use crate::profile::IngestMode;

/// The properties by which a report names its message.
const MESSAGE_REFERENCES: [&str; 3] = ["effect_id", "message_token", "address_id"];
/// The properties by which a report names a recipient.
const RECIPIENT_PROPERTIES: [&str; 2] = ["address", "final_recipient"];

impl Turn<'_> {
    /// Watches the records that unsent messages need, and releases the others. This runs at the end
    /// of a turn, when no message is between a failure and its fallback.
    pub(crate) fn sync_watched(&mut self) {
        let state = &self.state;
        let mut unsent = state
            .unsent_rows()
            .filter_map(OutboxRow::envelope)
            .peekable();
        if state.addresses.book.watched.is_empty() && unsent.peek().is_none() {
            return;
        }
        let mut book = state.addresses.book.clone();
        let intended = self
            .queues
            .intents
            .iter()
            .filter_map(|it| it.scope.envelope.as_deref());
        let wanted: BTreeSet<AddressId> = unsent
            .chain(fallback_envelopes(&state.contact))
            .chain(intended)
            .flat_map(Envelope::records)
            .filter(|id| !book.current.contains_key(id))
            .collect();
        let transferred = self.transferred_records();
        for (id, _) in book.watched.extract_if(.., |id, _| !wanted.contains(id)) {
            if book.current.contains_key(&id) {
                continue;
            }
            if !book.former.contains(&id) {
                book.unwatched.push(id);
            }
            // A release would delete the attachments of a message that a merge or a split moves.
            if !transferred.contains(&id) {
                self.send_to_record(id, None, AddressChange::Release);
            }
        }
        for id in wanted {
            book.unwatched.retain(|it| *it != id);
            book.watched.entry(id).or_insert_with(|| {
                self.send_to_record(id, None, AddressChange::Watch);
                AddressLookup::default()
            });
        }
        self.set_book(book);
    }

    /// The records of the messages that are on their way to another customer.
    fn transferred_records(&self) -> BTreeSet<AddressId> {
        let outgoing = self.state.identity.outgoing.iter();
        let envelopes = outgoing.filter_map(|it| it.body.holdings()).flat_map(|it| {
            let unsent = it.outbox.values().filter_map(|row| row.envelope());
            unsent.chain(fallback_envelopes(&it.contact))
        });
        envelopes.flat_map(Envelope::records).collect()
    }

    /// Caches the status of a watched record. The address is another person's, so neither the cache
    /// nor the timeline names it.
    pub(in crate::messaging) fn apply_watched_status(&mut self, status: &AddressStatus) {
        let known = self.state.addresses.book.watched.get(&status.id);
        let is_newer = known.is_some_and(|it| it.version < status.lookup.version);
        if is_newer && !self.state.awaits_record(status.id) {
            let mut book = self.state.addresses.book.clone();
            let lookup = AddressLookup {
                address: None,
                ..status.lookup.clone()
            };
            book.watched.insert(status.id, lookup);
            self.set_book(book);
            self.withdraw_ineligible();
        }
    }

    /// Applies a report or an opt-out of a recipient who is not the customer, such as a copy, to
    /// that address alone. Returns false for any other event.
    ///
    /// Such an event is not stored and not deduplicated: it is not the customer's, and a provider
    /// gives the reports for all recipients of a message the same id.
    pub(crate) fn divert_to_recipient(&mut self, event: &CustomerEvent, mode: IngestMode) -> bool {
        let effect = effect_named_by(self, event);
        let message = effect.and_then(|it| self.state.contact.messages.get(&it));
        let Some((to, send)) = message.and_then(|it| Some((it.address, it.send.clone()?))) else {
            return false;
        };
        let copy = RECIPIENT_PROPERTIES.iter().find_map(|name| {
            let named = event.properties.get(*name)?;
            let id = self.address_id(&Address::new(named.as_text()?)?);
            (send.copies.contains(&id) && Some(id) != to).then_some((id, named))
        });
        if is_report(event) && (copy.is_some() || send.is_for_other) {
            let mut report = event.clone();
            if let Some((_, named)) = copy {
                let properties = &mut report.properties;
                properties.retain(|name, _| !MESSAGE_REFERENCES.contains(&name.as_str()));
                properties.insert("address".to_owned(), named.clone());
            }
            self.record_report(&report, mode);
            return true;
        }
        let copy = copy.map(|(id, _)| id);
        let opt_out = ConsentStatement::of(event, self.context.catalog).filter(|it| !it.is_granted);
        let address = copy.or(to.filter(|_| send.is_for_other));
        let Some((statement, id)) = opt_out.zip(address) else {
            return false;
        };
        let (scopes, at) = (statement.scopes, event.occurred_at.min(self.stamp));
        self.track_reaction(event, Metric::Unsubscribed);
        let opt_out = AddressChange::OptOut {
            scopes,
            at,
            unless_shared: false,
        };
        self.change_address(id, None, opt_out);
        true
    }
}

/// The envelopes of the sent messages that a bounce would send on another channel.
fn fallback_envelopes(contact: &Contact) -> impl Iterator<Item = &Envelope> {
    let messages = contact.messages.values();
    messages.filter_map(|it| it.fallback.as_ref()?.envelope())
}
