//! Layout rules: each source file has a header and a bounded length, modules are self-named, and
//! the top of the repository has the expected entries.

use std::path::{Path, PathBuf};

/// Lines of a source file (tests excepted): beyond it the file has more than one subject.
const LINES_MAX: usize = 600;
/// Directories that may lie at the top.
const TOP_DIRECTORIES: &[&str] = &["cluster", "crates", "docs", "loadtest", "proto", "tests"];
/// Files that must lie at the top.
const TOP_FILES: &[&str] = &[
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "Cargo.lock",
    "Cargo.toml",
    "LICENSE",
    "README.md",
    "deny.toml",
];

/// A Rust file.
pub(crate) struct Source {
    /// The path, relative to the top of the repository.
    pub(crate) path: String,
    pub(crate) text: String,
}

/// Returns the violations.
pub(crate) fn check(root: &Path, sources: &[Source]) -> Vec<String> {
    let mut findings = Vec::new();
    for Source { path, text } in sources {
        if !text.starts_with("//!") {
            findings.push(format!(
                "{path}: does not open with a `//!` sentence that says what it is for"
            ));
        }
        let n_lines = text.lines().count();
        if n_lines > LINES_MAX && !is_test(path) {
            findings.push(format!(
                "{path}: {n_lines} lines, at most {LINES_MAX}; one subject a file"
            ));
        }
        if path.ends_with("/mod.rs") && !path.starts_with("tests/") {
            findings.push(format!(
                "{path}: modules are self-named (foo.rs beside foo/)"
            ));
        }
    }
    for name in TOP_FILES {
        if !root.join(name).is_file() {
            findings.push(format!("{name} is missing at the top"));
        }
    }
    for name in TOP_DIRECTORIES {
        if !root.join(name).is_dir() {
            findings.push(format!("folder {name}/ is missing at the top"));
        }
    }
    findings
}

/// Whether a path belongs to tests.
pub(crate) fn is_test(path: &str) -> bool {
    path.starts_with("tests/") || path.ends_with("/tests.rs") || path.contains("/tests/")
}

/// Reads all Rust files of the repository, sorted by path.
pub(crate) fn rust_sources(root: &Path) -> anyhow::Result<Vec<Source>> {
    let mut files = Vec::new();
    for top in ["crates", "cluster", "loadtest", "tests"] {
        collect(&root.join(top), "rs", &mut files)?;
    }
    files.sort();
    let mut sources = Vec::new();
    for file in files {
        sources.push(Source {
            path: file.strip_prefix(root)?.display().to_string(),
            text: std::fs::read_to_string(&file)?,
        });
    }
    Ok(sources)
}

/// Adds the files with an extension from a directory and its subdirectories.
pub(crate) fn collect(
    directory: &Path,
    extension: &str,
    files: &mut Vec<PathBuf>,
) -> anyhow::Result<()> {
    if !directory.is_dir() {
        return Ok(());
    }
    for entry in std::fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            if path.file_name().is_none_or(|name| name != "target") {
                collect(&path, extension, files)?;
            }
        } else if path.extension().is_some_and(|found| found == extension) {
            files.push(path);
        }
    }
    Ok(())
}
