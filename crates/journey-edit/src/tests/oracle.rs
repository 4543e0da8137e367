//! Judges an edit with another YAML reader and with line comparisons, not with the splicer's tree.

use serde_json::Value as Json;

use crate::Value;

/// The documents as serde-saphyr reads them.
pub(super) fn read(text: &str) -> Vec<Json> {
    // With comments, the reader limits how many may follow each other. The product's reader omits
    // them too, and a removed value leaves all of its comments behind.
    let options = serde_saphyr::options! { emit_comments: false };
    serde_saphyr::from_multiple_with_options(text, options)
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
}

pub(super) fn json_of(value: &Value) -> Json {
    match value {
        Value::Null => Json::Null,
        Value::Bool(flag) => (*flag).into(),
        Value::Int(number) => (*number).into(),
        Value::Float(number) => (*number).into(),
        Value::Text(text) => text.as_str().into(),
        Value::List(items) => items.iter().map(json_of).collect(),
        Value::Map(entries) => entries
            .iter()
            .map(|(key, it)| (key.clone(), json_of(it)))
            .collect(),
    }
}

/// The comments of a sample: each `#` after whitespace that is not part of a value.
pub(super) fn comments(text: &str) -> Vec<&str> {
    let values = Json::from(read(text)).to_string();
    let mut comments = Vec::new();
    for line in text.lines() {
        let mut starts = line.match_indices('#').map(|(at, _)| at);
        let start = starts.find(|at| {
            let words: String = line[*at..]
                .chars()
                .take_while(|c| !"\"\\".contains(*c))
                .collect();
            (*at == 0 || line[..*at].ends_with([' ', '\u{feff}'])) && !values.contains(&words)
        });
        comments.extend(start.map(|at| &line[at..]));
    }
    // A shorter one could also occur in the random texts.
    comments.retain(|comment| comment.len() > 8);
    comments
}

/// Asserts that no comment is lost and that the line breaks and the byte order mark are kept.
pub(super) fn assert_form_kept(old: &str, new: &str, comments: &[&str]) {
    for comment in comments {
        let count = |text: &str| text.matches(comment).count();
        assert_eq!(count(new), count(old), "{comment}");
    }
    assert_eq!(new.starts_with('\u{feff}'), old.starts_with('\u{feff}'));
    if old.contains("\r\n") {
        assert_eq!(new.matches('\n').count(), new.matches("\r\n").count());
    }
}

/// The lines that are not only a comment.
fn code(text: &str) -> Vec<&str> {
    text.lines()
        .filter(|it| !it.trim_start().starts_with('#'))
        .collect()
}

/// The number of old lines from the first changed line to the last.
pub(super) fn n_lines_spanned(old: &str, new: &str) -> usize {
    let (old, new) = (code(old), code(new));
    let n_before = old.iter().zip(&new).take_while(|(a, b)| a == b).count();
    let rests = old[n_before..]
        .iter()
        .rev()
        .zip(new[n_before..].iter().rev());
    old.len() - n_before - rests.take_while(|(a, b)| a == b).count()
}

/// The number of old lines that are not in the new text.
pub(super) fn n_lines_lost(old: &str, new: &str) -> usize {
    let mut lost = code(old);
    for line in code(new) {
        if let Some(idx) = lost.iter().position(|it| *it == line) {
            lost.remove(idx);
        }
    }
    lost.len()
}

/// The most lines that a value takes in any of the samples' styles.
pub(super) fn n_lines(value: &Json) -> usize {
    match value {
        Json::Array(items) => 2 + items.iter().map(n_lines).sum::<usize>(),
        Json::Object(entries) => 2 + entries.values().map(n_lines).sum::<usize>(),
        Json::String(text) if text.contains('\n') || text.len() > 60 => {
            2 + text.lines().count() + text.len() / 60
        }
        _ => 1,
    }
}

/// The most old lines that may change when `old` becomes `new`. Adding or removing an entry can
/// change the comma of its neighbor.
pub(super) fn n_lines_differing(old: &Json, new: &Json) -> usize {
    match (old, new) {
        _ if old == new => 0,
        (Json::Object(old), Json::Object(new)) if !old.is_empty() && !new.is_empty() => {
            let of = |(key, old): (&String, &Json)| {
                new.get(key)
                    .map_or_else(|| n_lines(old) + 1, |new| n_lines_differing(old, new))
            };
            let n_added = new.keys().filter(|key| !old.contains_key(*key)).count();
            n_added + old.iter().map(of).sum::<usize>()
        }
        (Json::Array(old), Json::Array(new)) if old.len() == new.len() => old
            .iter()
            .zip(new)
            .map(|(old, new)| n_lines_differing(old, new))
            .sum(),
        _ => n_lines(old),
    }
}

#[test]
fn any_number_of_comments_may_precede_a_value() {
    let text = format!("journey: a\nsteps:\n{}  - b\n", "# note\n".repeat(1_000));
    assert_eq!(read(&text)[0]["steps"][0], "b");
    assert_eq!(crate::documents(&text).unwrap().len(), 1);
}
