//! Policies: rules for all journeys of a workspace, such as consent, frequency caps, quiet hours
//! and precedence between journeys.
//!
//! There can be several documents. Each purpose, channel, cap and exclusive group is declared in
//! only one of them.

mod attribution;
mod canonical;
mod caps;
mod emails;
mod global_holdout;
pub(crate) mod hours;
mod inbox;
mod kinds;
mod message_log;
pub(crate) mod names;
pub(crate) mod purposes;
pub(crate) mod read;
mod retention;
pub(crate) mod risks;
mod safe_defaults;
mod safety_brake;
mod tracking;
mod warm_up;

use std::collections::{BTreeMap, BTreeSet};

use journey_expression::{CalendarPeriod, DailyTime, Expression, ZoneChoice};
use journey_types::{
    CapId, Channel, ChannelKind, ContentId, Currency, CustomerId, JourneyId, PolicyId, Rate,
    TimeSpan,
};

use crate::document::care::CareRules;
use crate::document::learning::LearningRules;
use crate::document::localized_text::LocalizedText;
pub use crate::document::purpose::SERVICE_PURPOSE;
use crate::document::purpose::{MARKETING_PURPOSE, TRACKING_PURPOSE, has_marketing};
use crate::plan::MessageStep;

pub use attribution::AttributionPolicy;
pub(crate) use canonical::{canonical, of_hours};
pub use inbox::InboxRule;
pub use message_log::MessageLogPolicy;
pub use risks::PublishRisk;
pub use safety_brake::{BrakeSignal, BrakeTrip, SafetyBrake};
pub use tracking::TrackingPolicy;
pub use warm_up::WarmUp;

/// One `policy` document.
#[derive(Debug, Clone)]
pub struct PolicyDocument {
    /// Its id.
    pub id: PolicyId,
    /// The document's rules.
    pub rules: Policies,
}

/// The rules of all policies together.
#[derive(Debug, Clone, Default)]
pub struct Policies {
    /// The consent purposes.
    pub purposes: BTreeMap<String, PurposeRule>,
    /// The purpose of journeys that send messages and name no purpose.
    pub default_purpose: Option<String>,
    /// The channel settings.
    pub channels: BTreeMap<Channel, ChannelRule>,
    /// The frequency caps.
    pub caps: BTreeMap<CapId, Cap>,
    /// The quiet hours.
    pub quiet_hours: Vec<QuietHours>,
    /// Groups in which only one journey sends messages at a time.
    pub exclusive: BTreeMap<String, ExclusiveGroup>,
    /// The rules by which inactive customers expire, by name.
    pub retention: BTreeMap<String, RetentionRule>,
    /// Open and click tracking; off unless a policy configures it.
    pub tracking: Option<Box<TrackingPolicy>>,
    /// The declared value. [`Policies::has_safe_defaults`] returns the one that applies.
    pub safe_defaults: Option<bool>,
    /// The safety brake of a policy. In a catalog, also that of the safe defaults.
    pub safety_brake: Option<Box<SafetyBrake>>,
    /// Whether a policy has `safety_brake: false`.
    pub is_brake_off: bool,
    /// How long the counters of reports are kept; `None` for the default.
    pub report_retention: Option<TimeSpan>,
    /// The storage of sent messages with their text; off unless a policy configures it.
    pub message_log: Option<Box<MessageLogPolicy>>,
    /// The global holdout; off unless a policy configures it.
    pub global_holdout: Option<Box<GlobalHoldout>>,
    /// The attribution windows; `None` for the defaults.
    pub attribution: Option<Box<AttributionPolicy>>,
    /// The currency of the amounts whose event names none.
    pub currency: Option<Currency>,
    /// The rules for emotions and struggles.
    pub care: CareRules,
    /// Placements.
    pub learning: LearningRules,
}

impl Policies {
    /// Whether the channel delivers to push devices. A customer without one is unreachable there.
    #[must_use]
    pub fn uses_devices(&self, channel: &Channel) -> bool {
        self.channels.get(channel).is_some_and(|it| it.has_devices)
    }
}

/// The settings of a consent purpose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PurposeRule {
    /// Whether consent is granted by default.
    pub is_granted: bool,
    /// The channels with a separate consent choice. This is informational: a choice for any other
    /// channel also applies.
    pub channels: Vec<Channel>,
    /// The name that customers see.
    pub label: Option<LocalizedText>,
    /// Whether customers see the purpose only after they have made a choice for it.
    pub is_hidden: bool,
}

