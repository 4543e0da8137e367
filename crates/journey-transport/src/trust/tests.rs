//! Handshakes with servers whose self-signed certificate is marked as a CA.

use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyPair, date_time_ymd};
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::{PrivateKeyDer, ServerName};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::{client_tls, crypto_provider};

struct Identity {
    certificate: rcgen::Certificate,
    key: KeyPair,
}

/// A certificate with the common name `db`, as `openssl req -x509` creates it.
fn self_signed(alternative_names: &[&str], expiry_year: i32) -> Identity {
    let names: Vec<String> = alternative_names.iter().map(|&it| it.into()).collect();
    let mut params = CertificateParams::new(names).unwrap();
    params.distinguished_name.push(DnType::CommonName, "db");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.not_after = date_time_ymd(expiry_year, 1, 1);
    let key = KeyPair::generate().unwrap();
    let certificate = params.self_signed(&key).unwrap();
    Identity { certificate, key }
}

/// Returns the client's error, or `ok`.
async fn handshake(ca_file: &Identity, server: &Identity, host: &'static str) -> String {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, ca_file.certificate.pem()).unwrap();
    let client = client_tls(Some(file.path()), None).unwrap();
    let key = PrivateKeyDer::try_from(server.key.serialize_der()).unwrap();
    let key = crypto_provider().key_provider.load_private_key(key);
    let key = CertifiedKey::new(vec![server.certificate.der().clone()], key.unwrap());
    let server = ServerConfig::builder_with_provider(crypto_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(key)));
    let (near, far) = tokio::io::duplex(1 << 16);
    let name = ServerName::try_from(host).unwrap();
    let (connected, _) = tokio::join!(
        TlsConnector::from(Arc::new(client)).connect(name, near),
        TlsAcceptor::from(Arc::new(server)).accept(far),
    );
    connected.map_or_else(|error| error.to_string(), |_| "ok".to_owned())
}

#[tokio::test]
async fn a_certificate_in_the_ca_file_is_trusted_for_its_names_until_it_expires() {
    let cases: [(&[&str], i32, &str, &str); 6] = [
        (&["db.example"], 4_000, "db.example", "ok"),
        (&["127.0.0.1"], 4_000, "127.0.0.1", "ok"),
        (&[], 4_000, "DB", "ok"),
        (&[], 4_000, "other", "NotValidForName"),
        (&["db.example"], 4_000, "db", "not valid for name"),
        (&["db.example"], 2_000, "db.example", "Expired"),
    ];
    for (names, expiry_year, host, expected) in cases {
        let server = self_signed(names, expiry_year);
        let result = handshake(&server, &server, host).await;
        assert!(result.contains(expected), "{names:?} {host}: {result}");
    }
}

#[tokio::test]
async fn another_certificate_or_another_key_is_rejected() {
    let (trusted, other) = (self_signed(&["db"], 4_000), self_signed(&["db"], 4_000));
    let result = handshake(&trusted, &other, "db").await;
    assert!(result.contains("invalid peer certificate"), "{result}");
    let without_key = Identity {
        certificate: trusted.certificate.clone(),
        key: other.key,
    };
    let result = handshake(&trusted, &without_key, "db").await;
    assert!(result.contains("BadSignature"), "{result}");
}
