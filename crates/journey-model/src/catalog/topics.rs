//! The one list of a workspace's topics, for the preference center, forms, broadcasts and rules.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{Channel, ChannelKind, WorkspaceId};

use super::Catalog;
use crate::document::kind::DocumentKind;
use crate::document::localized_text::LocalizedText;
use crate::document::purpose::{
    MARKETING_PURPOSE, SERVICE_PURPOSE, TRACKING_PURPOSE, has_marketing,
};

/// The purposes that a workspace declares or uses, except `service`.
#[derive(Debug, Clone, Default)]
pub struct Topics(BTreeMap<String, Topic>);

/// A purpose that customers opt in to and out of.
#[derive(Debug, Clone, Default)]
pub struct Topic {
    /// The policy's label, or else the label in a sign-up form.
    pub label: Option<LocalizedText>,
    /// The channels that the policy lists, and those of its journeys and sign-ups.
    pub channels: BTreeSet<Channel>,
    /// Whether customers see the topic only after they have made a choice for it.
    pub is_hidden: bool,
    /// Whether a journey or a form names it.
    pub(crate) is_in_use: bool,
}

impl Topics {
    /// Every topic by id. `marketing` is among them only if a document names it.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Topic)> + Clone {
        self.0.iter().map(|(id, topic)| (id.as_str(), topic))
    }

    /// The topic with this id.
    #[must_use]
    pub fn get(&self, id: &str) -> Option<&Topic> {
        self.0.get(id)
    }

    /// The topics to offer for a message or a form: with `marketing`, and without `tracking`. Each
    /// id has its default label, or else itself.
    #[must_use]
    pub fn sendable(&self) -> BTreeMap<&str, &str> {
        let ids = self.0.keys().map(String::as_str);
        let marketing = has_marketing(self.0.keys()).then_some(MARKETING_PURPOSE);
        let ids = ids.filter(|id| *id != TRACKING_PURPOSE).chain(marketing);
        ids.map(|id| (id, self.label(id, None).unwrap_or(id)))
            .collect()
    }

    /// The label in the first of the locales that it is translated to, if the topic has a label.
    pub fn label<'l>(&self, id: &str, locales: impl IntoIterator<Item = &'l str>) -> Option<&str> {
        Some(self.get(id)?.label.as_ref()?.for_locales(locales))
    }

    fn mark_in_use(&mut self, id: &str, channels: impl IntoIterator<Item = Channel>) -> &mut Topic {
        let topic = self.0.entry(id.to_owned()).or_default();
        topic.channels.extend(channels);
        topic.is_in_use = true;
        topic
    }
}

impl Catalog {
    /// Collects the topics of a workspace, after its policies and its default purpose are applied.
    pub(super) fn collect_topics(&self, workspace: Option<&WorkspaceId>) -> Topics {
        let declared = self.policies.purposes.iter().map(|(id, rule)| {
            let topic = Topic {
                label: rule.label.clone(),
                channels: rule.channels.iter().cloned().collect(),
                is_hidden: rule.is_hidden,
                is_in_use: false,
            };
            (id.clone(), topic)
        });
        let mut topics = Topics(declared.collect());
        let serves = |kind, id: &str| self.owners.serves(kind, id, workspace);
        let journeys = self.journeys.keys();
        let journeys = journeys.filter(|id| serves(DocumentKind::Journey, id.as_str()));
        for plan in journeys.filter_map(|id| self.newest_plan(id)) {
            for (_, message) in plan.messages() {
                for id in plan.policy.confirms.iter().chain([&plan.policy.purpose]) {
                    topics.mark_in_use(id, message.channels.iter().cloned());
                }
            }
        }
        let forms = self.forms.values().filter_map(|versions| versions.last());
        let forms = forms.filter(|form| serves(DocumentKind::Form, form.id.as_str()));
        for row in forms.flat_map(|form| &form.topics) {
            let topic = topics.mark_in_use(&row.name, ChannelKind::Email.main_channel());
            if topic.label.is_none() && !row.label.is_empty() {
                topic.label = Some(LocalizedText::new(row.label.clone()));
            }
        }
        topics.0.remove(SERVICE_PURPOSE);
        topics
    }
}
