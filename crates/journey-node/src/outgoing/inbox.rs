//! Completes the messages of an in-app inbox when they are read: adds their ids and signed links,
//! and removes URLs that could run a script.

use journey_content::{Composition, MessageLinks, PUBLIC_REASON, has_link_placeholders};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::inbox::InboxMessage;
use journey_model::DefaultReasons;
use journey_proto::v1 as wire;
use journey_types::{Channel, EffectId, EffectKey, MessageToken, TokenLookup, draw};
use journey_wire::timestamp_to_wire;

use super::LinkScope;
use crate::node::Node;

/// The URL schemes that make a browser run or show content from the URL itself. Other schemes pass,
/// because mobile apps have their own.
const SCRIPT_SCHEMES: [&str; 4] = ["javascript:", "vbscript:", "data:", "blob:"];

/// Who reads an inbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InboxReader {
    /// The customer, who gets working consent links.
    Customer,
    /// A caller of the API, who gets sample links, as in the message log.
    Staff,
}

impl Node {
    /// The customer's messages that have not expired, with the newest first.
    #[must_use]
    pub fn inbox(&self, state: &CustomerState, reader: InboxReader) -> wire::CustomerInbox {
        let now = self.now();
        // A parked customer, or one on a held cluster, deletes an expired message late.
        let stored = state.contact.inbox.iter();
        let mut stored: Vec<_> = stored.filter(|(_, it)| it.expires_at >= now).collect();
        stored.sort_by_key(|(_, it)| it.delivered_at);
        let newest_first = stored.into_iter().rev();
        let messages: Vec<_> = newest_first
            .filter_map(|(effect, it)| self.inbox_message(state, *effect, it, reader))
            .collect();
        let is_unread = |it: &&wire::InboxMessage| it.read_at.is_none() && it.archived_at.is_none();
        let n_unread = messages.iter().filter(is_unread).count();
        wire::CustomerInbox {
            customer_id: state.key.customer.to_string(),
            messages,
            unread_count: u32::try_from(n_unread).unwrap_or(u32::MAX),
        }
    }

    fn inbox_message(
        &self,
        state: &CustomerState,
        effect: EffectKey,
        message: &InboxMessage,
        reader: InboxReader,
    ) -> Option<wire::InboxMessage> {
        let status = state.contact.messages.get(&effect)?;
        let channel = status.channel.as_ref()?;
        let links = match reader {
            _ if !has_link_placeholders(&message.rendered) => None,
            InboxReader::Customer => self.inbox_links(state, effect, message, channel),
            InboxReader::Staff => Some(MessageLinks::sample()),
        };
        let catalog = self.catalog();
        let catalog = catalog.within(&state.key.workspace);
        let mut fields = catalog.compose(Composition {
            channel,
            rendered: &message.rendered,
            links: links.as_ref(),
            needs_unsubscribe: false,
        });
        crate::images::update_urls(self, &mut fields);
        let emitter = match effect.origin {
            0 => &state.key.customer,
            origin => state.identity.merges.emitters.get(&origin)?,
        };
        let effect_id = EffectId {
            origin: self.origin_at(message.created_at),
            customer: state.key.beside(emitter),
            generation: message.generation,
            sequence: effect.sequence,
            ordinal: 0,
        }
        .to_string();
        let default_reason = || {
            let locale = state.profile.traits.get("locale");
            let reasons = DefaultReasons::of(locale.and_then(|it| it.as_text()));
            let newest = catalog.newest_plan(&status.journey);
            let title = newest.and_then(|it| it.public_title.as_deref());
            reasons.message(&message.purpose, title)
        };
        let mut take = |name: &str| fields.remove(name);
        let is_safe = |url: &String| !can_run_script(url);
        Some(wire::InboxMessage {
            id: format!("{:016x}", draw([effect_id.as_str()])),
            effect_id,
            journey: status.journey.to_string(),
            content: status.content.to_string(),
            channel: channel.to_string(),
            title: take("title")
                .or_else(|| take("subject"))
                .unwrap_or_default(),
            body: take("body").unwrap_or_default(),
            link: take("link").filter(is_safe).unwrap_or_default(),
            image: take("image").filter(is_safe).unwrap_or_default(),
            public_reason: take(PUBLIC_REASON).unwrap_or_else(default_reason),
            delivered_at: Some(timestamp_to_wire(message.delivered_at)),
            expires_at: Some(timestamp_to_wire(message.expires_at)),
            read_at: message.read_at.map(timestamp_to_wire),
            archived_at: message.archived_at.map(timestamp_to_wire),
        })
    }

    /// The links lead to the customer who has the message now, also after a merge or a split.
    fn inbox_links(
        &self,
        state: &CustomerState,
        effect: EffectKey,
        message: &InboxMessage,
        channel: &Channel,
    ) -> Option<MessageLinks> {
        let key = self.cluster_key();
        let lookup = TokenLookup::in_slot(key, &state.key, message.created_at);
        let incarnation = self.origin_at(message.created_at).incarnation;
        let token = MessageToken::new(key, &state.key, lookup, incarnation, effect).encode(key)?;
        let (catalog, status) = (self.catalog(), state.contact.messages.get(&effect)?);
        let plan = catalog
            .within(&state.key.workspace)
            .plan(&status.journey, status.version);
        let confirms = plan.and_then(|it| it.policy.confirms.as_deref());
        let purpose = message.purpose.as_str();
        let scope = LinkScope::new(channel, [purpose]);
        let confirmed = LinkScope::new(channel, [confirms.unwrap_or(purpose)]);
        self.message_links(&token, &scope, &confirmed, "", false)
    }
}

/// Browsers ignore the letter case of a scheme, and spaces and control characters in and before it.
fn can_run_script(url: &str) -> bool {
    let letters = url
        .chars()
        .filter(|it| !it.is_whitespace() && !it.is_control());
    let compact = letters.collect::<String>().to_ascii_lowercase();
    SCRIPT_SCHEMES.iter().any(|it| compact.starts_with(it))
}

#[cfg(test)]
mod tests {
    use super::can_run_script;

    #[test]
    fn only_urls_that_can_run_a_script_are_removed() {
        for url in [
            "javascript:alert(1)",
            " \u{1}JaVa\tScript\n:alert(1)",
            "data:text/html,<script>alert(1)</script>",
            "vbscript:x",
        ] {
            assert!(can_run_script(url), "{url}");
        }
        for url in [
            "https://shop.example/?next=javascript:x",
            "/orders/7",
            "data/report.pdf",
            "mailto:help@shop.example",
            "shop://orders/7",
        ] {
            assert!(!can_run_script(url), "{url}");
        }
    }
}
