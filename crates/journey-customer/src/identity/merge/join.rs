//! Decides which of two identifiers survives a merge. A join moves only to stronger identifiers, so
//! it terminates despite concurrent merges.

use std::sync::Arc;

use journey_types::limits::CUSTOMER_STATE_SIZE_BYTES_MAX;
use journey_types::{
    AddressId, CustomerEvent, CustomerId, IdentifierKind, JOINING_EVENTS, LOGIN, PLACEHOLDER_ID,
    Sequence, Timestamp, Value,
};

use super::by_address;
use super::holdings::Holdings;
use crate::identity::fact::{IdentityChange, IdentityFact};
use crate::identity::state::Link;
use crate::kernel::limits::{MEMBERS_MAX, MERGE_AWAITED_FOR, MISSED_EVENTS_SIZE_BYTES_MAX};
use crate::kernel::{Join, Measure, Rejection, RelayBody, Transfer, Turn};
use crate::messaging::Address;

const ERASED: &str = "the other identifier was erased";
const PLACEHOLDER: &str = "one of the identifiers is a placeholder for a missing id";

/// The reason for a join.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum JoinCause {
    /// An event of a verified source names both identifiers.
    Event,
    /// The API requested the merge.
    Request,
    /// Both identifiers have this address.
    Address(AddressId),
}

impl JoinCause {
    const fn of(join: &Join) -> Self {
        match join.address {
            Some(address) => Self::Address(address),
            None if join.is_asked => Self::Request,
            None => Self::Event,
        }
    }

    const fn address(self) -> Option<AddressId> {
        match self {
            Self::Address(address) => Some(address),
            Self::Event | Self::Request => None,
        }
    }
}

