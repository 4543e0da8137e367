//! The cluster secret for signing exports, encrypting privacy links and masking address ids. It is
//! generated on first use and stored in the metadata.

use data_encoding::HEXLOWER;
use journey_consensus::{MetadataState, SettingKind};
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::settings::check_room;
use journey_storage::EncryptionKey;
use ring::signature::Ed25519KeyPair;
use sha2::Digest as _;
use sha2::Sha256;

const NAME: &str = "customers";

pub(super) struct Secret(String);

impl Secret {
    /// Returns `None` if the secret has not been generated yet.
    pub(super) async fn find(node: &Node) -> Result<Option<Self>, ServerError> {
        let read = |metadata: &MetadataState| {
            metadata
                .setting(SettingKind::Secret, NAME)
                .map(|it| Self(it.value.clone()))
        };
        match read(&node.metadata().current()) {
            None => Ok(read(&*node.metadata().latest().await?)),
            found => Ok(found),
        }
    }

    pub(super) async fn of(node: &Node) -> Result<Self, ServerError> {
        if let Some(found) = Self::find(node).await? {
            return Ok(found);
        }
        check_room(&node.metadata().current(), SettingKind::Secret, NAME)?;
        let drawn = HEXLOWER.encode(&rand::random::<[u8; 32]>());
        match node
            .metadata()
            .set_setting(SettingKind::Secret, NAME, 0, Some(drawn.clone()))
            .await
        {
            Ok(_) => Ok(Self(drawn)),
            // A concurrent call may have created the secret.
            Err(error) => Self::find(node).await?.ok_or_else(|| error.into()),
        }
    }

    pub(super) fn of_links(&self) -> EncryptionKey {
        EncryptionKey::new(self.derive("links"))
    }

    pub(super) fn of_exports(&self) -> Result<Ed25519KeyPair, ServerError> {
        Ed25519KeyPair::from_seed_unchecked(&self.derive("exports")).map_err(internal)
    }

    pub(super) fn of_addresses(&self) -> [u8; 32] {
        self.derive("addresses")
    }

    fn derive(&self, purpose: &str) -> [u8; 32] {
        Sha256::new_with_prefix(&self.0)
            .chain_update(purpose)
            .finalize()
            .into()
    }
}
