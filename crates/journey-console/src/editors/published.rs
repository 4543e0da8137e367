//! The published documents, compiled, for the pages that render messages.

use std::sync::Arc;

use journey_client::Client;
use journey_dry_run::Compiled;
use journey_model::{Catalog, PublishedDocument, Source};
use journey_transport::MemoryPool;
use journey_types::ChannelKind;
use parking_lot::Mutex;
use tokio::task::spawn_blocking;

use crate::editors::yaml::library::Library;
use crate::shell::fault::Fault;
use crate::shell::limits::PREVIEW_MEMORY_BYTES;

/// Compiles again only when the list of documents differs from the previous caller's.
#[derive(Debug, Default)]
pub(crate) struct Published {
    library: Library,
    latest: Mutex<Compiled>,
    latest_draft: Mutex<Option<WithDraft>>,
}

/// The result of [`Published::with_draft`], with its inputs.
#[derive(Debug)]
struct WithDraft {
    published: Arc<Catalog>,
    text: String,
    compiled: Compiled,
}

/// The kind of a channel in a workspace. An empty `workspace` selects the shared policies.
pub(crate) fn kind_of(catalog: &Catalog, workspace: &str, channel: &str) -> ChannelKind {
    let own = catalog.by_workspace.get(workspace);
    own.map_or(catalog, |it| it).policies.kind_of(channel)
}

impl Published {
    /// The kind of a channel. Only its name counts for a caller who may not read the policies.
    pub(crate) async fn kind_of(
        &self,
        client: &Client,
        workspace: &str,
        channel: &str,
    ) -> ChannelKind {
        let compiled = self.compiled(client).await.unwrap_or_default();
        kind_of(&compiled.catalog, workspace, channel)
    }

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
        let compiled = compiled.map_err(|error| Fault::bad_request(error.to_string()))?;
        let compiled = compiled.map_err(|error| Fault::bad_request(error.to_string()))?;
        self.latest.lock().clone_from(&compiled);
        Ok(compiled)
    }

    /// The published documents with those of a draft on top, or without them if they have errors.
    /// The latest result is kept, because a live preview needs it after every few keystrokes.
    pub(crate) async fn with_draft(
        &self,
        client: &Client,
        pool: &MemoryPool,
        text: &str,
    ) -> Result<Compiled, Fault> {
        let alone = self.compiled(client).await?;
        let published = Arc::clone(&alone.catalog);
        if let Some(latest) = &*self.latest_draft.lock()
            && Arc::ptr_eq(&latest.published, &published)
            && latest.text == text
        {
            return Ok(latest.compiled.clone());
        }
        let files = [Source::new("draft", text)];
        let memory = pool.admit_call(PREVIEW_MEMORY_BYTES, false).await?;
        let compiling = spawn_blocking(move || {
            let _memory = memory;
            alone.with(&files).unwrap_or(alone)
        });
        let compiled = compiling.await;
        let compiled = compiled.map_err(|error| Fault::bad_request(error.to_string()))?;
        *self.latest_draft.lock() = Some(WithDraft {
            published,
            text: text.to_owned(),
            compiled: compiled.clone(),
        });
        Ok(compiled)
    }
}
