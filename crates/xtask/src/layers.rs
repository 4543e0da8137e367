//! Checks with `cargo metadata` that each crate depends only on crates of lower layers.

use std::path::Path;

use anyhow::Context as _;
use cargo_metadata::MetadataCommand;

/// Layer of each crate, lowest first.
const LAYERS: &[(&str, u8)] = &[
    ("journey-types", 0),
    ("journey-proto", 0),
    ("journey-macros", 0),
    // Only tests and xtask depend on it, so rule A1 does not apply.
    ("journey-test-env", 0),
    ("journey-expression", 1),
    ("journey-content", 2),
    ("journey-model", 3),
    ("journey-customer", 4),
    ("journey-edit", 4),
    ("journey-event-files", 4),
    ("journey-transport", 4),
    ("journey-migrate", 5),
    ("journey-storage", 5),
    ("journey-codec", 5),
    ("journey-wire", 5),
    ("journey-delivery", 5),
    ("journey-traces", 5),
    ("journey-discovery", 6),
    ("journey-sources", 6),
    ("journey-partition", 6),
    ("journey-consensus", 7),
    ("journey-dry-run", 7),
    ("journey-backup", 7),
    ("journey-archive", 7),
    ("journey-node", 8),
    ("journey-client", 8),
    ("journey-analysis", 9),
    ("journey-membership", 10),
    ("journey-jobs", 10),
    ("journey-server", 10),
    ("journey-console", 11),
    ("journey-http", 11),
    ("journey-cli", 11),
    ("journeyd", 12),
    ("xtask", 12),
    ("journey-fuzz", 13),
    ("journey-sim", 13),
    ("loadtest", 13),
    ("tests", 14),
];

/// Directories named otherwise than their package, which is called as the program that
/// `cargo install` is to find.
const DIRECTORIES: &[(&str, &str)] = &[("journeyd", "cluster")];

/// Finds dependencies that point sideways or up, and crates without a layer.
pub(crate) fn check(root: &Path) -> anyhow::Result<Vec<String>> {
    let metadata = MetadataCommand::new()
        .current_dir(root)
        .no_deps()
        .exec()
        .context("reading `cargo metadata`")?;
    let layer_of = |name: &str| {
        LAYERS
            .iter()
            .find(|(known, _)| *known == name)
            .map(|(_, layer)| *layer)
    };
    let mut findings = Vec::new();
    for package in &metadata.packages {
        let name = package.name.as_str();
        let Some(layer) = layer_of(name) else {
            findings.push(format!(
                "crate {name} has no layer; give it one in crates/xtask/src/layers.rs"
            ));
            continue;
        };
        for dependency in &package.dependencies {
            if let Some(below) = layer_of(&dependency.name)
                && below >= layer
            {
                findings.push(format!(
                    "{name} (layer {layer}) depends on {} (layer {below}); a crate depends only on lower layers",
                    dependency.name
                ));
            }
        }
        let directory = package
            .manifest_path
            .parent()
            .and_then(|path| path.file_name());
        let named = DIRECTORIES.iter().find(|(package, _)| *package == name);
        let expected = named.map_or(name, |(_, directory)| directory);
        if directory != Some(expected) {
            findings.push(format!(
                "crate {name} lies in {directory:?}, and its folder is to be called {expected}"
            ));
        }
    }
    Ok(findings)
}
