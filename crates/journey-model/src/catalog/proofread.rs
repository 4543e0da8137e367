//! Checks a message as it will be after its dispatch: with its layout, its links and tracking.

use journey_content::{
    Composition, CopyProblem, DEFAULT_LAYOUT, GMAIL_CLIP_SIZE_BYTES, HTML, LAYOUT, MARKDOWN,
    MessageLinks, Rendered, empty_link, has_postal_address, has_request,
};
use journey_types::sms::{self, SmsLength};
use journey_types::{Channel, ChannelKind, ClusterKey, ContentId, JourneyId, Link, LinkKind};

use super::Catalog;
use crate::document::policy::{SERVICE_PURPOSE, TrackingPolicy};
use crate::plan::{MessageStep, Plan, Step, StepKind};

/// The public URL that a message is measured with if the real one is unknown.
const ASSUMED_PUBLIC_URL: &str = "https://links.example.com";
const MESSAGE_TOKEN_LENGTH: usize = 48;

impl Plan {
    /// Whether the journey is a broadcast.
    #[must_use]
    pub fn is_broadcast(&self) -> bool {
        self.journey
            .as_str()
            .starts_with(JourneyId::BROADCAST_PREFIX)
    }

    /// The steps that send a message, each with its settings.
    pub fn messages(&self) -> impl Iterator<Item = (&Step, &MessageStep)> {
        self.steps.iter().filter_map(|step| match &step.kind {
            StepKind::Message(message) => Some((step, message)),
            _ => None,
        })
    }
}

impl Catalog {
    /// Describes a problem in the stored fields of a message, if they have it. A failed rendering
    /// and a blank value cannot be seen in these fields.
    #[must_use]
    pub fn find_problem(
        &self,
        problem: CopyProblem,
        channel: &Channel,
        stored: &Rendered,
        plan: &Plan,
    ) -> Option<String> {
        match (problem, self.policies.kind_of(channel.as_str())) {
            (CopyProblem::EmptyLink, ChannelKind::Email) => empty_link(stored),
            (CopyProblem::Clipped, ChannelKind::Email) => {
                let size_bytes = self.html_size_bytes(channel, stored, plan);
                (size_bytes > GMAIL_CLIP_SIZE_BYTES)
                    .then(|| format!("{} KB of HTML", size_bytes.div_ceil(1_000)))
            }
            (CopyProblem::SmsSegments, ChannelKind::Sms)
                if !stored.contains_key(sms::TEMPLATE_ID) && !has_request(stored) =>
            {
                let length = self.sms_length(channel, stored, Some(plan), None);
                (length.segments > 1).then(|| length.to_string())
            }
            _ => None,
        }
    }

    /// Measures the stored fields of an SMS, with links that are as long as those of a dispatch.
    #[must_use]
    pub fn sms_length(
        &self,
        channel: &Channel,
        stored: &Rendered,
        plan: Option<&Plan>,
        public_url: Option<&str>,
    ) -> SmsLength {
        SmsLength::of(&sms::text_of(&self.compose(Composition {
            channel,
            rendered: stored,
            links: Some(&self.sized_links(channel, plan, public_url)),
            needs_unsubscribe: false,
        })))
    }

    /// The size of an email's HTML, with every link that the policy can track as a redirect.
    fn html_size_bytes(&self, channel: &Channel, stored: &Rendered, plan: &Plan) -> usize {
        let links = self.sized_links(channel, Some(plan), None);
        let message = Composition {
            channel,
            rendered: stored,
            links: Some(&links),
            needs_unsubscribe: plan.policy.purpose != SERVICE_PURPOSE,
        };
        let tracking = self.tracking_of(plan).filter(|policy| policy.clicks);
        let mut redirect = |url: &str, is_exempt: bool| {
            let is_tracked = !is_exempt && tracking?.covers_link(url);
            is_tracked.then(|| self.sized_link(LinkKind::Click, url.to_owned(), None))
        };
        let fields = self.compose_with(message, Some(&mut redirect)).fields;
        fields
            .get(HTML)
            .or(fields.get("body"))
            .map_or(0, String::len)
    }

    fn tracking_of(&self, plan: &Plan) -> Option<&TrackingPolicy> {
        let tracking = self.policies.tracking.as_deref();
        tracking.filter(|it| it.scope.covers(&plan.policy.purpose, &plan.journey))
    }

    /// Whether a journey sends email, and neither its opens nor its clicks are tracked.
    #[must_use]
    pub fn is_untracked(&self, plan: &Plan) -> bool {
        let mut channels = plan.messages().flat_map(|(_, it)| &it.channels);
        let is_tracked = self
            .tracking_of(plan)
            .is_some_and(|it| it.opens || it.clicks);
        !is_tracked && channels.any(|it| self.policies.is_email(it))
    }

