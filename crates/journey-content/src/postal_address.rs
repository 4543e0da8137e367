//! Guesses whether an email shows a postal address, which CAN-SPAM and similar laws require.

use crate::plain_text::plain_text;
use crate::tags::tags;

/// Words that make a line with a number an address.
const STREET_WORDS: &str = "street st road rd avenue ave av boulevard blvd lane ln drive square suite \
    box rue via viale piazza calle avenida rua ul";
/// The same, for languages that join the word to the street's name.
const STREET_ENDINGS: &str = "straße strasse str weg platz gasse allee straat laan gracht gatan \
    vägen gade vej veien katu";

/// Whether a template reads the brand's address or a variable for one, or has an address as text.
#[must_use]
pub fn has_postal_address(source: &str, of_brand: Option<&str>) -> bool {
    let reads_address = tags(source).iter().any(|tag| {
        let text = &source[tag.range.clone()];
        if text.contains("brand.address") {
            of_brand.is_some()
        } else {
            text.contains("address") && !text.contains("customer.")
        }
    });
    let first_line = of_brand.and_then(|it| it.lines().next());
    // The lines of Markdown and plain text would otherwise be joined.
    let text = plain_text(&source.replace('\n', "<br>"));
    reads_address || first_line.is_some_and(|it| text.contains(it)) || text.lines().any(is_address)
}

fn is_address(line: &str) -> bool {
    let words = line.split_whitespace().filter(|it| !it.contains("://"));
    let words: Vec<&str> = words
        .map(|it| it.trim_matches(|c: char| !c.is_alphanumeric()))
        .collect();
    let is_street = |word: &&str| {
        let word = word.to_lowercase();
        STREET_WORDS.split(' ').any(|it| it == word)
            || STREET_ENDINGS.split(' ').any(|it| word.ends_with(it))
    };
    let is_number = |word: &&str| word.starts_with(|it: char| it.is_ascii_digit());
    let is_postcode = |word: &str| word.len() == 5 && word.bytes().all(|it| it.is_ascii_digit());
    let is_place = |word: &str| word.starts_with(char::is_uppercase);
    let has_postcode = words.windows(2).any(|it| {
        (is_postcode(it[0]) && is_place(it[1])) || (is_place(it[0]) && is_postcode(it[1]))
    });
    has_postcode
        || line.contains('〒')
        || (words.iter().any(is_street) && words.iter().any(is_number))
}
