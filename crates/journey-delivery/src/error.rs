//! Why an endpoint cannot be set up.

/// An invalid endpoint option. Messages omit secrets and URLs, because a URL path is often secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EndpointError {
    /// The URL.
    #[error("the URL {reason}")]
    Url {
        /// The problem and its fix.
        reason: String,
    },
    /// A secret.
    #[error("the secret {reason}")]
    Secret {
        /// The problem.
        reason: String,
    },
    /// A header.
    #[error("the header `{name}` {reason}")]
    Header {
        /// Its name.
        name: String,
        /// The problem.
        reason: String,
    },
    /// The certificates in `ca-file`, or the underlying TLS configuration.
    #[error("TLS cannot be set up: {reason}")]
    Tls {
        /// The cause.
        reason: String,
    },
    /// Any other key of a connector or of an SNS topic.
    #[error("{reason}")]
    Setting {
        /// Its name in the configuration.
        key: &'static str,
        /// The problem and its fix.
        reason: String,
    },
}

impl EndpointError {
    pub(crate) fn setting(key: &'static str, reason: impl Into<String>) -> Self {
        let reason = reason.into();
        Self::Setting { key, reason }
    }

    /// The error after the configuration key that causes it.
    #[must_use]
    pub fn with_key(&self) -> String {
        let key = match self {
            Self::Url { .. } => "url",
            Self::Secret { .. } => "secret-file",
            Self::Header { .. } => "headers",
            Self::Tls { .. } => "ca-file",
            Self::Setting { key, .. } => key,
        };
        format!("{key}: {self}")
    }
}

/// Returns the value, or adds the error to `problems`.
pub(crate) fn noted<T>(
    checked: Result<T, EndpointError>,
    problems: &mut Vec<EndpointError>,
) -> Option<T> {
    checked.map_err(|problem| problems.push(problem)).ok()
}
