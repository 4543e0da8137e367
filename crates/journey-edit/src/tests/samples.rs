//! The repository's sample journeys, each in several styles.

use std::path::Path;

use super::oracle;
use crate::{Value, documents};

const DIRECTORIES: [&str; 4] = [
    "cluster/journeys",
    "cluster/stories/bank_customer",
    "cluster/stories/energy_supplier",
    "crates/journey-model/src/document/json_schema",
];

/// The name and text of each file that contains a journey.
pub(super) fn files() -> Vec<(String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let entries = DIRECTORIES
        .iter()
        .flat_map(|it| root.join(it).read_dir().unwrap());
    let mut files: Vec<_> = entries
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|it| it == "yaml"))
        .map(|path| {
            (
                path.display().to_string(),
                std::fs::read_to_string(path).unwrap(),
            )
        })
        .filter(|(_, text)| text.contains("\nsteps:"))
        .collect();
    files.sort();
    assert!(files.len() >= 15, "found only {} samples", files.len());
    files
}

/// The same documents as written, in block style and as JSON, with and without extra comments.
pub(super) fn styles(text: &str) -> Vec<String> {
    let values: Vec<Value> = documents(text)
        .unwrap()
        .into_iter()
        .map(|it| it.value)
        .collect();
    let joined = |write: fn(&Value, usize) -> String| {
        let texts = values
            .iter()
            .map(|it| format!("---\n{}\n", write(it, 0).trim_start()));
        texts.collect::<String>()
    };
    let (block, json) = (joined(block), joined(json));
    let windows = format!("\u{feff}{}", sprinkled(text).replace('\n', "\r\n"));
    vec![
        text.to_owned(),
        windows,
        sprinkled(&block),
        sprinkled(&json),
        json,
    ]
}

/// Block style, with list items in the column of their key.
fn block(value: &Value, column: usize) -> String {
    let line = |(key, child): (Option<&str>, &Value)| match key {
        Some(key) => {
            let inner = if child.items().is_empty() {
                column + 4
            } else {
                column
            };
            format!(
                "\n{:column$}{}:{}",
                "",
                serde_json::json!(key),
                block(child, inner)
            )
        }
        None => format!(
            "\n{:column$}- {}",
            "",
            block(child, column + 2).trim_start()
        ),
    };
    if value.children().is_empty() {
        format!(" {}", oracle::json_of(value))
    } else {
        value.children().into_iter().map(line).collect()
    }
}

fn json(value: &Value, column: usize) -> String {
    let line = |(key, child): (Option<&str>, &Value)| {
        let key = key.map(|key| format!("{}: ", serde_json::json!(key)));
        format!(
            "\n{:column$}  {}{}",
            "",
            key.unwrap_or_default(),
            json(child, column + 2)
        )
    };
    let lines: Vec<String> = value.children().into_iter().map(line).collect();
    match value {
        _ if lines.is_empty() => oracle::json_of(value).to_string(),
        Value::Map(_) => format!("{{{}\n{:column$}}}", lines.join(","), ""),
        _ => format!("[{}\n{:column$}]", lines.join(","), ""),
    }
}

/// Adds a numbered comment above, behind or below each line outside block scalars.
fn sprinkled(text: &str) -> String {
    let mut scalar_column = None;
    let mut result = String::new();
    for (idx, line) in text.lines().enumerate() {
        let column = line.len() - line.trim_start_matches([' ', '-']).len();
        if line.trim().is_empty() || scalar_column.is_some_and(|it| column > it) {
            result.extend([line, "\n"]);
            continue;
        }
        let is_header = [" |", " |-", " >", " >-"]
            .iter()
            .any(|it| line.ends_with(it));
        scalar_column = is_header.then_some(column);
        let note = format!("# nöte {idx}: {{ a, [b] }} \"'");
        result.push_str(&match idx % 3 {
            0 => format!("{note}\n{line}\n"),
            1 if !is_header => format!("{line}\n{:column$}      {note}\n", ""),
            _ => format!("{line}  {note}\n"),
        });
    }
    result
}
