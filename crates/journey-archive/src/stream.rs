//! The records of the outbound stream, and how they derive from facts.
//!
//! A record is stored like an event that is named after its type, so that pages, erasure and gap
//! filling work the same for both kinds of archive.

use std::collections::BTreeMap;
use std::str::FromStr;

use journey_codec::{Batch, Record, Turn, encode_event};
use journey_customer::identity::IdentityFact;
use journey_customer::journeys::{
    Ending, EntrySource, InstanceEntered, InstanceFact, OverrideFact,
};
use journey_customer::kernel::{FactBody, InstanceRef};
use journey_customer::messaging::{ContactFact, TrackedMessage};
use journey_types::{
    Amount, CustomerEvent, CustomerId, CustomerKey, EventId, EventName, Lsn, Sequence, SourceName,
    Timestamp, Value,
};

use crate::error::ArchiveError;
use crate::page::{Page, StoredEvent, undecodable};

/// The type of a [`StreamRecord`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordType {
    /// A customer entered a journey.
    JourneyEntered,
    /// A journey instance ended.
    JourneyExited,
    /// The revert of a bulk operation undid an exit.
    JourneyExitReverted,
    /// A journey instance reached a goal.
    GoalReached,
    /// A customer granted or refused consent.
    ConsentChanged,
    /// A message got a new status.
    MessageStatusChanged,
}

impl RecordType {
    const ALL: [Self; 6] = [
        Self::JourneyEntered,
        Self::JourneyExited,
        Self::JourneyExitReverted,
        Self::GoalReached,
        Self::ConsentChanged,
        Self::MessageStatusChanged,
    ];

    /// The name that is stored and that consumers see.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::JourneyEntered => "journey_entered",
            Self::JourneyExited => "journey_exited",
            Self::JourneyExitReverted => "journey_exit_reverted",
            Self::GoalReached => "goal_reached",
            Self::ConsentChanged => "consent_changed",
            Self::MessageStatusChanged => "message_status_changed",
        }
    }
}

impl FromStr for RecordType {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|it| it.name() == name);
        found.ok_or_else(|| {
            let names = Self::ALL.map(Self::name).join(", ");
            format!("`{name}` is not a record type; use one of {names}")
        })
    }
}

/// One record of the outbound stream.
#[derive(Debug, Clone, PartialEq)]
pub struct StreamRecord {
    /// The journal entry that contains the record's fact.
    pub index: Lsn,
    /// The position of the fact in that entry. It does not depend on which facts become records.
    pub ordinal: u32,
    /// The name of a [`RecordType`], which may come from a later release.
    pub type_name: EventName,
    /// The customer.
    pub customer: CustomerKey,
    /// The sequence number of the fact.
    pub sequence: Sequence,
    /// The timestamp of the fact.
    pub recorded_at: Timestamp,
    /// The fields of the type.
    pub data: BTreeMap<String, Value>,
    /// The merged identifier that the causing event was sent for.
    pub sent_for: Option<CustomerId>,
    /// Whether a journey caused the record. If a merge is undone, it concerns both customers.
    pub is_of_journey: bool,
}

impl Page {
    /// The records of a page of the outbound stream, in journal order.
    ///
    /// # Errors
    /// When a record cannot be decoded.
    pub fn stream_records(&self) -> Result<Vec<StreamRecord>, ArchiveError> {
        let records = self.events()?.into_iter().map(|stored| {
            Ok(StreamRecord {
                index: stored.index,
                ordinal: stored.event.id.as_str().parse().map_err(undecodable)?,
                type_name: stored.event.name,
                customer: stored.event.customer,
                sequence: stored.sequence,
                recorded_at: stored.received_at,
                data: stored.event.properties,
                sent_for: stored.sent_for,
                is_of_journey: stored.is_raised,
            })
        });
        records.collect()
    }

    /// Appends the records of the entry at which the page ends.
    pub(crate) fn push_stream_records(&mut self, batch: &Batch) {
        let mut n_facts = 0;
        for record in &batch.records {
            if let Record::Turn(turn) = record {
                if !erases(turn) {
                    self.push_turn(turn, n_facts);
                }
                n_facts += turn.events.len();
            }
        }
    }

    fn push_turn(&mut self, turn: &Turn, first_ordinal: usize) {
        let mut speaker = None;
        for (ordinal, fact) in (first_ordinal..).zip(&turn.events) {
            if let FactBody::Identity(IdentityFact::Attributed { to }) = &fact.body {
                speaker = to.as_ref();
            }
            let Some((record_type, data)) = record_of(&fact.body) else {
                continue;
            };
            let event = CustomerEvent {
                customer: turn.customer.clone(),
                source: SourceName::new("stream").expect("the name is valid"),
                id: EventId::new(ordinal.to_string()).expect("a number is a valid ID"),
                name: EventName::new(record_type.name()).expect("the name is valid"),
                occurred_at: fact.stamp,
                channel: None,
                device: None,
                properties: data.0,
            };
            self.write(&StoredEvent {
                lsn: self.to.lsn.get(),
                received_at_ms: fact.stamp.unix_ms(),
                sequence: fact.sequence.get(),
                is_history: false,
                is_raised: record_type != RecordType::ConsentChanged,
                event: encode_event(&event).into(),
                sent_for: speaker.map(ToString::to_string),
            });
        }
    }
}

