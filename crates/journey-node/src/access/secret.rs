//! Secrets as the node keeps them: by their digests, so that nobody reads one out of its memory or
//! its files.

use data_encoding::HEXLOWER;
use ring::hmac;
use sha2::{Digest as _, Sha256};

/// What a node keeps of a secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SecretDigest([u8; 32]);

impl SecretDigest {
    pub(super) fn of(secret: &str) -> Self {
        Self(Sha256::digest(secret.as_bytes()).into())
    }

    pub(super) fn from_hex(text: &str) -> Option<Self> {
        let digest = HEXLOWER.decode(text.as_bytes()).ok()?;
        digest.try_into().ok().map(Self)
    }

    pub(super) fn to_hex(&self) -> String {
        HEXLOWER.encode(&self.0)
    }

    /// Takes the same time wherever they differ.
    pub(super) fn is_of(&self, secret: &str) -> bool {
        let other = Self::of(secret);
        let pairs = self.0.iter().zip(&other.0);
        pairs.fold(0, |differs, (own, other)| differs | (own ^ other)) == 0
    }
}

/// The admin tokens from a file on the node.
#[derive(Debug, Clone, Default)]
pub struct AdminTokens(Vec<SecretDigest>);

impl AdminTokens {
    /// Those of a file, a line each.
    #[must_use]
    pub fn new<'t>(tokens: impl IntoIterator<Item = &'t str>) -> Self {
        Self(tokens.into_iter().map(SecretDigest::of).collect())
    }

    /// Signing keys that all nodes share. The first one signs.
    pub(super) fn keys(&self) -> impl Iterator<Item = hmac::Key> {
        let key_of = |digest: &SecretDigest| hmac::Key::new(hmac::HMAC_SHA256, &digest.0);
        self.0.iter().map(key_of)
    }

    pub(super) fn knows(&self, shown: &str) -> bool {
        self.0.iter().any(|token| token.is_of(shown))
    }
}
