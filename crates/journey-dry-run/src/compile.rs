//! Compiles documents into a catalog, as if they were published.

use std::sync::Arc;

use journey_model::{Catalog, CatalogError, CheckReport, PublishedDocument, Source, check};
use journey_types::{CatalogRevision, StoredFormat};

/// Compiled documents.
#[derive(Debug, Clone, Default)]
pub struct Compiled {
    /// The catalog to run.
    pub catalog: Arc<Catalog>,
    /// The documents of the catalog. Those compiled from files have version 1.
    pub documents: Vec<PublishedDocument>,
}

/// Documents cannot be compiled.
#[derive(Debug, thiserror::Error)]
pub enum CompileError {
    /// Validation failed. The report also includes the warnings.
    #[error("the journeys have errors:\n{}", .0.render())]
    Invalid(Box<CheckReport>),
    /// The documents passed validation but cannot be compiled. This is a bug.
    #[error(transparent)]
    Unusable(#[from] CatalogError),
}

/// Compiles files as if they were published together to an empty catalog.
///
/// # Errors
/// All validation errors.
pub fn compile(files: &[Source]) -> Result<Compiled, CompileError> {
    Compiled::default().with(files)
}

impl Compiled {
    /// Compiles documents that were already validated.
    ///
    /// # Errors
    /// If another release validated them and this release cannot read them.
    pub fn of(documents: Vec<PublishedDocument>) -> Result<Self, CatalogError> {
        let catalog = Arc::new(Catalog {
            stored_format: StoredFormat::NEWEST,
            ..Catalog::build(CatalogRevision::new(1), &documents)?
        });
        Ok(Self { catalog, documents })
    }

    /// Compiles files as if they were published on top of these documents.
    ///
    /// # Errors
    /// All validation errors.
    pub fn with(&self, files: &[Source]) -> Result<Self, CompileError> {
        let report = check(files, &self.catalog);
        if !report.is_publishable() {
            return Err(CompileError::Invalid(Box::new(report)));
        }
        let mut documents = self.documents.clone();
        for new in report.documents {
            documents.retain(|old| (old.kind, &old.id) != (new.kind, &new.id));
            documents.push(new.published(1));
        }
        Ok(Self::of(documents)?)
    }
}
