//! `[public]`: the listener of the tracking API, which can face the internet.

use std::path::PathBuf;
use std::sync::Arc;

use journey_http::PublicUrl;
use journey_transport::{NodeTls, TlsError, TlsFiles, TlsMode};
use serde::Deserialize;

use super::Config;
use super::units::Listen;

/// `[public]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct PublicConfig {
    /// Listen address of the tracking API. Default none; port 0 picks a free port.
    pub listen: Listen,
    /// The listener's URL from outside. Links in messages need it; the tracking API can take it
    /// from each request.
    pub url: Option<String>,
    /// The listener's certificate chain in PEM. Default none: no TLS.
    pub cert_file: Option<PathBuf>,
    /// The certificate's private key in PEM.
    pub key_file: Option<PathBuf>,
    /// Whether verified server keys can erase customers. Default false.
    pub allow_erasure: bool,
}

impl Default for PublicConfig {
    fn default() -> Self {
        Self {
            listen: Listen::off(),
            url: None,
            cert_file: None,
            key_file: None,
            allow_erasure: false,
        }
    }
}

impl PublicConfig {
    /// The URL, if it is set and valid.
    pub(crate) fn parsed_url(&self) -> Option<PublicUrl> {
        self.url.as_ref()?.parse().ok()
    }

    /// Reads the certificate, if the listener is on and has one.
    pub(crate) fn load_tls(&self) -> Result<Option<Arc<NodeTls>>, TlsError> {
        let (Some(_), Some(certificate), Some(key)) =
            (self.listen.address(), &self.cert_file, &self.key_file)
        else {
            return Ok(None);
        };
        let files = TlsFiles {
            certificate: certificate.clone(),
            key: key.clone(),
            // This listener verifies no client certificates, so the authorities are never used.
            authorities: certificate.clone(),
        };
        NodeTls::load(files, TlsMode::Require, None).map(Some)
    }
}

impl Config {
    /// Whether the public listener is on, or the public URL can lead to the console's port: it names
    /// that port, or is left to the brand.
    pub(crate) fn serves_public_url(&self) -> bool {
        let url = self
            .public
            .url
            .as_deref()
            .map(|it| it.trim_end_matches('/'));
        let console = self.http_listen.address().map(|it| it.port());
        let names_console = |port: u16| url.is_none_or(|it| it.ends_with(&format!(":{port}")));
        self.public.listen.address().is_some() || console.is_some_and(names_console)
    }
}

/// The problems of `[public]` and of the inbound webhooks that it serves.
pub(super) fn problems(config: &Config) -> Vec<String> {
    let public = &config.public;
    let webhooks = super::webhook_endpoints(&config.inbound_webhooks);
    let mut problems = webhooks.err().unwrap_or_default();
    if let Some(Err(expected)) = public.url.as_deref().map(str::parse::<PublicUrl>) {
        problems.push(format!("public.url {expected}"));
    }
    if public.cert_file.is_some() != public.key_file.is_some() {
        problems.push("public.cert-file and public.key-file must be set together".to_owned());
    }
    let Some(address) = public.listen.address() else {
        return problems;
    };
    let others = [
        Some(config.listen),
        config.http_listen.address(),
        config.cluster.peer_listen.address(),
    ];
    if address.port() != 0 && others.contains(&Some(address)) {
        problems.push(format!(
            "public.listen = {address} is used by another listener of this node; choose another port"
        ));
    }
    let is_encrypted =
        public.cert_file.is_some() || public.parsed_url().is_some_and(|url| url.is_https);
    if !address.ip().is_loopback() && !is_encrypted && !config.insecure_listen {
        problems.push(format!(
            "public.listen = {address} is not a loopback address and needs TLS, or write keys and \
             events would travel in plaintext; set public.cert-file and public.key-file, or set \
             public.url to the https:// URL of a proxy that terminates TLS"
        ));
    }
    problems
}
