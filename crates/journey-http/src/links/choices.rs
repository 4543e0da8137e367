//! The choices that a page offers, and the consent changes that a submitted form asks for.

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::BASE64URL_NOPAD;
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{ConsentReader, ConsentScope, Contact};
use journey_model::Policies;
use journey_node::outgoing::LinkScope;
use journey_types::{AddressId, Channel};

/// The form field of the button that unsubscribes from everything.
pub(super) const UNSUBSCRIBE_ALL: &str = "unsubscribe_all";
/// The form field that lists a checkbox as shown, because a browser omits unchecked boxes.
pub(super) const SHOWN: &str = "shown";
/// The value of a checkbox that was shown unchecked. Only such a box can opt in, so that a page
/// that stayed open cannot undo a later opt-out.
pub(super) const OPT_IN: &str = "opt_in";
/// The value of a checkbox that was shown checked.
pub(super) const KEEP: &str = "keep";

/// The page of a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Unsubscribe,
    Preferences,
    Confirm,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Answer {
    Grant,
    /// An opt-out of messages.
    Unsubscribe,
    /// An opt-out of a purpose that has no messages, such as tracking.
    Deny,
}

/// One consent event. `None` means all purposes or all channels.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Change {
    pub(super) answer: Answer,
    pub(super) purpose: Option<String>,
    pub(super) channel: Option<Channel>,
}

/// A purpose in the preference center.
#[derive(Debug)]
pub(super) struct Topic<'c> {
    pub(super) purpose: &'c str,
    pub(super) checkboxes: Vec<Checkbox>,
}

/// The choice for all channels of one kind.
#[derive(Debug)]
pub(super) struct Checkbox {
    /// The main channel of the kind; `None` for a purpose that has no messages.
    pub(super) channel: Option<Channel>,
    /// The kind's other channels that the purpose uses.
    others: Vec<Channel>,
    /// The name in the form. It needs no URL encoding.
    pub(super) field: String,
    pub(super) is_checked: bool,
    /// Whether the box is unchecked and this link may not check it.
    pub(super) is_locked: bool,
}

/// The context of one link.
pub(super) struct Choices<'c> {
    pub(super) consent: ConsentReader<'c>,
    /// The policies of the customer's workspace.
    pub(super) policies: &'c Policies,
    pub(super) scope: &'c LinkScope,
    /// The address that the message was sent to.
    pub(super) address_id: Option<AddressId>,
}

impl<'c> Choices<'c> {
    /// The changes that are not yet in effect. Only the preference center reads `form`, so any
    /// one-click POST unsubscribes, however its body is encoded.
    pub(super) fn changes(
        &self,
        action: Action,
        form: &[u8],
        state: &CustomerState,
    ) -> Vec<Change> {
        let (contact, channel) = (&*state.contact, &self.scope.channel);
        let main = &self.policies.resolve(channel).main();
        let purposes = self.scope.purposes.iter().map(String::as_str);
        match action {
            Action::Unsubscribe if self.scope.purposes.is_empty() => {
                unsubscribe_all(contact, Some(main))
            }
            Action::Unsubscribe => purposes
                .filter(|it| {
                    let on_main = contact.answer(it, Some(main));
                    on_main.is_none_or(|it| it.is_granted)
                        || self.is_allowed(state, it, Some(channel))
                })
                .map(|it| change(Answer::Unsubscribe, Some(it), Some(main)))
                .collect(),
            Action::Confirm => purposes
                .filter(|it| !self.has_confirmed(state, it))
                .flat_map(|it| grant_purpose(contact, it, [main, channel].into()))
                .collect(),
            Action::Preferences => {
                let pairs: BTreeSet<_> = form_urlencoded::parse(form).collect();
                let fields: BTreeSet<(&str, &str)> = pairs
                    .iter()
                    .map(|(name, value)| (&**name, &**value))
                    .collect();
                if fields.iter().any(|(name, _)| *name == UNSUBSCRIBE_ALL) {
                    return unsubscribe_all(contact, None);
                }
                let topics = self.topics(state);
                let changes = topics.iter().flat_map(|it| it.changes(&fields, contact));
                changes.collect()
            }
        }
    }

    /// A link proves only the address that it was sent to. After a change of address, an opt-in
    /// would send messages to somebody who has not asked for them.
    pub(super) fn may_opt_in(&self, state: &CustomerState) -> bool {
        let current = &state.addresses.book.current;
        self.address_id.is_none_or(|id| current.contains_key(&id))
    }

