//! The references that are a template in this directory, in which each `{{…}}` is replaced with
//! values and comments from the source.

use std::collections::BTreeSet;

use anyhow::Context as _;
use journey_customer::kernel::SkipReason;

use super::{cell, check, files_below, root};

/// Checks a page against its template. `fill` returns the text of a placeholder.
pub(crate) fn check_template(
    name: &str,
    title: &str,
    fill: impl Fn(&str) -> anyhow::Result<String>,
) -> anyhow::Result<()> {
    let source = format!("tests/it/generated_docs/{name}.in");
    let template = read(&source)?;
    let mut parts = template.split("{{");
    let mut body = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (placeholder, rest) = part.split_once("}}").context("`}}` is missing")?;
        let text = fill(placeholder).with_context(|| format!("`{placeholder}` in {source}"))?;
        body.extend([text.trim_end(), rest]);
    }
    check(name, title, &source, &body)
}

fn read(path: &str) -> anyhow::Result<String> {
    std::fs::read_to_string(root().join(path)).with_context(|| format!("reading {path}"))
}

/// The path and text of each Rust file of the programs, without their tests.
pub(super) fn sources() -> anyhow::Result<Vec<(String, String)>> {
    let root = root();
    let mut sources = Vec::new();
    for directory in ["cluster/src", "crates"] {
        for file in files_below(&root.join(directory))? {
            let path = file.strip_prefix(&root)?.display().to_string();
            if path.ends_with(".rs") && !path.contains("/tests") && !path.contains("journey-sim") {
                sources.push((path, std::fs::read_to_string(file)?));
            }
        }
    }
    Ok(sources)
}

/// The comment above the first line that contains `item`, as a table cell without Rust's links.
pub(super) fn comment_above(source: &str, item: &str) -> anyhow::Result<String> {
    let (before, _) = source.split_once(item).context(item.to_owned())?;
    let above = before.rsplit('\n').skip(1).map(str::trim);
    let above = above.filter(|line| !line.starts_with("#["));
    let comment = above.map_while(|line| line.strip_prefix("//"));
    let mut lines: Vec<&str> = comment
        .map(|it| it.trim_start_matches(['/', ' ']))
        .collect();
    anyhow::ensure!(!lines.is_empty(), "`{item}` needs a comment");
    lines.reverse();
    Ok(cell(&lines).replace("[`", "`").replace("`]", "`"))
}

/// A table row for each role, with its comment in the API.
pub(crate) fn role_rows(roles: &[journey_proto::v1::Role]) -> anyhow::Result<String> {
    let source = read("proto/journey/v1/access.proto")?;
    let rows = roles.iter().map(|role| {
        let purpose = comment_above(&source, &format!("  {} = ", role.as_str_name()))?;
        let name = role.as_str_name().replace("ROLE_", "").to_lowercase();
        Ok(format!("| `{name}` | {purpose} |\n"))
    });
    rows.collect()
}

/// The table row of the job whose implementation follows `impl Job for `.
fn job_row(source: &str, implementation: &str) -> anyhow::Result<String> {
    let job = implementation.split(' ').next().unwrap_or_default();
    let spec = implementation
        .split("async fn step")
        .next()
        .unwrap_or_default();
    let name = match job {
        // The names of these jobs are no literals in their specs.
        "CertificateReload" => "certificate-reload`, `public-certificate-reload",
        "MigrationJob" => "storage-migration",
        _ => spec
            .split_once("JobSpec::new(")
            .and_then(|(_, rest)| rest.split('"').nth(1))
            .with_context(|| format!("{job} has no name"))?,
    };
    let nodes = if spec.contains("Scope::Cluster") {
        "Metadata leader"
    } else if spec.contains("Scope::Leader") {
        "Partition leaders"
    } else {
        "Every node"
    };
    let comment = comment_above(source, &format!("struct {job}"))?;
    let purpose = comment
        .split_inclusive(". ")
        .next()
        .unwrap_or_default()
        .trim();
    let name = name.replace("{}", "NAME");
    Ok(format!("| `{name}` | {nodes} | {purpose} |\n"))
}

#[test]
fn the_job_reference_is_current() -> anyhow::Result<()> {
    let mut rows = BTreeSet::new();
    for (_, source) in sources()? {
        for implementation in source.split("\nimpl Job for ").skip(1) {
            rows.insert(job_row(&source, implementation)?);
        }
    }
    assert!(rows.len() > 50, "found only {rows:?}");
    let rows: String = rows.into_iter().collect();
    check_template("jobs.md", "Background jobs", |_| Ok(rows.clone()))
}

/// A table row for each kind of skip reason, with the comment of its variant.
fn skip_kind_rows(source: &str) -> anyhow::Result<String> {
    let (_, variants) = source.split_once("pub enum SkipReason").unwrap_or_default();
    let rows = SkipReason::CODES.iter().map(|code| {
        let capitalized = |word: &str| word[..1].to_uppercase() + &word[1..];
        let variant: String = code.split('_').map(capitalized).collect();
        let meaning = comment_above(variants, &format!("    {variant}"))?;
        Ok(format!("| `{code}` | {meaning} |\n"))
    });
    rows.collect()
}

/// A table row for each cause of a skip, with the description that users see.
fn skip_cause_rows(source: &str) -> String {
    let (_, table) = source.split_once("const REFUSALS").unwrap_or_default();
    let (table, _) = table.split_once("];").unwrap_or_default();
    let texts: Vec<&str> = table.split('"').skip(1).step_by(2).collect();
    let row = |pair: &[&str]| {
        let (first, rest) = pair[1].split_at(1);
        format!("| `{}` | {}{rest}. |\n", pair[0], first.to_uppercase())
    };
    let rows: BTreeSet<String> = texts.chunks(2).map(row).collect();
    rows.into_iter().collect()
}

#[test]
fn the_reason_code_reference_is_current() -> anyhow::Result<()> {
    let sources = sources()?;
    check_template("reason-codes.md", "Reason codes", |item| {
        let found = sources.iter().find(|(path, source)| {
            path.starts_with("crates/journey-customer/") && source.contains(item)
        });
        let (_, source) = found.context("journey-customer does not define it")?;
        match item {
            "const REFUSALS" => Ok(skip_cause_rows(source)),
            _ => skip_kind_rows(source),
        }
    })
}
