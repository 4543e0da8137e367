//! Errors in the setup of the trace export.

use journey_transport::TlsError;
use opentelemetry_otlp::ExporterBuildError;

/// The reason why the export cannot start. No message contains a header value.
#[derive(Debug, thiserror::Error)]
pub enum ExporterError {
    /// The address is not an `http://` or `https://` URL.
    #[error(
        "`{address}` is not a collector address; use one such as http://127.0.0.1:4317 or \
         https://collector.example.com:4317"
    )]
    Address {
        /// The rejected address.
        address: String,
    },
    /// The address contains a user name or password.
    #[error("the address must not contain credentials; send them in a header")]
    Credentials,
    /// A CA file is set for an address without TLS.
    #[error("a CA file requires an https:// endpoint")]
    CaFileWithoutTls,
    /// The CA file is unusable.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// A request header is invalid.
    #[error("header `{name}` {reason}")]
    Header {
        /// The name of the header.
        name: String,
        /// The rule that the header violates.
        reason: &'static str,
    },
    /// The OTLP library rejected its settings.
    #[error("cannot create the trace exporter: {0}")]
    Otlp(ExporterBuildError),
    /// The operating system did not provide a thread or an event queue.
    #[error("cannot start the thread that sends traces")]
    Thread(#[from] std::io::Error),
}
