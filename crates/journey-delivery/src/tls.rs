//! TLS for connectors: ring, the Mozilla root certificates and custom CAs.

use std::sync::Arc;

use journey_transport::trusting;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::error::EndpointError;

/// The client's side of TLS, which offers the protocols; `extra_roots` is PEM.
pub(crate) fn client_config(
    extra_roots: Option<&[u8]>,
    protocols: &[&[u8]],
) -> Result<Arc<ClientConfig>, EndpointError> {
    let refused = |reason: String| EndpointError::Tls { reason };
    let mut roots = RootCertStore {
        roots: webpki_roots::TLS_SERVER_ROOTS.to_vec(),
    };
    let mut pinned = Vec::new();
    if let Some(pem) = extra_roots {
        for certificate in CertificateDer::pem_slice_iter(pem) {
            let certificate = certificate
                .map_err(|error| refused(format!("a certificate cannot be read: {error}")))?;
            pinned.push(certificate.clone());
            roots
                .add(certificate)
                .map_err(|error| refused(format!("a certificate cannot be trusted: {error}")))?;
        }
        if pinned.is_empty() {
            return Err(refused(
                "the certificate file contains no PEM certificate".to_owned(),
            ));
        }
    }
    let mut config = trusting(roots, pinned)
        .map_err(|error| refused(error.to_string()))?
        .with_no_client_auth();
    config.alpn_protocols = protocols.iter().map(|name| name.to_vec()).collect();
    Ok(Arc::new(config))
}
