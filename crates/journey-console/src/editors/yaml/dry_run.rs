//! Runs a text: how its messages read, and what its tests say.

use journey_dry_run::{Preview, PreviewReader, Verdict, previews, run_tests};
use journey_model::PublishedDocument;
use journey_types::IsOver;

use super::runnable::Runnable;

/// What came of it.
#[derive(Debug)]
pub(super) struct DryRun {
    /// Messages of the text, and those that its journeys send.
    pub(super) messages: Vec<Preview>,
    /// Of each test; or why there are none: they took too long.
    pub(super) verdicts: Result<Vec<Verdict>, String>,
}

/// Dry-runs a text among published documents, or says why it does not run.
pub(super) fn dry_run(
    text: &str,
    around: Vec<PublishedDocument>,
    reader: &PreviewReader,
    is_over: &IsOver,
) -> Result<DryRun, String> {
    let runnable = Runnable::new(text, around)?;
    let mut messages = previews(&runnable.compiled, reader);
    messages.retain(|message| match message.step {
        Some(_) => (runnable.journeys.iter()).any(|it| it.as_str() == message.content),
        None => runnable.contents.contains(&message.content),
    });
    let verdicts = run_tests(&runnable.compiled, is_over);
    Ok(DryRun {
        messages,
        verdicts: verdicts.map_err(|error| error.to_string()),
    })
}
