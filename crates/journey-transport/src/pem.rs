//! Reads certificates and keys from PEM files.

use std::io::Read as _;
use std::path::Path;

use tokio_rustls::rustls::RootCertStore;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

use crate::TlsError;
use crate::limits::FILE_SIZE_BYTES_MAX;

/// Reads a whole file of at most `FILE_SIZE_BYTES_MAX` bytes.
pub(crate) fn read(path: &Path) -> Result<Vec<u8>, TlsError> {
    let unreadable = |reason| TlsError::Unreadable {
        path: path.to_owned(),
        reason,
    };
    let file = std::fs::File::open(path).map_err(unreadable)?;
    let mut bytes = Vec::new();
    let mut bounded = file.take(FILE_SIZE_BYTES_MAX + 1);
    bounded.read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() as u64 > FILE_SIZE_BYTES_MAX {
        return Err(file_error(
            path,
            "is not a certificate file: it is larger than 1 MiB",
        ));
    }
    Ok(bytes)
}

/// Parses the certificates in a file. Fails if there are none.
pub(crate) fn certificates(
    path: &Path,
    pem: &[u8],
) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let found = found.map_err(|error| {
        file_error(
            path,
            &format!("a certificate in it cannot be read: {error}"),
        )
    })?;
    if found.is_empty() {
        return Err(file_error(
            path,
            "contains no PEM certificate (`-----BEGIN CERTIFICATE-----`)",
        ));
    }
    Ok(found)
}

pub(crate) fn private_key(path: &Path, pem: &[u8]) -> Result<PrivateKeyDer<'static>, TlsError> {
    PrivateKeyDer::from_pem_slice(pem).map_err(|_| {
        file_error(
            path,
            "contains no unencrypted PEM private key (`-----BEGIN PRIVATE KEY-----`)",
        )
    })
}

/// Parses the CA certificates in a file.
pub(crate) fn authorities(path: &Path, pem: &[u8]) -> Result<RootCertStore, TlsError> {
    let mut roots = RootCertStore::empty();
    for certificate in certificates(path, pem)? {
        roots.add(certificate).map_err(|error| {
            file_error(path, &format!("a certificate cannot be trusted: {error}"))
        })?;
    }
    Ok(roots)
}

/// Fields parsed from a certificate.
#[derive(Debug, Clone)]
pub(crate) struct CertificateInfo {
    /// The expiry time in Unix seconds.
    pub(crate) expires_at_s: i64,
    /// One of the certificate's subject alternative names.
    pub(crate) name: Option<ServerName<'static>>,
}

pub(crate) fn certificate_info(
    path: &Path,
    certificate: &CertificateDer<'_>,
) -> Result<CertificateInfo, TlsError> {
    let (_, parsed) = X509Certificate::from_der(certificate)
        .map_err(|error| file_error(path, &format!("its certificate cannot be read: {error}")))?;
    let names = parsed.subject_alternative_name().ok().flatten();
    let mut names = names.iter().flat_map(|names| &names.value.general_names);
    let name = names.find_map(|name| {
        if let GeneralName::IPAddress(bytes) = name {
            return address_of(bytes);
        }
        let GeneralName::DNSName(name) = name else {
            return None;
        };
        // Any name that matches the wildcard works.
        ServerName::try_from(name.replacen('*', "node", 1)).ok()
    });
    Ok(CertificateInfo {
        expires_at_s: parsed.validity().not_after.timestamp(),
        name,
    })
}

fn address_of(bytes: &[u8]) -> Option<ServerName<'static>> {
    let address: std::net::IpAddr = match *bytes {
        [a, b, c, d] => [a, b, c, d].into(),
        _ => <[u8; 16]>::try_from(bytes).ok()?.into(),
    };
    Some(ServerName::IpAddress(address.into()))
}

pub(crate) fn file_error(path: &Path, reason: &str) -> TlsError {
    TlsError::File {
        path: path.to_owned(),
        reason: reason.to_owned(),
    }
}
