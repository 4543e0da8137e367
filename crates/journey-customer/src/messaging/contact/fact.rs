//! The facts about consent, caps, digests and message statuses, and how they change the state.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    CapId, Channel, EffectKey, InstanceNumber, JourneyId, MessageStatus, StepId, Timestamp,
};

use super::order::{Order, Touch, append_orders};
use super::reservation::{self, Reservation};
use super::{
    ConsentAnswer, ConsentScope, Contact, CountedMessage, DeviceEntry, MessageDetails, SendRecord,
    Suppression, TrackedMessage, mark_reached,
};
use crate::kernel::stored_constants::{FINISHED_MESSAGES_MAX, SENDS_KEPT_MAX};
use crate::kernel::{Change, Count, CustomerState, FactMeta};
use crate::messaging::contact;
use crate::messaging::effect::{BatchedMessage, OutboxRow};
use crate::messaging::inbox::InboxMessage;
use crate::messaging::parallel_run::record::{self, RunRecord, RunRecordKind};

/// A change to the customer's contact state.
#[derive(Debug, Clone, PartialEq)]
pub enum ContactFact {
    /// The customer opted in or out.
    ConsentAnswered {
        /// The scope of the answer.
        scope: ConsentScope,
        /// The answer.
        answer: ConsentAnswer,
    },
    /// An identifier of a merged customer gave an answer that another identifier has superseded.
    /// The answer counts again after a split.
    AnswerKeptForSplit {
        /// The scope of the answer.
        scope: ConsentScope,
        /// The answer.
        answer: ConsentAnswer,
    },
    /// An address was suppressed.
    AddressSuppressed {
        /// The channel.
        channel: Channel,
        /// The address; `None` if unknown.
        address: Option<String>,
        /// The cause.
        cause: String,
    },
    /// A channel's suppression was lifted.
    SuppressionLifted {
        /// The channel.
        channel: Channel,
    },
    /// A message was dispatched, and caps count it from now on.
    MessageCounted {
        /// The message.
        effect: EffectKey,
        /// When the last cap stops counting the message.
        until: Timestamp,
        /// The journey.
        journey: JourneyId,
        /// The consent purpose.
        purpose: String,
        /// The channel.
        channel: Channel,
    },
    /// A message was added to a cap's digest. Its instance continues.
    MessageBatched {
        /// The cap.
        cap: CapId,
        /// When the digest is due.
        due_at: Timestamp,
        /// The reason for the hold.
        reason: String,
        /// The message.
        message: Arc<BatchedMessage>,
    },
    /// A cap's digest is due and goes to the arbiter.
    DigestDue {
        /// The cap.
        cap: CapId,
    },
    /// An instance ended early, so its digest items are withdrawn. Only before stored format 4.
    BatchedWithdrawn {
        /// The instance.
        instance: InstanceNumber,
    },
    /// Items were taken out of every digest, including digests that are already rendered.
    ItemsWithdrawn {
        /// The instance that asked for the items.
        instance: InstanceNumber,
        /// The steps that asked.
        steps: Vec<StepId>,
        /// If set, earlier items of these steps stay.
        created_since: Option<Timestamp>,
        /// The cause, for the timeline.
        reason: String,
    },
    /// A message got a new status.
    StatusChanged {
        /// The message.
        effect: EffectKey,
        /// The status until now; `None` for a new message.
        from: Option<MessageStatus>,
        /// The message with its new status.
        message: Arc<TrackedMessage>,
        /// Whether the fact records a complaint, which leaves the status unchanged.
        is_complaint: bool,
        /// The bits of the report metrics that this fact adds the message to. An open, a click and
        /// an opt-out leave the status unchanged.
        new_metrics: u32,
        /// The retention of the message history; 0 in a stored format that has none.
        keep_days: u32,
        /// The mailbox provider of an email that a new metric counts by provider. Empty otherwise,
        /// and before stored format 6.
        provider: String,
    },
    /// A message of the history became a recent one again, because an event names it.
    MessageRecalled {
        /// The message.
        effect: EffectKey,
        /// The message as the history has it.
        message: Arc<TrackedMessage>,
        /// The retention of the message history.
        keep_days: u32,
    },
    /// The published aggregates of messages were filled from the message history.
    MessagesBackfilled {
        /// Identifies the set of these aggregates.
        aggregates: u64,
    },
    /// The customer opened or clicked a message. Since stored format 6, like the facts about orders.
    MessageTouched {
        /// The message.
        effect: EffectKey,
        /// An open or a click.
        touch: Touch,
        /// When it occurred.
        at: Timestamp,
    },
    /// An order or a refund was counted.
    OrderRecorded {
        /// The id of the workspace's totals.
        totals: JourneyId,
        /// The order, without an attribution.
        order: Arc<Order>,
    },
    /// An order was added to the revenue of a message, or removed from it.
    OrderAttributed {
        /// The position among the customer's orders.
        position: u32,
        /// The order, with that message.
        order: Arc<Order>,
        /// Whether the message loses the order.
        is_removed: bool,
    },
    /// The customer became a subscriber, or stopped being one. Since stored format 6.
    SubscriberCounted {
        /// The id of the workspace's totals.
        totals: JourneyId,
        /// Whether the customer is no subscriber any more.
        is_lost: bool,
        /// The label in reports; may be empty.
        reason: String,
    },
    /// A push device was registered, removed or forgotten.
    DeviceSet {
        /// The device.
        id: journey_types::AddressId,
        /// `None` forgets a removal.
        entry: Option<DeviceEntry>,
        /// The timeline entry, if the customer gained or lost the device.
        note: Option<String>,
    },
    /// A push device has a message that is retried for other devices.
    DeviceReached {
        /// The device.
        id: journey_types::AddressId,
        /// The tag of the message.
        tag: String,
    },
    /// A message of the in-app inbox was stored, marked or deleted.
    InboxChanged {
        /// The message's effect.
        effect: EffectKey,
        /// The message from now on; `None` if it was deleted.
        message: Option<Arc<InboxMessage>>,
    },
    /// A transactional request was accepted. Follows the first status of its message.
    SendAccepted {
        /// The instance number that the request has used.
        instance: InstanceNumber,
        /// The record for the status of the message.
        record: Arc<SendRecord>,
    },
    /// A reservation was opened or got a new status.
    ReservationSet {
        /// The reservation with its new status.
        reservation: Box<Reservation>,
        /// Ended reservations whose last change is earlier are removed.
        keep_since: Timestamp,
    },
    /// The timeline entry for a reservation that the rules have denied.
    ReservationDenied {
        /// The external tool.
        sender: JourneyId,
        /// The consent purpose.
        purpose: String,
        /// The requested channels.
        channels: Vec<Channel>,
        /// The reason code.
        reason: String,
    },
    /// A parallel run decided on a message, or a row of its send log arrived.
    RunRecorded {
        /// The instance that asked for the message; `None` for a row.
        instance: Option<InstanceNumber>,
        /// The record.
        record: Box<RunRecord>,
    },
    /// The records of a finished parallel run were removed.
    RunRecordsExpired {
        /// The journey.
        journey: JourneyId,
    },
    /// The timeline entry for an opt-out that was applied in its widest sense.
    OptOutWidened {
        /// The part of the event that was not understood.
        warning: String,
    },
}

