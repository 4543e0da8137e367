//! Messages as they will read: one card for each channel and locale.

use journey_dry_run::Preview;
use maud::{Markup, html};

use crate::limits::MESSAGES_SHOWN_MAX;

/// Every message of a text, by content.
pub(super) fn cards(previews: &[Preview]) -> Markup {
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
            div.letters { @for preview in of_content { (card(preview, of_content)) } }
        }
        @if previews.len() > shown.len() {
            p.quiet { (previews.len() - shown.len()) " more are not shown." }
        }
    }
}

fn card(preview: &Preview, of_content: &[Preview]) -> Markup {
    let of_channel = |it: &&Preview| it.channel == preview.channel;
    let has_others = of_content.iter().filter(of_channel).nth(1).is_some();
    html! {
        article.card {
            p {
                span.tag { (preview.channel) } " "
                @match &preview.locale {
                    Some(locale) => span.tag { (locale) },
                    None if has_others => span.tag { "default" },
                    None => {},
                }
                @if preview.is_chosen && has_others { " " span.good { "for this customer" } }
            }
            @if let Some(rendered) = &preview.rendered { (fields(rendered.iter())) }
            @if let Some(error) = &preview.error {
                p.bad { "Cannot be sent to this customer: " (error) }
            }
        }
    }
}

/// The fields of a message: its title first, its text last, as people read it.
pub(super) fn fields<'f>(fields: impl Iterator<Item = (&'f String, &'f String)>) -> Markup {
    let place = |name: &str| match name {
        "subject" | "title" => 0,
        "body" | "text" => 2,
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
