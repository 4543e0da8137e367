//! The `json` program of transcripts: prints selected fields of the JSON documents on its input.

use std::ffi::OsString;
use std::io::Write as _;

use serde_json::Value;

/// The value at a path such as `instances.0.key`. `*` maps over a list, and `length` counts.
fn select(value: &Value, path: &[&str]) -> Value {
    match (path, value) {
        ([], _) => value.clone(),
        (["*", rest @ ..], Value::Array(items)) => {
            items.iter().map(|item| select(item, rest)).collect()
        }
        (["length"], Value::Array(items)) => items.len().into(),
        ([key, rest @ ..], _) => {
            let found = value.pointer(&format!("/{key}"));
            select(found.unwrap_or(&Value::Null), rest)
        }
    }
}

/// Prints `PATH: VALUE` for each document and path. With `-r`, prints only the unquoted values.
///
/// # Errors
/// When the input is not JSON.
pub fn print_json_fields(arguments: &[OsString]) -> anyhow::Result<()> {
    let is_raw = arguments.iter().any(|it| it == "-r");
    let paths = arguments.iter().filter_map(|it| it.to_str());
    let mut out = std::io::stdout();
    for document in serde_json::Deserializer::from_reader(std::io::stdin()).into_iter() {
        let document: Value = document?;
        for path in paths.clone().filter(|it| *it != "-r") {
            let value = select(&document, &path.split('.').collect::<Vec<_>>());
            match value.as_str() {
                Some(text) if is_raw => writeln!(out, "{text}")?,
                None if is_raw => writeln!(out, "{value}")?,
                _ => writeln!(out, "{path}: {value}")?,
            }
        }
    }
    Ok(())
}
