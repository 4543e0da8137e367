//! The choices that a page offers, and the consent changes that a submitted form asks for.

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::BASE64URL_NOPAD;
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{ConsentReader, ConsentScope, Contact};
use journey_model::{MARKETING_PURPOSE, Policies};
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
                .filter(|it| self.consent.confirmed_since(state, it, channel).is_none())
                .flat_map(|it| grant_channel(contact, it, main, [channel]))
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
        self.purposes(state).into_iter().map(topic).collect()
    }

    /// The purposes that the customer sees, with their channels. The link adds its own.
    fn purposes(&self, state: &CustomerState) -> BTreeMap<&'c str, BTreeSet<&'c Channel>> {
        let mut purposes = self.consent.purposes().clone();
        let is_of_link = |purpose: &str| self.scope.purposes.iter().any(|own| own == purpose);
        // No document has to name the built-in topic.
        if purposes.is_empty() || is_of_link(MARKETING_PURPOSE) {
            purposes
                .entry(MARKETING_PURPOSE)
                .or_insert_with(|| [&self.scope.channel].into());
        }
        purposes
            .retain(|purpose, _| is_of_link(purpose) || !self.consent.is_hidden(state, purpose));
        for (_, channels) in purposes
            .iter_mut()
            .filter(|(purpose, _)| is_of_link(purpose))
        {
            channels.insert(&self.scope.channel);
        }
        purposes
    }

    fn is_allowed(&self, state: &CustomerState, purpose: &str, channel: Option<&Channel>) -> bool {
        self.consent.status(state, purpose, channel).has_consent()
    }
}

impl Topic<'_> {
    /// An opt-in covers only the channel of its checkbox. Clearing all checkboxes opts out of the
    /// whole purpose, which includes the channels that it uses later.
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
        let has_messages = boxes.iter().any(|checkbox| checkbox.channel.is_some());
        if has_messages && !changed.is_empty() && !boxes.iter().any(is_wanted) {
            return vec![change(Answer::Unsubscribe, Some(self.purpose), None)];
        }
        let toggled = changed.iter();
        toggled
            .flat_map(|checkbox| checkbox.toggle(self.purpose, contact))
            .collect()
    }
}

impl Checkbox {
    fn toggle(&self, purpose: &str, contact: &Contact) -> Vec<Change> {
        let answer = match (&self.channel, self.is_checked) {
            (Some(main), false) => return grant_channel(contact, purpose, main, &self.others),
            (Some(_), true) => Answer::Unsubscribe,
            (None, false) => Answer::Grant,
            (None, true) => Answer::Deny,
        };
        vec![change(answer, Some(purpose), self.channel.as_ref())]
    }
}

fn change(answer: Answer, purpose: Option<&str>, channel: Option<&Channel>) -> Change {
    Change {
        answer,
        purpose: purpose.map(str::to_owned),
        channel: channel.cloned(),
    }
}

/// A grant for the main channel of a kind does not replace the answers for the kind's other
/// channels, so those are renewed.
fn grant_channel<'c>(
    contact: &Contact,
    purpose: &str,
    main: &'c Channel,
    others: impl IntoIterator<Item = &'c Channel>,
) -> Vec<Change> {
    let is_answered =
        |other: &&Channel| *other != main && contact.answer(purpose, Some(other)).is_some();
    let channels = others.into_iter().filter(is_answered).chain([main]);
    let grants = channels.map(|channel| change(Answer::Grant, Some(purpose), Some(channel)));
    grants.collect()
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
