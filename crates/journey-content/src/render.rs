//! Renders a variant in two stages: the templates write a draft, and the draft is expanded.
//!
//! Only the first stage reads the customer. The second one converts and guards each shape once.

use std::error::Error as _;

use journey_expression::{EvaluationError, Scope};
use journey_types::Channel;
use minijinja::Template;
use minijinja::value::Value;

use crate::bounded::Bounded;
use crate::compose::FOOTER_LANGUAGE;
use crate::draft::{resolve_references, set_origin, take_origin};
use crate::escaping::{BODY, DIGEST_BODY_HTML, protect_text_body, unescape};
use crate::field_names::{HTML, LAYOUT, MARKDOWN, MJML, TEXT};
use crate::filters::Skipped;
use crate::finding::Finding;
use crate::footer::Labels;
use crate::holes::shape_of;
use crate::html::{guard, guard_shape};
use crate::layout::DEFAULT_LAYOUT;
use crate::limits::{MESSAGE_SIZE_BYTES_MAX, VALUE_SIZE_BYTES_MAX};
use crate::marks::{REFERENCE, without_value_marks};
use crate::plain_text::plain_text;
use crate::request::{is_request_field, render_request};
use crate::values::Reads;
use crate::{Content, Rendered, SKIP_REASON, Templates, Variant, VariantField, markdown, reason};

/// The fields whose drafts refer to their templates. Any other field, such as the subject, can be
/// read without the content.
const LONG_FIELDS: [&str; 5] = [BODY, HTML, MARKDOWN, MJML, TEXT];

/// Why a template has no text.
pub(crate) enum RenderFailure {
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
        let mut rendered = self.expand(channel, &self.draft(channel, position, scope)?)?;
        unmark_html(&mut rendered);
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
        let draft = self.draft(channel, position, scope)?;
        let (mut rendered, has_html_body) = self.expand_fields(channel, draft)?;
        if has_html_body && let Some(html) = rendered.remove(BODY) {
            rendered.insert(BODY.to_owned(), unescape(&html));
            rendered.insert(DIGEST_BODY_HTML.to_owned(), html);
        }
        if let Some(marked) = rendered.remove(MARKDOWN) {
            let html = without_value_marks(&marked);
            let inline = markdown::without_single_paragraph(&html);
            rendered.insert(DIGEST_BODY_HTML.to_owned(), inline.to_owned());
            let body = rendered.entry(BODY.to_owned());
            body.or_insert_with(|| plain_text(&html));
        } else if let Some(mjml) = rendered.remove(MJML) {
            let body = rendered.entry(BODY.to_owned());
            body.or_insert_with(|| plain_text(&without_value_marks(&mjml)));
        }
        rendered.remove(FOOTER_LANGUAGE);
        unmark_html(&mut rendered);
        Ok(rendered)
    }

    /// Runs the templates of the channel's variant at `position`. Returns a draft, or only
    /// [`SKIP_REASON`].
    ///
    /// # Errors
    /// As [`Content::render`].
    pub fn draft(
        &self,
        channel: &Channel,
        position: usize,
        scope: &Scope<'_>,
    ) -> Result<Rendered, EvaluationError> {
        let (variant, reads) = self.variant_at(channel, position)?;
        let has_html_body = reads.has_html_body && self.is_email(channel);
        let context = |is_html| self.context(variant, reads, scope, is_html);
        let text_context = context(false)?;
        // Only the items of a digest differ between text and HTML.
        let html_context = reads.messages.then(|| context(true)).transpose()?;
        let mut bytes_left = MESSAGE_SIZE_BYTES_MAX;
        let at = |reason: String| EvaluationError {
            reason: format!("content `{}`, {channel} {reason}", self.id),
        };
        // A `skip` often guards against the missing value that fails another field.
        let (mut draft, mut failure) = (Rendered::new(), None);
        for name in variant.fields.keys().filter(|name| !is_request_field(name)) {
            let field = VariantField::new(channel, position, name, has_html_body);
            let context = html_context.as_ref().filter(|_| field.is_html);
            let context = context.unwrap_or(&text_context);
            match self.templates.render(field, context, bytes_left) {
                Ok((text, size_bytes)) => {
                    bytes_left -= size_bytes;
                    draft.insert(name.clone(), text);
                }
                Err(RenderFailure::Failed(reason)) => failure = failure.or(Some(reason)),
                Err(RenderFailure::Skipped(reason)) => {
                    return Ok([(SKIP_REASON.to_owned(), reason)].into());
                }
            }
        }
        if variant.request.is_some() {
            let request = render_request(&self.templates, channel, position, variant, scope);
            draft.extend(request.map_err(at)?);
        }
        if let Some(labels) = (self.locale_at(channel, position, scope))
            .filter(|_| self.is_email(channel))
            .and_then(Labels::translated)
        {
            draft.insert(FOOTER_LANGUAGE.to_owned(), labels.language.to_owned());
        }
        set_origin(&mut draft, self.templates.compiled().fingerprint, position);
        failure.map_or(Ok(draft), |reason| Err(at(reason)))
    }

    /// Turns a draft into the fields that [`crate::TemplateLibrary::compose`] reads. The values in
    /// `html` and `mjml` are marked.
    ///
    /// # Errors
    /// If other templates have written the draft, or its Markdown or MJML is invalid.
    pub fn expand(&self, channel: &Channel, draft: &Rendered) -> Result<Rendered, EvaluationError> {
        let (mut rendered, has_html_body) = self.expand_fields(channel, draft.clone())?;
        if self.is_email(channel) && !has_html_body {
            protect_text_body(&mut rendered);
        }
        if let Some(html) = rendered.remove(MARKDOWN) {
            rendered.insert(HTML.to_owned(), html);
            let layout = rendered.entry(LAYOUT.to_owned());
            layout.or_insert_with(|| DEFAULT_LAYOUT.to_owned());
        }
        Ok(rendered)
    }

    fn variant_at(
        &self,
        channel: &Channel,
        position: usize,
    ) -> Result<(&Variant, &Reads), EvaluationError> {
        if let Some(failure) = &self.templates.failure {
            let reason = format!("content `{}`: {failure}", self.id);
            return Err(EvaluationError { reason });
        }
        let variants = self.variants.get(channel);
        let variant = variants.and_then(|variants| variants.get(position));
        let reads = self.templates.reads.get(&(channel.clone(), position));
        variant.zip(reads).ok_or_else(|| EvaluationError {
            reason: format!("content `{}` has no variant for `{channel}`", self.id),
        })
    }

    /// Returns the fields of a draft, with `markdown` converted, and whether its `body` is HTML.
    fn expand_fields(
        &self,
        channel: &Channel,
        mut fields: Rendered,
    ) -> Result<(Rendered, bool), EvaluationError> {
        if fields.contains_key(SKIP_REASON) {
            return Ok((fields, false));
        }
        let own = self.templates.compiled().fingerprint;
        let origin = take_origin(&mut fields).filter(|(fingerprint, _)| *fingerprint == own);
        let (_, position) = origin.ok_or_else(|| EvaluationError {
            reason: format!("content `{}` has changed since the draft", self.id),
        })?;
        let (_, reads) = self.variant_at(channel, position)?;
        let has_html_body = reads.has_html_body && self.is_email(channel);
        for (name, text) in &mut fields {
            let field = VariantField::new(channel, position, name, has_html_body);
            if field.is_html {
                let html = self.templates.expand_html(field, text);
                *text = html.map_err(|found| {
                    let (id, message) = (&self.id, found.message);
                    let kind = if name == MJML { "email " } else { "" };
                    let reason = format!("content `{id}`, {kind}`{name}`: {message}");
                    EvaluationError { reason }
                })?;
            } else if text.contains(REFERENCE) {
                *text = self.templates.resolve(&field.template_name(), text);
            }
        }
        Ok((fields, has_html_body))
    }
}

