//! Message content: one variant per channel and locale, rendered in the turn that claims the message.
//!
//! Templates are MiniJinja. A missing value fails the message unless `default(…)` replaces it, and
//! null renders as nothing. Values are escaped in `html`, `markdown`, `mjml` and in an email `body`
//! that is written as HTML.
//!
//! This crate never depends on documents or customer state, performs I/O or reads a clock.
//!
//! ```text
//!   publish:   fields + partials ──► Content
//!   claim:     Content + channel + Scope ──► a draft, which is stored ──► Rendered
//!   dispatch:  Rendered + layout + links ──► the message (Catalog::compose)
//! ```
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "values are asked for the few kinds that fit"
)]

mod anchors;
mod bare_reads;
mod bounded;
mod brand;
mod cache;
mod check;
mod check_tag;
mod compile;
mod compiled_email;
mod compose;
mod context;
mod dialect;
mod direction;
mod draft;
mod edits;
mod escaping;
mod field_names;
mod filters;
mod finding;
pub mod fixture;
mod footer;
mod foreign_syntax;
mod foreign_tags;
mod formats;
mod growth;
mod holes;
mod html;
mod image_urls;
mod language;
mod layout;
mod limits;
mod links;
mod liquid;
mod lists;
mod literals;
mod locale;
mod locale_filters;
mod markdown;
mod marks;
mod mjml;
mod mjml_size;
mod mjml_verbatim;
mod named_values;
mod namespaces;
mod own_unsubscribe;
mod partials;
mod plain_text;
mod postal_address;
mod products;
mod proofread;
mod render;
mod request;
mod requirements;
mod tags;
mod text_filters;
mod tone;
mod typed_values;
mod values;
mod variables;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, OnceLock};

use journey_types::{Channel, ContentId, ContentVersion, TemplateId};

use self::cache::Cache;
use self::compile::CompiledTemplates;
use self::escaping::is_html;
use self::filters::HTML_SUFFIX;
use self::holes::Compiled;
use self::limits::UNDERLINE_SIZE_BYTES_MAX;
use self::mjml::MjmlCache;
use self::typed_values::REQUEST_SUFFIX;
use self::values::Reads;

pub use anchors::{RewriteLink, rewrite_anchors, urls_in};
pub use bare_reads::BareRead;
pub use brand::Brand;
pub use check::{ContentProblem, ContentSite, check_partial};
pub use compose::{Composed, Composition, TemplateLibrary, readable};
pub use draft::is_draft;
pub use escaping::{DIGEST_BODY_HTML, escape};
pub use field_names::{HTML, LAYOUT, MARKDOWN, MJML, PUBLIC_REASON, TEXT};
pub use finding::Finding;
pub use image_urls::{IMAGE_HASH_SIZE_BYTES, IMAGE_PATH, image_ids, rebase_images};
pub use layout::{DEFAULT_LAYOUT, Layout, NO_LAYOUT};
pub use limits::GMAIL_CLIP_SIZE_BYTES;
pub use links::{MessageLinks, has_link_placeholders};
pub use literals::{broken_links, invalid_address, leftovers};
pub use locale::{LocaleChoice, LocaleFit, canonical_locale};
pub use locale_filters::is_currency;
pub use own_unsubscribe::has_own_unsubscribe_link;
pub use partials::{Partials, has_include};
pub use postal_address::has_postal_address;
pub use proofread::{CopyProblem, empty_link, placeholder_variable};
pub use render::unmark_html;
pub use request::{
    Body, CallRequest, JSON, Json, MissingRecipient, Parameter, REQUEST_TEMPLATES_MAX,
    RequestShape, checked_method, fill_recipient, has_request, is_one_expression, is_request_field,
    rooted, token_in, without_tags,
};
pub use requirements::{Needs, lacks};
pub use tone::{PLAIN, ToneChoice};

