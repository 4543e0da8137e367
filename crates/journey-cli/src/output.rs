//! Where results go: tables for people, JSON for programs, on standard output; remarks go to
//! standard error.

mod exact;

use std::fmt::Display;
use std::io::{BufRead as _, IsTerminal as _, Write as _};

use comfy_table::{ContentArrangement, Table, presets};
use journey_types::TimeSpan;
use serde::Serialize;

use self::exact::exact;
use crate::arguments::OutputFormat;

/// The chosen way of printing.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Output {
    format: OutputFormat,
}

impl Output {
    pub(crate) const fn new(format: OutputFormat) -> Self {
        Self { format }
    }

    pub(crate) fn is_json(self) -> bool {
        self.format == OutputFormat::Json
    }

    /// Prints a text as it is.
    pub(crate) fn text(self, text: &str) -> anyhow::Result<()> {
        let mut out = std::io::stdout().lock();
        out.write_all(text.as_bytes())?;
        if !text.ends_with('\n') {
            out.write_all(b"\n")?;
        }
        out.flush()?;
        Ok(())
    }

    /// Prints one JSON document on one line, its values exact.
    pub(crate) fn json(self, document: &impl Serialize) -> anyhow::Result<()> {
        // Whole first: an error of JSON does not tell that it was one of writing.
        let mut line = serde_json::to_vec(&exact(document)?)?;
        line.push(b'\n');
        let mut out = std::io::stdout().lock();
        out.write_all(&line)?;
        out.flush()?;
        Ok(())
    }

    /// Prints rows under headings, without frames, so that they can be cut and grepped.
    pub(crate) fn table(self, headings: &[&str], rows: Vec<Vec<String>>) -> anyhow::Result<()> {
        self.text(&table_text(headings, rows))
    }
}

/// Says something beside the results. Whether anybody reads it changes nothing of what is done.
pub(crate) fn remark(text: impl Display) {
    drop(writeln!(std::io::stderr(), "{text}"));
}

/// Asks whoever sits at the terminal.
///
/// # Errors
/// Any answer but `y`.
pub(crate) fn must_confirm(question: &str) -> anyhow::Result<()> {
    let mut out = std::io::stderr().lock();
    write!(out, "{question} [y/N] ")?;
    out.flush()?;
    let mut answer = String::new();
    std::io::stdin().lock().read_line(&mut answer)?;
    anyhow::ensure!(
        answer.trim().eq_ignore_ascii_case("y"),
        "cancelled; nothing was changed"
    );
    Ok(())
}

/// Asks the user to confirm an action.
///
/// # Errors
/// Standard input is not a terminal, or the answer is not `y`.
pub(crate) fn confirm(intention: &str) -> anyhow::Result<()> {
    anyhow::ensure!(
        std::io::stdin().is_terminal(),
        "this would {intention}; add --yes to confirm"
    );
    must_confirm(&format!("{intention}?"))
}

/// `1 customer` or `3 customers`.
pub(crate) fn people_text(n: u64) -> String {
    match n {
        1 => "1 customer".to_owned(),
        n => format!("{n} customers"),
    }
}

/// Rows under headings as lines.
pub(crate) fn table_text(headings: &[&str], rows: Vec<Vec<String>>) -> String {
    let mut table = Table::new();
    table
        .load_style(presets::NOTHING)
        .set_content_arrangement(ContentArrangement::Disabled);
    table.set_header(headings.iter().map(|heading| heading.to_uppercase()));
    for row in rows {
        table.add_row(row);
    }
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
    }
    let lines: Vec<String> = table
        .lines()
        .map(|line| line.trim_end().to_owned())
        .collect();
    lines.join("\n")
}

/// An instant for people and programs: RFC 3339, empty when there is none.
pub(crate) fn instant(at: Option<&pbjson_types::Timestamp>) -> String {
    at.map(|at| journey_client::wire_to_timestamp(at).to_string())
        .unwrap_or_default()
}

/// How much one number is of another, such as `42%`; empty where there is nothing.
pub(crate) fn share(part: u64, whole: u64) -> String {
    match (u128::from(part) * 100 + u128::from(whole) / 2).checked_div(whole.into()) {
        Some(0) if part > 0 => "<1%".to_owned(),
        Some(percent) => format!("{percent}%"),
        None => String::new(),
    }
}

/// A span for people: its largest unit and the one below it, such as `17d`, `2d 4h` or `1m 30s`.
pub(crate) fn span(span: TimeSpan) -> String {
    const UNITS: [(i64, &str); 4] = [(86_400, "d"), (3_600, "h"), (60, "m"), (1, "s")];
    let seconds = (span.ms().max(0) + 500) / 1_000;
    let largest = UNITS.iter().position(|(unit, _)| seconds >= *unit);
    let Some(largest) = largest else {
        return span.to_string();
    };
    let (unit, name) = UNITS[largest];
    let Some((below, name_below)) = UNITS.get(largest + 1).copied() else {
        return format!("{seconds}{name}");
    };
    let n_below = (seconds + below / 2) / below;
    let (n, rest) = (n_below * below / unit, n_below * below % unit / below);
    match rest {
        0 => format!("{n}{name}"),
        rest => format!("{n}{name} {rest}{name_below}"),
    }
}

/// The label of the entries and messages that were skipped with a reason code.
pub(crate) fn skipped(code: &str) -> String {
    format!("skipped ({code})")
}

/// A number with its noun: `1 test`, `2 tests`, `2 entries`.
pub(crate) fn counted(number: impl TryInto<u64>, thing: &str) -> String {
    let number = number.try_into().unwrap_or(u64::MAX);
    match thing.strip_suffix("ry") {
        _ if number == 1 => format!("1 {thing}"),
        Some(stem) => format!("{number} {stem}ries"),
        None => format!("{number} {thing}s"),
    }
}

#[cfg(test)]
mod tests;
