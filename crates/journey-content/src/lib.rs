//! Message content: one variant per channel and locale, rendered in the turn that grants the message.
//!
//! Templates are MiniJinja. A missing value fails the message unless `default(…)` replaces it, and
//! null renders as nothing. Values are escaped in `html`, `markdown`, `mjml` and in an email `body`
//! that is written as HTML.
//!
//! This crate never depends on documents or customer state, performs I/O or reads a clock.
//!
//! ```text
//!   publish:   fields + partials ──► Content
//!   turn:      Content + channel + Scope ──► Rendered, which is stored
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
mod request;
mod requirements;
mod tags;
mod text_filters;
mod tone;
mod typed_values;
mod values;
mod variables;

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error as _;
use std::fmt;
use std::sync::{Arc, OnceLock};

use journey_expression::{EvaluationError, Scope};
use journey_types::{Channel, ContentId, ContentVersion, TemplateId};
use minijinja::Environment;

use self::bounded::Bounded;
use self::compose::FOOTER_LANGUAGE;
use self::escaping::{BODY, is_html, protect_text_body, unescape};
use self::filters::{HTML_SUFFIX, Skipped};
use self::footer::Labels;
use self::limits::{MESSAGE_SIZE_BYTES_MAX, UNDERLINE_SIZE_BYTES_MAX, VALUE_SIZE_BYTES_MAX};
use self::marks::without_value_marks;
use self::mjml::MjmlCache;
use self::plain_text::plain_text;
use self::request::render_request;
use self::typed_values::REQUEST_SUFFIX;
use self::values::Reads;

pub use anchors::{RewriteLink, rewrite_anchors, urls_in};
pub use bare_reads::BareRead;
pub use brand::Brand;
pub use check::{ContentProblem, ContentSite, check_partial};
pub use compose::{Composed, Composition, TemplateLibrary, readable};
pub use escaping::{DIGEST_BODY_HTML, escape};
pub use field_names::{HTML, LAYOUT, MARKDOWN, MJML, PUBLIC_REASON, TEXT};
pub use finding::Finding;
pub use layout::{DEFAULT_LAYOUT, Layout, NO_LAYOUT};
pub use limits::GMAIL_CLIP_SIZE_BYTES;
pub use links::{MessageLinks, has_link_placeholders};
pub use literals::{invalid_address, leftovers, relative_links};
pub use locale::{LocaleChoice, LocaleFit, canonical_locale};
pub use locale_filters::is_currency;
pub use own_unsubscribe::has_own_unsubscribe_link;
pub use partials::{Partials, has_include};
pub use postal_address::has_postal_address;
pub use proofread::{CopyProblem, empty_link};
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

/// Rendered fields by name, as they are recorded in the journal.
pub type Rendered = BTreeMap<String, String>;

struct Templates {
    /// The checked sources with their partials in place, by template name.
    sources: BTreeMap<String, String>,
    /// Compiled by the first rendering, because most contents of a check are never rendered.
    environment: OnceLock<Environment<'static>>,
    /// By channel and position of the variant.
    reads: BTreeMap<(Channel, usize), Reads>,
    /// The partials that the templates include.
    partials: BTreeSet<TemplateId>,
    mjml: MjmlCache,
    /// Why the templates did not compile with the published partials.
    failure: Option<String>,
}

/// Why a template has no text.
enum RenderFailure {
    /// The reason in its `skip` statement.
    Skipped(String),
    /// An error, which starts with the name of the field.
    Failed(String),
}

impl From<RenderFailure> for String {
    fn from(unrendered: RenderFailure) -> Self {
        let (RenderFailure::Skipped(reason) | RenderFailure::Failed(reason)) = unrendered;
        reason
    }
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

    /// Renders the variant of a channel for the customer's locale: every field of it, or only
    /// [`SKIP_REASON`].
    ///
    /// # Errors
    /// A missing variant, an undefined variable, a template error or an oversized result.
    pub fn render(
        &self,
        channel: &Channel,
        scope: &Scope<'_>,
    ) -> Result<Rendered, EvaluationError> {
        // If the channel has no variant, `render_variant` reports the error.
        let position = self.position_for(channel, scope).unwrap_or(0);
        self.render_variant(channel, position, scope)
    }

