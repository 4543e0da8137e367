//! Secrets as the node keeps them: by their digests, so that nobody reads one out of its memory or
//! its files.

use data_encoding::HEXLOWER;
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

/// The admin tokens that stand in a file of the node.
#[derive(Debug, Default)]
pub struct AdminTokens(Vec<SecretDigest>);

impl AdminTokens {
    /// Those of a file, a line each.
    #[must_use]
    pub fn new<'t>(tokens: impl IntoIterator<Item = &'t str>) -> Self {
        Self(tokens.into_iter().map(SecretDigest::of).collect())
    }

    pub(super) fn knows(&self, shown: &str) -> bool {
        self.0.iter().any(|token| token.is_of(shown))
    }
}
