//! Generates the pages in `docs/reference` from the source, and checks that the committed pages are
//! current. `UPDATE_DOCS=1` rewrites them.

mod connector_keys;
mod limits;
pub(crate) mod templates;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;

use crate::world::programs;

/// Maximum length of a prose line in the manual.
const LINE_CHARS_MAX: usize = 120;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Compares a reference page with `body`, or rewrites the page if `UPDATE_DOCS` is set.
fn check(name: &str, title: &str, source: &str, body: &str) -> anyhow::Result<()> {
    let notice = format!("<!-- Generated from {source} by tests/it/generated_docs.rs. -->");
    let page = format!("# {title}\n\n{notice}\n\n{}\n", body.trim_end());
    let path = root().join("docs/reference").join(name);
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, &page)?;
    }
    anyhow::ensure!(
        std::fs::read_to_string(&path)? == page,
        "docs/reference/{name} is out of date; run this test with UPDATE_DOCS=1 to regenerate it"
    );
    Ok(())
}

/// The files below `directory`, sorted by path.
fn files_below(directory: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(files_below(&path)?);
        } else {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

/// Joins comment lines, and escapes each `<` outside code spans so that it is not read as HTML.
fn prose(lines: &[&str]) -> String {
    let text = lines.join(" ");
    let parts = text.split('`').enumerate().map(|(idx, part)| {
        let is_code = idx % 2 == 1;
        part.replace('<', if is_code { "<" } else { "&lt;" })
    });
    parts.collect::<Vec<_>>().join("`")
}

/// Comment lines as a table cell.
fn cell(lines: &[&str]) -> String {
    prose(lines).trim().replace('|', "\\|")
}

/// Comment lines as wrapped paragraphs, each followed by a blank line.
fn paragraphs(lines: &[&str]) -> String {
    let mut text = String::new();
    let paragraphs = lines.split(|line| line.is_empty());
    for paragraph in paragraphs.filter(|paragraph| !paragraph.is_empty()) {
        let mut n_chars = 0;
        for word in prose(paragraph).split_whitespace() {
            if n_chars + word.chars().count() > LINE_CHARS_MAX {
                text.push('\n');
                n_chars = 0;
            } else if n_chars > 0 {
                text.push(' ');
            }
            text.push_str(word);
            n_chars += word.chars().count() + 1;
        }
        text.push_str("\n\n");
    }
    text
}

/// The `--help` output of a command such as `journeyctl backup create`.
fn help(command: &str) -> anyhow::Result<String> {
    let mut words = command.split(' ');
    let mut program = programs().command(words.next().unwrap_or_default());
    // The help shows the values of environment variables, and its width depends on `COLUMNS`.
    let output = program.args(words).arg("--help").env_clear().output()?;
    anyhow::ensure!(output.status.success(), "{command} --help: {output:?}");
    let text = String::from_utf8(output.stdout)?;
    let lines = text.lines().map(|line| format!("{}\n", line.trim_end()));
    Ok(lines.collect())
}

/// The subcommands that a help text lists, under any heading.
fn subcommands(help: &str) -> impl Iterator<Item = &str> {
    let lines = help.contains("COMMAND").then(|| help.lines());
    let rows = lines.into_iter().flatten();
    let rows = rows.filter_map(|line| line.strip_prefix("  "));
    let names = rows.filter_map(|row| Some(row.split_once("  ")?.0));
    names.filter(|name| {
        name.starts_with(|c: char| c.is_ascii_lowercase()) && !name.contains(' ') && *name != "help"
    })
}

/// Splits a help text before each option and each unindented line.
fn entries(help: &str) -> Vec<String> {
    let mut entries: Vec<String> = Vec::new();
    for line in help.split_inclusive('\n') {
        let is_option = line.starts_with("  -") || line.starts_with("      --");
        match entries.last_mut() {
            Some(entry) if !is_option && line.starts_with([' ', '\n']) => entry.push_str(line),
            _ => entries.push(line.to_owned()),
        }
    }
    entries
}

/// A help text without the options in `global_help`, and without headings that this leaves empty.
fn without_global_options(help: &str, global_help: &str) -> String {
    // The same option is laid out differently from command to command.
    let squeezed = |text: &str| text.split_whitespace().collect::<String>();
    let global = squeezed(global_help);
    let mut kept = entries(help);
    kept.retain(|entry| {
        let is_help = entry.starts_with("  -h, --help");
        !(is_help || entry.starts_with(' ') && global.contains(&squeezed(entry)))
    });
    let mut text = String::new();
    for (idx, entry) in kept.iter().enumerate() {
        let has_options = kept.get(idx + 1).is_some_and(|next| next.starts_with(' '));
        // The blank line before the examples belonged to an option that was removed.
        if entry.starts_with("Examples:") && !text.ends_with("\n\n") {
            text.push('\n');
        }
        if has_options || !entry.to_lowercase().ends_with("options:\n") {
            text.push_str(entry);
        }
    }
    text
}

/// Appends a section for each subcommand of `parent`, recursively.
fn write_subcommands(body: &mut String, parent: &str, global_help: &str) -> anyhow::Result<()> {
    for name in subcommands(&help(parent)?) {
        let command = format!("{parent} {name}");
        let text = without_global_options(&help(&command)?, global_help);
        let level = if parent.contains(' ') { "####" } else { "###" };
        let text = text.trim_end();
        writeln!(body, "{level} {command}\n\n```txt\n{text}\n```\n")?;
        write_subcommands(body, &command, global_help)?;
    }
    Ok(())
}

#[test]
fn the_cli_reference_is_current() -> anyhow::Result<()> {
    let mut body = paragraphs(&[
        "This page contains the `--help` text of the client, [journeyctl](#journeyctl), and of the",
        "server, [journeyd](#journeyd). Global options are listed once, at the top of each program.",
    ]);
    for program in ["journeyctl", "journeyd"] {
        let text = help(program)?;
        let link = |name| format!("[{name}](#{program}-{name})");
        let links: Vec<String> = subcommands(&text).map(link).collect();
        assert!(!links.is_empty(), "no subcommands found in:\n{text}");
        let links = paragraphs(&["Commands:", &links.join(", ")]);
        writeln!(body, "## {program}\n\n{links}```txt\n{text}```\n")?;
        write_subcommands(&mut body, program, &text)?;
    }
    check("cli.md", "CLI reference", "the --help output", &body)
}

/// Reads `node.toml`, and checks or rewrites its generated sections.
fn with_current_connectors(path: &Path) -> anyhow::Result<String> {
    let text = std::fs::read_to_string(path)?;
    let start = text.find(connector_keys::START);
    let start = start.context("node.toml has no introduction of connectors")?;
    let current = format!("{}{}", &text[..start], connector_keys::sections());
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(path, &current)?;
    } else {
        anyhow::ensure!(
            text == current,
            "the connectors in node.toml are out of date; run this test with UPDATE_DOCS=1"
        );
    }
    Ok(current)
}

