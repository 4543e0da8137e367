//! The facts of merges, splits and erasures, and what they do to the state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_types::{
    AggregateId, CatalogRevision, CustomerEvent, CustomerId, Fingerprint, InstanceNumber,
    JourneyId, Sequence, StepId, Timestamp,
};

use super::erasure::redaction::{ErasedIds, redact_ids};
use super::erasure::tombstone::TombstoneData;
use super::merge::holdings::Holdings;
use super::state::{Assignment, Erasure, Identity, Link, MergePeriod, Merges, MovedEffect};
use crate::journeys::Instances;
use crate::kernel::stored_constants::{MOVED_EFFECTS_MAX, SENDERS_MAX};
use crate::kernel::{Count, CustomerState, FactMeta, InstanceRef, RelayMessage, TransferCount};
use crate::profile::RecentEvent;

/// A change to a customer's identity state.
#[derive(Debug, Clone, PartialEq)]
pub enum IdentityFact {
    /// A relay message was queued for delivery.
    Sent(Arc<RelayMessage>),
    /// The resend timer for unacknowledged relay messages was set.
    ResendArmed {
        /// The resend time.
        at: Timestamp,
    },
    /// Relay messages were acknowledged.
    Delivered {
        /// The message numbers.
        numbers: Vec<Sequence>,
    },
    /// A relay message was received. The facts that it caused follow.
    Received {
        /// The hash that identifies the sender.
        sender: u64,
        /// The message number.
        number: Sequence,
    },
    /// The customer's link was made, changed or ended.
    LinkSet {
        /// The new link.
        link: Option<Link>,
    },
    /// The person's holdings were replaced.
    HoldingsSet {
        /// The new holdings.
        holdings: Arc<Holdings>,
        /// The number that the next instance gets.
        next_instance: InstanceNumber,
    },
    /// An instance moved into or out of this customer's counts.
    InstanceTransferred {
        /// The instance.
        instance: InstanceRef,
        /// Whether the instance arrived rather than left.
        incoming: bool,
        /// The current step; `None` in a holdout.
        step: Option<StepId>,
        /// Whether it is parked.
        is_parked: bool,
        /// Whether another instance already counts the customer as in the journey.
        is_secondary: bool,
        /// Whether it is a branch of a `parallel`.
        is_branch: bool,
    },
    /// Event ids were added for deduplication.
    IdsRemembered {
        /// The fingerprints of the ids.
        ids: Vec<Fingerprint>,
    },
    /// The facts that follow add to the share of this member.
    Attributed {
        /// The member; `None` for the person's own share.
        to: Option<CustomerId>,
    },
    /// The wait for an identifier's instances started or ended.
    Awaited {
        /// The identifier.
        identifier: CustomerId,
        /// The deadline; `None` ends the wait.
        until: Option<Timestamp>,
    },
    /// An event was buffered for all pending merges.
    EventMissed {
        /// The event.
        event: Arc<CustomerEvent>,
    },
    /// The list of recent events changed.
    RecentEventsChanged {
        /// The event that is appended.
        added: Option<Arc<CustomerEvent>>,
        /// The positions of the events that are removed afterwards.
        evicted: Vec<u32>,
    },
    /// The arm that was just drawn is recorded with its time, for a later merge.
    AssignmentRecorded {
        /// The journey.
        journey: JourneyId,
        /// The key of the participation in that journey.
        experiment: String,
        /// The instance that drew the arm.
        instance: InstanceNumber,
    },
    /// The customer was erased or readmitted.
    ErasureSet(Erasure),
    /// The data in the customer's earlier facts must be purged from all files.
    Forgotten,
    /// The customer's id must also be purged from all files. The fact carries the whole remaining
    /// state, because replicas write the rows of the id and of the pseudonym at different times.
    Pseudonymized(Arc<TombstoneData>),
    /// Starts a turn for a pseudonymized customer, for which a replica may have no row.
    TombstoneSet(Arc<TombstoneData>),
    /// The data received under identifiers that were split off and later erased must be purged from
    /// all files. An empty list means that this customer has notified others of an erasure.
    Redacted {
        /// Their pseudonyms.
        identifiers: Vec<CustomerId>,
        /// The identifiers that were stored in plaintext, with their pseudonyms.
        named: BTreeMap<CustomerId, CustomerId>,
    },
    /// Events that now belong to another customer were forwarded to backfill new aggregates.
    EventsForwarded {
        /// As [`Identity::handed_on`].
        down_to: BTreeMap<AggregateId, (CatalogRevision, Sequence)>,
    },
    /// An upgrade has added further events to the event summaries. Since stored format 6.
    SummariesBackfilled {
        /// As [`Identity::summarized_down_to`].
        down_to: Sequence,
    },
    /// Summarizes the surrounding facts for the timeline.
    Changed {
        /// The kind of change.
        change: IdentityChange,
        /// The other identifier, or the reason.
        detail: String,
    },
}