impl ContactFact {
    /// Counts a message that was added to a digest as deferred.
    fn meta_of_batched<'f>(message: &'f BatchedMessage, reason: &'f str) -> FactMeta<'f> {
        let step = &message.step;
        FactMeta::of(&message.instance, Count::MessageDeferred { step, reason })
    }

    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::ConsentAnswered { scope, .. } => FactMeta::new()
                .shown()
                .changing(Change::Consent)
                .payload(&scope.purpose),
            Self::AddressSuppressed { address, cause, .. } => {
                FactMeta::new().shown().payload(address).and_payload(cause)
            }
            Self::SuppressionLifted { .. } => FactMeta::new().shown(),
            Self::MessageCounted { purpose, .. } => FactMeta::new().payload(purpose),
            Self::MessageBatched {
                reason, message, ..
            } => Self::meta_of_batched(message, reason).payload(message),
            Self::DigestDue { .. } | Self::AnswerKeptForSplit { .. } => FactMeta::new(),
            Self::BatchedWithdrawn { instance } | Self::ItemsWithdrawn { instance, .. } => {
                FactMeta::new().shown_for(*instance)
            }
            Self::StatusChanged {
                from,
                message,
                is_complaint,
                ..
            } => {
                let count = if *is_complaint {
                    Count::Complained(message)
                } else {
                    Count::StatusChanged(*from, message)
                };
                let traces = FactMeta::new().counting(&message.journey, message.version, count);
                traces.payload(message)
            }
            Self::MessageRecalled { message, .. } => FactMeta::new().payload(message),
            Self::SubscriberCounted { totals, .. } => FactMeta::of_totals(totals),
            Self::MessageTouched { .. } => FactMeta::new(),
            Self::OrderRecorded { totals, order } => FactMeta::of_totals(totals).payload(order),
            Self::OrderAttributed {
                order, is_removed, ..
            } if *is_removed => FactMeta::new().payload(order),
            Self::OrderAttributed { order, .. } => FactMeta::new().shown().payload(order),
            Self::DeviceSet { entry, note, .. } => match note {
                Some(note) => FactMeta::new().shown().payload(entry).and_payload(note),
                None => FactMeta::new().payload(entry),
            },
            Self::DeviceReached { tag, .. } => FactMeta::new().payload(tag),
            Self::InboxChanged { message, .. } => FactMeta::new().payload(message),
            Self::SendAccepted { .. }
            | Self::RunRecordsExpired { .. }
            | Self::MessagesBackfilled { .. } => FactMeta::new(),
            Self::ReservationSet { reservation, .. } => {
                FactMeta::new().shown().payload(reservation)
            }
            Self::ReservationDenied {
                purpose, reason, ..
            } => FactMeta::new().shown().payload(purpose).and_payload(reason),
            // Other facts show skips, deferrals and rows in the timeline.
            Self::RunRecorded { instance, record } => instance
                .filter(|_| record.kind == RunRecordKind::WouldSend)
                .map_or(FactMeta::new(), |it| FactMeta::new().shown_for(it))
                .payload(record),
            Self::OptOutWidened { warning } => FactMeta::new().shown().payload(warning),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        let stamp = state.stamp;
        let contact = &mut *state.contact;
        match self {
            Self::ConsentAnswered { scope, answer } => contact.remember(scope, *answer),
            Self::AddressSuppressed {
                channel,
                address,
                cause,
            } => {
                let suppression = Suppression {
                    since: stamp,
                    address: address.clone(),
                    cause: cause.clone(),
                };
                contact.suppressed.insert(channel.clone(), suppression);
            }
            Self::SuppressionLifted { channel } => drop(contact.suppressed.remove(channel)),
            Self::MessageCounted { .. } => self.apply_to_caps(contact, stamp),
            Self::MessageBatched {
                cap,
                due_at,
                message,
                ..
            } => contact::add_to_digest(&mut contact.digests, cap, *due_at, message),
            Self::DigestDue { cap } => drop(contact.digests.remove(cap)),
            Self::BatchedWithdrawn { instance } => {
                contact::withdraw(&mut contact.digests, |it| it.instance.number == *instance);
            }
            Self::ItemsWithdrawn {
                instance,
                steps,
                created_since,
                ..
            } => withdraw_everywhere(state, *instance, steps, *created_since),
            Self::StatusChanged { .. }
            | Self::MessageRecalled { .. }
            | Self::MessagesBackfilled { .. } => self.apply_to_messages(state),
            Self::MessageTouched { .. }
            | Self::OrderRecorded { .. }
            | Self::OrderAttributed { .. } => self.apply_to_orders(contact),
            Self::SendAccepted { instance, record } => accept_send(state, *instance, record),
            Self::DeviceSet { id, entry, .. } => set(&mut contact.devices, *id, entry.clone()),
            Self::DeviceReached { id, tag } => mark_reached(&mut contact.devices, *id, tag),
            Self::InboxChanged { effect, message } => {
                set(&mut contact.inbox, *effect, message.clone());
            }
            Self::ReservationSet {
                reservation,
                keep_since,
            } => reservation::store(&mut contact.reservations, reservation, *keep_since),
            Self::RunRecorded { record, .. } => record::store(&mut contact.run_records, record),
            Self::RunRecordsExpired { journey } => record::remove(contact, journey),
            Self::OptOutWidened { .. }
            | Self::SubscriberCounted { .. }
            | Self::AnswerKeptForSplit { .. }
            | Self::ReservationDenied { .. } => {}
        }
    }

    fn apply_to_caps(&self, contact: &mut Contact, stamp: Timestamp) {
        if let Self::MessageCounted {
            effect,
            until,
            journey,
            purpose,
            channel,
        } = self
        {
            contact.counted.retain(|_, counted| counted.until > stamp);
            let counted = CountedMessage {
                at: stamp,
                until: *until,
                journey: journey.clone(),
                purpose: purpose.clone(),
                channel: channel.clone(),
            };
            contact.counted.insert(*effect, counted);
        }
    }

    fn apply_to_orders(&self, contact: &mut Contact) {
        if let Self::MessageTouched { effect, touch, at } = self
            && let Some(message) = contact.messages.get_mut(effect)
        {
            Arc::make_mut(message).add_touch(*touch, *at);
        } else if let Self::OrderRecorded { order, .. } = self {
            append_orders(&mut contact.orders, [Arc::clone(order)]);
        } else if let Self::OrderAttributed {
            position,
            order,
            is_removed,
        } = self
            && let Some(stored) = contact.orders.get_mut(*position as usize)
        {
            Arc::make_mut(stored).attribution = order.attribution.clone().filter(|_| !is_removed);
        }
    }

    fn apply_to_messages(&self, state: &mut CustomerState) {
        if let Self::StatusChanged {
            effect,
            message,
            new_metrics,
            keep_days,
            ..
        } = self
        {
            let details = (*keep_days > 0).then(|| {
                let known = state.contact.messages.get(effect);
                let known = known.map_or(MessageDetails::NONE, |known| known.details());
                let row = state.outbox.get(effect).map(Arc::as_ref);
                known.after(message, row, *new_metrics, state.stamp)
            });
            track(state, *effect, message, details.flatten());
            evict(state, *effect, *keep_days);
        } else if let Self::MessageRecalled {
            effect,
            message,
            keep_days,
        } = self
        {
            state.contact.messages.insert(*effect, Arc::clone(message));
            evict(state, *effect, *keep_days);
        } else if let Self::MessagesBackfilled { aggregates } = self
            && let Some(history) = &mut state.contact.history
        {
            Arc::make_mut(history).backfilled = *aggregates;
        }
    }
}