#[test]
fn the_configuration_reference_is_current() -> anyhow::Result<()> {
    const SOURCE: &str = "cluster/config/node.toml";
    let text = with_current_connectors(&root().join(SOURCE))?;
    let mut body = paragraphs(&[
        "These are the keys of the TOML file that you pass to `journeyd start` with `--config`.",
        "Environment variables and flags [override the file](../operations/deploy.md#configuration).",
        "[node.toml](../../cluster/config/node.toml) has the same content as a file that you can copy.",
    ]);
    body.push_str("## Essential keys\n\n");
    let header = text.lines().take_while(|line| !line.is_empty());
    for (idx, line) in header.skip_while(|line| *line != "#").skip(1).enumerate() {
        let gap = if idx == 0 { "\n" } else { "" };
        writeln!(body, "{}{gap}", line.trim_start_matches("# "))?;
    }
    body.push_str("\n## Top-level keys\n");
    let mut comment = Vec::new();
    // A key that is commented out further than its section has no default.
    let mut section_indent = 0;
    let mut has_table = false;
    for line in text.lines().skip_while(|line| !line.is_empty()) {
        let content = line.trim_start_matches(['#', ' ']);
        let indent = line.len() - content.len();
        let setting = content.split_once(" = ");
        if content.starts_with('[') && content.ends_with(']') && !content.contains(' ') {
            let section = content.trim_matches(['[', ']']);
            let text = format!("\n## {section}\n\n{}", paragraphs(&comment));
            writeln!(body, "{}", text.trim_end())?;
            (section_indent, has_table) = (indent, false);
        } else if let Some((key, value)) = setting.filter(|(key, _)| !key.contains([' ', '`'])) {
            if !std::mem::replace(&mut has_table, true) {
                let or_example = if section_indent > 0 {
                    " or example"
                } else {
                    ""
                };
                writeln!(body, "\n| Key | Default{or_example} | Description |")?;
                writeln!(body, "|---|---|---|")?;
            }
            let unset = if indent > section_indent {
                "Not set. Example: "
            } else {
                ""
            };
            writeln!(body, "| `{key}` | {unset}`{value}` | {} |", cell(&comment))?;
        } else {
            comment.push(content);
            continue;
        }
        comment.clear();
    }
    check("configuration.md", "Configuration reference", SOURCE, &body)
}

