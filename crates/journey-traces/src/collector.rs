//! The address, TLS settings and request headers of a collector.

use std::path::Path;

use journey_transport::{Dialer, Proxy};
use opentelemetry_otlp::{SpanExporter, WithExportConfig as _, WithTonicConfig as _};
use tonic::Request;
use tonic::metadata::{AsciiMetadataKey, AsciiMetadataValue, MetadataMap};
use tonic::transport::{Endpoint, Uri};

use crate::ExporterError;
use crate::limits::EXPORT_TIMEOUT;

/// Headers that gRPC sets or that HTTP/2 forbids, in addition to those that start with `grpc-`.
const RESERVED_HEADERS: [&str; 10] = [
    "connection",
    "content-length",
    "content-type",
    "host",
    "keep-alive",
    "proxy-connection",
    "te",
    "transfer-encoding",
    "upgrade",
    "user-agent",
];

/// Validated connection settings. The `Debug` output hides header values.
#[derive(Debug)]
pub struct Collector {
    endpoint: Endpoint,
    /// Present for an `https://` address.
    tls: Option<Dialer>,
    headers: MetadataMap,
}

impl Collector {
    /// Validates the settings without connecting. An `https://` collector is verified against the
    /// CAs in `ca_file`, or against the public CAs if there is no file.
    ///
    /// # Errors
    /// If the address is invalid, or the CA file is unusable or set for an `http://` address.
    pub fn new(address: &str, ca_file: Option<&Path>) -> Result<Self, ExporterError> {
        // An error must not quote an address that may contain a password.
        let invalid = || {
            if address.contains('@') {
                return ExporterError::Credentials;
            }
            let address = address.to_owned();
            ExporterError::Address { address }
        };
        let uri: Uri = address.parse().map_err(|_| invalid())?;
        let authority = uri.authority().filter(|it| !it.host().is_empty());
        let authority = authority.ok_or_else(invalid)?;
        let tls = match uri.scheme_str() {
            Some("http") if ca_file.is_some() => return Err(ExporterError::CaFileWithoutTls),
            Some("http") => None,
            Some("https") if !address.contains('@') => Some(Dialer::of_client(ca_file)?),
            _ => return Err(invalid()),
        };
        // The dialer adds TLS, so tonic must not. Requests still name the configured scheme.
        let endpoint = Endpoint::from_shared(format!("http://{authority}"))
            .map_err(|_| invalid())?
            .origin(uri)
            .connect_timeout(EXPORT_TIMEOUT)
            .timeout(EXPORT_TIMEOUT);
        Ok(Self {
            endpoint,
            tls,
            headers: MetadataMap::new(),
        })
    }

    /// Connects to an `https://` collector through the proxy.
    #[must_use]
    pub fn with_proxy(mut self, proxy: Proxy) -> Self {
        self.tls = self.tls.map(|dialer| dialer.with_proxy(proxy));
        self
    }

    /// Adds a header to every request. The name is case-insensitive, and the value is a secret.
    ///
    /// # Errors
    /// [`ExporterError::Header`] if gRPC cannot carry the header, or if it is already set.
    pub fn add_header(&mut self, name: &str, value: &str) -> Result<(), ExporterError> {
        let invalid = |reason| ExporterError::Header {
            name: name.to_owned(),
            reason,
        };
        let key = name.parse::<AsciiMetadataKey>().map_err(|_| {
            invalid("has an invalid name; use letters, digits, `-` and `_`, and no `-bin` suffix")
        })?;
        if key.as_str().starts_with("grpc-") || RESERVED_HEADERS.contains(&key.as_str()) {
            return Err(invalid("is reserved by gRPC; remove it"));
        }
        if self.headers.contains_key(&key) {
            return Err(invalid("is set twice; remove one of them"));
        }
        let value = Some(value.trim()).filter(|value| !value.is_empty() && value.is_ascii());
        let mut value = value
            .and_then(|value| value.parse::<AsciiMetadataValue>().ok())
            .ok_or_else(|| invalid("must have one line of printable ASCII as its value"))?;
        value.set_sensitive(true);
        self.headers.insert(key, value);
        Ok(())
    }

    /// Creates an OTLP client that connects on first use and reconnects automatically. The
    /// connection runs on the current tokio runtime.
    pub(crate) fn into_client(self) -> Result<SpanExporter, ExporterError> {
        let channel = match self.tls {
            Some(dialer) => self.endpoint.connect_with_connector_lazy(dialer),
            None => self.endpoint.connect_lazy(),
        };
        // Replaces all metadata: the library adds `OTEL_EXPORTER_OTLP_HEADERS`, which may hold
        // credentials for another collector.
        let set_headers = move |mut request: Request<()>| {
            request.metadata_mut().clone_from(&self.headers);
            Ok(request)
        };
        SpanExporter::builder()
            .with_tonic()
            .with_channel(channel)
            .with_timeout(EXPORT_TIMEOUT)
            .with_interceptor(set_headers)
            .build()
            .map_err(ExporterError::Otlp)
    }
}

#[cfg(test)]
mod tests;
