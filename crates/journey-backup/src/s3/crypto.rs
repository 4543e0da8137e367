//! SHA-256 and HMAC for request signatures.
//!
//! The `ring` feature of `object_store` would enable another feature of `ring` for the workspace.

use object_store::Result;
use object_store::client::{
    CryptoProvider, DigestAlgorithm, DigestContext, HmacContext, Signer, SigningAlgorithm,
};
use ring::{digest, hmac};

#[derive(Debug)]
pub(super) struct Ring;

/// A running hash, and its result after `finish`.
struct Hash<C, R>(C, Option<R>);

impl CryptoProvider for Ring {
    fn digest(&self, algorithm: DigestAlgorithm) -> Result<Box<dyn DigestContext>> {
        assert_eq!(algorithm, DigestAlgorithm::Sha256, "S3 uses no other hash");
        let context = digest::Context::new(&digest::SHA256);
        Ok(Box::new(Hash(context, None::<digest::Digest>)))
    }

    fn hmac(&self, algorithm: DigestAlgorithm, secret: &[u8]) -> Result<Box<dyn HmacContext>> {
        assert_eq!(algorithm, DigestAlgorithm::Sha256, "S3 uses no other hash");
        let context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, secret));
        Ok(Box::new(Hash(context, None::<hmac::Tag>)))
    }

    fn sign(&self, _: SigningAlgorithm, _: &[u8]) -> Result<Box<dyn Signer>> {
        let source = "S3 uses no RSA signatures".into();
        Err(object_store::Error::NotSupported { source })
    }
}

impl DigestContext for Hash<digest::Context, digest::Digest> {
    fn update(&mut self, data: &[u8]) {
        self.0.update(data);
    }

    fn finish(&mut self) -> Result<&[u8]> {
        Ok((*self.1.insert(self.0.clone().finish())).as_ref())
    }
}

impl HmacContext for Hash<hmac::Context, hmac::Tag> {
    fn update(&mut self, data: &[u8]) {
        self.0.update(data);
    }

    fn finish(&mut self) -> Result<&[u8]> {
        Ok((*self.1.insert(self.0.clone().sign())).as_ref())
    }
}