/// Removes the marks around the values in `html`. Nodes of stored format 5 do not expect them.
pub fn unmark_html(rendered: &mut Rendered) {
    if let Some(html) = rendered.get_mut(HTML) {
        *html = without_value_marks(html);
    }
}

impl Templates {
    /// Renders one template. Also returns the size of the text with its references resolved.
    pub(crate) fn render(
        &self,
        field: VariantField<'_>,
        context: &Value,
        bytes_left: usize,
    ) -> Result<(String, usize), RenderFailure> {
        let failed = |reason: &str| RenderFailure::Failed(format!("`{}`{reason}", field.name));
        let environment = &self.compiled().environment;
        let template = environment.get_template(&field.template_name());
        let template = template.map_err(|error| failed(&reason(&error)))?;
        let mut text = if LONG_FIELDS.contains(&field.name) {
            Bounded::referring_to(template.source(), bytes_left)
        } else {
            Bounded::new(bytes_left)
        };
        let outcome = template.render_captured_to(context.clone(), &mut text);
        let outcome = outcome.map(drop);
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
            |error| match error.source().and_then(|cause| cause.downcast_ref()) {
                Some(Skipped(reason)) => RenderFailure::Skipped(reason.clone()),
                None => failed(&reason(&error)),
            },
        )?;
        let size_bytes = text.size_bytes;
        let text = String::from_utf8(text.bytes).map_err(|_| failed(": not UTF-8"))?;
        Ok((text, size_bytes))
    }

    fn resolve(&self, template_name: &str, draft: &str) -> String {
        let template = self.compiled().environment.get_template(template_name).ok();
        resolve_references(draft, template.as_ref().map_or("", Template::source))
    }

    /// Converts and guards the draft of a field in HTML, Markdown or MJML.
    fn expand_html(&self, field: VariantField<'_>, draft: &str) -> Result<String, Finding> {
        let mut values = Vec::new();
        let key = (field.template_name(), shape_of(draft, &mut values));
        let compiled = self.shapes.get_or_compile(key, |(template_name, shape)| {
            let mut markup = self.resolve(template_name, shape);
            if field.name == MARKDOWN {
                markup = markdown::to_html(&markup)?;
            }
            let compiled = guard_shape(&markup);
            if field.name == MJML {
                // A branch that leaves an element open must fail here, not at dispatch.
                self.mjml.to_html(&guard(&markup))?;
            }
            Ok::<_, Finding>((compiled, shape.len() + markup.len()))
        })?;
        let html = compiled.fill(&values, |(), tag| Some(guard(tag)))?;
        // A body that starts with a mark would not be recognized as HTML.
        Ok(match field.name {
            BODY => without_value_marks(&html),
            _ => html,
        })
    }
}
