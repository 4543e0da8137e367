//! Documents as they would run if they were published.

use std::sync::Arc;

use journey_model::{Catalog, CatalogError, CheckReport, PublishedDocument, Source, check};
use journey_types::{CatalogRevision, StoredFormat};

/// Documents that can run.
#[derive(Debug, Clone, Default)]
pub struct Compiled {
    /// What runs.
    pub catalog: Arc<Catalog>,
    /// What it was made of, each in version 1.
    pub documents: Vec<PublishedDocument>,
}

/// Why documents cannot run.
#[derive(Debug, thiserror::Error)]
pub enum CompileError {
    /// Their authors' mistakes, with everything else that was found.
    #[error("the journeys have errors:\n{}", .0.render())]
    Mistakes(Box<CheckReport>),
    /// They were checked and do not run: a fault of this program.
    #[error(transparent)]
    Unusable(#[from] CatalogError),
}

/// Compiles files as if they were published together, and nothing beside them.
///
/// # Errors
/// All their mistakes.
pub fn compile(files: &[Source]) -> Result<Compiled, CompileError> {
    Compiled::default().with(files)
}

impl Compiled {
    /// Documents that were checked before.
    ///
    /// # Errors
    /// When another release checked them, and this one cannot read them.
    pub fn of(documents: Vec<PublishedDocument>) -> Result<Self, CatalogError> {
        let catalog = Arc::new(Catalog {
            stored_format: StoredFormat::NEWEST,
            ..Catalog::build(CatalogRevision::new(1), &documents)?
        });
        Ok(Self { catalog, documents })
    }

    /// What would run if these files were published on top.
    ///
    /// # Errors
    /// All their mistakes.
    pub fn with(&self, files: &[Source]) -> Result<Self, CompileError> {
        let report = check(files, &self.catalog);
        if !report.is_publishable() {
            return Err(CompileError::Mistakes(Box::new(report)));
        }
        let mut documents = self.documents.clone();
        for new in report.documents {
            documents.retain(|old| (old.kind, &old.id) != (new.kind, &new.id));
            documents.push(new.published(1));
        }
        Ok(Self::of(documents)?)
    }
}
