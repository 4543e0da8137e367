//! Derives document and step ids from titles.

use deunicode::deunicode_with_tofu;
use journey_types::limits::AUTHORED_ID_SIZE_BYTES_MAX;
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// Leaves room for a suffix such as `_12`.
const STEM_SIZE_BYTES_MAX: usize = AUTHORED_ID_SIZE_BYTES_MAX - 8;

/// A valid id that resembles the title and is not taken: `Café Crème` becomes `cafe_creme`, then
/// `cafe_creme_2`. Other scripts are transliterated: `Новости` becomes `novosti`. A title without
/// letters or digits becomes `untitled`.
pub fn id_from_title(title: &str, is_taken: impl Fn(&str) -> bool) -> String {
    // Symbols and emoji separate words; the transliteration would spell out their names.
    let is_in_word = |c: char| c.is_alphanumeric() || is_combining_mark(c) || "'’".contains(c);
    let letters = title.nfkc().map(|c| if is_in_word(c) { c } else { ' ' });
    let letters = deunicode_with_tofu(&String::from_iter(letters), "");
    // Soft signs and glottal stops are transliterated as quotes.
    let letters = letters.replace(['\'', '"', '`'], "").to_lowercase();
    let words = letters.split(|c: char| !c.is_ascii_alphanumeric());
    let mut stem = words
        .filter(|it| !it.is_empty())
        .collect::<Vec<_>>()
        .join("_");
    if !stem.starts_with(|c: char| c.is_ascii_lowercase()) {
        stem.insert_str(0, if stem.is_empty() { "untitled" } else { "n" });
    }
    stem.truncate(STEM_SIZE_BYTES_MAX);
    let stem = stem.trim_end_matches('_');
    let mut id = stem.to_owned();
    let mut number = 1;
    while is_taken(&id) {
        number += 1;
        id = format!("{stem}_{number}");
    }
    id
}
