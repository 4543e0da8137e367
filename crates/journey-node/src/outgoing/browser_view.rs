//! The message behind a `browser_url`, and the text of a sent message that is not stored.
//!
//! A message that depends only on the customer's profile is rendered again, so that a newsletter is
//! not stored once for each recipient. Any other message is read from the message log.

use journey_content::{Composition, Rendered, SKIP_REASON};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{OutboxRow, TrackedMessage};
use journey_expression::{CustomerScope, Derived, NoHistory, Scope, resolve_zone, zone_of_traits};
use journey_model::Catalog;
use journey_types::{Channel, ContentId, ContentVersion, EffectId, Link, Timestamp};

use super::LinkScope;
use crate::node::Node;

/// The part of a link's payload that precedes the payload of its unsubscribe link.
pub(super) fn payload_head(row: &OutboxRow, confirmed: &LinkScope) -> String {
    let content = row
        .message()
        .map(|it| format!("{} {}", it.content, it.content_version));
    let (created_at, journey) = (row.created_at.unix_ms(), &row.journey);
    let confirmed = confirmed.purposes.first().map_or("", String::as_str);
    format!(
        "{} {created_at} {journey} {confirmed}\n",
        content.unwrap_or_default()
    )
}

impl Node {
    /// The message of a verified link, with its layout and links but without tracking. `None` if it
    /// is no longer available.
    #[must_use]
    pub fn browser_view(
        &self,
        link: &Link,
        effect: Option<&EffectId>,
        state: &CustomerState,
    ) -> Option<Rendered> {
        let (head, payload) = link.payload.split_once('\n')?;
        let head: Vec<&str> = head.splitn(5, ' ').collect();
        let [content, version, created_at, journey, confirmed] = head[..] else {
            return None;
        };
        let is_for_other = payload.starts_with(super::OTHER_RECIPIENT_MARK);
        let scope =
            LinkScope::from_payload(payload.trim_start_matches(super::OTHER_RECIPIENT_MARK))?;
        let catalog = self.catalog();
        let catalog = catalog.within(&state.key.workspace);
        let created_at = Timestamp::from_unix_ms(created_at.parse().ok()?);
        let key = effect.and_then(|it| state.effect_key(&it.customer.customer, it.sequence));
        // A restored cluster reuses the numbers of the messages that are newer than its backup.
        let tracked = key.and_then(|it| state.contact.messages.get(&it));
        let entry = tracked
            .filter(|it| it.created_at == created_at)
            .and_then(|it| it.log.as_ref());
        let stored = match entry.filter(|it| it.until >= self.now() && !it.rendered.is_empty()) {
            Some(entry) => entry.rendered.clone(),
            None => {
                let original = OriginalMessage {
                    content: ContentId::new(content).ok()?,
                    version: ContentVersion::new(version.parse().ok()?),
                    created_at,
                    journey,
                };
                render_again(catalog, state, &scope.channel, &original)?
            }
        };
        let confirmed = LinkScope::new(&scope.channel, Some(confirmed).filter(|it| !it.is_empty()));
        let head = &link.payload[..link.payload.len() - payload.len()];
        let links = self.message_links(&link.message_token, &scope, &confirmed, head, is_for_other);
        let mut fields = catalog.compose(Composition {
            channel: &scope.channel,
            rendered: &stored,
            links: links.as_ref(),
            needs_unsubscribe: !scope.purposes.is_empty(),
        });
        crate::images::update_urls(self, &mut fields);
        Some(fields)
    }

    /// The fields of the version that was sent, rendered with the customer's current profile. `None`
    /// if that version is retired, or reads other data.
    #[must_use]
    pub fn render_sent(&self, state: &CustomerState, message: &TrackedMessage) -> Option<Rendered> {
        let original = OriginalMessage {
            content: message.content.clone(),
            version: message.details().content_version,
            created_at: message.created_at,
            journey: message.journey.as_str(),
        };
        let (catalog, channel) = (self.catalog(), message.channel.as_ref()?);
        render_again(
            catalog.within(&state.key.workspace),
            state,
            channel,
            &original,
        )
    }
}

/// A message that was sent.
struct OriginalMessage<'a> {
    content: ContentId,
    version: ContentVersion,
    created_at: Timestamp,
    journey: &'a str,
}

/// Renders the version that was sent, while the catalog has it.
fn render_again(
    catalog: &Catalog,
    state: &CustomerState,
    channel: &Channel,
    original: &OriginalMessage<'_>,
) -> Option<Rendered> {
    let OriginalMessage {
        content: id,
        version,
        created_at,
        journey,
    } = original;
    let sent = catalog.content_version(id, *version);
    let content = sent.filter(|it| it.is_reproducible())?;
    let plan = journey.parse().ok().and_then(|it| catalog.newest_plan(&it));
    let traits = &state.profile.traits;
    let customer = CustomerScope {
        id: &state.key.customer,
        traits,
        lifecycle: state.profile.lifecycle.as_deref(),
        zone: resolve_zone(
            zone_of_traits(traits),
            plan.and_then(|it| it.zone.as_deref()),
            None,
        ),
    };
    let rendered = content.render(
        channel,
        &Scope {
            event: None,
            entry: None,
            input: None,
            instance: None,
            vars: None,
            customer,
            history: &NoHistory,
            journeys: &NoHistory,
            derived: Derived::nothing(),
            now: *created_at,
        },
    );
    rendered.ok().filter(|it| !it.contains_key(SKIP_REASON))
}
