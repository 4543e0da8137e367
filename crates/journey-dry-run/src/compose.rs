//! Composes a message outside a dispatch, for previews and test messages.

use journey_model::{Catalog, Composition, MessageLinks, Plan, Rendered, SERVICE_PURPOSE};
use journey_types::sms::{self, SmsLength};
use journey_types::{Channel, ClusterKey, Link, LinkKind};

/// Applies the layout to the stored fields of a message. The links for unsubscribing, preferences
/// and confirmation are samples, which change nothing.
#[must_use]
pub fn compose_sample(
    catalog: &Catalog,
    channel: &Channel,
    stored: &Rendered,
    purpose: &str,
) -> Rendered {
    catalog.compose(Composition {
        channel,
        rendered: stored,
        links: Some(&MessageLinks::sample()),
        needs_unsubscribe: purpose != SERVICE_PURPOSE,
    })
}

/// The public URL that an SMS is measured with if the real one is unknown.
const ASSUMED_PUBLIC_URL: &str = "https://links.example.com";
const MESSAGE_TOKEN_LENGTH: usize = 48;

/// Measures the stored fields of an SMS, with links that are as long as those of a dispatch.
pub(crate) fn sms_length(
    catalog: &Catalog,
    (channel, stored): (&Channel, &Rendered),
    plan: Option<&Plan>,
    public_url: Option<&str>,
) -> SmsLength {
    let base = public_url
        .or(catalog.brand.public_url.as_deref())
        .unwrap_or(ASSUMED_PUBLIC_URL)
        .trim_end_matches('/');
    let url = |kind, purpose: &str| {
        let link = Link {
            kind,
            message_token: "a".repeat(MESSAGE_TOKEN_LENGTH),
            payload: match purpose {
                "" | SERVICE_PURPOSE => channel.to_string(),
                _ => format!("{channel}\n{purpose}"),
            },
        };
        format!("{base}{}", link.path(&ClusterKey::new([0; 16])))
    };
    let purpose = purpose_of(plan);
    let confirms = plan.and_then(|it| it.policy.confirms.as_deref());
    let links = MessageLinks {
        unsubscribe: url(LinkKind::Unsubscribe, purpose),
        preferences: url(LinkKind::Preferences, purpose),
        confirm: url(LinkKind::Confirm, confirms.unwrap_or(purpose)),
        browser: url(LinkKind::Browser, purpose),
    };
    SmsLength::of(&sms::text_of(&catalog.compose(Composition {
        channel,
        rendered: stored,
        links: Some(&links),
        needs_unsubscribe: false,
    })))
}

/// The purpose of a journey's messages. It is empty without a journey.
pub(crate) fn purpose_of(plan: Option<&Plan>) -> &str {
    plan.map_or("", |plan| &plan.policy.purpose)
}
