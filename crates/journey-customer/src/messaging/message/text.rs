//! The text of a queued message. Its claim renders the newest version of its content, so an edit
//! reaches every message that has not left.
//!
//! After an attempt with an unknown outcome, the recipient may have the message. Later attempts
//! therefore repeat that text, as long as the catalog has its templates.

use std::sync::Arc;

use journey_content::Rendered;
use journey_model::{Catalog, StepKind};
use journey_types::{Channel, ClusterKey, StoredFormat, Timestamp};

use super::skip_cause::SkipCause;
use crate::insight::Learned;
use crate::kernel::{CustomerState, Measure as _, Turn};
use crate::messaging::effect::Rendering;
use crate::messaging::effect::{ADDRESS_TRAITS, MessageBody, OutboxRow};
use crate::messaging::intent::{Batched, Intent, IntentOrigin};

/// A message as an attempt sends it.
pub(in crate::messaging) struct Text {
    /// The rendered fields, and what they were rendered from.
    pub(in crate::messaging) rendering: Rendering,
    /// The same text in the form that the row stores.
    stored: Rendered,
}

impl Text {
    /// Renders a queued message, or repeats its text.
    ///
    /// # Errors
    /// The newest version skips the message, or no version renders.
    pub(in crate::messaging) fn of(
        turn: &mut Turn<'_>,
        row: &OutboxRow,
        body: &MessageBody,
        channel: &Channel,
    ) -> Result<Self, SkipCause> {
        let catalog = turn.context.catalog;
        let earlier = || {
            let rendered =
                catalog.expand(&body.content, body.content_version, channel, &body.rendered)?;
            Some(Self {
                rendering: rendering_of(body, rendered),
                stored: body.rendered.clone(),
            })
        };
        let repeats = row.may_have_been_sent()
            || turn.context.stored_format < StoredFormat::RENDERING_AT_CLAIM;
        if repeats && let Some(text) = earlier() {
            return Ok(text);
        }
        let written = match intent_of(catalog, row) {
            Some(intent) => turn.write_unless_skipped(&intent, channel),
            None => Err(SkipCause::RenderFailed(
                "its step or content is deleted".to_owned(),
            )),
        };
        match written {
            Ok((variant, mut message)) => {
                (message.traits).retain(|name, _| !ADDRESS_TRAITS.contains(&name.as_str()));
                Ok(Self {
                    rendering: Rendering {
                        content_version: variant.version,
                        locale: variant.locale,
                        rendered: message.rendered,
                        traits: message.traits,
                    },
                    stored: message.draft,
                })
            }
            Err(failure @ SkipCause::RenderFailed(_)) => earlier().ok_or(failure),
            Err(skip) => Err(skip),
        }
    }

    /// The rendering that the claim must record; `None` if the row has it.
    pub(in crate::messaging) fn to_record(
        &self,
        turn: &Turn<'_>,
        row: &OutboxRow,
    ) -> Option<Box<Rendering>> {
        let (body, whole) = (row.message()?, &self.rendering.rendered);
        let is_whole = whole.size_bytes() <= self.stored.size_bytes() || is_text_kept(turn, row);
        let rendering = Rendering {
            content_version: self.rendering.content_version,
            locale: self.rendering.locale.clone(),
            rendered: if is_whole { whole } else { &self.stored }.clone(),
            traits: self.rendering.traits.clone(),
        };
        let is_new = turn.context.stored_format >= StoredFormat::RENDERING_AT_CLAIM
            && rendering != rendering_of(body, body.rendered.clone());
        is_new.then(|| Box::new(rendering))
    }
}

fn rendering_of(body: &MessageBody, rendered: Rendered) -> Rendering {
    let mut traits = body.traits.clone();
    traits.retain(|name, _| !ADDRESS_TRAITS.contains(&name.as_str()));
    Rendering {
        content_version: body.content_version,
        locale: body.locale.clone(),
        rendered,
        traits,
    }
}

/// Whether the text can outlive its templates, so that a draft is not enough: in an inbox, in the
/// message log, or as a transactional message. Only emails are large enough to make a difference.
fn is_text_kept(turn: &Turn<'_>, row: &OutboxRow) -> bool {
    let catalog = turn.context.catalog;
    let (policies, log) = (&catalog.policies, catalog.policies.message_log.as_deref());
    let content = row
        .message()
        .and_then(|body| catalog.contents.get(&body.content));
    let has_inbox =
        |channel| (policies.channels.get(channel)).is_some_and(|rule| rule.inbox.is_some());
    (row.destination.channel())
        .is_none_or(|channel| !policies.is_email(channel) || has_inbox(channel))
        || row.is_transactional()
        || log.is_some_and(|log| log.scope.covers(&row.purpose, &row.journey))
        || content.is_some_and(|content| content.needs_stored_copy())
}

/// The intent from which a queued message is rendered. `None` if its step or its digest is deleted, or
/// if stored format 5 has queued it without the data of its step.
pub(super) fn intent_of<'a>(catalog: &'a Catalog, row: &OutboxRow) -> Option<Intent<'a>> {
    let body = row.message()?;
    let first_item = row.digest_items().next();
    let request = first_item.map_or_else(|| row.request(), |item| item.request());
    let scope = first_item.map(|item| &item.scope);
    let scope = scope.or(body.fallback.as_ref()).or(body.scope.as_ref())?;
    let plan = request.plan(catalog)?;
    let step = plan.step(plan.step_idx(request.step)?);
    let message = match (&body.digest, &step.kind) {
        (Some(digest), _) => catalog.policies.caps.get(&digest.cap)?.digest.as_ref()?,
        (None, StepKind::Message(message)) => message,
        (None, _) => return None,
    };
    let gathered = body.digest.as_ref().map(|digest| Batched {
        cap: digest.cap.clone(),
        messages: digest.messages.clone(),
    });
    (message.content == body.content).then(|| Intent {
        instance: request.instance_ref(),
        plan,
        step,
        message,
        scope: Arc::clone(scope),
        failed_channels: body.failed_channels.clone(),
        origin: IntentOrigin::Claim(row.effect),
        gathered,
        depth: body.depth,
    })
}

impl CustomerState {
    /// The rendered fields of a message in the outbox or of a dead letter, as an attempt at that time
    /// would send them. `None` if the message would not be sent.
    #[must_use]
    pub fn text_of(
        &self,
        row: &OutboxRow,
        catalog: &Catalog,
        cluster_key: &ClusterKey,
        learned: &Learned,
        now: Timestamp,
    ) -> Option<Rendered> {
        let (body, channel) = row.message().zip(row.destination.channel())?;
        self.inspect(catalog, cluster_key, Some((now, learned)), |turn| {
            let text = Text::of(&mut Turn::open(self, turn.context), row, body, channel);
            Some(text.ok()?.rendering.rendered)
        })
    }
}
