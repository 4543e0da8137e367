//! The line by which people recognize a message: its subject, or else the start of its text.

use journey_content::Content;

/// About the length of a subject that a mail client shows.
const HEADLINE_CHARS_MAX: usize = 80;

pub(crate) fn headline(content: &Content) -> String {
    let channels = content.variants.iter();
    let mut variants: Vec<_> = channels
        .flat_map(|(channel, variants)| variants.iter().map(move |it| (channel, it)))
        .collect();
    variants.sort_by_key(|(channel, it)| (!content.is_email(channel), it.locale.is_some()));
    let fields = variants
        .iter()
        .flat_map(|(_, variant)| ["subject", "title", "body"].map(|name| variant.fields.get(name)));
    let mut lines = fields.flatten().map(|template| readable(template));
    let line = lines.find(|line| !line.is_empty());
    line.unwrap_or_else(|| content.id.to_string())
}

/// Replaces each variable by its name in brackets, and drops the other tags.
fn readable(template: &str) -> String {
    let (mut text, mut rest) = (String::new(), template);
    loop {
        let tags = [("{{", "}}"), ("{%", "%}"), ("{#", "#}")].into_iter();
        let first = tags
            .filter_map(|(open, close)| Some((rest.find(open)?, close)))
            .min();
        let Some((start, close)) = first else { break };
        let Some((tag, after)) = rest[start + 2..].split_once(close) else {
            break;
        };
        text.push_str(&rest[..start]);
        if close == "}}" {
            let path = tag.split('|').next().unwrap_or_default();
            let name = path.rsplit(['.', '[']).next().unwrap_or_default();
            let name = name.trim_matches(|it: char| !it.is_alphanumeric());
            text.push_str(&format!("[{name}]"));
        }
        rest = after;
    }
    text.push_str(rest);
    let text = text.split_whitespace().collect::<Vec<&str>>().join(" ");
    match text.char_indices().nth(HEADLINE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::readable;

    #[test]
    fn variables_appear_by_name() {
        let subject = "Hi {{ customer.traits.name | default('x') }},{% if a %}\n {b}{% endif %} {{";
        assert_eq!(readable(subject), "Hi [name], {b} {{");
    }
}
