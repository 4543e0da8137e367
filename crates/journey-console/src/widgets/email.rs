//! Shows an email as its recipient sees it: at desktop and phone width, and as plain text.

mod frames;

use journey_content::Rendered;
use maud::{Html, html};

pub(crate) use self::frames::Frames;

/// The fields that are shown as the subject or the body. All others are listed by name.
const MAIN_FIELDS: [&str; 5] = ["subject", "body", "body_format", "html", "text"];

/// The two parts of an email. A missing part is empty.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EmailBody<'e> {
    pub(crate) html: &'e str,
    pub(crate) text: &'e str,
}

impl<'e> EmailBody<'e> {
    fn of(composed: &'e Rendered) -> Self {
        let field = |name: &str| composed.get(name).map(String::as_str);
        let body = field("body").unwrap_or_default();
        // A `body` that was written as HTML has its text part in `text`.
        let (html, text) = match (field("html"), field("text")) {
            (Some(html), text) => (html, text.unwrap_or(body)),
            (None, Some(text)) if body.trim_start().starts_with('<') => (body, text),
            (None, text) => ("", text.unwrap_or(body)),
        };
        Self { html, text }
    }

    /// `name` must be unique on the page. The style sheet switches the views, without a script.
    pub(crate) fn view(self, frames: &Frames, name: &str) -> Html {
        let choice = |value: &str, label: &str| {
            html! { label {
                input type="radio" name={ "view-" (name) } value=(value) form="none"
                    checked[value == "desktop"];
                (label)
            } }
        };
        html! {
            @if self.html.is_empty() { (linked_text(self.text)) } @else {
                div.email {
                    div.tools role="radiogroup" aria-label="View" {
                        (choice("desktop", "Desktop"))
                        (choice("phone", "Phone"))
                        @if !self.text.is_empty() { (choice("text", "Text")) }
                    }
                    // A new id replaces the frame. A new `src` alone would add a history entry.
                    @let src = frames.keep(self.html);
                    iframe id={ (name) (src) } title="Email" src=(src) loading="lazy"
                        sandbox=(frames::SANDBOX) {}
                    (linked_text(self.text))
                }
            }
        }
    }
}

/// Shows the composed fields of an email.
pub(crate) fn composed(fields: &Rendered, frames: &Frames, name: &str) -> Html {
    html! {
        @if let Some(subject) = fields.get("subject") { p.letter { strong { (subject) } } }
        @for (name, text) in fields.iter().filter(|(name, _)| !MAIN_FIELDS.contains(&name.as_str())) {
            p.letter { span.quiet { (name) ": " } (text) }
        }
        (EmailBody::of(fields).view(frames, name))
    }
}

/// Plain text in which URLs are links, as in a mail client.
fn linked_text(text: &str) -> Html {
    html! { p.letter {
        @for word in text.split_inclusive([' ', '\t', '\n', '<', '(']) {
            @if word.starts_with("https://") || word.starts_with("http://") {
                @let url = word.trim_end_matches([' ', '\t', '\n', '<', '(', '>', ')', '.', ',']);
                a href=(url) target="_blank" rel="noreferrer" { (url) } (word[url.len()..])
            } @else { (word) }
        }
    } }
}

#[cfg(test)]
mod tests;
