//! The suppressions and opt-outs of one address.

use std::collections::BTreeMap;

use journey_types::{Channel, Timestamp};

use crate::contact::{ConsentScope, Contact};
use crate::limits::ADDRESS_OPT_OUTS_MAX;
use crate::measure::{Measure, RECORD_SIZE_BYTES};

/// The restrictions that apply to every customer who has an address.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Restrictions {
    /// At most one suppression and one opt-out by keyword for each channel, and for all channels.
    pub suppressions: Vec<AddressSuppression>,
    /// The time of the newest opt-out for each scope. A customer's later explicit yes overrides it
    /// for that customer.
    pub opt_outs: BTreeMap<ConsentScope, Timestamp>,
    /// For a push device, the time of its newest registration. A customer with an older
    /// registration loses the device.
    pub registered_at: Option<Timestamp>,
}

/// A block on all messages to an address, whatever their purpose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressSuppression {
    /// The channel; `None` means all channels.
    pub channel: Option<Channel>,
    /// The cause.
    pub reason: SuppressionReason,
    /// When the address was suppressed.
    pub since: Timestamp,
}

/// The cause of a suppression, weakest first. A weaker cause never replaces a stronger one, so that
/// removing all bounces leaves complaints in place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SuppressionReason {
    /// The address does not exist.
    Bounced,
    /// An operator added the address.
    Manual,
    /// The recipient reported a message as spam.
    Complained,
    /// The recipient sent a keyword such as STOP. It is stored beside the other causes, so that
    /// START lifts nothing else.
    OptedOut,
}

impl AddressSuppression {
    /// Whether an address can have only one of the two.
    pub(crate) fn competes_with(&self, other: &Self) -> bool {
        self.channel == other.channel && self.is_opt_out() == other.is_opt_out()
    }

    fn is_opt_out(&self) -> bool {
        self.reason == SuppressionReason::OptedOut
    }
}

impl SuppressionReason {
    /// The lower-case name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Bounced => "bounced",
            Self::Manual => "manual",
            Self::Complained => "complained",
            Self::OptedOut => "opted_out",
        }
    }

    /// The reason with that name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        let all = [
            Self::Bounced,
            Self::Manual,
            Self::Complained,
            Self::OptedOut,
        ];
        all.into_iter().find(|it| it.as_str() == name)
    }
}

impl Restrictions {
    /// Whether the address is suppressed on the channel.
    #[must_use]
    pub fn suppresses(&self, channel: &Channel) -> bool {
        let mut channels = self.suppressions.iter().map(|it| it.channel.as_ref());
        channels.any(|own| own.is_none_or(|own| own == channel))
    }

    /// Whether an opt-out of this address blocks the purpose on the channel for a customer. Another
    /// customer with the same address can have caused it.
    #[must_use]
    pub fn opts_out(&self, contact: &Contact, purpose: &str, channel: &Channel) -> bool {
        let opted_out_at = self.opted_out_at(purpose, channel);
        opted_out_at.is_some_and(|at| !contact.has_agreed_after(purpose, channel, at))
    }

    /// The time of the newest opt-out that covers the purpose on the channel.
    pub(crate) fn opted_out_at(&self, purpose: &str, channel: &Channel) -> Option<Timestamp> {
        let covering = self
            .opt_outs
            .iter()
            .filter(|(it, _)| it.covers(purpose, channel));
        covering.map(|(_, at)| *at).max()
    }

    pub(crate) fn suppress(&mut self, new: &AddressSuppression) {
        match self
            .suppressions
            .iter_mut()
            .find(|it| it.competes_with(new))
        {
            Some(known) if known.reason < new.reason => *known = new.clone(),
            Some(_) => {}
            None => self.suppressions.push(new.clone()),
        }
    }

    /// Removes the suppressions that match. `None` matches every channel, or every reason except
    /// an opt-out.
    pub(crate) fn lift(&mut self, channel: Option<&Channel>, reason: Option<SuppressionReason>) {
        self.suppressions.retain(|it| {
            channel.is_some_and(|channel| it.channel.as_ref() != Some(channel))
                || reason.map_or_else(|| it.is_opt_out(), |reason| it.reason != reason)
        });
    }

    /// At the limit, an opt-out with a new scope is stored with the widest scope.
    pub(crate) fn opt_out(&mut self, scope: &ConsentScope, at: Timestamp) {
        let mut scope = scope.clone();
        if self.opt_outs.len() >= ADDRESS_OPT_OUTS_MAX && !self.opt_outs.contains_key(&scope) {
            (scope.purpose, scope.channel) = (None, None);
        }
        let known = self.opt_outs.entry(scope).or_insert(at);
        *known = at.max(*known);
    }
}

impl Measure for Restrictions {
    fn size_bytes(&self) -> usize {
        (self.suppressions.len() + self.opt_outs.len()) * RECORD_SIZE_BYTES
    }
}
