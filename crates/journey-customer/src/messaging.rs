//! Messages and other effects: consent, addresses, the arbiter, delivery and receipts.
//!
//! Other areas may call these functions of a turn: `apply_address_status`, `attribute_after_merge`, `call`, `cancel_work`,
//! `catch_up_global_holdout`, `dissolve_digests`, `emit_scoring_call`, `exit_completed`,
//! `include_stored`, `is_identity_pending`, `joining_address`, `joining_address_id`,
//! `match_receipt`, `reconsider_deferred`, `reconsider_excluded`, `recount_global_holdout`,
//! `remove_addresses`, `request_message`, `resume_wait`, `select_ended_senders`, `sync_addresses`,
//! `task`, `track`, `withdraw_all`, `withdraw_deleted`, `withdraw_ineligible`, `withdraw_launched`,
//! `withdraw_since`.

mod address;
mod arbiter;
mod contact;
mod effect;
pub mod engagement;
mod global_holdout;
mod inbound;
pub mod inbox;
mod incident;
mod intent;
pub(crate) mod message;
pub(crate) mod orders;
pub mod parallel_run;
mod receipts;
mod scratch;
mod subscriber;
mod suspension;
mod transactional;

pub use self::address::fact::AddressFact;
pub use self::address::{
    Address, AddressBook, AddressChange, AddressLookup, AddressRecord, AddressRequest,
    AddressStatus, AddressSuppression, Addresses, FileChunk, Holder, Restrictions, SendClaim,
    SuppressionReason,
};
pub use self::arbiter::{CapUse, Reach, cap_uses, impersonal_reason, message_address};
pub use self::contact::call::{
    ContactAction, ContactCall, ContactReply, Denial, DenialReason, PlannedContact,
};
pub use self::contact::consent_status::{ConsentReader, ConsentSource, ConsentStatus};
pub use self::contact::device_event::DeviceReader;
pub use self::contact::fact::ContactFact;
pub use self::contact::history::{MessageBlock, MessageHistory, Messages};
pub use self::contact::order::{Attribution, Order, Touch};
pub use self::contact::reservation::{
    EXTERNAL_SENDER_PREFIX, Reservation, ReservationId, ReservationStatus,
};
pub use self::contact::{
    ALL_JOURNEYS, ConsentAnswer, ConsentScope, ConsentStatement, ConsentWarning, Contact,
    CountedMessage, DeviceEntry, Digest, LogEntry, MessageDetails, SendRecord, Suppression,
    TrackedMessage,
};
pub use self::effect::fact::{EffectFact, MessageGranted, WorkEmitted};
pub use self::effect::link_wait::UnsubscribeSource;
pub use self::effect::retry::{DeliverySettings, RetryBudget};
pub use self::effect::{
    Assignee, Attempt, BatchedMessage, DigestItems, EffectBody, EffectStatus, FallbackScope,
    MessageBody, MessageRef, Outbox, OutboxRow, Outcome, Recipient, Rendering, WorkBody, WorkKind,
};
pub use self::incident::fact::IncidentFact;
pub use self::incident::{
    Closing, DeadLetter, IncidentRef, Incidents, Parking, QuarantinedCommand,
};
pub use self::message::proofread::{ExpectedSend, ProofreadCopy, Review, ReviewOutcome};
pub use self::receipts::feedback::{Cohorts, Feedback};
pub use self::receipts::stored::{is_lift, is_suppression_cause};
pub use self::transactional::SendRequest;
pub use self::transactional::envelope::{AttachmentInfo, Envelope, NamedRecipient};

// For the kernel and the areas above this one.
pub(crate) use self::address::{owner, proof, record};
pub(crate) use self::arbiter::{broadcast_reach, claimed_address};
#[cfg(test)]
pub(crate) use self::contact::DEVICES_MAX;
pub(crate) use self::contact::history::recall;
pub(crate) use self::contact::order::append_orders;
pub(crate) use self::contact::reservation::sender_name;
pub(crate) use self::contact::{CONSENT_EVENTS, external, reservation};
pub(crate) use self::effect::apply::extend_deadlines;
pub(crate) use self::effect::link_wait::LINK_RECHECKED;
pub(crate) use self::effect::{ADDRESS_TRAITS, assign, claim, settle, work};
pub(crate) use self::incident::{dead_letters, discard};
pub(crate) use self::intent::{Intent, purpose_of_grant};
pub(crate) use self::parallel_run::record as run_record;
pub(crate) use self::receipts::stored::apply_stored_reports;
pub(crate) use self::receipts::{feedback, outbox};
pub(crate) use self::scratch::MessagingScratch;
pub(crate) use self::subscriber::count_subscriber;
pub(crate) use self::transactional::send;
