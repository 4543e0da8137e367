//! Stores the attachments of a transactional message as one file, and loads it for the dispatch.

use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use journey_customer::kernel::CustomerState;
use journey_customer::kernel::limits::ATTACHMENT_CHUNKS_MAX;
use journey_customer::messaging::{Envelope, FileChunk, NamedRecipient, OutboxRow};
use journey_delivery::{Attachment, EmailExtras};
use journey_types::{AddressId, Fingerprint, StoredFormat, TimeSpan};
use tokio::time::timeout;
use tonic::Status;

use super::ComposeError;
use crate::error::ServerError;
use crate::files::quota::{self, FileUsage};
use crate::files::{self, File, Owner};
use crate::node::Node;

/// How long a dispatch waits for its attachments: an election, and well within a claim.
pub const ATTACHMENTS_LOAD_MAX: Duration = Duration::from_secs(10);
/// How long a chunk outlasts the TTL of its message, which starts after the upload.
const CHUNK_GRACE: TimeSpan = TimeSpan::from_hours(1);

impl Node {
    /// Stores the bytes of a request's attachments in the customer's first free records, and
    /// returns these. A repeated upload finds its own chunks again.
    ///
    /// # Errors
    /// When a partition is unavailable, the workspace's quota is full, or all records of the
    /// customer are in use.
    pub async fn store_attachments(
        &self,
        customer: &CustomerState,
        upload: Fingerprint,
        contents: &[&[u8]],
        ttl: TimeSpan,
    ) -> Result<Vec<AddressId>, Status> {
        let added = FileUsage {
            n_images: 0,
            size_bytes: contents.iter().map(|content| content.len() as u64).sum(),
        };
        quota::check(self, &customer.key.workspace, added).await?;
        let owner = Owner {
            workspace: customer.key.workspace.clone(),
            records: self.free_attachment_records(customer),
            expires_at: self.now().plus(ttl).plus(CHUNK_GRACE),
        };
        let file = files::write(self, &owner, upload, contents).await?;
        let file = file.ok_or_else(|| ServerError::Precondition {
            reason: format!(
                "the customer's unsent messages have reached the limit of \
                 {ATTACHMENT_CHUNKS_MAX} chunks of attachments; retry after they are sent"
            ),
        })?;
        Ok(file.chunks)
    }

    /// Nodes of stored format 5 know only address records, which can hold a chunk too.
    fn free_attachment_records(&self, customer: &CustomerState) -> Vec<AddressId> {
        let has_store = self.metadata().current().stored_format() >= StoredFormat::FILE_STORE;
        let is_free = |id: &AddressId| {
            !customer.addresses.book.watched.contains_key(id) && !customer.awaits_lookup(*id)
        };
        (0..ATTACHMENT_CHUNKS_MAX)
            .map(|number| FileChunk::record_id(self.cluster_key(), &customer.key, number))
            .map(|id| if has_store { id.for_file_chunk() } else { id })
            .filter(is_free)
            .collect()
    }

    /// The copies, headers and attachments of a dispatched message.
    ///
    /// # Errors
    /// When a chunk cannot be read in time.
    pub async fn email_extras(&self, row: &OutboxRow) -> Result<EmailExtras, ComposeError> {
        let Some(envelope) = row.envelope() else {
            return Ok(EmailExtras::default());
        };
        let content = timeout(ATTACHMENTS_LOAD_MAX, Box::pin(self.read_chunks(envelope))).await;
        let mut content = content
            .ok()
            .flatten()
            .ok_or(ComposeError::MissingAttachments)?;
        let mut attachments = Vec::new();
        for file in &envelope.attachments {
            let size_bytes = usize::try_from(file.size_bytes)
                .ok()
                .filter(|it| *it <= content.len());
            attachments.push(Attachment {
                filename: file.filename.clone(),
                content_type: file.content_type.clone(),
                content_id: file.content_id.clone(),
                content: content.split_to(size_bytes.ok_or(ComposeError::MissingAttachments)?),
            });
        }
        let addresses = |all: &[NamedRecipient]| all.iter().map(|it| it.address.clone()).collect();
        Ok(EmailExtras {
            cc: addresses(&envelope.cc),
            bcc: addresses(&envelope.bcc),
            headers: envelope.headers.clone(),
            attachments,
            ..EmailExtras::default()
        })
    }

    /// Reads the bytes of all attachments into one allocation of their exact size.
    async fn read_chunks(&self, envelope: &Envelope) -> Option<Bytes> {
        let Some(upload) = envelope.upload else {
            return Some(Bytes::new());
        };
        let file = File {
            upload,
            chunks: envelope.chunks.clone(),
        };
        let size_bytes: u64 = envelope
            .attachments
            .iter()
            .map(|info| info.size_bytes)
            .sum();
        let mut content = Vec::with_capacity(usize::try_from(size_bytes).ok()?);
        let mut chunks = pin!(files::read(self, &file));
        while let Some(chunk) = chunks.next().await {
            content.extend_from_slice(&chunk.ok()?);
        }
        Some(content.into())
    }
}
