//! Message previews: one card for each channel and locale.

use journey_dry_run::Preview;
use journey_types::ChannelKind;
use maud::{Html, html};

use super::test_send::{TestSend, name_of};
use crate::shell::limits::MESSAGES_SHOWN_MAX;
use crate::widgets::email::{self, Frames};

/// Draws the cards.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Cards<'c> {
    pub(crate) frames: &'c Frames,
    /// The URL for test sends. `None` hides their buttons.
    pub(crate) test_action: Option<&'c str>,
}

impl Cards<'_> {
    /// Every message of a text, by content.
    pub(super) fn all(self, previews: &[Preview]) -> Html {
        let shown = &previews[..previews.len().min(MESSAGES_SHOWN_MAX)];
        html! {
            @if previews.is_empty() {
                p.quiet {
                    "No messages to preview. The step " code { "message: { content: hi, channels: [email] }" }
                    " sends the document " code { "content: hi" } "."
                }
            }
            @for of_content in shown.chunk_by(|one, next| one.content == next.content) {
                h3 { (of_content[0].content) }
                (self.of_content(of_content))
            }
            @if previews.len() > shown.len() {
                p.quiet { (previews.len() - shown.len()) " more are not shown." }
            }
        }
    }

    /// The variants of one content.
    pub(crate) fn of_content(self, previews: &[Preview]) -> Html {
        html! { div.letters { @for preview in previews { (self.card(preview, previews)) } } }
    }

    fn card(self, preview: &Preview, of_content: &[Preview]) -> Html {
        let of_channel = |it: &&Preview| it.channel == preview.channel && it.step.is_none();
        let has_others = of_content.iter().filter(of_channel).nth(1).is_some();
        let composed = preview.composed.as_ref();
        let email = composed.filter(|_| preview.kind == ChannelKind::Email);
        // A person can type an email address or a phone number as a test recipient.
        let testable = composed.filter(|_| preview.kind.address_trait().is_some());
        html! {
            article.card {
                p {
                    span.tag { (preview.channel) } " "
                    @if let Some(step) = &preview.step { span.tag { "step " (step) } }
                    @match &preview.locale {
                        Some(locale) => span.tag { (locale) },
                        None if has_others => span.tag { "default" },
                        None => {},
                    }
                    @if preview.is_chosen && has_others { " " span.good { "for this customer" } }
                    @if let Some(action) = testable.and(self.test_action) {
                        (TestSend::button(preview, action))
                    }
                }
                @if let Some(composed) = email {
                    (email::composed(composed, self.frames, &name_of(preview)))
                } @else if let Some(rendered) = &preview.rendered { (fields(rendered.iter())) }
                @if let Some(length) = preview.sms { p.hint { (length.to_string()) } }
                @if let Some(error) = &preview.error {
                    p.bad { "Cannot be sent to this customer: " (error) }
                }
            }
        }
    }
}

/// The fields of a message in reading order: the title first, and the body last.
pub(crate) fn fields<'f>(fields: impl Iterator<Item = (&'f String, &'f String)>) -> Html {
    let place = |name: &str| match name {
        "subject" | "title" => 0,
        "body" | "text" => 2,
        journey_types::http_request::HEADERS => 3,
        journey_types::http_request::BODY => 4,
        _ => 1,
    };
    let mut fields: Vec<(&String, &String)> = fields.collect();
    fields.sort_by_key(|(name, _)| place(name));
    html! {
        @for (name, text) in fields {
            @match place(name) {
                0 => p.letter { strong { (text) } },
                2 => p.letter { (text) },
                _ => p.letter { span.quiet { (name) ": " } (text) },
            }
        }
    }
}