/// The settings of a channel.
#[derive(Debug, Clone)]
pub struct ChannelRule {
    /// The declared kind. [`Policies::kind_of`] also infers one.
    pub kind: Option<ChannelKind>,
    /// The customer's address. A customer without one is unreachable. `None` means that the sender
    /// resolves the address.
    pub address: Option<Expression>,
    /// The cluster-wide rate limit for dispatches on the channel.
    pub rate: Option<Rate>,
    /// The growing daily limit of a new sender.
    pub warm_up: Option<WarmUp>,
    /// The listed causes. [`Policies::suppress_on`] returns those that apply.
    pub suppress_on: Vec<SuppressionCause>,
    /// Whether the policy has `suppress_on: []`.
    pub suppresses_nothing: bool,
    /// The declared limit. [`Policies::soft_bounce_limit`] returns the one that applies.
    pub soft_bounce_limit: Option<u8>,
    /// Set if the channel's messages are stored in the customer's in-app inbox.
    pub inbox: Option<InboxRule>,
    /// Whether messages go to the customer's registered push devices.
    pub has_devices: bool,
    /// The price of one message in millionths, for forecasts.
    pub cost_millionths: Option<u64>,
}

/// The reason why an address is suppressed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SuppressionCause {
    /// The address does not exist or rejects messages.
    Bounced,
    /// The recipient reported a message as spam.
    Complained,
}

/// A frequency cap: limits the messages to a customer within a window.
#[derive(Debug, Clone)]
pub struct Cap {
    /// The maximum number of messages.
    pub max: u32,
    /// The limit shrinks toward this value as the customer's valence becomes more negative.
    pub shrinks_to: Option<u32>,
    /// The length of the rolling window, or the nominal length of `period`.
    pub per: TimeSpan,
    /// The calendar period at whose end the count resets; `None` for a rolling window.
    pub period: Option<CalendarPeriod>,
    /// Which messages it covers.
    pub coverage: Coverage,
    /// How messages are grouped for counting.
    pub scope: CapScope,
    /// The action for a message that exceeds the cap.
    pub action: HoldAction,
    /// Whether it covers only journeys that name it.
    pub opt_in: bool,
    /// The content of the digest, if the cap batches messages.
    pub content: Option<ContentId>,
    /// The digest message, set once the content's channels are known.
    pub digest: Option<MessageStep>,
}

/// The messages that a cap covers. A `None` field matches all messages.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Coverage {
    /// Of these purposes.
    pub purposes: Option<Vec<String>>,
    /// On these channels.
    pub channels: Option<Vec<Channel>>,
    /// The channels that `channels` covers through their kind, set once they are known. Their
    /// `service` messages are exempt, because a separate channel often exists for those.
    pub channels_by_kind: BTreeSet<Channel>,
    /// Of these journeys.
    pub journeys: Option<Vec<JourneyPattern>>,
}

/// How a cap groups messages for counting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CapScope {
    /// One count for all covered messages.
    Customer,
    /// One count per purpose.
    Purpose,
    /// One count per journey.
    Journey,
    /// One count per channel.
    Channel,
}

/// The action for a message that cannot be sent now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HoldAction {
    /// Defers the message for at most this long.
    Defer(TimeSpan),
    /// Skips the message.
    Skip,
    /// Batches the message with others into one digest.
    Digest,
}

/// Hours in which customers receive no messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuietHours {
    /// The time zone.
    pub zone: ZoneChoice,
    /// From this minute on.
    pub from: DailyTime,
    /// Up to, not including, this minute; `from` > `to` passes midnight.
    pub to: DailyTime,
    /// The action for a message that is due during quiet hours.
    pub action: HoldAction,
    /// The exempt purposes.
    pub except: Vec<String>,
}

/// A group in which only the running journey with the highest priority sends messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExclusiveGroup {
    /// The member journeys.
    pub journeys: Vec<JourneyPattern>,
    /// The action for messages of the other members.
    pub action: HoldAction,
}

/// The settings of the global holdout.
#[derive(Debug, Clone)]
pub struct GlobalHoldout {
    /// The number of held-out customers among [`crate::HOLDOUT_WHOLE`].
    pub share: u16,
    /// The name of the measurement period; empty if the policy names none.
    pub period: String,
    /// The covered purposes; `None` covers every purpose except `service`.
    pub purposes: Option<Vec<String>>,
    /// The conversions by which the two groups are compared.
    pub goals: Vec<crate::plan::Goal>,
}

/// Selects the customers who expire.
#[derive(Debug, Clone)]
pub struct RetentionRule {
    /// Whether the rule covers only customers with an anonymous id or a device id.
    pub is_anonymous_only: bool,
    /// The minimum time since the customer's last activity.
    pub inactive_for: TimeSpan,
    /// A further condition on the customer.
    pub condition: Option<Expression>,
}

