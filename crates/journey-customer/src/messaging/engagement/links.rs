//! Counts the clicks per link.
//!
//! Report counters outlive an erasure, and a rendered URL can contain personal data. A link is
//! therefore labeled with the content's own text, up to its first template tag.

use journey_content::urls_in;
use journey_types::report::OTHER_LINKS;
use journey_types::{CustomerEvent, Value, percent_encode};

use crate::kernel::Turn;
use crate::kernel::limits::{CLICKED_LINKS_MAX, LINK_LABEL_SIZE_BYTES_MAX};
use crate::messaging::contact::TrackedMessage;
use crate::messaging::message;

impl Turn<'_> {
    /// Counts the first click on each link of a message.
    pub(super) fn track_link(&mut self, click: &CustomerEvent) {
        let url = click.properties.get("url").and_then(Value::as_text);
        let Some((effect, url)) = message::effect_named_by(self, click).zip(url) else {
            return;
        };
        let Some(known) = self.state.contact.messages.get(&effect) else {
            return;
        };
        let content = self.context.catalog.contents.get(&known.content);
        let variants = content.iter().flat_map(|it| it.variants.values().flatten());
        let sources = variants.flat_map(|it| it.fields.values());
        let label = label_of(url, sources.map(String::as_str));
        let links = &known.clicked_links;
        if links.len() < CLICKED_LINKS_MAX && !links.contains(&label) {
            let mut message = TrackedMessage::clone(known);
            message.clicked_links.push(label);
            self.set_status(effect, message);
        }
    }
}

/// The link in the templates that has produced `url`. `…` stands for its variable or truncated end.
fn label_of<'s>(url: &str, sources: impl Iterator<Item = &'s str>) -> String {
    let url = ascii(url);
    let links = sources.flat_map(|text| urls_in(text).map(move |at| &text[at]));
    let matches = links.filter_map(|link| {
        let (stem, tail) = link.split_at(link.find(['{', '#']).unwrap_or(link.len()));
        let (stem, is_literal) = (stem.replace("&amp;", "&"), !tail.starts_with('{'));
        let rest = url.strip_prefix(&ascii(&stem))?;
        // Tracking appends UTM parameters.
        let rest = rest.trim_start_matches(['?', '&']);
        let is_whole = rest.is_empty() || rest.starts_with('#') || rest.starts_with("utm_");
        (is_whole || !is_literal).then_some((is_literal, stem))
    });
    match matches.max_by_key(|(is_literal, stem)| (*is_literal, stem.len())) {
        Some((true, stem)) if stem.len() <= LINK_LABEL_SIZE_BYTES_MAX => stem,
        Some((_, stem)) => {
            let end = stem.floor_char_boundary(LINK_LABEL_SIZE_BYTES_MAX);
            format!("{}…", &stem[..end])
        }
        None => OTHER_LINKS.to_owned(),
    }
}

/// Percent-encodes the non-ASCII characters, as the target of a tracked link has them.
fn ascii(url: &str) -> String {
    let mut ascii = String::with_capacity(url.len());
    for character in url.chars() {
        if character.is_ascii() {
            ascii.push(character);
        } else {
            ascii.push_str(&percent_encode(character.encode_utf8(&mut [0; 4])));
        }
    }
    ascii
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_label_has_only_text_of_the_template() {
        let source = r#"<a href="https://a.example/?p=1&amp;q=2#top"> [x](https://a.example/)
            https://a.example/café, https://a.example/order/{{ order.id }}"#;
        for (url, label) in [
            ("?p=1&q=2&utm_source=news#top", "https://a.example/?p=1&q=2"),
            ("?utm_source=news", "https://a.example/"),
            ("caf%C3%A9", "https://a.example/café"),
            ("order/ann-17", "https://a.example/order/…"),
            ("?email=ann", "(other)"),
        ] {
            let url = format!("https://a.example/{url}");
            assert_eq!(super::label_of(&url, [source].into_iter()), label);
        }
    }
}