    /// Renders the channel's variant at `position`, regardless of the customer's locale.
    ///
    /// # Errors
    /// As [`Content::render`].
    pub fn render_variant(
        &self,
        channel: &Channel,
        position: usize,
        scope: &Scope<'_>,
    ) -> Result<Rendered, EvaluationError> {
        let (mut rendered, has_html_body) = self.render_fields(channel, position, scope)?;
        if rendered.contains_key(SKIP_REASON) {
            return Ok(rendered);
        }
        if self.is_email(channel) && !has_html_body {
            protect_text_body(&mut rendered);
        }
        if let Some(html) = rendered.remove(MARKDOWN) {
            rendered.insert(HTML.to_owned(), html);
            let layout = rendered.entry(LAYOUT.to_owned());
            layout.or_insert_with(|| DEFAULT_LAYOUT.to_owned());
        }
        if let Some(labels) = (self.locale_at(channel, position, scope))
            .filter(|_| self.is_email(channel))
            .and_then(Labels::translated)
        {
            rendered.insert(FOOTER_LANGUAGE.to_owned(), labels.language.to_owned());
        }
        Ok(rendered)
    }

    /// Renders a message as an item of a digest. Its `body` is not escaped. A body that is written
    /// as HTML or Markdown is also returned as [`DIGEST_BODY_HTML`], for the digest's HTML.
    ///
    /// # Errors
    /// As [`Content::render`].
    pub fn render_digest_item(
        &self,
        channel: &Channel,
        scope: &Scope<'_>,
    ) -> Result<Rendered, EvaluationError> {
        let position = self.position_for(channel, scope).unwrap_or(0);
        let (mut rendered, has_html_body) = self.render_fields(channel, position, scope)?;
        if has_html_body && let Some(html) = rendered.remove(BODY) {
            rendered.insert(BODY.to_owned(), unescape(&html));
            rendered.insert(DIGEST_BODY_HTML.to_owned(), html);
        }
        if let Some(html) = rendered.remove(MARKDOWN) {
            let inline = markdown::without_single_paragraph(&html);
            rendered.insert(DIGEST_BODY_HTML.to_owned(), inline.to_owned());
            let body = rendered.entry(BODY.to_owned());
            body.or_insert_with(|| plain_text(&html));
        } else if let Some(mjml) = rendered.remove(MJML) {
            let body = rendered.entry(BODY.to_owned());
            body.or_insert_with(|| plain_text(&without_value_marks(&mjml)));
        }
        Ok(rendered)
    }

