//! How lines become events: JSON by itself, delimited text by a map.

use std::sync::Arc;

use journey_model::{
    Catalog, CatalogError, LineDefaults, MapDocument, PublishedDocument, Source, check,
};
use journey_types::{CatalogRevision, SourceName, WorkspaceId};

/// How lines become events.
#[derive(Debug, Clone)]
pub struct LineFormat {
    /// How lines that are not JSON are read.
    pub(crate) map: Option<Arc<MapDocument>>,
    pub(crate) defaults: LineDefaults,
}

/// Why a file holds no map to read by.
#[derive(Debug, thiserror::Error)]
pub enum MapError {
    /// It has mistakes, drawn with their places.
    #[error("the map has errors:\n{0}")]
    Mistakes(String),
    /// It holds no `map` document, or several.
    #[error("{0} must contain exactly one `map` document")]
    NotOne(String),
    /// It was checked and cannot be used: a fault of this program.
    #[error(transparent)]
    Unusable(#[from] CatalogError),
}

impl LineFormat {
    /// JSON alone; events that name no workspace are of this one.
    #[must_use]
    pub fn json(workspace: WorkspaceId) -> Self {
        Self {
            map: None,
            defaults: LineDefaults::of(workspace),
        }
    }

    /// The same, and delimited text as the one `map` document of a file says. Answers also what
    /// there is to warn of in that file, as it is shown; empty: nothing.
    ///
    /// # Errors
    /// When the file has mistakes, or holds something else.
    pub fn mapped(workspace: WorkspaceId, map: &Source) -> Result<(Self, String), MapError> {
        let report = check(std::slice::from_ref(map), &Catalog::default());
        let rendered = report.render();
        if !report.is_publishable() {
            return Err(MapError::Mistakes(rendered));
        }
        let documents = report.documents.into_iter();
        let documents: Vec<PublishedDocument> =
            documents.map(|document| document.published(1)).collect();
        let catalog = Catalog::build(CatalogRevision::new(1), &documents)?;
        let mut maps = catalog.maps.values().cloned();
        let (Some(one), None) = (maps.next(), maps.next()) else {
            return Err(MapError::NotOne(map.name.clone()));
        };
        let format = Self {
            map: Some(one),
            defaults: LineDefaults::of(workspace),
        };
        Ok((format, rendered))
    }

    /// The same, with that source for events that name none.
    #[must_use]
    pub fn with_source(mut self, source: SourceName) -> Self {
        self.defaults.source = source;
        self
    }

    /// How delimited text is read.
    #[must_use]
    pub fn map(&self) -> Option<&MapDocument> {
        self.map.as_deref()
    }

    /// What events belong to that do not say it.
    #[must_use]
    pub const fn defaults(&self) -> &LineDefaults {
        &self.defaults
    }
}
