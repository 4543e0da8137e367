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
    ("journey-model", 1),
    ("journey-customer", 2),
    ("journey-edit", 2),
    ("journey-event-files", 2),
    ("journey-transport", 2),
    ("journey-storage", 3),
    ("journey-codec", 3),
    ("journey-wire", 3),
    ("journey-delivery", 3),
    ("journey-traces", 3),
    ("journey-discovery", 4),
    ("journey-sources", 4),
    ("journey-partition", 4),
    ("journey-consensus", 5),
    ("journey-dry-run", 5),
    ("journey-backup", 5),
    ("journey-archive", 5),
    ("journey-node", 6),
    ("journey-client", 6),
    ("journey-membership", 7),
    ("journey-jobs", 7),
    ("journey-server", 7),
    ("journey-console", 8),
    ("journey-http", 8),
    ("journey-cli", 8),
    ("journeyd", 9),
    ("xtask", 9),
    ("journey-fuzz", 10),
    ("journey-sim", 10),
    ("loadtest", 10),
    ("tests", 11),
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
