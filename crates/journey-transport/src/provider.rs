//! The rustls cryptography provider.

use std::sync::Arc;

use tokio_rustls::rustls::crypto::{CryptoProvider, ring};

/// The cryptography provider for all TLS connections of the product.
#[must_use]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    #[expect(
        deprecated,
        reason = "ring knows no post-quantum key exchange; the provider that does adds more than a minute to every first build"
    )]
    Arc::new(ring::default_provider())
}