/// Inserts the value, or removes the key if there is none.
fn set<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: Option<V>) {
    match value {
        Some(value) => map.insert(key, value),
        None => map.remove(&key),
    };
}

/// Stops counting an unsent message toward the caps.
pub(in crate::messaging) fn uncount(state: &mut CustomerState, effect: EffectKey) {
    // Check first, because mutable access copies a shared part.
    if state.contact.counted.contains_key(&effect) {
        state.contact.counted.remove(&effect);
    }
}

/// Removes the items of these steps from waiting digests, the outbox, dead letters and the
/// fallbacks of sent digests.
fn withdraw_everywhere(
    state: &mut CustomerState,
    instance: InstanceNumber,
    steps: &[StepId],
    created_since: Option<Timestamp>,
) {
    let is_withdrawn = |it: &BatchedMessage| {
        it.instance.number == instance
            && steps.contains(&it.step)
            && it.scope.requested_at >= created_since
    };
    let has_item = |row: &OutboxRow| row.digest_items().any(|it| is_withdrawn(it));
    let remove = |row: &mut OutboxRow| {
        if let Some(digest) = row.digest_mut() {
            digest.messages.retain(|it| !is_withdrawn(it));
            digest.is_stale = true;
        }
    };
    contact::withdraw(&mut state.contact.digests, is_withdrawn);
    let rows = state.outbox.values_mut().filter(|row| has_item(row));
    rows.for_each(|row| remove(Arc::make_mut(row)));
    let letters = state
        .incidents
        .dead_letters
        .values_mut()
        .filter(|it| has_item(&it.row));
    letters.for_each(|letter| remove(&mut Arc::make_mut(letter).row));
    let messages = state.contact.messages.values_mut();
    let sent = messages.filter(|it| it.fallback.as_deref().is_some_and(has_item));
    let sent = sent.filter_map(|it| Arc::make_mut(it).fallback.as_mut());
    sent.for_each(|row| remove(Arc::make_mut(row)));
}