    /// The content of the preference center.
    pub(super) fn topics(&self, state: &CustomerState) -> Vec<Topic<'c>> {
        let topic = |(purpose, channels): (&'c str, BTreeSet<&'c Channel>)| {
            let main_of = |it: &Channel| self.policies.resolve(it).main();
            let mains: BTreeSet<Channel> = channels.iter().copied().map(main_of).collect();
            let whole = mains.is_empty().then_some(None);
            let checkboxes = mains.into_iter().map(Some).chain(whole).map(|channel| {
                let main = channel.as_ref();
                let name = format!("{purpose}\n{}", main.map_or("", Channel::as_str));
                let used = channels
                    .iter()
                    .copied()
                    .filter(|it| main == Some(&main_of(it)));
                let used: Vec<&Channel> = used.collect();
                let is_checked = match main {
                    Some(_) => used
                        .iter()
                        .any(|it| self.is_allowed(state, purpose, Some(it))),
                    None => self.is_allowed(state, purpose, None),
                };
                let others = used.into_iter().filter(|it| main != Some(*it));
                Checkbox {
                    others: others.cloned().collect(),
                    channel,
                    field: BASE64URL_NOPAD.encode(name.as_bytes()),
                    is_checked,
                    is_locked: !is_checked && !self.may_opt_in(state),
                }
            });
            Topic {
                purpose,
                checkboxes: checkboxes.collect(),
            }
        };
        self.purposes().into_iter().map(topic).collect()
    }

    /// The purposes of the workspace with their channels, including the channel of the link.
    fn purposes(&self) -> BTreeMap<&'c str, BTreeSet<&'c Channel>> {
        let mut purposes = self.consent.purposes().clone();
        for purpose in &self.scope.purposes {
            if let Some(channels) = purposes.get_mut(purpose.as_str()) {
                channels.insert(&self.scope.channel);
            }
        }
        purposes
    }

    fn is_allowed(&self, state: &CustomerState, purpose: &str, channel: Option<&Channel>) -> bool {
        self.consent.status(state, purpose, channel).has_consent()
    }

    /// A default or a cookie banner is no confirmation.
    fn has_confirmed(&self, state: &CustomerState, purpose: &str) -> bool {
        let is_grant = state.contact.consents.iter().any(|(scope, answer)| {
            let is_whole = scope.channel.is_none() && !scope.is_implicit;
            is_whole && answer.is_granted && scope.purpose.as_deref() == Some(purpose)
        });
        is_grant
            && self.is_allowed(state, purpose, None)
            && self.is_allowed(state, purpose, Some(&self.scope.channel))
    }
}

impl Topic<'_> {
    /// If all checkboxes end up alike, the answer is for the whole purpose, which is the value that
    /// conditions read as `customer.consent`.
    fn changes(&self, form: &BTreeSet<(&str, &str)>, contact: &Contact) -> Vec<Change> {
        let is_wanted = |it: &Checkbox| {
            let field = it.field.as_str();
            let is_kept = form.contains(&(field, KEEP)) || !form.contains(&(SHOWN, field));
            (form.contains(&(field, OPT_IN)) && !it.is_locked) || (it.is_checked && is_kept)
        };
        let boxes = &self.checkboxes;
        let changed: Vec<_> = boxes
            .iter()
            .filter(|it| is_wanted(it) != it.is_checked)
            .collect();
        let channels = changed
            .iter()
            .flat_map(|it| it.channel.iter().chain(&it.others));
        let channels: BTreeSet<&Channel> = channels.collect();
        let purpose = Some(self.purpose);
        if changed.is_empty() {
            Vec::new()
        } else if boxes.iter().all(is_wanted) {
            grant_purpose(contact, self.purpose, channels)
        } else if channels.is_empty() {
            vec![change(Answer::Deny, purpose, None)]
        } else if !boxes.iter().any(is_wanted) {
            vec![change(Answer::Unsubscribe, purpose, None)]
        } else {
            let toggled = changed
                .iter()
                .flat_map(|it| it.toggle(self.purpose, contact));
            toggled.collect()
        }
    }
}

impl Checkbox {
    fn toggle(&self, purpose: &str, contact: &Contact) -> Vec<Change> {
        if self.is_checked {
            return vec![change(
                Answer::Unsubscribe,
                Some(purpose),
                self.channel.as_ref(),
            )];
        }
        // A grant for the main channel does not replace the answers for the others.
        let answered = self
            .others
            .iter()
            .filter(|it| contact.answer(purpose, Some(it)).is_some());
        let channels = self.channel.iter().chain(answered);
        let grants = channels.map(|it| change(Answer::Grant, Some(purpose), Some(it)));
        grants.collect()
    }
}

fn change(answer: Answer, purpose: Option<&str>, channel: Option<&Channel>) -> Change {
    Change {
        answer,
        purpose: purpose.map(str::to_owned),
        channel: channel.cloned(),
    }
}

/// A grant of a whole purpose does not replace the answer for a channel, so those are renewed.
fn grant_purpose(contact: &Contact, purpose: &str, channels: BTreeSet<&Channel>) -> Vec<Change> {
    let answered = channels.into_iter().map(Some);
    let answered = answered.filter(|channel| contact.answer(purpose, *channel).is_some());
    let grants = answered.chain([None]);
    grants
        .map(|channel| change(Answer::Grant, Some(purpose), channel))
        .collect()
}

/// Nothing changes if the customer has done this before, and has not opted in since.
fn unsubscribe_all(contact: &Contact, channel: Option<&Channel>) -> Vec<Change> {
    let scope = ConsentScope {
        purpose: None,
        channel: channel.cloned(),
        is_implicit: false,
    };
    let is_in_effect = contact.consents.get(&scope).is_some_and(|opt_out| {
        let mut answers = contact.consents.values();
        !answers.any(|it| it.is_granted && it.answered_at > opt_out.answered_at)
    });
    let opt_out = (!is_in_effect).then(|| change(Answer::Unsubscribe, None, channel));
    opt_out.into_iter().collect()
}