impl RetentionRule {
    /// Whether the rule covers a customer who has been inactive for this long, apart from its
    /// condition.
    #[must_use]
    pub fn covers(&self, customer: &CustomerId, inactive_for: TimeSpan) -> bool {
        inactive_for >= self.inactive_for
            && (!self.is_anonymous_only || customer.kind().changes_hands())
    }
}

/// One journey id, or an id prefix such as `promo/*`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JourneyPattern {
    prefix: String,
    is_whole: bool,
}

impl JourneyPattern {
    /// Parses an id, or a prefix followed by `*`. Returns `None` for anything else.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (prefix, is_whole) = match text.strip_suffix('*') {
            Some(prefix) => (prefix, false),
            None => (text, true),
        };
        let named = if is_whole {
            prefix
        } else {
            prefix.trim_end_matches('/')
        };
        let is_authored = JourneyId::new(named).is_ok_and(|it| !it.is_transactional());
        let is_id = is_authored || (!is_whole && prefix.is_empty());
        is_id.then(|| Self {
            prefix: prefix.to_owned(),
            is_whole,
        })
    }

    /// Whether the journey matches the pattern.
    #[must_use]
    pub fn matches(&self, journey: &JourneyId) -> bool {
        if self.is_whole {
            journey.as_str() == self.prefix
        } else {
            journey.as_str().starts_with(&self.prefix)
        }
    }
}

impl std::fmt::Display for JourneyPattern {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let rest = if self.is_whole { "" } else { "*" };
        write!(formatter, "{}{rest}", self.prefix)
    }
}

impl Coverage {
    /// Whether a message of this kind is covered.
    #[must_use]
    pub fn covers(&self, purpose: &str, channel: &Channel, journey: &JourneyId) -> bool {
        let purposes = self.purposes.as_ref();
        let channels = self.channels.as_ref();
        let journeys = self.journeys.as_ref();
        let is_of_kind = purpose != SERVICE_PURPOSE && self.channels_by_kind.contains(channel);
        purposes.is_none_or(|purposes| purposes.iter().any(|it| it == purpose))
            && channels.is_none_or(|channels| is_of_kind || channels.contains(channel))
            && journeys.is_none_or(|journeys| journeys.iter().any(|it| it.matches(journey)))
    }
}

impl Policies {
    /// Adds the rules of another document. If names conflict, the later rule wins.
    pub(crate) fn add(&mut self, other: Self) {
        self.purposes.extend(other.purposes);
        self.default_purpose = other.default_purpose.or(self.default_purpose.take());
        self.channels.extend(other.channels);
        self.caps.extend(other.caps);
        self.quiet_hours.extend(other.quiet_hours);
        self.exclusive.extend(other.exclusive);
        self.retention.extend(other.retention);
        self.tracking = other.tracking.or(self.tracking.take());
        self.safe_defaults = other.safe_defaults.or(self.safe_defaults);
        if other.safety_brake.is_some() || other.is_brake_off {
            (self.safety_brake, self.is_brake_off) = (other.safety_brake, other.is_brake_off);
        }
        self.report_retention = other.report_retention.or(self.report_retention);
        self.message_log = other.message_log.or(self.message_log.take());
        self.global_holdout = other.global_holdout.or(self.global_holdout.take());
        self.attribution = other.attribution.or(self.attribution.take());
        self.currency = other.currency.or(self.currency);
        self.care.add(other.care);
        self.learning.placements.extend(other.learning.placements);
        self.learning.purchases = other.learning.purchases.or(self.learning.purchases.take());
    }

    /// The purposes that a call can send a message for: the declared topics, `marketing` and
    /// `service`.
    #[must_use]
    pub fn message_purposes(&self) -> BTreeSet<&str> {
        let declared = self.purposes.keys().map(String::as_str);
        let topics = declared.filter(|id| *id != TRACKING_PURPOSE);
        let marketing = has_marketing(self.purposes.keys()).then_some(MARKETING_PURPOSE);
        topics.chain(marketing).chain([SERVICE_PURPOSE]).collect()
    }

    /// Whether a purpose is granted for customers who have made no choice.
    #[must_use]
    pub fn grants_by_default(&self, purpose: &str) -> bool {
        let rule = self.purposes.get(purpose);
        rule.map_or(purpose == SERVICE_PURPOSE, |rule| rule.is_granted)
    }

    /// The exclusive groups that a journey is in.
    pub fn groups_of<'p>(
        &'p self,
        journey: &'p JourneyId,
    ) -> impl Iterator<Item = (&'p str, &'p ExclusiveGroup)> {
        let is_in = |group: &ExclusiveGroup| group.journeys.iter().any(|it| it.matches(journey));
        let groups = self.exclusive.iter();
        groups
            .filter(move |(_, group)| is_in(group))
            .map(|(name, group)| (name.as_str(), group))
    }
}

#[cfg(test)]
mod tests;