/// Attaches the record to its message, and forgets the oldest requests beyond the limit.
fn accept_send(state: &mut CustomerState, instance: InstanceNumber, record: &Arc<SendRecord>) {
    state.next_instance = instance.next();
    let messages = &mut state.contact.messages;
    let earlier = messages.values().filter_map(|it| {
        let first = it.send.as_ref().filter(|record| record.attempt == 0)?;
        Some((first.accepted_at, it.instance))
    });
    let mut oldest: Vec<_> = earlier.collect();
    oldest.sort_unstable();
    oldest.truncate((oldest.len() + 1).saturating_sub(SENDS_KEPT_MAX));
    for message in messages.values_mut() {
        if message.instance == instance {
            Arc::make_mut(message).send = Some(Arc::clone(record));
        } else if oldest.iter().any(|(_, it)| *it == message.instance) {
            Arc::make_mut(message).send = None;
        }
    }
}

/// Stores a status. Part of `apply`.
fn track(
    state: &mut CustomerState,
    effect: EffectKey,
    message: &Arc<TrackedMessage>,
    details: Option<Arc<MessageDetails>>,
) {
    let (outbox, letters) = (&state.outbox, &state.incidents.dead_letters);
    let is_finished = !outbox.contains_key(&effect) && !letters.contains_key(&effect);
    let contact = &mut *state.contact;
    let from = contact.messages.get(&effect).map(|it| it.status);
    let is_dropped = message.status == MessageStatus::Failed
        && matches!(from, Some(MessageStatus::Sent | MessageStatus::Delivered));
    if (message.status == MessageStatus::Bounced || is_dropped) && is_finished {
        contact.counted.remove(&effect);
    }
    contact.store_status(effect, message, outbox.get(&effect).map(Arc::as_ref));
    if let Some(stored) = contact
        .messages
        .get_mut(&effect)
        .filter(|_| details.is_some())
    {
        Arc::make_mut(stored).details = details;
    }
}

