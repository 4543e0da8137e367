//! The basic types that all layers share: typed IDs, time, values, customer events and the slot
//! hash.
//!
//! This crate never reads a clock, performs I/O or contains journey logic.
//!
//! ```text
//!   text, numbers ──► validated newtypes ──► all other layers
//! ```
//!
//! Entry points: [`CustomerKey`], [`CustomerEvent`] and [`Value`]. [`slot_of`] maps a customer to a
//! slot.

mod address_id;
mod amount;
mod backoff;
mod cancellation;
mod channel_kind;
mod currency;
mod customer_event;
mod decimal;
mod destination;
mod device;
mod directive_text;
mod draw;
mod effect_id;
pub mod email;
mod error;
mod fixed_part;
mod formatting;
mod histogram;
pub mod http_request;
mod identifiers;
mod ids;
mod json;
pub mod limits;
mod link;
mod message_status;
mod message_token;
mod nfc;
mod numbers;
mod panic_words;
mod percent;
pub mod phone;
mod producer;
mod rate;
pub mod report;
mod size;
mod slot;
mod slot_map;
pub mod sms;
pub mod stored;
mod stored_format;
mod time;
mod tracking;
mod trait_name;
mod value;
mod varint;
mod verb;
mod with_sources;

pub use address_id::{ADDRESS_ID_SIZE_BYTES, AddressId};
pub use amount::Amount;
pub use backoff::Backoff;
pub use cancellation::IsOver;
pub use channel_kind::{ChannelKind, ResolvedChannel};
pub use currency::Currency;
pub use customer_event::{CustomerEvent, DEFAULT_SOURCE, EVENT_SUMMARIES, EventRefused};
pub use decimal::Decimal;
pub use destination::{Destination, NO_ANSWER_PREFIX};
pub use device::{DEVICE_REACHED, DEVICE_REGISTERED, DEVICE_REMOVED, Device, WebPushKeys};
pub use directive_text::DirectiveText;
pub use draw::draw;
pub use effect_id::{ClusterIncarnations, EffectId, EffectKey, EffectOrigin, FormerIncarnation};
pub use error::InvalidId;
pub use fixed_part::{FixedPart, FixedParts};
pub use formatting::{
    DurationStyle, PercentStyle, duration_text, is_bidi_control, percent_text, share_text,
    terminal_line, terminal_text,
};
pub use histogram::{COUNT_BOUNDS, DURATION_BOUNDS_US, Histogram, HistogramCounts};
pub use identifiers::{
    ALIAS, ANONYMOUS_ID, ID_PROPERTIES, IDENTIFY, IdentifierKind, JOINING_EVENTS, LOGIN,
    PLACEHOLDER_ID, PREVIOUS_ID, is_placeholder,
};
pub use ids::{
    CapId, Channel, ConnectorId, ContentId, CustomerId, CustomerKey, EnrollmentId, EventId,
    EventName, IdentityId, InboundWebhookId, JourneyId, MapId, PolicyId, ProducerId, QueueId,
    SchemaId, SegmentId, SourceName, StepId, TemplateId, TouchpointMapId, WorkspaceId,
};
pub use json::{JsonFault, read_json};
pub use link::{Link, LinkKind};
pub use message_status::MessageStatus;
pub use message_token::{MessageToken, TokenLookup};
pub use nfc::{nfc, normalize_names, normalized_name};
pub use numbers::{
    AggregateId, BackupMark, BatchNumber, CatalogRevision, ConditionId, ContentVersion,
    DefinitionVersion, Generation, Incarnation, InstanceNumber, Lsn, NodeId, PartitionId, Sequence,
    SessionId,
};
pub use panic_words::panic_words;
pub use percent::{decode as percent_decode, encode as percent_encode};
pub use producer::{
    Advance, Position, Producer, Producers, RejectedRecord, SourcePartition, Taken, Watermark,
};
pub use rate::Rate;
pub use size::{parse_size, size_text};
pub use slot::{ClusterKey, Fingerprint, N_SLOTS, Slot, customer_hash, pseudonym_hash, slot_of};
pub use slot_map::{SlotMap, SlotMove, SlotRange};
pub use stored_format::StoredFormat;
pub use time::{InvalidSpan, TimeSpan, Timestamp};
pub use tracking::{BROWSER_SOURCE_PREFIX, DEFAULT_TRAITS};
pub use trait_name::{find_trait, imported_trait_name, is_plain_name, name_words, trait_key};
pub use value::{Value, json_of_map};
pub use varint::{
    VarintError, fill_length_prefix, push_varint, take_canonical_varint, take_varint, unzigzag,
    zigzag,
};
pub use verb::Verb;
pub use with_sources::with_sources;
