//! Exports lists as a spreadsheet, CSV or JSON Lines.
//!
//! ```text
//!   rows of a list, page by page ─► Download, until it is full ─► file with a safe name
//! ```

mod archive;
mod sheet;

use std::sync::Arc;

use axum::extract::State;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get};
use journey_types::is_bidi_control;
use maud::{Html, html};
use tokio::sync::Semaphore;

pub(crate) use self::sheet::Cell;
use self::sheet::Sheet;
use crate::shell::address::{encoded, with_query};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{
    DOWNLOAD_ROWS_MAX, DOWNLOAD_SIZE_BYTES_MAX, DOWNLOADS_AT_ONCE_MAX, FILE_NAME_CHARACTERS_MAX,
};
use crate::shell::visit::Visit;
use crate::widgets::format::count;

/// A row of an exported list.
pub(crate) trait Row: serde::Serialize {
    /// The cells for a spreadsheet or CSV, each with the heading of its column.
    fn cells(&self) -> Vec<(String, Cell)>;
}

/// A file that is being built in memory.
#[derive(Debug)]
pub(crate) struct Download {
    name: String,
    rows: Rows,
    n_rows: usize,
    size_bytes: usize,
    is_truncated: bool,
}

#[derive(Debug)]
enum Rows {
    Sheet(Sheet),
    Csv(Sheet),
    JsonLines(String),
}

impl Download {
    fn new(kind: &str) -> Self {
        Self {
            name: String::new(),
            rows: match kind {
                "jsonl" => Rows::JsonLines(String::new()),
                "csv" => Rows::Csv(Sheet::default()),
                _ => Rows::Sheet(Sheet::default()),
            },
            n_rows: 0,
            size_bytes: 0,
            is_truncated: false,
        }
    }

    /// Names the file, without its extension. The name can contain any user input.
    pub(crate) fn named(mut self, name: impl Into<String>) -> Self {
        self.name = name.into();
        self
    }

    /// Adds a row. Returns `false` if the file is full.
    pub(crate) fn push(&mut self, row: &impl Row) -> bool {
        self.is_truncated =
            self.n_rows == DOWNLOAD_ROWS_MAX || self.size_bytes >= DOWNLOAD_SIZE_BYTES_MAX;
        if self.is_truncated {
            return false;
        }
        self.n_rows += 1;
        match &mut self.rows {
            Rows::Sheet(sheet) | Rows::Csv(sheet) => self.size_bytes += sheet.push(row.cells()),
            Rows::JsonLines(lines) => {
                let line = serde_json::to_string(row);
                lines.push_str(&line.expect("API messages can be serialized as JSON"));
                lines.push('\n');
                self.size_bytes = lines.len();
            }
        }
        true
    }

    fn into_response(mut self) -> Response {
        if self.is_truncated {
            // The mark is the only sign of missing rows, so it must fit within the length limit.
            let mark = format!(" (first {})", self.n_rows);
            let n_kept = FILE_NAME_CHARACTERS_MAX.saturating_sub(mark.len());
            self.name = self.name.chars().take(n_kept).chain(mark.chars()).collect();
        }
        let (kind, extension, bytes) = match self.rows {
            Rows::Sheet(sheet) => (
                "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
                "xlsx",
                sheet.into_bytes(),
            ),
            Rows::Csv(sheet) => ("text/csv; charset=utf-8", "csv", sheet.csv().into_bytes()),
            Rows::JsonLines(lines) => ("application/jsonl", "jsonl", lines.into_bytes()),
        };
        let disposition = disposition(&self.name, extension);
        let headers = [
            (CONTENT_TYPE, kind),
            (CONTENT_DISPOSITION, disposition.as_str()),
        ];
        (headers, bytes).into_response()
    }
}

/// The `Content-Disposition` header of a download (RFC 6266), with the name in UTF-8 and an ASCII
/// fallback.
pub(crate) fn disposition(name: &str, extension: &str) -> String {
    // Without `?` and `%`, no browser can decode the name into another one.
    let is_unsafe = |c: char| c.is_control() || is_bidi_control(c) || r#"/\:*?"<>|%"#.contains(c);
    let name = name.replace(is_unsafe, "_");
    let name: String = name.chars().take(FILE_NAME_CHARACTERS_MAX).collect();
    let is_plain = |c: char| c.is_ascii_alphanumeric() || " -_.()".contains(c);
    let plain = name.replace(|c| !is_plain(c), "_");
    let full = encoded(&name);
    format!("attachment; filename=\"{plain}.{extension}\"; filename*=UTF-8''{full}.{extension}")
}

/// Serves a list as a file: `?as=csv`, `?as=jsonl`, or else a spreadsheet.
pub(crate) fn file<C, F>(collect: C) -> MethodRouter<App>
where
    C: Fn(App, Visit, Download) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = Result<Download, Fault>> + Send + 'static,
{
    let permits = Arc::new(Semaphore::new(DOWNLOADS_AT_ONCE_MAX));
    get(async move |State(app): State<App>, visit: Visit| {
        let _permit = permits.acquire().await;
        // The rows, and the file that is packed from them.
        let size_bytes = app.memory.task_size_bytes(2 * DOWNLOAD_SIZE_BYTES_MAX);
        let memory = app.memory.reserve(size_bytes).await;
        let download = Download::new(visit.query("as"));
        match collect(app, visit, download).await {
            Ok(download) => {
                // Compression is slow, and would block other requests on this thread.
                let written = tokio::task::spawn_blocking(move || {
                    let _memory = memory;
                    download.into_response()
                });
                let written = written.await;
                written.expect("writing a file does not panic")
            }
            Err(fault) => fault.into_response(),
        }
    })
}

/// The links that export the list at `url`.
pub(crate) fn links(url: &str) -> Html {
    let most = format!("Up to {} rows", count(DOWNLOAD_ROWS_MAX as u64));
    html! {
        p.quiet {
            "Export: "
            a href=(with_query(url, &[("as", "csv")])) download { "CSV" } ", "
            a href=(url) download { "spreadsheet" } ", "
            a href=(with_query(url, &[("as", "jsonl")])) download { "JSON Lines" }
            ". " (most) ". The file name shows whether the export was truncated."
        }
    }
}

#[cfg(test)]
mod tests;