/// Moves the oldest finished messages beyond the limit to the history, except `effect`. Part of
/// `apply`.
fn evict(state: &mut CustomerState, effect: EffectKey, keep_days: u32) {
    let (now, outbox, letters) = (state.stamp, &state.outbox, &state.incidents.dead_letters);
    let is_finished = |key: &EffectKey| !outbox.contains_key(key) && !letters.contains_key(key);
    let (contact, mut evicted) = (&mut *state.contact, Vec::new());
    let (messages, inbox) = (&mut contact.messages, &contact.inbox);
    for message in messages.values_mut() {
        if message.fallback.is_some() && message.fallback_at(now).is_none() {
            Arc::make_mut(message).fallback = None;
        }
    }
    let is_kept =
        |key: &EffectKey, it: &TrackedMessage| it.is_retained(now) || inbox.contains_key(key);
    let is_exempt =
        |(key, it): &(&EffectKey, &Arc<TrackedMessage>)| is_kept(key, it) && is_finished(key);
    let n_exempt = outbox.len() + letters.len() + messages.iter().filter(is_exempt).count();
    while messages.len() > FINISHED_MESSAGES_MAX + n_exempt {
        // A report can still change a sent message, so the others are evicted first.
        let finished = messages
            .iter()
            .filter(|(key, it)| is_finished(key) && **key != effect && !is_kept(key, it));
        // Retention rules need the time of the last message that was sent.
        let sent = messages.iter().filter(|(_, it)| it.is_activity());
        let last_sent = sent.max_by_key(|(_, it)| it.since).map(|(key, _)| key);
        let finished = finished.filter(|(key, _)| Some(*key) != last_sent);
        let oldest = finished.min_by_key(|(_, it)| (it.awaits_report(now), it.since));
        let Some((&oldest, _)) = oldest else { break };
        evicted.extend(messages.remove_entry(&oldest));
    }
    if keep_days > 0 {
        for (effect, message) in evicted {
            contact.archive(effect, message, keep_days, now);
        }
        state.close_message_blocks();
    }
}
