//! Rules for the manual: each part stays within its word budget, the README has its commands, every
//! page can be found, and user pages do not mention stored formats.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::ci::TEST_COMMAND;
use crate::shapes::collect;

/// The README only gets a new user started. Each topic has its own page in `docs/`.
const README_WORDS_MAX: usize = 700;
/// The hand-written words of the whole manual: about as many as the manuals of comparable products.
const MANUAL_WORDS_MAX: usize = 90_000;
/// The budget of the pages that belong to no other part. A new user reads them in half an hour.
const START: Part = ("Start", &[], 6_500);
/// The other parts of the manual. Their budgets divide the rest of the total.
const PARTS: [Part; 7] = [
    ("Journeys", &["journeys"], 14_500),
    ("Channels", &["channels"], 13_500),
    ("Data and API", &["data"], 12_500),
    ("Analytics", &["analytics"], 7_000),
    ("Journey language", &["language"], 11_500),
    ("Operations", &["operations", "runbooks.md"], 14_500),
    ("Internals", &["internals"], 10_000),
];
/// The only pages that may mention stored formats. Users need them only for an upgrade.
const STORED_FORMAT_PAGES: [&str; 2] = ["operations/upgrade.md", "internals"];
/// Marks a generated page, which has no budget.
const GENERATED: &str = "\n<!-- Generated from ";
/// The README's run command.
const RUN_COMMAND: &str = "cargo run --bin journeyd -- demo";
/// The name of a directory's index page.
const INDEX: &str = "README.md";

/// The name of a part, its files and directories in the manual, and its maximum number of words.
type Part = (&'static str, &'static [&'static str], usize);

/// Returns the violations.
pub(crate) fn check(root: &Path) -> anyhow::Result<Vec<String>> {
    let mut findings = Vec::new();
    let readme = std::fs::read_to_string(root.join(INDEX)).unwrap_or_default();
    findings.extend(over_budget(INDEX, n_words(&readme), README_WORDS_MAX));
    findings.extend(stored_format_mention(Path::new(INDEX), &readme));
    for command in [RUN_COMMAND, TEST_COMMAND] {
        if !readme.contains(command) {
            findings.push(format!("README.md does not name the command `{command}`"));
        }
    }
    let mut pages: Vec<PathBuf> = Vec::new();
    collect(&root.join("docs"), "md", &mut pages)?;
    pages.sort();
    for page in pages.iter().filter(|page| !is_indexed(root, page)) {
        findings.push(format!(
            "{} is not in any index; link to it from docs/README.md",
            page.strip_prefix(root)?.display()
        ));
    }
    let mut texts = Vec::new();
    for page in &pages {
        let path = page.strip_prefix(root.join("docs"))?;
        texts.push((path, std::fs::read_to_string(page)?));
    }
    findings.extend(check_texts(&texts));
    Ok(findings)
}

/// Checks the hand-written pages. Their paths are relative to `docs/`.
fn check_texts(pages: &[(&Path, String)]) -> Vec<String> {
    let mut findings = Vec::new();
    let mut words: BTreeMap<Part, usize> = BTreeMap::new();
    for (path, text) in pages.iter().filter(|(_, text)| !text.contains(GENERATED)) {
        let is_in = |places: &[&str]| places.iter().any(|place| path.starts_with(place));
        let part = PARTS.into_iter().find(|(_, places, _)| is_in(places));
        *words.entry(part.unwrap_or(START)).or_default() += n_words(text);
        if !is_in(&STORED_FORMAT_PAGES) {
            findings.extend(stored_format_mention(&Path::new("docs").join(path), text));
        }
    }
    for ((name, _, max), n_words) in &words {
        findings.extend(over_budget(&format!("the part {name}"), *n_words, *max));
    }
    findings.extend(over_budget(
        "the manual",
        words.values().sum(),
        MANUAL_WORDS_MAX,
    ));
    findings
}

/// Counts words as `wc -w` does.
fn n_words(text: &str) -> usize {
    text.split_whitespace().count()
}

fn over_budget(name: &str, n_words: usize, max: usize) -> Option<String> {
    (n_words > max)
        .then(|| format!("{name} has {n_words} words, and its budget is {max}; shorten it"))
}

/// Finds "stored format", and mentions of one such as "format 4".
fn stored_format_mention(path: &Path, text: &str) -> Option<String> {
    let text = text.to_lowercase();
    let words = text.split_whitespace();
    let words: Vec<&str> = words
        .map(|it| it.trim_matches(|c: char| !c.is_alphanumeric()))
        .collect();
    let mention = words.windows(2).find(|pair| match pair {
        ["stored", next] => next.starts_with("format"),
        ["format" | "formats", next] => next.parse::<u8>().is_ok(),
        _ => false,
    })?;
    Some(format!(
        "{} mentions \"{}\"; move that to docs/operations/upgrade.md",
        path.display(),
        mention.join(" ")
    ))
}

/// Whether an index in the page's directory or above it links to the page. An index is a page too,
/// so every page is reachable from the top README.
fn is_indexed(root: &Path, page: &Path) -> bool {
    let directories = page.ancestors().skip(1);
    let mut directories = directories.take_while(|directory| directory.starts_with(root));
    directories.any(|directory| {
        let index = directory.join(INDEX);
        let link = page.strip_prefix(directory).unwrap_or(page).display();
        let text = std::fs::read_to_string(&index).unwrap_or_default();
        index != page && text.contains(&format!("]({link})"))
    })
}

#[cfg(test)]
mod tests;