/// The table rows for the metrics that one source file defines, by metric name.
fn metric_rows(source: &str) -> anyhow::Result<BTreeMap<String, String>> {
    let mut rows = BTreeMap::new();
    for kind in ["counter", "gauge", "histogram"] {
        for (at, _) in source.match_indices(&format!("MetricName::{kind}(")) {
            let mut literals = source[at..].split('"').skip(1).step_by(2);
            let name = literals.next().context("a metric has no name")?;
            let help = literals.next().context("a metric has no help text")?;
            // The doc comment of the constant describes the labels.
            let above = source[..at].lines().rev().skip(1);
            let mut notes: Vec<&str> = above.map_while(|line| line.strip_prefix("/// ")).collect();
            notes.reverse();
            let row = format!(
                "| `{name}` | {kind} | {} | {} |\n",
                cell(&[help]),
                cell(&notes)
            );
            rows.insert(name.to_owned(), row);
        }
    }
    Ok(rows)
}

#[test]
fn the_metrics_reference_is_current() -> anyhow::Result<()> {
    let mut files = files_below(&root().join("cluster/src"))?;
    files.extend(files_below(&root().join("crates"))?);
    files.retain(|file| file.to_string_lossy().contains("/metric_names"));
    let mut rows = BTreeMap::new();
    for file in files {
        rows.extend(metric_rows(&std::fs::read_to_string(file)?)?);
    }
    assert!(rows.contains_key("journey_ready"), "found only {rows:?}");
    let mut body = paragraphs(&[
        "Each node serves these Prometheus metrics at `/metrics` on its HTTP port.",
        "[Monitoring](../operations/monitoring.md) explains how to scrape them and which to watch first.",
    ]);
    body.push_str("| Metric | Type | Description | Labels and notes |\n|---|---|---|---|\n");
    body.extend(rows.into_values());
    check(
        "metrics.md",
        "Metrics reference",
        "the metric_names modules",
        &body,
    )
}

/// A table row for a line such as `rpc Work(stream WorkRequest) returns (stream WorkResponse);`.
fn rpc_row(rpc: &str, comment: &[&str]) -> String {
    let mut parts = rpc.split(['(', ')']);
    let name = parts.next().unwrap_or_default();
    let links = parts.step_by(2).map(|message| {
        let anchor = message.trim_start_matches("stream ").to_lowercase();
        format!("[{message}](#{anchor})")
    });
    let links = links.collect::<Vec<_>>().join(" | ");
    format!("| `{name}` | {links} | {} |\n", cell(comment))
}

/// Appends one `.proto` file: a table for each service, and the definition of each type.
fn write_proto(body: &mut String, source: &str) -> anyhow::Result<()> {
    let mut comment = Vec::new();
    let mut lines = source.lines();
    while let Some(line) = lines.next() {
        if let Some(text) = line.trim_start().strip_prefix("//") {
            comment.push(text.trim());
            continue;
        }
        let mut words = line.split_whitespace();
        let (keyword, name) = (words.next(), words.next().unwrap_or_default());
        let description = paragraphs(&comment);
        match keyword {
            Some("syntax") => body.push_str(&description),
            Some("service") => {
                writeln!(
                    body,
                    "### {name}\n\n{description}| RPC | Request | Response | Description |"
                )?;
                writeln!(body, "|---|---|---|---|")?;
            }
            Some("rpc") => body.push_str(&rpc_row(
                line.trim_start().trim_start_matches("rpc "),
                &comment,
            )),
            Some("}") if line == "}" => body.push('\n'),
            Some("message" | "enum") => {
                writeln!(body, "### {name}\n\n{description}```proto\n{line}")?;
                if !line.ends_with('}') {
                    for field in lines.by_ref().take_while(|line| *line != "}") {
                        writeln!(body, "{field}")?;
                    }
                    body.push_str("}\n");
                }
                body.push_str("```\n\n");
            }
            _ => {}
        }
        comment.clear();
    }
    Ok(())
}

#[test]
fn the_grpc_reference_is_current() -> anyhow::Result<()> {
    const SOURCE: &str = "proto/journey/v1";
    let mut body = paragraphs(&[
        "This page lists the services and messages of the package `journey.v1`. See [the API](../data/api.md) for",
        "the rules that clients follow, and [Permissions](permissions.md) for the",
        "roles that each call requires.",
    ]);
    let mut sections = String::new();
    let mut files = files_below(&root().join(SOURCE))?;
    files.retain(|file| !file.ends_with("options.proto"));
    for file in files {
        let name = file.file_name().unwrap_or_default().display();
        let source = std::fs::read_to_string(&file)?;
        for line in source
            .lines()
            .filter_map(|line| line.strip_prefix("service "))
        {
            let service = line.trim_end_matches([' ', '{']);
            let link = format!("[{service}](#{})", service.to_lowercase());
            writeln!(body, "- {link} ([{name}](../../{SOURCE}/{name}))")?;
        }
        writeln!(sections, "## {name}\n")?;
        write_proto(&mut sections, &source)?;
    }
    write!(body, "\n{sections}")?;
    check("grpc.md", "gRPC reference", SOURCE, &body)
}
