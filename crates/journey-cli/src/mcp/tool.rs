//! Describes a tool once, and derives both its JSON Schema and its command line from that.

use anyhow::Context as _;
use rmcp::model::{JsonObject, ToolAnnotations};
use serde_json::{Value as Json, json};

use super::process::Invocation;

/// The name of the agent's YAML in diagnostics and in published documents.
pub(super) const YAML_FILE: &str = "mcp.yaml";
const EVENTS_FILE: &str = "events.jsonl";

pub(super) struct Tool {
    pub(super) name: &'static str,
    pub(super) description: &'static str,
    /// The subcommand and its fixed flags, separated by spaces.
    pub(super) command: &'static str,
    pub(super) parameters: &'static [Parameter],
    /// Parameters of which a call needs exactly one. Empty if there is no such rule.
    pub(super) one_of: &'static [&'static str],
    /// Reduces the command's JSON to the part that an agent needs.
    pub(super) shorten: fn(&mut Json, &JsonObject) -> anyhow::Result<()>,
}

pub(super) struct Parameter {
    pub(super) name: &'static str,
    pub(super) kind: Kind,
    pub(super) place: Place,
    pub(super) is_required: bool,
    pub(super) description: &'static str,
}

#[derive(Clone, Copy)]
pub(super) enum Kind {
    Text,
    /// A whole number from 1 to this maximum.
    Count(u64),
    Switch,
    /// A text that the command reads from a file. An agent can never name a file itself.
    Yaml,
    /// Objects that the command reads from a JSON Lines file.
    Events,
}

/// Where a value goes on the command line.
#[derive(Clone, Copy)]
pub(super) enum Place {
    Positional,
    Flag(&'static str),
    /// The server reads the value itself.
    Nowhere,
}

impl Kind {
    fn schema(self) -> Json {
        match self {
            Self::Text | Self::Yaml => json!({ "type": "string" }),
            Self::Count(max) => json!({ "type": "integer", "minimum": 1, "maximum": max }),
            Self::Switch => json!({ "type": "boolean" }),
            Self::Events => json!({ "type": "array", "items": { "type": "object" } }),
        }
    }

    /// The value as a word of the command line. `None` if the value has another type.
    fn word(self, value: &Json, files: &mut Vec<(&'static str, String)>) -> Option<String> {
        let (name, text) = match self {
            Self::Text => return value.as_str().map(str::to_owned),
            Self::Count(_) => return value.as_u64().map(|it| it.to_string()),
            Self::Switch => return value.as_bool().map(|it| it.to_string()),
            Self::Yaml => (YAML_FILE, value.as_str()?.to_owned()),
            Self::Events => {
                let lines: Vec<String> = value.as_array()?.iter().map(Json::to_string).collect();
                (EVENTS_FILE, lines.join("\n"))
            }
        };
        files.push((name, text));
        Some(name.to_owned())
    }
}

impl Tool {
    pub(super) fn definition(&self, is_read_only: bool) -> rmcp::model::Tool {
        let mut properties = JsonObject::new();
        for parameter in self.parameters {
            let mut schema = parameter.kind.schema();
            schema["description"] = json!(parameter.description);
            properties.insert(parameter.name.to_owned(), schema);
        }
        let required = self.parameters.iter().filter(|it| it.is_required);
        let required: Vec<&str> = required.map(|it| it.name).collect();
        let schema = JsonObject::from_iter([
            ("type".to_owned(), json!("object")),
            ("properties".to_owned(), Json::Object(properties)),
            ("required".to_owned(), json!(required)),
            ("additionalProperties".to_owned(), json!(false)),
        ]);
        let annotations = ToolAnnotations::new()
            .read_only(is_read_only)
            .destructive(!is_read_only)
            .idempotent(true)
            .open_world(!is_read_only);
        rmcp::model::Tool::new(self.name, self.description, schema).annotate(annotations)
    }

    /// Validates the arguments and builds the command line. No value can be read as a flag.
    pub(super) fn invocation(&self, arguments: &JsonObject) -> anyhow::Result<Invocation> {
        let names: Vec<&str> = self.parameters.iter().map(|it| it.name).collect();
        if let Some(unknown) = arguments.keys().find(|it| !names.contains(&it.as_str())) {
            anyhow::bail!("`{unknown}` is not an argument of this tool, which takes {names:?}");
        }
        let given = self.one_of.iter().filter_map(|it| arguments.get(*it));
        anyhow::ensure!(
            self.one_of.is_empty() || given.filter(|it| !it.is_null()).count() == 1,
            "pass exactly one of the arguments `{}`",
            self.one_of.join("` and `")
        );
        let mut words: Vec<String> = self.command.split(' ').map(str::to_owned).collect();
        let (mut positional, mut files) = (vec!["--".to_owned()], Vec::new());
        for parameter in self.parameters {
            let (name, kind) = (parameter.name, parameter.kind);
            let Some(value) = arguments.get(name).filter(|it| !it.is_null()) else {
                anyhow::ensure!(!parameter.is_required, "the argument `{name}` is required");
                continue;
            };
            let word = kind.word(value, &mut files);
            let word = word.with_context(|| format!("`{name}` must match {}", kind.schema()))?;
            match (parameter.place, value.as_bool()) {
                (Place::Positional, _) => positional.push(word),
                (Place::Flag(flag), None) => words.push(format!("{flag}={word}")),
                (Place::Flag(flag), Some(true)) => words.push(flag.to_owned()),
                (Place::Flag(_), Some(false)) | (Place::Nowhere, _) => {}
            }
        }
        words.append(&mut positional);
        Ok(Invocation { words, files })
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::super::tools::READ_ONLY;
    use super::{Json, JsonObject, Kind, json};
    use crate::Arguments;

    /// A flag that is renamed or removed would otherwise fail only when an agent uses it.
    #[test]
    fn every_parameter_is_a_flag_of_its_command() {
        let sample = |kind, name| match (kind, name) {
            (Kind::Text, "kind") => json!("journey"),
            (Kind::Text, "by") => json!("step"),
            (Kind::Text, "interval") => json!("day"),
            (Kind::Text, "answer") => json!("score=1"),
            (Kind::Text | Kind::Yaml, _) => json!("7d"),
            (Kind::Count(_), _) => json!(1),
            (Kind::Switch, _) => json!(true),
            (Kind::Events, _) => json!([]),
        };
        for tool in READ_ONLY {
            for tested in tool.parameters {
                // A simulation needs exactly one source of events.
                let is_source = |name: &str| name == "events" && tested.name != "archive";
                let given = tool.parameters.iter();
                let given = given
                    .filter(|it| it.is_required || it.name == tested.name || is_source(it.name));
                let arguments: JsonObject = given
                    .map(|it| (it.name.to_owned(), sample(it.kind, it.name)))
                    .collect();
                let words = tool.invocation(&arguments).unwrap().words;
                let line = std::iter::once("journeyctl".to_owned()).chain(words);
                if let Err(error) = Arguments::try_parse_from(line) {
                    panic!("{} with {}: {error}", tool.name, Json::Object(arguments));
                }
            }
        }
    }
}
