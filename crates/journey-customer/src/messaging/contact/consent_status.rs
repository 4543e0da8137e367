//! A customer's consent as a send would find it, for pages, commands and exports.

use std::collections::{BTreeMap, BTreeSet};
use std::slice::from_ref;

use journey_model::{Catalog, TRACKING_PURPOSE};
use journey_types::{Channel, ClusterKey, Timestamp, WorkspaceId};

use super::{ALL_JOURNEYS, ConsentAnswer, Contact};
use crate::kernel::{CustomerState, Turn};
use crate::messaging::arbiter::{Reach, address_opt_out, reach};

/// Whether messages of one purpose may be sent on one channel, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsentStatus {
    /// The purpose. Empty stands for the purposes that have no status of their own.
    pub purpose: String,
    /// The channel; `None` for the purpose as a whole.
    pub channel: Option<Channel>,
    /// Whether a message may be sent.
    pub is_granted: bool,
    /// The cause of the status.
    pub source: ConsentSource,
    /// The time of the answer or the opt-out, if the source is one.
    pub since: Option<Timestamp>,
}

/// The cause of a [`ConsentStatus`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConsentSource {
    /// The customer has not answered.
    Default,
    /// A consent event of the customer.
    Explicit,
    /// A category of a cookie banner.
    Implicit,
    /// An opt-out of the address, which another customer can have caused.
    Address,
    /// The customer has consent, but the address is suppressed.
    Suppression,
    /// The customer has consent, but has paused messages.
    Pause,
}

impl ConsentSource {
    /// The lower-case name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Default => "default",
            Self::Explicit => "explicit",
            Self::Implicit => "implicit",
            Self::Address => "address",
            Self::Suppression => "suppression",
            Self::Pause => "pause",
        }
    }
}

impl ConsentStatus {
    /// Whether another opt-in would change nothing. A checkbox shows this value.
    #[must_use]
    pub const fn has_consent(&self) -> bool {
        self.is_granted
            || matches!(
                self.source,
                ConsentSource::Suppression | ConsentSource::Pause
            )
    }
}

/// Reads the consent of a workspace's customers.
#[derive(Debug)]
pub struct ConsentReader<'c> {
    catalog: &'c Catalog,
    cluster_key: &'c ClusterKey,
    purposes: BTreeMap<&'c str, BTreeSet<&'c Channel>>,
}

impl<'c> ConsentReader<'c> {
    /// Collects the purposes of the workspace.
    #[must_use]
    pub fn new(
        of_cluster: &'c Catalog,
        cluster_key: &'c ClusterKey,
        workspace: &WorkspaceId,
    ) -> Self {
        let topics = of_cluster.within(workspace).topics.iter();
        let topics = topics.filter(|(id, _)| *id != ALL_JOURNEYS);
        let purposes = topics.map(|(id, topic)| (id, topic.channels.iter().collect()));
        Self {
            catalog: of_cluster,
            cluster_key,
            purposes: purposes.collect(),
        }
    }

    /// The purposes that the workspace's policies declare or its documents use, with their channels.
    #[must_use]
    pub const fn purposes(&self) -> &BTreeMap<&'c str, BTreeSet<&'c Channel>> {
        &self.purposes
    }

    /// Whether the customer's pages omit a purpose until it has an answer. That applies to a hidden
    /// topic, and to the consent to tracking while tracking is off.
    #[must_use]
    pub fn is_hidden(&self, state: &CustomerState, purpose: &str) -> bool {
        let catalog = self.catalog.within(&state.key.workspace);
        let mut answered = state
            .contact
            .consents
            .keys()
            .flat_map(|scope| &scope.purpose);
        let is_hidden = catalog
            .topics
            .get(purpose)
            .is_some_and(|topic| topic.is_hidden)
            || (purpose == TRACKING_PURPOSE && catalog.policies.tracking.is_none());
        is_hidden && !answered.any(|id| id.eq_ignore_ascii_case(purpose))
    }

    /// The status of a purpose on one channel, or as a whole.
    #[must_use]
    pub fn status(
        &self,
        state: &CustomerState,
        purpose: &str,
        channel: Option<&Channel>,
    ) -> ConsentStatus {
        state.inspect(self.catalog, self.cluster_key, None, |turn| {
            status(turn, purpose, channel)
        })
    }