/// One version of a content document, compiled. Cheap to clone.
#[derive(Clone)]
pub struct Content {
    /// Its id.
    pub id: ContentId,
    /// Its version.
    pub version: ContentVersion,
    /// The variants of each channel in listed order, at least one each.
    pub variants: BTreeMap<Channel, Vec<Variant>>,
    /// Traits that are passed to the worker or connector with each message.
    pub traits: BTreeSet<String>,
    /// `learn_tones`: the tones that compete with the plain variant for each customer.
    pub learned_tones: BTreeSet<String>,
    /// The channels of `variants` that are of the kind `email`.
    email_channels: BTreeSet<Channel>,
    /// The brand of the workspace that renders the content, if a template reads it.
    brand: Option<Arc<Brand>>,
    templates: Arc<Templates>,
}

/// The templates of one channel and locale by field: `subject`, `title`, `body` …
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Variant {
    /// The locale, such as `en-GB`; `None` for the default variant.
    pub locale: Option<String>,
    /// The tone that this variant is for.
    pub tone: Option<String>,
    /// The `lifecycle` stage that this variant is for.
    pub stage: Option<String>,
    /// MiniJinja sources by field, strict undefined.
    pub fields: BTreeMap<String, String>,
    /// How the fields whose names start with `request.` form an HTTP request.
    pub request: Option<RequestShape>,
}

/// The only field of a message that its template has skipped, with the author's reason. The space
/// keeps the name apart from the fields that authors write.
pub const SKIP_REASON: &str = "skip reason";

/// Rendered fields by name.
pub type Rendered = BTreeMap<String, String>;

struct Templates {
    /// The checked sources with their partials in place, by template name.
    sources: BTreeMap<String, String>,
    /// Compiled by the first rendering, because most contents of a check are never rendered.
    compiled: OnceLock<CompiledTemplates>,
    /// By channel and position of the variant.
    reads: BTreeMap<(Channel, usize), Reads>,
    /// The partials that the templates include.
    partials: BTreeSet<TemplateId>,
    /// The converted shapes of the fields in HTML, by template name and shape.
    shapes: Cache<(String, String), Compiled<()>>,
    mjml: MjmlCache,
    /// Why the templates did not compile with the published partials.
    failure: Option<String>,
}

