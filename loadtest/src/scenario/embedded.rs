//! The built-in scenarios, embedded so that `loadtest run advance` works in any directory.

use std::path::Path;

use anyhow::Context as _;

use super::{Scenario, parse};

/// Name and text, in the order in which they are listed.
const EMBEDDED: [(&str, &str); 14] = [
    ("ingest", include_str!("../../scenarios/ingest.toml")),
    ("advance", include_str!("../../scenarios/advance.toml")),
    ("unary", include_str!("../../scenarios/unary.toml")),
    ("http", include_str!("../../scenarios/http.toml")),
    ("mixed", include_str!("../../scenarios/mixed.toml")),
    ("timers", include_str!("../../scenarios/timers.toml")),
    ("hot", include_str!("../../scenarios/hot.toml")),
    ("burst", include_str!("../../scenarios/burst.toml")),
    ("overload", include_str!("../../scenarios/overload.toml")),
    ("restart", include_str!("../../scenarios/restart.toml")),
    (
        "replication",
        include_str!("../../scenarios/replication.toml"),
    ),
    ("history", include_str!("../../scenarios/history.toml")),
    ("scale", include_str!("../../scenarios/scale.toml")),
    ("soak", include_str!("../../scenarios/soak.toml")),
];

pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    EMBEDDED.iter().map(|(name, _)| *name)
}

/// Returns the TOML of a built-in scenario.
pub(crate) fn text_of(name: &str) -> Option<&'static str> {
    let found = EMBEDDED.iter().find(|(known, _)| *known == name);
    found.map(|(_, text)| *text)
}

/// Loads a built-in scenario by name, or a scenario file by path.
///
/// # Errors
/// Lists the built-in scenarios if the name is unknown, or all problems if the file is invalid.
pub(crate) fn load(name: &str) -> anyhow::Result<Scenario> {
    if let Some(text) = text_of(name) {
        return parse(name, text);
    }
    let path = Path::new(name);
    if !path.is_file() {
        anyhow::bail!(unknown(name));
    }
    let text = std::fs::read_to_string(path).with_context(|| format!("reading {name}"))?;
    let stem = path
        .file_stem()
        .map_or(name.into(), |stem| stem.to_string_lossy());
    parse(&stem, &text)
}

/// The error text for an unknown scenario name.
pub(crate) fn unknown(name: &str) -> String {
    let names: Vec<_> = names().collect();
    format!(
        "there is no scenario `{name}`; use one of {}, or a TOML file",
        names.join(", ")
    )
}
