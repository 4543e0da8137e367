//! The calls by which an external tool asks to contact a customer, and their replies.

use journey_types::{CapId, Channel, CustomerId, JourneyId, TimeSpan, Timestamp};

use super::reservation::{Reservation, ReservationId};

/// One call of the contact API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContactCall {
    /// The identifier that the caller named. Merges may have led from it to this customer.
    pub identifier: CustomerId,
    /// Whether an earlier attempt was answered with [`ContactReply::AwaitsLookup`].
    pub has_started_lookup: bool,
    /// The operation.
    pub action: ContactAction,
}

/// An operation of the contact API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ContactAction {
    /// Applies the rules and reserves nothing.
    Check(PlannedContact),
    /// Applies the rules and reserves a place.
    Reserve {
        /// The contact.
        contact: PlannedContact,
        /// The id, which is the same for every retry.
        id: ReservationId,
        /// How long the place is held.
        ttl: TimeSpan,
    },
    /// Reports that the contact was made.
    Confirm(ReservationId),
    /// Reports that the contact was not made.
    Release(ReservationId),
}

/// A contact that an external tool wants to make.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedContact {
    /// The tool, with [`super::reservation::EXTERNAL_SENDER_PREFIX`].
    pub sender: JourneyId,
    /// The consent purpose.
    pub purpose: String,
    /// The channels, in order of preference.
    pub channels: Vec<Channel>,
}

/// The reply to a [`ContactCall`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ContactReply {
    /// The result of a check or of a request for a reservation.
    Decided {
        /// The channel to use, or the reason against the contact.
        decision: Result<Channel, Denial>,
        /// The open or confirmed reservation with the requested id.
        reservation: Option<Reservation>,
    },
    /// The reservation after a confirmation or a release; `None` if it is unknown.
    Ended(Option<Reservation>),
    /// The call belongs to this customer.
    MergedInto(CustomerId),
    /// The address may be suppressed, and its record has not answered yet.
    AwaitsLookup,
    /// A merge or a split is moving the customer's data.
    AwaitsIdentity,
}

/// Why a contact is not allowed now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Denial {
    /// The first rule that denies the contact.
    pub reason: DenialReason,
    /// When to ask again; `None` if waiting does not help.
    pub retry_at: Option<Timestamp>,
}

/// The rule that denies a contact.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DenialReason {
    /// Nothing is known of the customer, including consent and addresses.
    UnknownCustomer,
    /// The customer was erased.
    Erased,
    /// The cluster is held after a restore.
    RestoreHold,
    /// The customer has not granted the purpose.
    NoConsent,
    /// The customer lacks an address that a policy requires.
    NoAddress,
    /// The address is suppressed.
    Suppressed,
    /// The customer has paused messages.
    Paused,
    /// The customer is in the global holdout.
    GlobalHoldout,
    /// The customer has an unresolved struggle.
    Struggle,
    /// The cap is full.
    CapReached(CapId),
    /// Quiet hours are in effect.
    QuietHours,
    /// The customer has the maximum number of open reservations or counted messages.
    TooManyContacts,
    /// The reservation with this id is confirmed.
    AlreadyConfirmed,
}

impl From<DenialReason> for Denial {
    fn from(reason: DenialReason) -> Self {
        let retry_at = None;
        Self { reason, retry_at }
    }
}

impl DenialReason {
    /// The stored reason code, which [`crate::kernel::describe_reason`] describes.
    #[must_use]
    pub fn code(&self) -> String {
        let code = match self {
            Self::CapReached(cap) => return format!("cap_reached: {cap}"),
            Self::UnknownCustomer => "unknown_customer",
            Self::Erased => "customer_erased",
            Self::RestoreHold => "restore_hold",
            Self::NoConsent => "no_consent",
            Self::NoAddress => "no_address",
            Self::Suppressed => "address_suppressed",
            Self::Paused => "customer_paused",
            Self::GlobalHoldout => "global_holdout",
            Self::Struggle => "struggle",
            Self::QuietHours => "quiet_hours",
            Self::TooManyContacts => "too_many_contacts",
            Self::AlreadyConfirmed => "already_confirmed",
        };
        code.to_owned()
    }
}
