//! An authority of one's own, which makes the certificates of nodes.

use std::path::Path;
use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose,
};

use crate::{TlsError, pem};

/// A day.
const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// Clocks of machines differ: a certificate holds from a while before it was made.
const BACKDATED: Duration = Duration::from_secs(60 * 60);

/// Makes certificates of nodes.
#[derive(Debug)]
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
}

/// A certificate with its key, both in PEM.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IssuedCertificate {
    /// The certificate.
    pub certificate: String,
    /// Its key: whoever has it is whom the certificate names.
    pub key: String,
}

impl Authority {
    /// A new one that holds from now for so many days, with its certificate.
    ///
    /// # Errors
    /// When no key can be made.
    pub fn new(now: SystemTime, n_days: u32) -> Result<(Self, IssuedCertificate), TlsError> {
        let mut params = CertificateParams::default();
        params.distinguished_name = named("journeyd authority");
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        hold_for(&mut params, now, n_days);
        let key = KeyPair::generate().map_err(not_made)?;
        let certificate = params.self_signed(&key).map_err(not_made)?;
        let issued = IssuedCertificate {
            certificate: certificate.pem(),
            key: key.serialize_pem(),
        };
        let issuer = Issuer::new(params, key);
        Ok((Self { issuer }, issued))
    }

    /// The one whose certificate and key lie in these files.
    ///
    /// # Errors
    /// [`TlsError`] with the file that is to be looked at.
    pub fn open(certificate: &Path, key: &Path) -> Result<Self, TlsError> {
        let text = |path: &Path| {
            String::from_utf8(pem::read(path)?)
                .map_err(|_| pem::fault(path, "is not in PEM format"))
        };
        let key_pair = KeyPair::from_pem(&text(key)?)
            .map_err(|error| pem::fault(key, &format!("contains no usable key: {error}")))?;
        let issuer = Issuer::from_ca_cert_pem(&text(certificate)?, key_pair).map_err(|error| {
            pem::fault(certificate, &format!("is not a CA certificate: {error}"))
        })?;
        Ok(Self { issuer })
    }

    /// A certificate for a node that is reached by these names and addresses.
    ///
    /// # Errors
    /// When one of them is no name.
    pub fn issue(
        &self,
        names: &[String],
        now: SystemTime,
        n_days: u32,
    ) -> Result<IssuedCertificate, TlsError> {
        let mut params = CertificateParams::new(names).map_err(|_| TlsError::Unusable {
            reason: format!("`{}` is not a valid node name or address", names.join(",")),
        })?;
        params.distinguished_name = named(names.first().map_or("node", String::as_str));
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        ];
        params.use_authority_key_identifier_extension = true;
        hold_for(&mut params, now, n_days);
        let key = KeyPair::generate().map_err(not_made)?;
        let certificate = params.signed_by(&key, &self.issuer).map_err(not_made)?;
        Ok(IssuedCertificate {
            certificate: certificate.pem(),
            key: key.serialize_pem(),
        })
    }
}

fn named(name: &str) -> DistinguishedName {
    let mut named = DistinguishedName::new();
    named.push(DnType::CommonName, name);
    named
}

fn hold_for(params: &mut CertificateParams, now: SystemTime, n_days: u32) {
    params.not_before = (now - BACKDATED).into();
    params.not_after = (now + DAY * n_days).into();
}

fn not_made(error: rcgen::Error) -> TlsError {
    TlsError::Unusable {
        reason: format!("the certificate cannot be created: {error}"),
    }
}
