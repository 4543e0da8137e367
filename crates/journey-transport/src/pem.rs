//! Reads certificates and keys out of files, and says what a certificate says of itself.

use std::io::Read as _;
use std::path::Path;

use tokio_rustls::rustls::RootCertStore;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

use crate::TlsError;
use crate::limits::FILE_SIZE_BYTES_MAX;

/// The whole of a small file.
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
        return Err(fault(
            path,
            "is not a certificate file: it is larger than 1 MiB",
        ));
    }
    Ok(bytes)
}

/// The certificates in a file, at least one.
pub(crate) fn certificates(
    path: &Path,
    pem: &[u8],
) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let found = found.map_err(|error| {
        fault(
            path,
            &format!("a certificate in it cannot be read: {error}"),
        )
    })?;
    if found.is_empty() {
        return Err(fault(
            path,
            "contains no PEM certificate (`-----BEGIN CERTIFICATE-----`)",
        ));
    }
    Ok(found)
}

/// The private key in a file.
pub(crate) fn private_key(path: &Path, pem: &[u8]) -> Result<PrivateKeyDer<'static>, TlsError> {
    PrivateKeyDer::from_pem_slice(pem).map_err(|_| {
        fault(
            path,
            "contains no unencrypted PEM private key (`-----BEGIN PRIVATE KEY-----`)",
        )
    })
}

/// The authorities in a file.
pub(crate) fn authorities(path: &Path, pem: &[u8]) -> Result<RootCertStore, TlsError> {
    let mut roots = RootCertStore::empty();
    for certificate in certificates(path, pem)? {
        roots
            .add(certificate)
            .map_err(|error| fault(path, &format!("a certificate cannot be trusted: {error}")))?;
    }
    Ok(roots)
}

/// What a certificate says of itself.
#[derive(Debug, Clone)]
pub(crate) struct CertificateFacts {
    /// Until when it holds, in seconds since 1970.
    pub(crate) expires_at_s: i64,
    /// A name or address that it is made out to.
    pub(crate) name: Option<ServerName<'static>>,
}

/// Reads what a certificate says of itself.
pub(crate) fn facts_of(
    path: &Path,
    certificate: &CertificateDer<'_>,
) -> Result<CertificateFacts, TlsError> {
    let (_, parsed) = X509Certificate::from_der(certificate)
        .map_err(|error| fault(path, &format!("its certificate cannot be read: {error}")))?;
    let names = parsed.subject_alternative_name().ok().flatten();
    let mut names = names.iter().flat_map(|names| &names.value.general_names);
    let name = names.find_map(|name| {
        if let GeneralName::IPAddress(bytes) = name {
            return address_of(bytes);
        }
        let GeneralName::DNSName(name) = name else {
            return None;
        };
        // Any name that a wildcard stands for will do.
        ServerName::try_from(name.replacen('*', "node", 1)).ok()
    });
    Ok(CertificateFacts {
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

pub(crate) fn fault(path: &Path, reason: &str) -> TlsError {
    TlsError::File {
        path: path.to_owned(),
        reason: reason.to_owned(),
    }
}