/// An identity change that the timeline shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IdentityChange {
    /// An identifier was merged.
    Merged,
    /// A merge was declined.
    NotMerged,
    /// An identifier is now linked to another person.
    Unlinked,
    /// An identifier was split off.
    Split,
    /// An export was imported.
    Imported,
}

impl IdentityFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::Sent(message) => FactMeta::new().payload(message),
            Self::HoldingsSet { holdings, .. } => FactMeta::new().payload(holdings),
            Self::IdsRemembered { ids } => FactMeta::new().payload(ids),
            Self::EventMissed { event } => FactMeta::new().payload(event),
            Self::RecentEventsChanged { added, .. } => FactMeta::new().payload(added),
            Self::Changed { detail, .. } => FactMeta::new().shown().payload(detail),
            &Self::InstanceTransferred {
                ref instance,
                incoming,
                ref step,
                is_parked,
                is_secondary,
                is_branch,
            } => {
                let step = step.as_ref();
                FactMeta::of(
                    instance,
                    Count::Transferred(TransferCount {
                        incoming,
                        step,
                        is_parked,
                        is_secondary,
                        is_branch,
                    }),
                )
            }
            Self::ResendArmed { .. }
            | Self::Delivered { .. }
            | Self::Received { .. }
            | Self::LinkSet { .. }
            | Self::Attributed { .. }
            | Self::Awaited { .. }
            | Self::AssignmentRecorded { .. }
            | Self::ErasureSet(_)
            | Self::Redacted { .. }
            | Self::Pseudonymized(_)
            | Self::TombstoneSet(_)
            | Self::EventsForwarded { .. }
            | Self::SummariesBackfilled { .. }
            | Self::Forgotten => FactMeta::new(),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        let stamp = state.stamp;
        let identity = &mut *state.identity;
        match self {
            Self::Sent(message) => send(identity, message),
            Self::ResendArmed { at } => identity.resend_at = Some(*at),
            Self::Delivered { numbers } => deliver(identity, numbers, stamp),
            Self::Received { sender, number } => receive(identity, *sender, *number, stamp),
            Self::LinkSet { link } => identity.link.clone_from(link),
            Self::HoldingsSet {
                holdings,
                next_instance,
            } => {
                state.next_instance = *next_instance;
                let segments = state.contact.message_segments();
                set_holdings(state, Holdings::clone(holdings));
                state.store_message_history(&segments);
            }
            Self::IdsRemembered { ids } => {
                ids.iter().for_each(|id| state.dedupe.remember(*id, stamp))
            }
            Self::Attributed { to } => identity.speaker.clone_from(to),
            Self::Awaited {
                identifier,
                until: Some(until),
            } => {
                identity
                    .merges
                    .awaited
                    .entry(identifier.clone())
                    .or_default()
                    .until = *until;
            }
            Self::Awaited {
                identifier,
                until: None,
            } => drop(identity.merges.awaited.remove(identifier)),
            Self::EventMissed { event } => {
                identity
                    .merges
                    .awaited
                    .values_mut()
                    .for_each(|it| it.events.push(Arc::clone(event)));
            }
            Self::RecentEventsChanged { added, evicted } => {
                change_recent(identity, added.as_ref(), evicted, stamp);
            }
            Self::AssignmentRecorded {
                journey,
                experiment,
                instance,
            } => record_assignment(state, journey, experiment, *instance),
            Self::ErasureSet(erasure) => identity.erasure = *erasure,
            Self::Forgotten => forget(state),
            Self::Pseudonymized(remains) => reduce_to(state, remains, true),
            Self::TombstoneSet(remains) => reduce_to(state, remains, false),
            Self::Redacted { identifiers, named } => redact_erased(state, identifiers, named),
            Self::EventsForwarded { down_to } => identity.handed_on.clone_from(down_to),
            Self::SummariesBackfilled { down_to } => identity.summarized_down_to = Some(*down_to),
            Self::InstanceTransferred { .. } | Self::Changed { .. } => {}
        }
    }
}

fn receive(identity: &mut Identity, sender: u64, number: Sequence, stamp: Timestamp) {
    let received = &mut identity.received;
    received.insert(sender, (number, stamp));
    if received.len() > SENDERS_MAX {
        let oldest = received
            .iter()
            .map(|(sender, (_, at))| (*at, *sender))
            .min();
        received.retain(|sender, (_, at)| Some((*at, *sender)) != oldest);
    }
}

fn change_recent(
    identity: &mut Identity,
    added: Option<&Arc<CustomerEvent>>,
    evicted: &[u32],
    stamp: Timestamp,
) {
    let merges = &mut identity.merges;
    let member = identity
        .speaker
        .as_ref()
        .and_then(|it| merges.holder_of(it));
    merges.recent.extend(added.map(|event| RecentEvent {
        event: Arc::clone(event),
        received_at: stamp,
        member,
        goals: Vec::new(),
    }));
    merges.evict_recent(evicted);
}

