//! A place of backups that can be written and read, whatever it is.

use std::path::PathBuf;

use journey_proto::v1 as wire;

use crate::directory::{self, DirectoryDownload, DirectoryUpload};
use crate::limits::SMALL_FILE_SIZE_BYTES_MAX;
use crate::manifest::MANIFEST;
use crate::s3::{S3Download, S3Store, S3Upload};
use crate::{BackupError, BackupName, Location, Manifest, S3Options};

/// An open place of backups. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Store {
    location: Location,
    files: Files,
}

/// What does the work.
#[derive(Debug, Clone)]
enum Files {
    Directory(PathBuf),
    S3(S3Store),
}

/// A file that is being written.
#[derive(Debug)]
pub(crate) enum Upload {
    Directory(DirectoryUpload),
    S3(S3Upload),
}

/// A file that is being read.
#[derive(Debug)]
pub(crate) enum Download {
    Directory(DirectoryDownload),
    S3(S3Download),
}

impl Store {
    /// Opens the place. Nothing is asked yet; the options are for buckets alone.
    ///
    /// # Errors
    /// When the options do not say where the bucket is, or with what it opens.
    pub fn open(location: Location, options: &S3Options) -> Result<Self, BackupError> {
        let files = match &location {
            Location::Directory(path) => Files::Directory(path.clone()),
            Location::S3 { bucket, prefix } => Files::S3(S3Store::open(bucket, prefix, options)?),
        };
        Ok(Self { location, files })
    }

    /// Where it is.
    #[must_use]
    pub const fn location(&self) -> &Location {
        &self.location
    }

    /// A backup of this place as the API tells of it.
    #[must_use]
    pub fn to_wire(&self, manifest: Manifest) -> wire::Backup {
        wire::Backup {
            place: self.location.to_string(),
            customers: manifest.customers(),
            size_bytes: manifest.size_bytes(),
            partitions: u32::try_from(manifest.partitions.len()).unwrap_or(u32::MAX),
            name: manifest.name.to_string(),
            began_at: manifest.began_at,
            finished_at: manifest.finished_at,
            key: manifest.key,
            base: manifest
                .base
                .map(|base| base.to_string())
                .unwrap_or_default(),
        }
    }

    /// What every whole backup says of itself, the oldest first.
    ///
    /// # Errors
    /// When the place or a manifest does not read.
    ///
    /// # Cancel safety
    /// Changes nothing.
    pub async fn list(&self) -> Result<Vec<Manifest>, BackupError> {
        let names = match &self.files {
            Files::Directory(path) => directory::directories_in(path.clone()).await?,
            Files::S3(bucket) => bucket.directories().await?,
        };
        let mut manifests = Vec::new();
        for name in names {
            // Somebody else's directory is no backup.
            let Ok(name) = name.parse::<BackupName>() else {
                continue;
            };
            // One without a manifest is being written, or was cut off.
            if let Some(manifest) = self.manifest(&name).await? {
                manifests.push(manifest);
            }
        }
        manifests.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(manifests)
    }

    /// What a backup says of itself; `None` where there is none of that name, or none that is
    /// whole.
    ///
    /// # Errors
    /// When it does not read.
    ///
    /// # Cancel safety
    /// Changes nothing.
    pub async fn manifest(&self, name: &BackupName) -> Result<Option<Manifest>, BackupError> {
        let bytes = self.read_small(name, MANIFEST).await?;
        bytes.map(|bytes| Manifest::read(name, &bytes)).transpose()
    }

    /// Removes a backup.
    ///
    /// # Errors
    /// When the place refuses; what is left of it is no backup any more.
    ///
    /// # Cancel safety
    /// When dropped before it returns a part may be left, which is no backup.
    pub async fn remove(&self, name: &BackupName) -> Result<(), BackupError> {
        match &self.files {
            Files::Directory(path) => directory::remove(path.join(name.as_str()), MANIFEST).await,
            Files::S3(bucket) => bucket.remove(name.as_str(), MANIFEST).await,
        }
    }

    pub(crate) async fn create(
        &self,
        name: &BackupName,
        file: &str,
    ) -> Result<Upload, BackupError> {
        match &self.files {
            Files::Directory(path) => {
                let upload = DirectoryUpload::create(file_in(path, name, file)).await?;
                Ok(Upload::Directory(upload))
            }
            Files::S3(bucket) => Ok(Upload::S3(bucket.create(&key_of(name, file)))),
        }
    }

    pub(crate) async fn read(
        &self,
        name: &BackupName,
        file: &str,
    ) -> Result<Option<Download>, BackupError> {
        match &self.files {
            Files::Directory(path) => {
                let download = DirectoryDownload::open(file_in(path, name, file)).await?;
                Ok(download.map(Download::Directory))
            }
            Files::S3(bucket) => {
                let download = bucket.read(&key_of(name, file)).await?;
                Ok(download.map(Download::S3))
            }
        }
    }

    /// Writes a small file that is there whole or not at all.
    pub(crate) async fn publish(
        &self,
        name: &BackupName,
        file: &str,
        bytes: Vec<u8>,
    ) -> Result<(), BackupError> {
        match &self.files {
            Files::Directory(path) => directory::publish(file_in(path, name, file), bytes).await,
            // A server shows an object when all of it is there.
            Files::S3(bucket) => bucket.put(&key_of(name, file), bytes.into()).await,
        }
    }

    pub(crate) async fn read_small(
        &self,
        name: &BackupName,
        file: &str,
    ) -> Result<Option<Vec<u8>>, BackupError> {
        let Some(mut download) = self.read(name, file).await? else {
            return Ok(None);
        };
        let mut whole = Vec::new();
        loop {
            let bytes = download.next().await?;
            if bytes.is_empty() {
                return Ok(Some(whole));
            }
            whole.extend(bytes);
            if whole.len() > SMALL_FILE_SIZE_BYTES_MAX {
                return Err(BackupError::Damaged {
                    name: name.to_string(),
                    file: file.to_owned(),
                    reason: format!("is longer than {SMALL_FILE_SIZE_BYTES_MAX} bytes"),
                });
            }
        }
    }
}

fn key_of(name: &BackupName, file: &str) -> String {
    format!("{name}/{file}")
}

fn file_in(place: &std::path::Path, name: &BackupName, file: &str) -> PathBuf {
    place.join(name.as_str()).join(file)
}

impl Upload {
    pub(crate) async fn write(&mut self, bytes: Vec<u8>) -> Result<(), BackupError> {
        match self {
            Self::Directory(upload) => upload.write(&bytes).await,
            Self::S3(upload) => upload.write(bytes.into()).await,
        }
    }

    pub(crate) async fn finish(self) -> Result<(), BackupError> {
        match self {
            Self::Directory(upload) => upload.finish().await,
            Self::S3(upload) => upload.finish().await,
        }
    }
}

impl Download {
    /// The next bytes; none behind the last.
    pub(crate) async fn next(&mut self) -> Result<Vec<u8>, BackupError> {
        match self {
            Self::Directory(download) => download.next().await,
            Self::S3(download) => download.next().await,
        }
    }
}