    /// Returns the fields of a variant, with `markdown` converted, and whether its `body` is HTML.
    fn render_fields(
        &self,
        channel: &Channel,
        position: usize,
        scope: &Scope<'_>,
    ) -> Result<(Rendered, bool), EvaluationError> {
        if let Some(failure) = &self.templates.failure {
            let reason = format!("content `{}`: {failure}", self.id);
            return Err(EvaluationError { reason });
        }
        let variants = self.variants.get(channel);
        let variant = variants.and_then(|variants| variants.get(position));
        let reads = self.templates.reads.get(&(channel.clone(), position));
        let Some((variant, reads)) = variant.zip(reads) else {
            return Err(EvaluationError {
                reason: format!("content `{}` has no variant for `{channel}`", self.id),
            });
        };
        let has_html_body = reads.has_html_body && self.is_email(channel);
        let size_bytes = variant.fields.values().map(String::len).sum::<usize>();
        let is_constant = variant.fields.values().all(|source| is_plain(source))
            && !variant.fields.contains_key(MARKDOWN)
            && variant.request.is_none();
        if is_constant && size_bytes <= MESSAGE_SIZE_BYTES_MAX {
            return Ok((variant.fields.clone(), has_html_body));
        }
        let context = |is_html| self.context(variant, reads, scope, is_html);
        let text_context = context(false)?;
        // Only the items of a digest differ between text and HTML.
        let html_context = reads.messages.then(|| context(true));
        let html_context = html_context.transpose()?;
        let mut bytes_left = MESSAGE_SIZE_BYTES_MAX;
        let at = |reason: String| EvaluationError {
            reason: format!("content `{}`, {channel} {reason}", self.id),
        };
        // A `skip` often guards against the missing value that fails another field.
        let (mut rendered, mut failure) = (Rendered::new(), None);
        let fields = variant.fields.iter();
        for (field, source) in fields.filter(|(name, _)| !is_request_field(name)) {
            let variant_field = VariantField::new(channel, position, field, has_html_body);
            let context = html_context.as_ref().filter(|_| variant_field.is_html);
            let context = context.unwrap_or(&text_context);
            let text = if is_plain(source) && source.len() <= bytes_left {
                Ok(source.clone())
            } else {
                self.templates.render(variant_field, context, bytes_left)
            };
            let text = match text {
                Ok(text) => self.finish_field(variant_field, text),
                Err(RenderFailure::Failed(reason)) => Err(at(reason)),
                Err(RenderFailure::Skipped(reason)) => {
                    return Ok(([(SKIP_REASON.to_owned(), reason)].into(), false));
                }
            };
            match text {
                Ok(text) => {
                    bytes_left = bytes_left.saturating_sub(text.len());
                    rendered.insert(field.clone(), text);
                }
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        if variant.request.is_some() {
            let request = render_request(&self.templates, channel, position, variant, scope);
            rendered.extend(request.map_err(at)?);
        }
        failure.map_or(Ok((rendered, has_html_body)), Err)
    }

    /// Converts and guards a field that has marked values. MJML keeps its marks until dispatch.
    fn finish_field(
        &self,
        field: VariantField<'_>,
        text: String,
    ) -> Result<String, EvaluationError> {
        match field.name {
            MJML => {
                let marked = html::guard(&text);
                // A branch that leaves an element open must fail here, not at dispatch.
                let compiled = self.templates.mjml.to_html(&marked);
                compiled.map_err(|found| EvaluationError {
                    reason: format!("content `{}`, email `mjml`: {}", self.id, found.message),
                })?;
                Ok(marked)
            }
            MARKDOWN => {
                let html = markdown::to_html(&text).map_err(|found| EvaluationError {
                    reason: format!("content `{}`, `markdown`: {}", self.id, found.message),
                })?;
                Ok(without_value_marks(&html::guard(&html)))
            }
            _ if field.is_html => Ok(without_value_marks(&html::guard(&text))),
            _ => Ok(text),
        }
    }
}

impl Templates {
    /// Renders one template.
    fn render(
        &self,
        field: VariantField<'_>,
        context: &minijinja::value::Value,
        bytes_left: usize,
    ) -> Result<String, RenderFailure> {
        let mut text = Bounded::new(bytes_left);
        let template = self.environment().get_template(&field.template_name());
        let outcome = template.and_then(|template| {
            template
                .render_captured_to(context.clone(), &mut text)
                .map(drop)
        });
        let failed = |reason: &str| RenderFailure::Failed(format!("`{}`{reason}", field.name));
        if text.is_full {
            let size_bytes_max = if is_request_field(field.name) {
                VALUE_SIZE_BYTES_MAX
            } else {
                MESSAGE_SIZE_BYTES_MAX
            };
            return Err(failed(&format!(
                ": all fields together have more than {size_bytes_max} bytes"
            )));
        }
        outcome.map_err(
            |error| match error.source().and_then(|it| it.downcast_ref()) {
                Some(Skipped(reason)) => RenderFailure::Skipped(reason.clone()),
                None => failed(&reason(&error)),
            },
        )?;
        String::from_utf8(text.bytes).map_err(|_| failed(": not UTF-8"))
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

/// Whether a template renders as itself, as most subjects do: it has no tag and no trailing line
/// break, which would be dropped.
fn is_plain(source: &str) -> bool {
    !source.contains('{') && !source.ends_with(['\n', '\r'])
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