fn forget(state: &mut CustomerState) {
    let identity = &mut *state.identity;
    identity.erasure.forgets_after = None;
    identity.erasure.forgotten = Some((state.last_sequence, state.stamp));
    identity.moved_effects.clear();
    identity.hosted.clear();
    identity.disowned.clear();
    state.timeline.clear();
}

fn reduce_to(state: &mut CustomerState, remains: &TombstoneData, is_pseudonymized: bool) {
    *state = remains.tombstone(state.key.clone(), state.last_sequence, state.stamp);
    state.identity.is_pseudonymized = is_pseudonymized;
}

fn redact_erased(state: &mut CustomerState, pseudonyms: &[CustomerId], named: &ErasedIds) {
    let identity = &mut *state.identity;
    for pseudonym in pseudonyms {
        identity.disowned.entry(pseudonym.clone()).or_default().0 = state.stamp;
    }
    for (id, pseudonym) in named {
        let (_, stretch) = identity.disowned.entry(pseudonym.clone()).or_default();
        let both = stretch.iter().chain(identity.hosted.get(id));
        *stretch = both.copied().reduce(MergePeriod::with);
    }
    redact_ids(state, named);
}

fn send(identity: &mut Identity, message: &Arc<RelayMessage>) {
    identity.outgoing.push_back(Arc::clone(message));
    let Some(holdings) = message.body.holdings() else {
        return;
    };
    identity.parted_at = message.revision;
    let moved = &mut identity.moved_effects;
    moved.extend(holdings.open_effects().into_iter().filter_map(|key| {
        let emitter = holdings.merges.emitters.get(&key.origin)?.clone();
        Some(MovedEffect {
            emitter,
            sequence: key.sequence,
            to: message.to.clone(),
        })
    }));
    moved.drain(..moved.len().saturating_sub(MOVED_EFFECTS_MAX));
}

fn deliver(identity: &mut Identity, numbers: &[Sequence], stamp: Timestamp) {
    let arrived = identity
        .outgoing
        .iter()
        .filter(|it| numbers.contains(&it.number));
    let versions = arrived
        .filter_map(|it| it.body.holdings())
        .flat_map(Holdings::versions);
    let versions: BTreeSet<_> = versions
        .map(|(journey, version)| (journey.clone(), version))
        .collect();
    if !versions.is_empty() {
        identity.moved_versions = Some((stamp, versions));
    }
    identity.outgoing.retain(|it| !numbers.contains(&it.number));
    identity.resend_at = None;
}

/// Records the members that are missing from `next` in `hosted`.
fn record_hosted(state: &mut CustomerState, next: &Merges) {
    let (until, through) = (state.stamp, state.last_sequence);
    let Identity { merges, hosted, .. } = &mut *state.identity;
    for id in merges
        .members
        .keys()
        .filter(|id| !next.members.contains_key(*id))
    {
        // The identifier arrived with the last member on its path of links.
        let way = merges.link_path(id).filter_map(|id| merges.members.get(id));
        let since = way.last().map_or(until, |it| it.since);
        let stretch = MergePeriod {
            since,
            until,
            through,
        };
        let known = hosted.entry(id.clone()).or_insert(stretch);
        *known = known.with(stretch);
    }
}

pub(super) fn set_holdings(state: &mut CustomerState, holdings: Holdings) {
    record_hosted(state, &holdings.merges);
    let open = holdings.open_effects();
    let Holdings {
        profile,
        history,
        summaries,
        contact,
        journeys,
        instances,
        outbox,
        overrides,
        merges,
        care,
        learning,
        dead_letters: _,
    } = holdings;
    state.profile = profile.into();
    state.history = history.into();
    state.summaries = summaries;
    state.contact = contact.into();
    state.journeys = journeys.into();
    state.instances = instances
        .into_iter()
        .map(|it| (it.number, it))
        .collect::<Instances>()
        .into();
    state.care = care.into();
    state.learning = learning.into();
    state.outbox = outbox.into();
    state.overrides = overrides.into();
    state.identity.merges = merges;
    let mut moved = std::mem::take(&mut state.identity.moved_effects);
    moved.retain(|it| {
        state
            .effect_key(&it.emitter, it.sequence)
            .is_none_or(|key| !open.contains(&key))
    });
    state.identity.moved_effects = moved;
}

/// Records the assignment that an instance has just drawn.
fn record_assignment(
    state: &mut CustomerState,
    journey: &JourneyId,
    experiment: &str,
    instance: InstanceNumber,
) {
    let (journeys, merges) = (&state.journeys, &mut state.identity.merges);
    let mut members = merges.members.iter();
    let member = members.find(|(_, it)| {
        it.share
            .as_ref()
            .is_some_and(|it| it.instances.contains(&instance))
    });
    let member = member.map(|(id, _)| id.clone());
    merges.assignments.retain(|it| {
        !it.is_active_for(journey, experiment)
            && journeys
                .participation(&it.journey, &it.experiment)
                .is_some()
    });
    merges.assignments.push(Assignment {
        journey: journey.clone(),
        experiment: experiment.to_owned(),
        drawn_at: state.stamp,
        member,
        superseded: None,
    });
}
