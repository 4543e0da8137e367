//! Decides which server certificates a client trusts.
//!
//! A server is trusted if a trusted CA issued its certificate, or if the certificate itself is in
//! the CA file. The second rule is for self-signed certificates. `openssl req -x509` marks them as
//! CAs, and webpki rejects a CA certificate as a server certificate.

use std::sync::Arc;

use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{WantsClientCert, WebPkiServerVerifier, verify_server_name};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{
    CertificateError, ClientConfig, ConfigBuilder, DigitallySignedStruct, Error, RootCertStore,
    SignatureScheme,
};
use x509_parser::prelude::{FromDer as _, X509Certificate};

use crate::{TlsError, crypto_provider};

/// Starts a client configuration that trusts the CAs in `roots`, and servers that present one of
/// the `pinned` certificates. Pass the certificates of the CA file as `pinned`.
///
/// # Errors
/// [`TlsError::Unusable`] if `roots` is empty.
pub fn trusting(
    roots: RootCertStore,
    pinned: Vec<CertificateDer<'static>>,
) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, TlsError> {
    let unusable = |error: &dyn std::error::Error| TlsError::Unusable {
        reason: error.to_string(),
    };
    let chains = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), crypto_provider());
    let chains = chains.build().map_err(|error| unusable(&error))?;
    let builder = ClientConfig::builder_with_provider(crypto_provider())
        .with_safe_default_protocol_versions()
        .map_err(|error| unusable(&error))?;
    let verifier = Arc::new(Verifier { chains, pinned });
    Ok(builder
        .dangerous()
        .with_custom_certificate_verifier(verifier))
}

#[derive(Debug)]
struct Verifier {
    chains: Arc<WebPkiServerVerifier>,
    pinned: Vec<CertificateDer<'static>>,
}

/// Checks the validity period and the name of a pinned certificate. As in libpq, the common name
/// counts only if the certificate has no subject alternative name.
fn verify_pinned(
    certificate: &CertificateDer<'_>,
    name: &ServerName<'_>,
    now: UnixTime,
) -> Result<(), Error> {
    let parsed = X509Certificate::from_der(certificate);
    let (_, parsed) = parsed.map_err(|_| CertificateError::BadEncoding)?;
    let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
    if now < parsed.validity().not_before.timestamp() {
        return Err(CertificateError::NotValidYet.into());
    }
    if now > parsed.validity().not_after.timestamp() {
        return Err(CertificateError::Expired.into());
    }
    if !matches!(parsed.subject_alternative_name(), Ok(None)) {
        return verify_server_name(&ParsedCertificate::try_from(certificate)?, name);
    }
    let name = name.to_str();
    let is_named = (parsed.subject().iter_common_name())
        .filter_map(|common| common.as_str().ok())
        .any(|common| common.eq_ignore_ascii_case(&name));
    if is_named {
        Ok(())
    } else {
        Err(CertificateError::NotValidForName.into())
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.pinned.iter().any(|it| it[..] == certificate[..]) {
            verify_pinned(certificate, name, now)?;
            return Ok(ServerCertVerified::assertion());
        }
        (self.chains).verify_server_cert(certificate, intermediates, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        (self.chains).verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        (self.chains).verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chains.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests;
