//! Finds the URLs of uploaded images in a text, and moves them to another base URL.

use std::borrow::Cow;

/// The start of an image's path. A proxy that forwards the links in messages also forwards it.
pub const IMAGE_PATH: &str = "/m/i/";

/// The size of the hash in an image's id, which is written in hexadecimal.
pub const IMAGE_HASH_SIZE_BYTES: usize = 16;

/// The ids of the uploaded images that a text refers to, with repetitions.
pub fn image_ids(text: &str) -> impl Iterator<Item = &str> {
    image_paths(text).map(|(_, id)| id)
}

/// Replaces the base URL of each uploaded image with `base`, and adds `base` to each bare path.
///
/// An absolute URL changes only if `is_own` accepts its id, because it can be an image of another
/// cluster.
pub fn rebase_images<'t>(
    text: &'t str,
    base: &str,
    mut is_own: impl FnMut(&str) -> bool,
) -> Cow<'t, str> {
    let (mut rebased, mut copied, mut searched) = (String::new(), 0, 0);
    for (path_start, id) in image_paths(text) {
        let old_base = base_at_end(&text[searched..path_start]);
        searched = path_start;
        if let Some(old_base) = old_base
            && old_base != base
            && (old_base.is_empty() || is_own(id))
        {
            rebased.extend([&text[copied..path_start - old_base.len()], base, IMAGE_PATH]);
            copied = path_start + IMAGE_PATH.len();
        }
    }
    if copied == 0 {
        return Cow::Borrowed(text);
    }
    Cow::Owned(rebased + &text[copied..])
}

/// The offset of each image's path, with the id.
fn image_paths(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.match_indices(IMAGE_PATH).filter_map(|(start, _)| {
        let rest = &text[start + IMAGE_PATH.len()..];
        let (hash, after_hash) = rest.split_at_checked(2 * IMAGE_HASH_SIZE_BYTES)?;
        let mut words = after_hash
            .strip_prefix('.')?
            .split(|letter: char| !letter.is_alphanumeric());
        let id = &rest[..hash.len() + 1 + words.next()?.len()];
        let is_hash = hash.bytes().all(|digit| digit.is_ascii_hexdigit());
        is_hash.then_some((start, id))
    })
}

/// The base URL that a text ends with. It is empty if a URL can start there, and `None` after any
/// other text, such as a host without a scheme.
fn base_at_end(text: &str) -> Option<&str> {
    let is_delimiter = |letter: char| letter.is_whitespace() || "\"'<>(),;=".contains(letter);
    let word = text.rsplit(is_delimiter).next()?;
    if word.is_empty() {
        return Some(word);
    }
    let start = word.rfind("https://").max(word.rfind("http://"))?;
    Some(&word[start..])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_paths(text: &str) -> String {
        let path = |digit: &str| format!("{IMAGE_PATH}{}.png", digit.repeat(32));
        text.replace("OWN", &path("a")).replace("OTHER", &path("b"))
    }

    #[test]
    fn uploaded_images_move_to_the_base_url() {
        for (text, expected) in [
            ("OWN", "https://new.exampleOWN"),
            ("<img src='OTHER'>", "<img src='https://new.exampleOTHER'>"),
            (
                "url(http://old.example:8080/linksOWN) https://old.exampleOWN?v=1",
                "url(https://new.exampleOWN) https://new.exampleOWN?v=1",
            ),
            (
                "https://old.exampleOTHER,ロゴ:https://old.exampleOWN",
                "https://old.exampleOTHER,ロゴ:https://new.exampleOWN",
            ),
        ] {
            let text = with_paths(text);
            let rebased = rebase_images(&text, "https://new.example", |id| id.starts_with('a'));
            assert_eq!(rebased, with_paths(expected));
        }
    }

    #[test]
    fn other_urls_are_not_copied() {
        let text = with_paths("https://new.exampleOWN old.exampleOWN /m/i/logo.png /m/i/ü");
        let rebased = rebase_images(&text, "https://new.example", |_| true);
        assert!(matches!(rebased, Cow::Borrowed(_)), "{rebased}");
        assert_eq!(image_ids(&text).count(), 2);
    }
}
