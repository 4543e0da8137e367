//! Backups in an S3-compatible bucket, through the `object_store` crate.
//!
//! ```text
//!   s3://bucket/prefix  ─►  <endpoint>/bucket/prefix/<backup>/<file>
//! ```

mod credentials_file;
mod crypto;
mod http;
mod listing;
mod options;
mod signer;
mod versions;

use std::error::Error;
use std::ops::Range;
use std::sync::Arc;

use object_store::aws::AmazonS3;
use object_store::buffered::BufWriter;
use object_store::path::Path;
use object_store::{GetOptions, GetResult, ObjectStore as _, ObjectStoreExt as _};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use self::http::Http;
pub use self::options::{S3Credentials, S3Options};
pub use self::signer::RequestSigner;
use crate::BackupError;
use crate::limits::PART_SIZE_BYTES;

/// The characters that S3 expects to be percent-encoded in a path.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~')
    .remove(b'/');

/// An open bucket. Cheap to clone. Its methods take names relative to the prefix.
#[derive(Debug, Clone)]
pub(crate) struct S3Store {
    /// Signs listings.
    bucket: Arc<AmazonS3>,
    /// Its base URL includes the prefix, because a [`Path`] cannot contain `//`.
    files: Arc<AmazonS3>,
    http: Http,
    /// The location, for errors.
    place: String,
    /// Empty, or ends with a slash.
    prefix: String,
}

impl S3Store {
    /// Sends no request. Returns the reason if the options are incomplete or invalid.
    pub(crate) fn open(bucket: &str, prefix: &str, options: &S3Options) -> Result<Self, String> {
        let bundle = options.variable("AWS_CA_BUNDLE").map(std::path::Path::new);
        let http = Http::new(options.ca_file.as_deref().or(bundle))?;
        let place = format!("s3://{bucket}/{prefix}");
        let slash = if prefix.is_empty() { "" } else { "/" };
        let base = format!("{bucket}{slash}{}", utf8_percent_encode(prefix, ENCODED));
        Ok(Self {
            bucket: Arc::new(options.client(bucket, http.clone())?),
            files: Arc::new(options.client(&base, http.clone())?),
            http,
            place,
            prefix: format!("{prefix}{slash}"),
        })
    }

    /// Starts an upload. A long file goes in equal parts, one at a time. If the upload is dropped,
    /// its parts remain until a lifecycle rule removes them.
    pub(crate) fn create(&self, name: &str) -> Result<BufWriter, BackupError> {
        let client = Arc::clone(&self.files);
        let upload = BufWriter::with_capacity(client, self.path(name)?, PART_SIZE_BYTES);
        Ok(upload.with_max_concurrency(1))
    }

    /// Opens a file, or one version of it. Returns `None` if it does not exist.
    pub(crate) async fn read(
        &self,
        name: &str,
        version: Option<String>,
    ) -> Result<Option<GetResult>, BackupError> {
        let options = GetOptions::new().with_version(version);
        self.get(name, options).await
    }

    /// Opens a range of a file. Returns `None` if the file does not exist.
    pub(crate) async fn read_range(
        &self,
        name: &str,
        range: Range<u64>,
    ) -> Result<Option<GetResult>, BackupError> {
        let options = GetOptions::new().with_range(Some(range));
        self.get(name, options).await
    }

    async fn get(&self, name: &str, options: GetOptions) -> Result<Option<GetResult>, BackupError> {
        match self.files.get_opts(&self.path(name)?, options).await {
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            found => found.map(Some).map_err(self.failed()),
        }
    }

    pub(crate) async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), BackupError> {
        let put = self.files.put(&self.path(name)?, bytes.into()).await;
        if put.map_err(self.failed())?.version.is_some() {
            self.try_delete_old_versions(name).await;
        }
        Ok(())
    }

    /// Returns the size of a file, or `None` if it does not exist.
    pub(crate) async fn size_bytes(&self, name: &str) -> Result<Option<u64>, BackupError> {
        match self.files.head(&self.path(name)?).await {
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            found => found.map(|file| Some(file.size)).map_err(self.failed()),
        }
    }

    pub(crate) async fn delete(&self, name: &str) -> Result<(), BackupError> {
        let deleted = self.files.delete(&self.path(name)?).await;
        deleted.map_err(self.failed())?;
        self.try_delete_old_versions(name).await;
        Ok(())
    }

    /// Deletes a directory, starting with the `first` files in order.
    pub(crate) async fn remove(&self, directory: &str, first: &[&str]) -> Result<(), BackupError> {
        let first: Vec<String> = first.iter().map(|it| format!("{directory}/{it}")).collect();
        let mut files = self.files(&format!("{directory}/")).await?;
        files.sort_by_key(|file| first.iter().position(|it| it == file).unwrap_or(usize::MAX));
        for file in files {
            match self.files.delete(&self.path(&file)?).await {
                Err(object_store::Error::NotFound { .. }) => {}
                deleted => deleted.map_err(self.failed())?,
            }
        }
        self.try_delete_old_versions(&format!("{directory}/")).await;
        Ok(())
    }

    fn path(&self, name: &str) -> Result<Path, BackupError> {
        Path::parse(name).map_err(self.failed())
    }

    /// Converts an error to its root cause. The outer errors only add timings and URLs.
    pub(crate) fn failed<E: Error + 'static>(&self) -> impl Fn(E) -> BackupError {
        move |error| {
            let mut cause: &(dyn Error + 'static) = &error;
            while let Some(source) = cause.source() {
                cause = source;
            }
            self.error(cause.to_string())
        }
    }

    fn error(&self, reason: String) -> BackupError {
        let place = self.place.clone();
        BackupError::Server { place, reason }
    }
}

#[cfg(test)]
pub(crate) mod tests;
