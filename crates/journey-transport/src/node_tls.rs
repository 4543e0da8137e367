//! A node's certificate and its cluster's CA, with hot reload.

use std::path::PathBuf;
use std::sync::Arc;

use arc_swap::ArcSwap;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};

use crate::acceptor::{Acceptor, Port};
use crate::dialer::Dialer;
use crate::pem::{self, CertificateInfo};
use crate::{TlsError, crypto_provider};

const H2: &[u8] = b"h2";
const HTTP1: &[u8] = b"http/1.1";

/// Paths of a node's certificate, its key and the cluster's CA, all in PEM format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TlsFiles {
    /// The node's certificate, followed by any intermediate certificates.
    pub certificate: PathBuf,
    /// The node's private key.
    pub key: PathBuf,
    /// The CAs that issue node certificates.
    pub authorities: PathBuf,
}

/// Whether plaintext connections are accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TlsMode {
    /// Accepts plaintext, and falls back to it for nodes without TLS. Used while a cluster migrates
    /// to TLS.
    Allow,
    /// Rejects plaintext.
    Require,
}

/// The TLS configuration of a node. It can be reloaded at runtime, which affects only new
/// connections.
#[derive(Debug)]
pub struct NodeTls {
    files: TlsFiles,
    mode: TlsMode,
    /// A name that every node certificate must have. Needed if the CA also issues other
    /// certificates.
    node_name: Option<ServerName<'static>>,
    current: ArcSwap<Current>,
}

#[derive(Debug)]
struct Current {
    read: Contents,
    info: CertificateInfo,
    peers: Arc<ServerConfig>,
    api: Arc<ServerConfig>,
    http: Arc<ServerConfig>,
    client: Arc<ClientConfig>,
}

/// The raw contents of the files.
#[derive(Debug, PartialEq, Eq)]
struct Contents {
    certificate: Vec<u8>,
    key: Vec<u8>,
    authorities: Vec<u8>,
}

impl NodeTls {
    /// Reads the files. `node_name` is a name that every node certificate must have. Without it,
    /// any certificate from the CAs identifies a node.
    ///
    /// # Errors
    /// [`TlsError`] naming the file that cannot be used.
    pub fn load(
        files: TlsFiles,
        mode: TlsMode,
        node_name: Option<&str>,
    ) -> Result<Arc<Self>, TlsError> {
        let node_name = node_name
            .map(|name| {
                ServerName::try_from(name.to_owned()).map_err(|_| TlsError::Unusable {
                    reason: format!("`{name}` is not a valid certificate name"),
                })
            })
            .transpose()?;
        let current = Current::new(&files, Contents::read(&files)?)?;
        Ok(Arc::new(Self {
            files,
            mode,
            node_name,
            current: ArcSwap::from_pointee(current),
        }))
    }

    /// Reads the files again and returns whether they changed. On error, the previous configuration
    /// stays active.
    ///
    /// # Errors
    /// As [`Self::load`].
    pub fn reload(&self) -> Result<bool, TlsError> {
        let read = Contents::read(&self.files)?;
        if read == self.current.load().read {
            return Ok(false);
        }
        let current = Current::new(&self.files, read)?;
        self.current.store(Arc::new(current));
        Ok(true)
    }

    /// The expiry time of the node's certificate, in Unix seconds.
    #[must_use]
    pub fn expires_at_s(&self) -> i64 {
        self.current.load().info.expires_at_s
    }

    /// An acceptor for one of the node's ports.
    #[must_use]
    pub fn acceptor(self: &Arc<Self>, port: Port) -> Acceptor {
        Acceptor::new(Arc::clone(self), port)
    }

    /// A dialer for connections to other nodes.
    #[must_use]
    pub fn dialer(self: &Arc<Self>) -> Dialer {
        Dialer::between_nodes(Arc::clone(self))
    }

    /// A dialer for connections to this node itself, at any address.
    #[must_use]
    pub fn dialer_to_itself(self: &Arc<Self>) -> Dialer {
        Dialer::to_itself(Arc::clone(self))
    }

    pub(crate) const fn mode(&self) -> TlsMode {
        self.mode
    }

    pub(crate) const fn node_name(&self) -> Option<&ServerName<'static>> {
        self.node_name.as_ref()
    }

    pub(crate) fn own_name(&self) -> Option<ServerName<'static>> {
        self.current.load().info.name.clone()
    }

    pub(crate) fn client_config(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.current.load().client)
    }

    pub(crate) fn server_config(&self, port: Port) -> Arc<ServerConfig> {
        let current = self.current.load();
        Arc::clone(match port {
            Port::Peers => &current.peers,
            Port::Api => &current.api,
            Port::Http => &current.http,
        })
    }

    /// Whether a verified client certificate belongs to a node.
    pub(crate) fn is_node(&self, certificate: &CertificateDer<'_>) -> bool {
        let Some(name) = &self.node_name else {
            return true;
        };
        let parsed = ParsedCertificate::try_from(certificate);
        parsed.is_ok_and(|parsed| {
            tokio_rustls::rustls::client::verify_server_name(&parsed, name).is_ok()
        })
    }
}

impl Contents {
    fn read(files: &TlsFiles) -> Result<Self, TlsError> {
        Ok(Self {
            certificate: pem::read(&files.certificate)?,
            key: pem::read(&files.key)?,
            authorities: pem::read(&files.authorities)?,
        })
    }
}

impl Current {
    fn new(files: &TlsFiles, read: Contents) -> Result<Self, TlsError> {
        let chain = pem::certificates(&files.certificate, &read.certificate)?;
        let info = pem::certificate_info(&files.certificate, &chain[0])?;
        let key = || pem::private_key(&files.key, &read.key);
        let roots = Arc::new(pem::authorities(&files.authorities, &read.authorities)?);
        let unusable = |error: tokio_rustls::rustls::Error| {
            pem::file_error(
                &files.certificate,
                &format!("does not match the key in {}: {error}", files.key.display()),
            )
        };
        let server = |requires_client_cert: bool, protocol: &[u8]| {
            let builder = ServerConfig::builder_with_provider(crypto_provider())
                .with_safe_default_protocol_versions()
                .map_err(&unusable)?;
            let builder = if requires_client_cert {
                builder.with_client_cert_verifier(node_verifier(&roots)?)
            } else {
                builder.with_no_client_auth()
            };
            let mut config = builder
                .with_single_cert(chain.clone(), key()?)
                .map_err(&unusable)?;
            config.alpn_protocols = vec![protocol.to_vec()];
            Ok(Arc::new(config))
        };
        let mut client = ClientConfig::builder_with_provider(crypto_provider())
            .with_safe_default_protocol_versions()
            .map_err(&unusable)?
            .with_root_certificates(Arc::clone(&roots))
            .with_client_auth_cert(chain.clone(), key()?)
            .map_err(&unusable)?;
        client.alpn_protocols = vec![H2.to_vec()];
        Ok(Self {
            info,
            peers: server(true, H2)?,
            api: server(false, H2)?,
            http: server(false, HTTP1)?,
            client: Arc::new(client),
            read,
        })
    }
}

fn node_verifier(
    roots: &Arc<RootCertStore>,
) -> Result<Arc<dyn tokio_rustls::rustls::server::danger::ClientCertVerifier>, TlsError> {
    let verifier =
        WebPkiClientVerifier::builder_with_provider(Arc::clone(roots), crypto_provider());
    verifier.build().map_err(|error| TlsError::Unusable {
        reason: format!("node certificates cannot be verified: {error}"),
    })
}

#[cfg(test)]
mod tests;
