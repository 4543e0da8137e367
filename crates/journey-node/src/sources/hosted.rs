//! The sources that this node has in its configuration.

use std::sync::Arc;

use journey_sources::{SharedProgress, SourceOptions};

/// One of them.
#[derive(Debug)]
pub struct HostedSource {
    /// What it is.
    pub options: Arc<SourceOptions>,
    /// How it is doing here.
    pub progress: SharedProgress,
    /// A hash of the options, to detect nodes with different configurations.
    pub digest: String,
}

/// All of them.
#[derive(Debug, Default)]
pub struct HostedSources(Vec<HostedSource>);

impl HostedSources {
    /// None is read yet.
    #[must_use]
    pub fn new(sources: Vec<SourceOptions>) -> Self {
        let hosted = sources.into_iter().map(|options| HostedSource {
            digest: options.digest(),
            options: Arc::new(options),
            progress: SharedProgress::default(),
        });
        Self(hosted.collect())
    }

    /// In the order of the configuration.
    #[must_use]
    pub fn all(&self) -> &[HostedSource] {
        &self.0
    }

    /// Finds a source by name.
    pub fn get(&self, name: &str) -> Option<&HostedSource> {
        self.0.iter().find(|it| it.options.name.as_str() == name)
    }
}
