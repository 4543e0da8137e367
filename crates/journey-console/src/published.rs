//! The published documents, compiled, for the pages that render messages.

use journey_client::Client;
use journey_dry_run::Compiled;
use journey_model::PublishedDocument;
use parking_lot::Mutex;
use tokio::task::spawn_blocking;

use crate::fault::Fault;
use crate::write::library::Library;

/// Compiles again only when the list of documents differs from the previous caller's.
#[derive(Debug, Default)]
pub(crate) struct Published {
    library: Library,
    latest: Mutex<Compiled>,
}

impl Published {
    /// The newest version of every document that the caller may read.
    pub(crate) async fn compiled(&self, client: &Client) -> Result<Compiled, Fault> {
        let documents = self.library.all(client).await?;
        let latest = self.latest.lock().clone();
        let version = |it: &PublishedDocument| (it.kind, it.id.clone(), it.version);
        let known = latest.documents.iter().map(version);
        if known.eq(documents.iter().map(version)) {
            return Ok(latest);
        }
        let compiled = spawn_blocking(move || Compiled::of(documents)).await;
        let compiled = compiled.map_err(|error| Fault::unusable(error.to_string()))?;
        let compiled = compiled.map_err(|error| Fault::unusable(error.to_string()))?;
        self.latest.lock().clone_from(&compiled);
        Ok(compiled)
    }
}
