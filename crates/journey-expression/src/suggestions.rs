//! Suggestions in diagnostics: the closest known name, and lists of the valid names.

use journey_types::trait_key;

/// Longer names get no suggestion, because a comparison takes memory for each pair of letters.
const COMPARED_SIZE_BYTES_MAX: usize = 256;

/// The candidate closest to a misspelled name, if it is close enough to suggest.
pub fn nearest<'c>(name: &str, candidates: impl IntoIterator<Item = &'c str>) -> Option<&'c str> {
    // Allow one edit in a short name and two in a longer one. More would suggest unrelated words.
    let slips_max = if name.chars().count() <= 4 { 1 } else { 2 };
    let key = trait_key(name);
    candidates
        .into_iter()
        .filter(|candidate| name.len().max(candidate.len()) <= COMPARED_SIZE_BYTES_MAX)
        .map(|candidate| {
            let same_letters = candidate.eq_ignore_ascii_case(name) || trait_key(candidate) == key;
            let slips = strsim::damerau_levenshtein(name, candidate);
            (if same_letters { 0 } else { slips }, candidate)
        })
        .filter(|(slips, _)| *slips <= slips_max)
        .min()
        .map(|(_, candidate)| candidate)
}

/// Names for a message: "`a`, `b` or `c`".
pub fn one_of<'c>(names: impl IntoIterator<Item = &'c str>) -> String {
    let quoted: Vec<String> = names.into_iter().map(|name| format!("`{name}`")).collect();
    match quoted.split_last() {
        None => "nothing".to_owned(),
        Some((only, [])) => only.clone(),
        Some((last, rest)) => format!("{} or {last}", rest.join(", ")),
    }
}

/// The first characters of a text for a message, on one line.
pub fn shortened(text: &str) -> String {
    const CHARS_MAX: usize = 60;
    let line: String = text.lines().next().unwrap_or("").to_owned();
    if line.chars().count() <= CHARS_MAX && line.len() == text.trim_end().len() {
        return line;
    }
    let start: String = line.chars().take(CHARS_MAX).collect();
    format!("{start}…")
}
