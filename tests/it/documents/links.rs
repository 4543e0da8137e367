//! Every link of the pages, and every path into the manual in any file of the repository, leads to
//! a file and a heading that exist.

use std::fmt::Write as _;
use std::path::Path;

use super::{pages, prose_of, root};

/// How a path into the manual starts.
const MANUAL: &str = "docs/";
/// Build results, installed packages, and `tests/surface`, which keeps the files of old releases.
const SKIPPED_DIRECTORIES: [&str; 5] = [".git", ".venv", "node_modules", "surface", "target"];

fn anchor_of(heading: &str) -> String {
    let text = heading.trim_start_matches('#').trim().to_lowercase();
    text.replace(|c: char| !(c.is_alphanumeric() || " -_".contains(c)), "")
        .replace(' ', "-")
}

/// Whether the target of a link exists. A link without a path leads to the file `from`.
fn exists(directory: &Path, link: &str, from: &Path) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = match file {
        "" => from.to_owned(),
        file => directory.join(file),
    };
    let has_anchor = |text: String| {
        let mut lines = prose_of(&text).flat_map(str::lines);
        lines.any(|line| line.starts_with('#') && anchor_of(line) == anchor)
    };
    target.exists() && (anchor.is_empty() || std::fs::read_to_string(&target).is_ok_and(has_anchor))
}

#[test]
fn every_link_of_the_pages_leads_somewhere() -> anyhow::Result<()> {
    let mut dead = String::new();
    for (name, text) in pages()? {
        let page = root().join(&name);
        let links = prose_of(&text).flat_map(|prose| prose.split("](").skip(1));
        let links = links.filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.starts_with("http")) {
            if !exists(page.parent().unwrap(), link, &page) {
                writeln!(dead, "{name}: {link}")?;
            }
        }
    }
    assert!(dead.is_empty(), "{dead}");
    Ok(())
}

/// The paths into the manual in a text, with their anchors. URLs of other sites are left out.
fn manual_paths(text: &str) -> impl Iterator<Item = &str> {
    let is_in_path = |c: char| c.is_ascii_alphanumeric() || "/.#-_".contains(c);
    text.match_indices(MANUAL).filter_map(move |(at, _)| {
        let (before, rest) = text.split_at(at);
        let is_ours = !before.ends_with(is_in_path)
            || before.ends_with("../")
            || before.ends_with("/console/");
        let path = rest.split(|c| !is_in_path(c)).next()?;
        is_ours.then_some(path.trim_end_matches('.'))
    })
}

#[test]
fn paths_are_found_in_comments_links_and_console_urls() {
    let text = "See @a.md. [B](../@b.md#c) /console/@d.md https://example.org/@e.md my_@f.md";
    let text = text.replace('@', MANUAL);
    let found: Vec<&str> = manual_paths(&text).map(|it| &it[MANUAL.len()..]).collect();
    assert_eq!(found, ["a.md", "b.md#c", "d.md"]);
}

#[test]
fn every_path_into_the_manual_leads_somewhere() -> anyhow::Result<()> {
    let (root, mut dead, mut n_paths) = (root(), String::new(), 0);
    let mut directories = vec![root.clone()];
    while let Some(directory) = directories.pop() {
        for entry in std::fs::read_dir(directory)? {
            let file = entry?.path();
            if file.is_dir() && !SKIPPED_DIRECTORIES.iter().any(|it| file.ends_with(it)) {
                directories.push(file);
                continue;
            }
            let text = std::fs::read_to_string(&file).unwrap_or_default();
            for path in manual_paths(&text) {
                n_paths += 1;
                if !exists(&root, path, &file) {
                    writeln!(dead, "{}: {path}", file.strip_prefix(&root)?.display())?;
                }
            }
        }
    }
    assert!(n_paths > 100, "only {n_paths} paths were found");
    assert!(dead.is_empty(), "{dead}");
    Ok(())
}
