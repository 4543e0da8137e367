//! Rules for the manual: the README is short and has its commands, and every page can be found.

use std::path::{Path, PathBuf};

use crate::ci::TEST_COMMAND;
use crate::shapes::collect;

/// The README only gets a new user started. Each topic has its own page in `docs/`.
const README_SIZE_BYTES_MAX: usize = 8 * 1024;
/// The README's run command.
const RUN_COMMAND: &str = "cargo run --bin journeyd -- demo";
/// The name of a directory's index page.
const INDEX: &str = "README.md";

/// Returns the violations.
pub(crate) fn check(root: &Path) -> anyhow::Result<Vec<String>> {
    let mut findings = Vec::new();
    let readme = std::fs::read_to_string(root.join(INDEX)).unwrap_or_default();
    if readme.len() > README_SIZE_BYTES_MAX {
        findings.push(format!(
            "README.md has {} bytes, and the limit is {README_SIZE_BYTES_MAX}; move details to docs/",
            readme.len()
        ));
    }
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
    Ok(findings)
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