    fn sized_links(
        &self,
        channel: &Channel,
        plan: Option<&Plan>,
        base: Option<&str>,
    ) -> MessageLinks {
        let url = |kind, purpose: &str| match purpose {
            "" | SERVICE_PURPOSE => self.sized_link(kind, channel.to_string(), base),
            _ => self.sized_link(kind, format!("{channel}\n{purpose}"), base),
        };
        let purpose = plan.map_or("", |it| &it.policy.purpose);
        let confirms = plan.and_then(|it| it.policy.confirms.as_deref());
        MessageLinks {
            unsubscribe: url(LinkKind::Unsubscribe, purpose),
            preferences: url(LinkKind::Preferences, purpose),
            confirm: url(LinkKind::Confirm, confirms.unwrap_or(purpose)),
            browser: url(LinkKind::Browser, purpose),
        }
    }

    /// A link that is as long as a signed one.
    fn sized_link(&self, kind: LinkKind, payload: String, base: Option<&str>) -> String {
        let base = base.or(self.brand.public_url.as_deref());
        let base = base.unwrap_or(ASSUMED_PUBLIC_URL).trim_end_matches('/');
        let link = Link {
            kind,
            message_token: "a".repeat(MESSAGE_TOKEN_LENGTH),
            payload,
        };
        let path = link.private_path(&ClusterKey::new([0; 16]), |_| 0);
        format!("{base}{path}")
    }

    /// Whether a variant of an email shows no postal address, neither itself nor in its partials or
    /// its layout. A document of an earlier catalog replaces that of a later one.
    #[must_use]
    pub fn lacks_postal_address(catalogs: &[&Self], id: &ContentId, channel: &Channel) -> bool {
        let Some(content) = catalogs.iter().find_map(|it| it.contents.get(id)) else {
            return false;
        };
        let address = catalogs.iter().find_map(|it| it.brand.address.as_deref());
        let shows = |source: &str| has_postal_address(source, address);
        let variants = content.variants.get(channel).into_iter().flatten();
        // The provider's own template is unknown.
        let mut variants =
            variants.filter(|it| it.request.is_none() && !it.fields.contains_key(sms::TEMPLATE_ID));
        variants.any(|variant| {
            let name = layout_name(variant);
            let layout = catalogs
                .iter()
                .find_map(|it| it.templates.layouts.get(name?));
            let partials = catalogs.iter().flat_map(|it| &it.templates.partials);
            let mut partials = partials.filter(|(id, _)| {
                content.includes(id) || layout.is_some_and(|it| it.partials.contains(*id))
            });
            let of_layout = layout.into_iter().flat_map(|it| it.sources.values());
            let is_shown = (name == Some(DEFAULT_LAYOUT) && address.is_some())
                || variant.fields.values().chain(of_layout).any(|it| shows(it))
                || partials.any(|(_, it)| shows(it));
            !is_shown
        })
    }

    /// The templates of a journey's messages with their layouts and partials, and the URL of the logo
    /// if they show it. Each has the name of its field.
    #[must_use]
    pub fn message_sources(&self, plan: &Plan) -> Vec<(&str, &str)> {
        let (mut sources, mut has_default_layout) = (Vec::<(&str, &str)>::new(), false);
        for (_, message) in plan.messages() {
            let Some(content) = self.contents.get(&message.content) else {
                continue;
            };
            let channels = message.channels.iter();
            for variant in channels
                .filter_map(|channel| content.variants.get(channel))
                .flatten()
            {
                let name = layout_name(variant);
                has_default_layout |= name == Some(DEFAULT_LAYOUT);
                let layout = name.and_then(|name| self.templates.layouts.get(name));
                let fields = variant.fields.iter();
                sources.extend(fields.map(|(field, source)| (field.as_str(), source.as_str())));
                let fields = layout.into_iter().flat_map(|layout| &layout.sources);
                sources.extend(fields.map(|(field, source)| (*field, source.as_str())));
                let partials = self.templates.partials.iter().filter(|(id, _)| {
                    content.includes(id)
                        || layout.is_some_and(|layout| layout.partials.contains(*id))
                });
                sources.extend(partials.map(|(_, source)| (HTML, &**source)));
            }
        }
        let has_logo = has_default_layout
            || sources
                .iter()
                .any(|(_, source)| source.contains("brand.logo"));
        let logo = self.brand.logo.as_deref().filter(|_| has_logo);
        sources.extend(logo.map(|url| ("logo", url)));
        sources.retain(|(field, _)| !journey_content::is_request_field(field));
        sources
    }
}

fn layout_name(variant: &journey_content::Variant) -> Option<&str> {
    let fields = &variant.fields;
    let default = fields.contains_key(MARKDOWN).then_some(DEFAULT_LAYOUT);
    fields.get(LAYOUT).map(String::as_str).or(default)
}
