//! A file on its way into a bucket: in one piece where it is short, else in parts.

use bytes::Bytes;
use rusty_s3::actions::CreateMultipartUpload;

use super::S3Store;
use crate::BackupError;

/// A file that is being written. Dropped before its end it leaves parts that nobody sees; a rule of
/// the bucket for unfinished uploads removes them.
#[derive(Debug)]
pub(crate) struct S3Upload {
    store: S3Store,
    key: String,
    /// Not sent yet: whether it is the last is not known.
    pending: Bytes,
    parts: Option<Parts>,
}

#[derive(Debug)]
struct Parts {
    upload: String,
    tags: Vec<String>,
}

impl S3Upload {
    pub(super) const fn new(store: S3Store, key: String) -> Self {
        Self {
            store,
            key,
            pending: Bytes::new(),
            parts: None,
        }
    }

    /// Takes the next bytes: 5 MiB at least, but for the last.
    pub(crate) async fn write(&mut self, bytes: Bytes) -> Result<(), BackupError> {
        let before = std::mem::replace(&mut self.pending, bytes);
        if before.is_empty() {
            return Ok(());
        }
        self.send_part(before).await
    }

    pub(crate) async fn finish(mut self) -> Result<(), BackupError> {
        let last = std::mem::take(&mut self.pending);
        if self.parts.is_none() {
            let inner = &self.store.0;
            let action = inner.bucket.put_object(Some(&inner.credentials), &self.key);
            self.store.send(&action, last).await?.ok().await?;
            return Ok(());
        }
        self.send_part(last).await?;
        let Some(Parts { upload, tags }) = self.parts.take() else {
            return Ok(());
        };
        let inner = &self.store.0;
        let complete = || {
            let tags = tags.iter().map(String::as_str);
            let credentials = Some(&inner.credentials);
            let bucket = &inner.bucket;
            bucket.complete_multipart_upload(credentials, &self.key, &upload, tags)
        };
        let body = Bytes::from(complete().body());
        let answer = self.store.send(&complete(), body).await?.ok().await?;
        // This one call may fail behind a status that says otherwise.
        let text = answer.text().await?;
        if text.contains("<Error>") {
            return Err(self.store.unreadable(&text));
        }
        Ok(())
    }

    async fn send_part(&mut self, bytes: Bytes) -> Result<(), BackupError> {
        let inner = &self.store.0;
        if self.parts.is_none() {
            let credentials = Some(&inner.credentials);
            let action = inner.bucket.create_multipart_upload(credentials, &self.key);
            let answer = self.store.send(&action, Bytes::new()).await?.ok().await?;
            let text = answer.text().await?;
            let created = CreateMultipartUpload::parse_response(&text);
            let created = created.map_err(|error| self.store.unreadable(&error))?;
            self.parts = Some(Parts {
                upload: created.upload_id().to_owned(),
                tags: Vec::new(),
            });
        }
        let Some(parts) = &mut self.parts else {
            return Ok(());
        };
        let number = u16::try_from(parts.tags.len() + 1);
        let number = number.map_err(|_| self.store.unreadable(&"a file has too many parts"))?;
        let credentials = Some(&inner.credentials);
        let bucket = &inner.bucket;
        let action = bucket.upload_part(credentials, &self.key, number, &parts.upload);
        let answer = self.store.send(&action, bytes).await?.ok().await?;
        let tag = answer
            .tag()
            .ok_or_else(|| self.store.unreadable(&"a part has no ETag"))?;
        parts.tags.push(tag);
        Ok(())
    }
}