impl Turn<'_> {
    /// Joins an e-mail address or a phone number in another spelling to its normalized identifier.
    /// Returns whether the request was forwarded there. A customer with traits or instances handles
    /// the request itself, because the normalized identifier may have neither.
    ///
    /// # Errors
    /// The relay queue is full.
    pub(crate) fn join_normalized(
        &mut self,
        request: impl FnOnce(&CustomerId) -> RelayBody,
    ) -> Result<bool, Rejection> {
        let normalized = self
            .context
            .catalog
            .identity
            .normalized(&self.state.key.customer);
        let Some(normalized) = normalized.filter(|it| !self.is_known_as(it)) else {
            return Ok(false);
        };
        self.ensure_capacity()?;
        let is_forwarded = self.state.profile.traits.is_empty() && self.state.instances.is_empty();
        if is_forwarded {
            self.send(&normalized, request(&normalized));
        }
        let join = Join {
            named: normalized.clone(),
            with: self.state.key.customer.clone(),
            login_at: None,
            is_asked: false,
            size_bytes: self.state.bounded_size_bytes() as u64,
            old_age: self.journeys.arrival.age_to_store(self.context),
            address: None,
        };
        self.send(&normalized, RelayBody::Join(join));
        Ok(is_forwarded)
    }

    /// Joins the identifiers in an event from a verified source to the identifier it was sent for.
    ///
    /// # Errors
    /// The relay queue is full.
    pub(crate) fn join_named(&mut self, event: &CustomerEvent) -> Result<(), Rejection> {
        let rules = &self.context.catalog.identity;
        if rules.is_empty() {
            return Ok(());
        }
        let own = &event.customer.customer;
        if JOINING_EVENTS.contains(&event.name.as_str())
            && let Some(id) = event
                .properties
                .get(PLACEHOLDER_ID)
                .and_then(Value::as_text)
        {
            self.record_placeholder(id);
        }
        for other in rules.named_by(event) {
            if let Some(id) = [own, &other].into_iter().find(|it| it.is_placeholder()) {
                self.record_placeholder(id.as_str());
                continue;
            }
            if !rules.verified.contains(&event.source) {
                // Candidates from `identify` and `alias` are recorded even without an identity
                // document.
                if event.name.as_str() == LOGIN {
                    self.trait_handler().record_candidate(other.as_str());
                }
                continue;
            }
            self.ensure_capacity()?;
            let login_at = Some(event.occurred_at.min(self.stamp));
            if other.is_weaker_than(own) {
                self.request_merge(&other, own, login_at, JoinCause::Event);
            } else {
                let join = Join {
                    named: own.clone(),
                    with: other,
                    login_at,
                    is_asked: false,
                    size_bytes: 0,
                    old_age: self.journeys.arrival.age_to_store(self.context),
                    address: None,
                };
                self.send(own, RelayBody::Join(join));
            }
        }
        Ok(())
    }

    fn record_placeholder(&mut self, id: &str) {
        let reason = format!("`{id}` is a placeholder for a missing id; check the producer");
        self.record_change(IdentityChange::NotMerged, &reason);
    }

    pub(super) fn request_merge(
        &mut self,
        named: &CustomerId,
        with: &CustomerId,
        login_at: Option<Timestamp>,
        cause: JoinCause,
    ) {
        let members = &self.state.identity.merges.members;
        if members.len() >= MEMBERS_MAX && !members.contains_key(named) {
            let reason = format!(
                "a person has at most {MEMBERS_MAX} identifiers; is one id shared by many people?"
            );
            return self.record_declined(named, &reason);
        }
        if !self.is_known_as(named) {
            let until = Some(self.stamp.plus(MERGE_AWAITED_FOR));
            self.record(IdentityFact::Awaited {
                identifier: named.clone(),
                until,
            });
        }
        let size_bytes = self.state.bounded_size_bytes() as u64;
        let join = Join {
            named: named.clone(),
            with: with.clone(),
            login_at,
            is_asked: cause == JoinCause::Request,
            size_bytes,
            old_age: self.journeys.arrival.age_to_store(self.context),
            address: cause.address(),
        };
        self.send(named, RelayBody::Join(join));
    }

    pub(super) fn is_known_as(&self, identifier: &CustomerId) -> bool {
        let member = self.state.identity.merges.members.get(identifier);
        *identifier == self.state.key.customer || member.is_some_and(|it| !it.is_former)
    }

    pub(crate) fn join(&mut self, join: &Join) {
        let own = self.state.key.customer.clone();
        let changes_hands = own.kind().changes_hands() && !join.with.kind().changes_hands();
        let login_at = join.login_at.filter(|_| changes_hands);
        let erasure = self.state.identity.erasure;
        // A shared device serves the next person.
        if erasure.is_tombstone && (login_at <= erasure.erased_at || self.readmit().is_err()) {
            return self.decline(join, ERASED);
        }
        match (self.state.identity.link.clone(), login_at) {
            (Some(link), _) if link.is_leaving => {
                self.decline(join, "the other identifier is being split")
            }
            (Some(link), Some(login_at)) => self.relink_on_login(link, join, login_at),
            (Some(link), None) if link.to == join.with => {}
            (Some(link), None) => self.send(
                &link.to,
                RelayBody::Join(Join {
                    login_at: None,
                    ..join.clone()
                }),
            ),
            (None, _) if self.is_known_as(&join.with) => {}
            (None, _) => self.merge_people(&own, join),
        }
    }

    fn merge_people(&mut self, own: &CustomerId, join: &Join) {
        let are_customers = [own, &join.with]
            .iter()
            .all(|id| id.kind() == IdentifierKind::Customer);
        // While a split is possible, much of a person's data is duplicated in shares.
        let size_bytes = 2 * (self.state.bounded_size_bytes() as u64 + join.size_bytes);
        if let Err(reason) = by_address::check_join(self, join) {
            self.decline(join, reason);
        } else if are_customers && !join.is_asked {
            self.decline(join, "the other identifier belongs to another customer id");
        } else if !join.is_asked && (own.is_placeholder() || join.with.is_placeholder()) {
            // The join has followed a link to a placeholder.
            self.decline(join, PLACEHOLDER);
        } else if join.with.is_weaker_than(own) {
            self.request_merge(&join.with, own, None, JoinCause::of(join));
        } else if size_bytes > CUSTOMER_STATE_SIZE_BYTES_MAX as u64 {
            self.decline(
                join,
                "the merged data would exceed half of the 1 MiB limit per customer",
            );
        } else {
            let is_blank = join.address.is_some() && by_address::is_blank(&self.state);
            let mut transfer = self.take_holdings();
            if is_blank {
                // The person has never been in the segments of an empty profile.
                transfer.met.clear();
            }
            self.link_to(join, Some(transfer));
        }
    }

    /// Links the identifier to the customer who logged in last. Already merged data does not move.
    fn relink_on_login(&mut self, link: Link, join: &Join, login_at: Timestamp) {
        if link.to == join.with {
            let login_at = login_at.max(link.login_at);
            self.record(IdentityFact::LinkSet {
                link: Some(Link { login_at, ..link }),
            });
        } else if login_at < link.login_at {
            self.decline(join, "another customer has since logged in there");
        } else {
            let member = self.state.key.customer.clone();
            self.send(
                &link.to,
                RelayBody::Unlink {
                    member,
                    link: link.number,
                },
            );
            self.link_to(join, None);
        }
    }

    fn link_to(&mut self, join: &Join, transfer: Option<Box<Transfer>>) {
        let link = self.state.last_sequence.next();
        // Two spellings of one address need no proof.
        let spellings = [&self.state.key.customer, &join.with].map(Address::of_identifier);
        let address = join.address.filter(|_| spellings[0] != spellings[1]);
        self.record(IdentityFact::LinkSet {
            link: Some(Link {
                to: join.with.clone(),
                number: link,
                since: self.stamp,
                login_at: join.login_at.unwrap_or(self.stamp),
                is_leaving: false,
                is_by_address: join.address.is_some(),
            }),
        });
        let (member, via) = (self.state.key.customer.clone(), join.with.clone());
        self.send(
            &join.with,
            RelayBody::Merge {
                member,
                via,
                link,
                transfer,
                old_age: self.journeys.arrival.age_to_store(self.context),
                address,
            },
        );
    }

    fn decline(&mut self, join: &Join, reason: &str) {
        let (named, reason) = (join.named.clone(), reason.to_owned());
        self.send(&join.with, RelayBody::Declined { named, reason });
    }

    pub(crate) fn record_declined(&mut self, named: &CustomerId, reason: &str) {
        if let Some(to) = self.state.merged_into().cloned() {
            let (named, reason) = (named.clone(), reason.to_owned());
            self.send(&to, RelayBody::Declined { named, reason });
        } else if self.state.is_person() {
            self.record(IdentityFact::Awaited {
                identifier: named.clone(),
                until: None,
            });
            self.record_change(IdentityChange::NotMerged, reason);
            by_address::resubmit_waiting(self);
            // Sharing a device does not make two customers the same person.
            if !named.kind().changes_hands() && reason != ERASED {
                self.trait_handler().record_candidate(named.as_str());
            }
        }
    }

    pub(crate) fn unlink(&mut self, member: &CustomerId, link: Sequence) {
        let mut holdings = Holdings::of(&self.state);
        let merges = &mut holdings.merges;
        if merges.members.get(member).is_none_or(|it| it.link != link) {
            return;
        }
        for id in merges.member_subtree(member) {
            merges
                .members
                .entry(id)
                .and_modify(|it| it.is_former = true);
        }
        merges.expire(self.stamp);
        self.set_holdings(holdings, self.state.next_instance);
        self.record_change(IdentityChange::Unlinked, member.as_str());
    }

    /// Removes expired shares and missed events.
    pub(crate) fn expire_merges(&mut self) {
        if self.state.identity.merges.has_expired(self.stamp) {
            let mut holdings = Holdings::of(&self.state);
            holdings.merges.expire(self.stamp);
            self.set_holdings(holdings, self.state.next_instance);
        }
    }

    /// Buffers an event for instances in transit, so that an order right after a login ends the
    /// cart journey.
    pub(super) fn buffer_in_transit(&mut self, event: &Arc<CustomerEvent>) {
        let awaited = &self.state.identity.merges.awaited;
        if awaited.is_empty() {
            return;
        }
        let is_heard = self.context.catalog.listened_events.contains(&event.name);
        let size_bytes: usize = awaited
            .values()
            .map(|it| it.events.size_bytes() + event.size_bytes())
            .sum();
        if is_heard && size_bytes <= MISSED_EVENTS_SIZE_BYTES_MAX {
            self.record(IdentityFact::EventMissed {
                event: Arc::clone(event),
            });
        }
    }

    pub(super) fn record_change(&mut self, change: IdentityChange, detail: &str) {
        self.record(IdentityFact::Changed {
            change,
            detail: detail.to_owned(),
        });
    }
}
