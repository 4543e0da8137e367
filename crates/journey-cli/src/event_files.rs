//! Files of events and customers as they are named in a command, and what is said of them.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use journey_event_files::{BadLine, InputFile, LineFormat, Remark};
use journey_model::Source;
use journey_types::WorkspaceId;

use crate::output::remark;

/// The files at these paths.
pub(crate) fn files_at(paths: &[PathBuf]) -> Vec<InputFile> {
    paths.iter().map(|path| InputFile::at(path)).collect()
}

/// JSON Lines of that workspace where they name none, and with a map also what the file's one `map`
/// document says.
pub(crate) fn line_format(map: Option<&Path>, workspace: &str) -> anyhow::Result<LineFormat> {
    let workspace = WorkspaceId::new(workspace).context("--workspace")?;
    let Some(path) = map else {
        return Ok(LineFormat::json(workspace));
    };
    let name = path.display().to_string();
    let text = journey_event_files::read_text(path);
    let text = text.with_context(|| format!("reading the map {name}"))?;
    let (format, warnings) = LineFormat::mapped(workspace, &Source { name, text })?;
    if !warnings.is_empty() {
        remark(warnings);
    }
    Ok(format)
}

/// What is said of a line that is no event.
pub(crate) fn bad_line_text(bad: &BadLine) -> String {
    let remedy = if bad.needs_map {
        "; delimited text is read with --map FILE"
    } else {
        ""
    };
    format!("{bad}{remedy}")
}

/// Says what there is to remark on a file that was read.
pub(crate) fn tell_remarks(remarks: &[Remark]) {
    for one in remarks {
        remark(format_args!("journeyctl: {one}"));
    }
}
