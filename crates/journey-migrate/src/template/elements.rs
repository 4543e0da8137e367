//! Rewrites the links and images that depend on a service of the other tool, before the translation.

/// The start and the end of a link.
pub(super) const LINK: [&str; 2] = ["<a", "</a>"];
/// The start and the end of an image.
pub(super) const IMAGE: [&str; 2] = ["<img", ">"];

/// Replaces each element for which `rewrite` returns a text. It gets the ` | ` that separates the
/// element from an earlier one, if any, and the element. Every line keeps its number.
pub(super) fn rewrite_elements(
    html: &str,
    [opening, closing]: [&str; 2],
    mut rewrite: impl FnMut(&str, &str) -> Option<String>,
) -> String {
    let lowercase = html.to_ascii_lowercase();
    let (mut result, mut n_copied, mut end) = (String::new(), 0, 0);
    for (start, _) in lowercase.match_indices(opening) {
        if start < end || !html[start + opening.len()..].starts_with(char::is_whitespace) {
            continue;
        }
        let Some(length) = lowercase[start..].find(closing) else {
            break;
        };
        let before = html[end..start].trim_end().strip_suffix(" |");
        let from = before.map_or(start, |before| end + before.len());
        end = start + length + closing.len();
        if let Some(replacement) = rewrite(&html[from..start], &html[start..end]) {
            let n_lines = |text: &str| text.matches('\n').count();
            let lost = "\n".repeat(n_lines(&html[from..end]).saturating_sub(n_lines(&replacement)));
            result.extend([&html[n_copied..from], &replacement, &lost]);
            n_copied = end;
        }
    }
    result + &html[n_copied..]
}
