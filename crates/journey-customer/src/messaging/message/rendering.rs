//! Renders a message for an intent. The grant, the claim and proofreading all use this code.

use std::collections::BTreeMap;

use journey_content::{Content, CopyProblem, LocaleFit, PUBLIC_REASON, Rendered, SKIP_REASON};
use journey_types::{Channel, ContentId, ContentVersion, Value, find_trait};

use super::skip_cause::SkipCause;
use super::step_data;
use crate::kernel::limits::{RENDERED_SIZE_BYTES_MAX, STATUS_REASON_SIZE_BYTES_MAX};
use crate::kernel::{Measure as _, Turn};
use crate::messaging::arbiter::address_traits;
use crate::messaging::effect::FallbackScope;
use crate::messaging::intent::Intent;

impl<'a> Turn<'a> {
    /// Why the message cannot be rendered for a channel; `None` if it can.
    pub(in crate::messaging) fn render_error(
        &mut self,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> Option<String> {
        self.write(intent, channel).err()
    }

    /// Renders a message, unless its template or the step's `skip_if` skips it.
    pub(super) fn write_unless_skipped(
        &mut self,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> Result<(ChosenVariant, RenderedMessage), SkipCause> {
        let skip_if = &intent.message.skip_if;
        let excluded =
            |it: CopyProblem| SkipCause::ContentSkipped(format!("skip_if {}", it.code()));
        let (variant, message) = match self.write(intent, channel) {
            Ok(written) => written,
            Err(_) if skip_if.contains(&CopyProblem::RenderFailed) => {
                return Err(excluded(CopyProblem::RenderFailed));
            }
            Err(reason) => return Err(SkipCause::RenderFailed(reason)),
        };
        if let Some(reason) = message.rendered.get(SKIP_REASON) {
            let end = reason.floor_char_boundary(STATUS_REASON_SIZE_BYTES_MAX);
            return Err(SkipCause::ContentSkipped(reason[..end].to_owned()));
        }
        let has = |problem: &&CopyProblem| {
            self.find_problem(**problem, intent, channel, &variant, &message.rendered)
                .is_some()
        };
        match skip_if.iter().find(has) {
            Some(problem) => Err(excluded(*problem)),
            None => Ok((variant, message)),
        }
    }

    /// Describes a problem of a rendered copy, if the copy has it.
    pub(super) fn find_problem(
        &self,
        problem: CopyProblem,
        intent: &Intent<'a>,
        channel: &Channel,
        variant: &ChosenVariant,
        rendered: &Rendered,
    ) -> Option<String> {
        let (catalog, scope) = (self.context.catalog, &*intent.scope);
        if problem != CopyProblem::BlankValue {
            return catalog.find_problem(problem, channel, rendered, intent.plan);
        }
        let mut versions = catalog.contents_for(&intent.message.content, scope.entered_at);
        let content = versions.find(|it| it.version == variant.version)?;
        let tone = variant.tone.as_deref();
        step_data::read(self, intent, |scope| {
            content.blank_value(channel, tone, scope)
        })
    }

    /// Renders a message. The template of a digest can read its items.
    pub(super) fn write(
        &mut self,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> Result<(ChosenVariant, RenderedMessage), String> {
        if let Some((state, intent)) = super::visibility::restrict(self, intent, channel) {
            let mut restricted = Turn::open(&state, self.context);
            restricted.stamp = self.stamp;
            return restricted.write(&intent, channel);
        }
        let (texts, item_notes, skip_reason) = self.digest_texts(intent, channel);
        let skip_reason = skip_reason.filter(|_| texts.is_empty());
        self.evaluation.gathered = texts;
        let written =
            self.render_newest_possible(&intent.message.content, &intent.scope, |content| {
                self.render(content, intent, channel)
            });
        self.evaluation.gathered = Vec::new();
        let ((mut variant, mut message), note) = written?;
        // A digest without items is skipped like them.
        message
            .rendered
            .extend(skip_reason.map(|it| (SKIP_REASON.to_owned(), it)));
        let notes = variant.why.take().into_iter().chain(note).chain(item_notes);
        variant.why = notes.reduce(|all, note| format!("{all}; {note}"));
        Ok((variant, message))
    }

    /// Renders the newest version of a content. If that fails, falls back to the versions that were
    /// live since the instance entered, and also returns a note for the timeline.
    pub(super) fn render_newest_possible<T>(
        &self,
        id: &ContentId,
        scope: &FallbackScope,
        render: impl Fn(&Content) -> Result<T, String>,
    ) -> Result<(T, Option<String>), String> {
        let mut versions = self.context.catalog.contents_for(id, scope.entered_at);
        let newest = versions.next().ok_or("the content is not there")?;
        let reason = match render(newest) {
            Ok(rendered) => return Ok((rendered, None)),
            Err(reason) => reason,
        };
        let earlier = versions.find_map(|it| Some((it.version, render(it).ok()?)));
        let Some((version, rendered)) = earlier else {
            return Err(reason);
        };
        let reason = &reason[..reason.floor_char_boundary(STATUS_REASON_SIZE_BYTES_MAX)];
        let note = format!(
            "kept version {version} of content {id}, because version {} does not render: {reason}",
            newest.version
        );
        Ok((rendered, Some(note)))
    }

    fn render(
        &self,
        content: &Content,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> Result<(ChosenVariant, RenderedMessage), String> {
        let (toned, locale, listed) = step_data::read(self, intent, |scope| {
            let traits = scope.customer.traits;
            let toned = self.render_in_tone(content, channel, scope, intent.origin);
            (
                toned,
                traits.get("locale").cloned(),
                listed_traits(content, traits),
            )
        });
        let mut toned = toned.map_err(|error| error.reason)?;
        let (plan, step) = (intent.plan, &intent.step.id);
        if let Some(reason) = plan.authored_reason(step, self.reason_locale()) {
            for fields in [&mut toned.draft, &mut toned.rendered] {
                fields.insert(PUBLIC_REASON.to_owned(), reason.to_owned());
            }
        }
        let message = RenderedMessage {
            rendered: toned.rendered,
            draft: toned.draft,
            traits: listed.into_iter().chain(address_traits(self)).collect(),
        };
        let size_bytes = message.rendered.size_bytes() + message.traits.size_bytes();
        if size_bytes > RENDERED_SIZE_BYTES_MAX {
            return Err(format!(
                "it takes {size_bytes} bytes, at most {RENDERED_SIZE_BYTES_MAX} are allowed"
            ));
        }
        let locale = locale.as_ref().and_then(Value::as_text);
        let choice = content.choose(channel, locale);
        let choice = choice.filter(|choice| choice.fit != LocaleFit::Only);
        let why_locale = choice.map(|choice| match &choice.variant.locale {
            Some(locale) => format!("locale {locale} is {}", choice.fit),
            None => format!("locale is {}", choice.fit),
        });
        let notes = why_locale.into_iter().chain(toned.why);
        let chosen = ChosenVariant {
            version: content.version,
            locale: choice.and_then(|choice| choice.variant.locale.clone()),
            tone: toned.learned_tone,
            why: notes.reduce(|all, note| format!("{all}; {note}")),
        };
        Ok((chosen, message))
    }
}

/// The traits that the content lists for the worker.
fn listed_traits(content: &Content, traits: &BTreeMap<String, Value>) -> Vec<(String, Value)> {
    let find = |name: &String| Some((name.clone(), find_trait(traits, name)?.clone()));
    content.traits.iter().filter_map(find).collect()
}

/// A rendered message with its accompanying traits.
pub(super) struct RenderedMessage {
    pub(super) rendered: Rendered,
    /// The same message as a draft.
    pub(super) draft: Rendered,
    pub(super) traits: BTreeMap<String, Value>,
}

/// Which variant of the content is sent.
pub(super) struct ChosenVariant {
    pub(super) version: ContentVersion,
    pub(super) locale: Option<String>,
    /// Set if tone learning chose the variant.
    pub(super) tone: Option<String>,
    /// The reason for the choice, if there were alternatives.
    pub(super) why: Option<String>,
}
