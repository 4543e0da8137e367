//! Compares the output of a command with the expected output, which may contain wildcards.

/// Matches any text within a line. A line of only this wildcard matches any number of lines.
const WILDCARD: &str = "…";

/// How closely an output must match.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// Only wildcards may differ. Column widths may differ too if the output has a wildcard.
    Exact,
    /// Column widths, dates, times and rates may also differ, as on a page of the manual.
    Loose,
}

impl Comparison {
    /// Whether `actual` is the `expected` output. Empty lines do not count.
    #[must_use]
    pub fn matches(self, expected: &str, actual: &str) -> bool {
        let lines = |text: &str| -> Vec<String> {
            let lines = text.lines().map(|line| self.normalized(line, expected));
            lines.filter(|line| !line.is_empty()).collect()
        };
        lines_match(&lines(expected), &lines(actual))
    }

    /// Returns `actual`, with the wildcards of `expected` wherever they still match.
    #[must_use]
    pub fn updated(self, expected: &str, actual: &str) -> String {
        let patterns: Vec<&str> = expected.lines().filter(|it| !it.is_empty()).collect();
        let (mut patterns, mut text) = (&patterns[..], String::new());
        let mut is_elided = false;
        for line in actual.lines() {
            if let [WILDCARD, rest @ ..] = patterns {
                text.extend([WILDCARD, "\n"]);
                (patterns, is_elided) = (rest, true);
            }
            let is_match = |it: &&str| *it != WILDCARD && self.matches(it, line);
            if let Some(idx) = patterns.iter().position(is_match) {
                text.extend([patterns[idx], "\n"]);
                (patterns, is_elided) = (&patterns[idx + 1..], false);
            } else if !is_elided {
                text.extend([line.trim_end(), "\n"]);
            }
        }
        // A changed line after an elision cannot be located, so the elision must go.
        if patterns.is_empty() || !is_elided {
            return text;
        }
        actual.to_owned()
    }

    fn normalized(self, line: &str, expected: &str) -> String {
        if self == Self::Exact && !expected.contains(WILDCARD) {
            return line.trim_end().to_owned();
        }
        let words: Vec<&str> = line.split_whitespace().collect();
        let stable = words.iter().enumerate().map(|(idx, word)| {
            let is_rate = words.get(idx + 1) == Some(&"events/s");
            let is_ignored = self == Self::Loose && (is_rate || is_time(word));
            if is_ignored { "*" } else { word }
        });
        stable.collect::<Vec<&str>>().join(" ")
    }
}

/// Whether a word is a date or a time of day.
fn is_time(word: &str) -> bool {
    let shape = word.replace(|c: char| c.is_ascii_digit(), "0");
    shape.starts_with("0000-00-00") || shape.starts_with("00:00")
}

fn lines_match(expected: &[String], actual: &[String]) -> bool {
    let Some((first, rest)) = expected.split_first() else {
        return actual.is_empty();
    };
    if first == WILDCARD {
        return (0..=actual.len()).any(|n_skipped| lines_match(rest, &actual[n_skipped..]));
    }
    let split = actual.split_first();
    split.is_some_and(|(line, later)| line_matches(first, line) && lines_match(rest, later))
}

fn line_matches(pattern: &str, line: &str) -> bool {
    let Some((prefix, pattern)) = pattern.split_once(WILDCARD) else {
        return pattern == line;
    };
    line.strip_prefix(prefix).is_some_and(|rest| {
        let mut suffixes = (0..=rest.len()).filter_map(|start| rest.get(start..));
        suffixes.any(|suffix| line_matches(pattern, suffix))
    })
}