    /// The time of the opt-in that is in effect on a channel. A default or a cookie banner is none.
    #[must_use]
    pub fn confirmed_since(
        &self,
        state: &CustomerState,
        purpose: &str,
        channel: &Channel,
    ) -> Option<Timestamp> {
        let policies = &self.catalog.within(&state.key.workspace).policies;
        let answer = state
            .contact
            .deciding_answer(purpose, policies.resolve(channel))?;
        let is_confirmed = self.status(state, purpose, Some(channel)).has_consent()
            && is_explicit(&state.contact, answer);
        is_confirmed.then_some(answer.answered_at)
    }

    /// The status of each purpose on each channel that the workspace uses or the customer has
    /// answered for, ordered by purpose.
    #[must_use]
    pub fn statuses(&self, state: &CustomerState) -> Vec<ConsentStatus> {
        let mut purposes: BTreeSet<&str> = self.purposes.keys().copied().collect();
        for scope in state.contact.consents.keys() {
            let name = scope.purpose.as_deref().unwrap_or_default();
            if name != ALL_JOURNEYS && !purposes.iter().any(|it| it.eq_ignore_ascii_case(name)) {
                purposes.insert(name);
            }
        }
        state.inspect(self.catalog, self.cluster_key, None, |turn| {
            purposes
                .iter()
                .flat_map(|it| self.of_purpose(turn, it))
                .collect()
        })
    }

    fn of_purpose(&self, turn: &Turn<'_>, purpose: &str) -> Vec<ConsentStatus> {
        // A purpose without messages is checked on email, where a broadcast or tracking would use it.
        let email = Channel::new("email").expect("a valid name");
        let scopes = turn.state().contact.consents.keys();
        let answered = scopes.filter(|it| it.covers_purpose(purpose));
        let mut channels: BTreeSet<&Channel> =
            answered.filter_map(|it| it.channel.as_ref()).collect();
        let used = self.purposes.get(purpose).filter(|it| !it.is_empty());
        if let Some(used) = used {
            channels.extend(used.iter().copied());
        } else {
            let whole = status(turn, purpose, None);
            if channels.is_empty() && whole.source == status(turn, purpose, Some(&email)).source {
                return vec![whole];
            }
            channels.insert(&email);
        }
        channels
            .into_iter()
            .map(|it| status(turn, purpose, Some(it)))
            .collect()
    }
}

fn status(turn: &Turn<'_>, purpose: &str, channel: Option<&Channel>) -> ConsentStatus {
    let (contact, policies) = (&turn.state().contact, &turn.context.catalog.policies);
    let with = |is_granted, source, since| ConsentStatus {
        purpose: purpose.to_owned(),
        channel: channel.cloned(),
        is_granted,
        source,
        since,
    };
    let answer = channel.map_or_else(
        || contact.answer(purpose, None),
        |channel| contact.deciding_answer(purpose, policies.resolve(channel)),
    );
    let by_address = channel.and_then(|it| address_opt_out(turn, purpose, it));
    if by_address.is_some() && answer.is_none_or(|it| it.is_granted) {
        return with(false, ConsentSource::Address, by_address);
    }
    let by_default = policies.grants_by_default(purpose);
    let is_granted = answer.map_or(by_default, |it| it.is_granted);
    if let Some(channel) = channel.filter(|_| is_granted) {
        if reach(turn, purpose, from_ref(channel)) == Reach::Suppressed {
            return with(false, ConsentSource::Suppression, None);
        }
        if contact.has_paused_purpose(purpose) {
            return with(false, ConsentSource::Pause, None);
        }
    }
    let source = match answer {
        None => ConsentSource::Default,
        Some(answer) if is_explicit(contact, answer) => ConsentSource::Explicit,
        Some(_) => ConsentSource::Implicit,
    };
    with(is_granted, source, answer.map(|it| it.answered_at))
}

fn is_explicit(contact: &Contact, answer: ConsentAnswer) -> bool {
    let mut answers = contact.consents.iter();
    answers.any(|(scope, stored)| !scope.is_implicit && *stored == answer)
}