impl Content {
    /// The first link variable that a template reads, such as `unsubscribe_url`.
    #[must_use]
    pub fn link_variable(&self) -> Option<&'static str> {
        self.templates.reads.values().find_map(|reads| reads.link)
    }

    /// Whether the content's variants for the channel are emails.
    #[must_use]
    pub fn is_email(&self, channel: &Channel) -> bool {
        self.email_channels.contains(channel)
    }

    /// Whether the text of a sent message must be stored for its `browser_url`, because the
    /// customer's profile is not enough to render it again.
    #[must_use]
    pub fn needs_stored_copy(&self) -> bool {
        self.has_browser_link() && !self.is_reproducible()
    }

    /// Whether a variant links to its browser view.
    pub fn has_browser_link(&self) -> bool {
        self.templates.reads.values().any(|it| it.browser_url)
    }

    /// Whether the customer's profile and the time are enough to render every variant.
    #[must_use]
    pub fn is_reproducible(&self) -> bool {
        self.templates.reads.values().all(Reads::is_reproducible)
    }

    /// Whether the channel has several variants, or a template that reads `customer`.
    #[must_use]
    pub fn depends_on_customer(&self, channel: &Channel) -> bool {
        let mut reads = self.templates.reads.iter();
        reads.any(|((own, position), reads)| own == channel && (*position > 0 || reads.customer))
    }

    /// Whether a variant for the channel is an HTTP request that reads no link variable.
    #[must_use]
    pub fn has_request_without_link(&self, channel: &Channel) -> bool {
        self.templates.reads.iter().any(|((own, idx), reads)| {
            let variant = self.variants.get(own).and_then(|it| it.get(*idx));
            own == channel && reads.link.is_none() && variant.is_some_and(|it| it.request.is_some())
        })
    }

    /// Whether a template includes the partial, directly or through another one.
    pub fn includes(&self, partial: &TemplateId) -> bool {
        self.templates.partials.contains(partial)
    }

    /// The data that the variants of each channel require.
    pub fn needs(&self) -> BTreeMap<Channel, Needs> {
        let mut by_channel: BTreeMap<Channel, Needs> = BTreeMap::new();
        for ((channel, _), reads) in &self.templates.reads {
            by_channel
                .entry(channel.clone())
                .or_default()
                .add(&reads.needs);
        }
        for ((channel, _, _), read) in self.bare_traits() {
            if !read.is_condition()
                && let Some(needs) = by_channel.get_mut(channel)
            {
                needs.traits.push(read.clone());
            }
        }
        by_channel
    }

    /// Traits that a template reads without a default, each with its channel, variant index and
    /// field.
    pub fn bare_traits(&self) -> impl Iterator<Item = ((&Channel, usize, &str), &BareRead)> {
        let reads = self.templates.reads.iter();
        reads.flat_map(|((channel, position), reads)| {
            let bare = reads.bare.iter();
            let bare = bare.filter(|(_, read)| read.path.starts_with("customer."));
            bare.map(move |(field, read)| ((channel, *position, field.as_str()), read))
        })
    }

    /// The traits that templates read by name. `*` stands for any other read of the traits.
    pub fn trait_reads(&self) -> impl Iterator<Item = &str> {
        let reads = self.templates.reads.values();
        reads.flat_map(|reads| reads.traits.iter().map(String::as_str))
    }

    /// The paths below `vars` that templates read: `visit.properties.total`.
    pub fn variables(&self) -> impl Iterator<Item = &str> {
        let reads = self.templates.reads.values();
        reads.flat_map(|reads| reads.variables.iter().map(String::as_str))
    }

    /// The variant of a channel for customers of that locale; `None` when it has none for the
    /// channel.
    #[must_use]
    pub fn choose(&self, channel: &Channel, locale: Option<&str>) -> Option<LocaleChoice<'_>> {
        locale::choose(self.variants.get(channel)?, locale)
    }
}

impl fmt::Debug for Content {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Content")
            .field("id", &self.id)
            .field("version", &self.version)
            .field("variants", &self.variants)
            .field("traits", &self.traits)
            .finish_non_exhaustive()
    }
}

/// One field of one variant, which is compiled to one template.
#[derive(Clone, Copy)]
struct VariantField<'v> {
    channel: &'v Channel,
    /// The index of the variant among the variants of its channel.
    position: usize,
    name: &'v str,
    is_html: bool,
}

impl<'v> VariantField<'v> {
    fn new(channel: &'v Channel, position: usize, name: &'v str, has_html_body: bool) -> Self {
        Self {
            channel,
            position,
            name,
            is_html: is_html(name, has_html_body),
        }
    }

    /// The suffix of the template's name selects the escaping.
    fn template_name(self) -> String {
        let suffix = match (is_request_field(self.name), self.is_html) {
            (true, _) => REQUEST_SUFFIX,
            (false, true) => HTML_SUFFIX,
            (false, false) => "",
        };
        format!("{}/{}/{}{suffix}", self.channel, self.position, self.name)
    }
}

/// `, line 3: `customer.traits.first_name` is undefined`.
fn reason(error: &minijinja::Error) -> String {
    let line = error
        .line()
        .map(|line| format!(", line {line}"))
        .unwrap_or_default();
    let part = || {
        let part = error.template_source()?.get(error.range()?)?;
        (part.len() <= UNDERLINE_SIZE_BYTES_MAX).then(|| format!("{} in `{part}`", error.kind()))
    };
    let words = match error.detail() {
        Some(detail) => detail.to_owned(),
        None => part().unwrap_or_else(|| error.kind().to_string()),
    };
    format!("{line}: {words}")
}

#[cfg(test)]
mod tests;
