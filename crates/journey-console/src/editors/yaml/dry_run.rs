//! Renders the messages of a text, and runs its tests.

use journey_dry_run::{Preview, PreviewReader, Verdict, previews, run_tests};
use journey_model::PublishedDocument;
use journey_types::IsOver;

use super::runnable::Runnable;

#[derive(Debug)]
pub(super) struct DryRun {
    /// Messages of the text, and those that its journeys send.
    pub(super) messages: Vec<Preview>,
    /// The result of each test, or the error after a timeout.
    pub(super) verdicts: Result<Vec<Verdict>, String>,
}

/// Runs a text with the published documents that it needs, or returns why it cannot run.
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
