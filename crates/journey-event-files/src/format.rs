//! Input formats: JSON needs no configuration, and delimited text needs a map.

use std::sync::Arc;

use journey_model::{
    Catalog, CatalogError, LineDefaults, MapDocument, PublishedDocument, Source, check,
};
use journey_types::{CatalogRevision, SourceName, WorkspaceId};

/// Settings for converting lines to events.
#[derive(Debug, Clone)]
pub struct LineFormat {
    /// The map for lines that are not JSON.
    pub(crate) map: Option<Arc<MapDocument>>,
    pub(crate) defaults: LineDefaults,
}

/// A map file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum MapError {
    /// The file has validation errors, rendered with their locations.
    #[error("the map has errors:\n{0}")]
    Invalid(String),
    /// The file contains no `map` document, or more than one.
    #[error("{0} must contain exactly one `map` document")]
    NotExactlyOne(String),
    /// The map passed validation but cannot be compiled. This is a bug.
    #[error(transparent)]
    Unusable(#[from] CatalogError),
}

impl LineFormat {
    /// Reads JSON only. `workspace` is the default for events that name none.
    #[must_use]
    pub fn json(workspace: WorkspaceId) -> Self {
        Self {
            map: None,
            defaults: LineDefaults::of(workspace),
        }
    }

    /// Reads JSON, and delimited text as defined by the single `map` document in `map`. Also
    /// returns the rendered warnings about the map, which are empty if there are none.
    ///
    /// # Errors
    /// If the file is invalid or does not contain exactly one map.
    pub fn mapped(workspace: WorkspaceId, map: &Source) -> Result<(Self, String), MapError> {
        let report = check(std::slice::from_ref(map), &Catalog::default());
        let rendered = report.render();
        if !report.is_publishable() {
            return Err(MapError::Invalid(rendered));
        }
        let documents = report.documents.into_iter();
        let documents: Vec<PublishedDocument> =
            documents.map(|document| document.published(1)).collect();
        let catalog = Catalog::build(CatalogRevision::new(1), &documents)?;
        let mut maps = catalog.maps.values().cloned();
        let (Some(one), None) = (maps.next(), maps.next()) else {
            return Err(MapError::NotExactlyOne(map.name.clone()));
        };
        let format = Self {
            map: Some(one),
            defaults: LineDefaults::of(workspace),
        };
        Ok((format, rendered))
    }

    /// Sets the default source for events that name none.
    #[must_use]
    pub fn with_source(mut self, source: SourceName) -> Self {
        self.defaults.source = source;
        self
    }

    /// The map for delimited text.
    #[must_use]
    pub fn map(&self) -> Option<&MapDocument> {
        self.map.as_deref()
    }

    /// The defaults for fields that an event omits.
    #[must_use]
    pub const fn defaults(&self) -> &LineDefaults {
        &self.defaults
    }
}
