//! TLS for connectors: ring, the Mozilla root certificates and custom CAs.

use journey_transport::trusting;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::error::EndpointError;

/// Trusts the public CAs and the PEM certificates in `extra_roots`.
pub(crate) fn client_config(extra_roots: Option<&[u8]>) -> Result<ClientConfig, EndpointError> {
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
    let config = trusting(roots, pinned).map_err(|error| refused(error.to_string()))?;
    Ok(config.with_no_client_auth())
}