/// An erasure ends the customer's journeys. Records of those exits would name the erased customer.
fn erases(turn: &Turn) -> bool {
    turn.events.iter().any(|fact| {
        matches!(&fact.body, FactBody::Identity(IdentityFact::ErasureSet(it)) if it.is_tombstone)
    })
}

/// The fields of a record.
#[derive(Default)]
struct Data(BTreeMap<String, Value>);

impl Data {
    fn of(instance: &InstanceRef) -> Self {
        Self::default()
            .text("journey", &instance.journey)
            .number("version", instance.version.get().into())
            .number("instance", instance.number.get())
    }

    fn with(mut self, name: &str, value: Value) -> Self {
        self.0.insert(name.to_owned(), value);
        self
    }

    fn text(self, name: &str, text: impl ToString) -> Self {
        self.with(name, Value::Text(text.to_string()))
    }

    fn optional(self, name: &str, text: Option<impl ToString>) -> Self {
        text.into_iter().fold(self, |data, it| data.text(name, it))
    }

    fn number(self, name: &str, number: u64) -> Self {
        self.with(name, Value::Int(number.cast_signed()))
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "most facts are no records")]
fn record_of(fact: &FactBody) -> Option<(RecordType, Data)> {
    Some(match fact {
        FactBody::Instance(InstanceFact::Entered(it)) => (RecordType::JourneyEntered, entry(it)),
        FactBody::Instance(InstanceFact::Ended {
            instance, ending, ..
        }) => (RecordType::JourneyExited, exit(instance, ending, false)),
        FactBody::Instance(InstanceFact::HoldoutEnded {
            instance, ending, ..
        }) => (RecordType::JourneyExited, exit(instance, ending, true)),
        FactBody::Overrides(OverrideFact::ExitUndone { instance, .. }) => {
            (RecordType::JourneyExitReverted, Data::of(instance))
        }
        FactBody::Instance(InstanceFact::GoalReached {
            instance,
            goal,
            conversion,
            ..
        }) if !conversion.is_some_and(|conversion| conversion.is_duplicate) => {
            let value = conversion.map(|it| Amount::from_micros(it.value_micros.into()));
            let data = Data::of(instance)
                .text("goal", goal)
                .optional("value", value)
                .optional("currency", conversion.and_then(|it| it.currency))
                .optional("occurred_at", conversion.map(|it| it.occurred_at));
            (RecordType::GoalReached, data)
        }
        FactBody::Contact(ContactFact::ConsentAnswered { scope, answer }) => {
            let data = Data::default()
                .with("granted", Value::Bool(answer.is_granted))
                .with("implicit", Value::Bool(scope.is_implicit))
                .optional("purpose", scope.purpose.as_ref())
                .optional("channel", scope.channel.as_ref())
                .text("occurred_at", answer.answered_at);
            (RecordType::ConsentChanged, data)
        }
        FactBody::Contact(ContactFact::StatusChanged {
            effect,
            from,
            message,
            ..
        }) if *from != Some(message.status) => {
            let data = status(message)
                .text("message", effect)
                .optional("previous_status", *from);
            (RecordType::MessageStatusChanged, data)
        }
        _ => return None,
    })
}

fn entry(entered: &InstanceEntered) -> Data {
    let data = Data::of(&InstanceRef {
        number: entered.instance,
        journey: entered.journey.clone(),
        version: entered.version,
    });
    let data = data
        .optional("key", entered.key.as_ref())
        .with("holdout", Value::Bool(entered.held_out_until.is_some()));
    match &entered.entry {
        EntrySource::Event(event) => data
            .text("trigger", "event")
            .text("event", &event.name)
            .text("event_id", &event.id),
        EntrySource::Enrolled(_) => data.text("trigger", "enroll"),
        EntrySource::Qualified => data.text("trigger", "qualify"),
        EntrySource::Scheduled(_) => data.text("trigger", "schedule"),
        EntrySource::AfterJourney(_) => data.text("trigger", "after_journey"),
    }
}

fn exit(instance: &InstanceRef, ending: &Ending, is_holdout: bool) -> Data {
    let data = Data::of(instance).with("holdout", Value::Bool(is_holdout));
    match ending {
        Ending::Completed => data.text("outcome", "completed"),
        Ending::Goal(goal) => data.text("outcome", "goal").text("goal", goal),
        Ending::Exited(reason) => data.text("outcome", "exited").text("reason", reason),
    }
}

fn status(message: &TrackedMessage) -> Data {
    let data = Data::of(&InstanceRef {
        number: message.instance,
        journey: message.journey.clone(),
        version: message.version,
    });
    data.text("status", message.status)
        .text("content", &message.content)
        .optional("channel", message.channel.as_ref())
        .optional("reason", Some(&message.reason).filter(|it| !it.is_empty()))
}
