//! Writes the `[connectors]` sections at the end of `node.toml` from the declarations of the keys.

use std::time::Duration;

use journey_delivery::{Availability, KINDS, Key, Kind, Requirement, ValueType};
use journey_types::TimeSpan;

/// The generated text begins with these words.
pub(super) const START: &str = "# A connector delivers effects from the node itself";

const INTRODUCTION: &str = "A connector delivers effects from the node itself, without a worker. \
    There are no connectors by default. Declare the same connectors on every node of a cluster, or \
    store them in the cluster (docs/channels/delivery.md). Each kind has an example here. Every kind \
    has the sections `retry` and `breaker`, which only the first example shows.";

/// The sections that are the same for every kind.
const COMMON_SECTIONS: [&str; 2] = ["retry", "breaker"];

const LINE_CHARS_MAX: usize = 120;

/// All sections, commented out.
pub(super) fn sections() -> String {
    let mut text = wrapped("# ", INTRODUCTION);
    for (idx, kind) in KINDS.iter().enumerate() {
        let keys = kind.keys();
        text.push_str("#\n");
        text.push_str(&wrapped("# ", &introduction(kind, &keys)));
        text.push_str(&format!("#\n# [connectors.{}]\n", kind.example_name));
        for key in keys.iter().filter(|key| key.section().is_none()) {
            text.push_str(&entries(kind, key, false));
        }
        for keys in keys.chunk_by(|one, other| one.section() == other.section()) {
            let Some(section) = keys[0].section() else {
                continue;
            };
            let is_common = COMMON_SECTIONS.contains(&section);
            if keys[0].availability == Availability::Stored || (is_common && idx > 0) {
                continue;
            }
            // Any other section changes the connector's behavior if it is present.
            let comment = if is_common { "" } else { "# " };
            let name = kind.example_name;
            text.push_str(&format!("#\n# {comment}[connectors.{name}.{section}]\n"));
            text.extend(keys.iter().map(|key| entries(kind, key, !is_common)));
        }
    }
    text
}

fn introduction(kind: &Kind, keys: &[Key]) -> String {
    let mut text = kind.description.to_owned();
    if kind.takes_stream {
        text.push_str(
            " With the section `stream`, it also receives the outbound stream of its workspace, \
             which needs `stream.retention`.",
        );
    }
    let stored_only = keys
        .iter()
        .filter(|key| key.availability == Availability::Stored);
    let names = Vec::from_iter(stored_only.map(|key| key.name)).join("`, `");
    format!("{text} Only a stored connector has `{names}`.")
}

/// The lines of a key and of its file. A line that is commented out twice has no default.
fn entries(kind: &Kind, key: &Key, is_in_optional_section: bool) -> String {
    let default = default_of(kind, key);
    let is_active =
        !is_in_optional_section && (default.is_some() || key.requirement == Requirement::Always);
    let value = default.as_deref().or(key.example).unwrap_or("\"…\"");
    let help = description(kind, key);
    let Some(file) = key.file else {
        return entry(key.name, value, &help, is_active);
    };
    let source = if key.value_type == ValueType::SecretTable {
        "Each value is the path of a file."
    } else {
        "The value is the path of its file."
    };
    let mut text = entry(
        file.name,
        file.example,
        &format!("{help} {source}"),
        is_active,
    );
    if key.availability != Availability::Stored {
        let variable = format!("JOURNEY__CONNECTORS__{}__{}", kind.example_name, key.name);
        let variable = variable.to_uppercase().replace('.', "__").replace('-', "_");
        let file_name = local_name(file.name);
        let help = if key.value_type == ValueType::SecretTable {
            format!("The values themselves, in addition to `{file_name}`.")
        } else {
            format!("The value itself, instead of `{file_name}`. Set it in {variable}.")
        };
        text.push_str(&entry(key.name, value, &help, default.is_some()));
    }
    text
}

fn default_of(kind: &Kind, key: &Key) -> Option<String> {
    match key.name {
        "kind" => Some(format!("{:?}", kind.name)),
        "channels" => Some(format!("{:?}", kind.channels)),
        "timeout" => Some(format!("\"{}\"", span(kind.timeout))),
        _ => key.default.map(str::to_owned),
    }
}

fn description(kind: &Kind, key: &Key) -> String {
    let mut text = key.help.to_owned();
    if key.name == "timeout" {
        text.push_str(&format!(" From 100ms to {}.", span(kind.timeout_max)));
    }
    if key.value_type == ValueType::Text && !key.choices.is_empty() {
        let values = Vec::from_iter(key.choices.iter().map(|(value, _)| *value));
        text.push_str(&format!(" One of \"{}\".", values.join("\", \"")));
    }
    if matches!(
        key.requirement,
        Requirement::Always | Requirement::InSection
    ) {
        text.push_str(" Required.");
    }
    if !key.is_storable() {
        text.push_str(" Not for stored connectors.");
    }
    text
}

fn span(duration: Duration) -> TimeSpan {
    TimeSpan::from_duration(duration)
}

fn local_name(name: &str) -> &str {
    name.split_once('.').map_or(name, |(_, local)| local)
}

fn entry(name: &str, value: &str, help: &str, is_active: bool) -> String {
    let comment = if is_active { "" } else { "# " };
    let name = local_name(name);
    format!("{}# {comment}{name} = {value}\n", wrapped("# # ", help))
}

fn wrapped(prefix: &str, text: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < LINE_CHARS_MAX => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(format!("{prefix}{word}")),
        }
    }
    lines.join("\n") + "\n"
}
