//! Lists and deletes old versions in a versioned bucket, which `object_store` cannot do.
//!
//! Such a bucket keeps every replaced or deleted file, and with it the keys of erased customers.

use http::{Method, StatusCode};
use object_store::ObjectStoreExt as _;
use serde::Deserialize;

use super::S3Store;
use super::listing::Entry;
use crate::BackupError;

/// A response of `ListObjectVersions`. The versions of a file are sorted newest first.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Page {
    version: Vec<Version>,
    delete_marker: Vec<Version>,
    common_prefixes: Vec<Entry>,
    is_truncated: bool,
    next_key_marker: String,
    next_version_id_marker: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Version {
    key: String,
    #[serde(rename = "VersionId")]
    id: String,
    is_latest: bool,
}

impl S3Store {
    /// Deletes the noncurrent versions and the delete markers of the files whose names start with
    /// `start`, in the order of the names. Stops at the first failure.
    pub(crate) async fn delete_old_versions(&self, start: &str) -> Result<(), BackupError> {
        let (mut previous, mut latest_markers) = (Page::default(), Vec::new());
        loop {
            let mut page = self.list_versions(start, "", &previous).await?;
            let mut is_clean = true;
            let listed = page.version.iter().chain(&page.delete_marker);
            for old in listed.filter(|version| !version.is_latest) {
                self.delete_version(old).await?;
                is_clean = false;
            }
            // The next page cannot start at a deleted version, so list this page again.
            if page.is_truncated && !is_clean {
                continue;
            }
            latest_markers.extend(page.delete_marker.drain(..).filter(|it| it.is_latest));
            if !page.is_truncated {
                break;
            }
            previous = page;
        }
        // These go last, because deleting one would bring back the version below it.
        for marker in &latest_markers {
            self.delete_version(marker).await?;
        }
        Ok(())
    }

    /// Backups also work in a bucket that protects its versions. Only an erasure reports that.
    pub(super) async fn try_delete_old_versions(&self, start: &str) {
        if let Err(error) = self.delete_old_versions(start).await {
            tracing::debug!(%error, "old versions remain in the bucket");
        }
    }

    /// Lists the directories directly below the prefix, including the deleted ones.
    pub(crate) async fn versioned_directories(&self) -> Result<Vec<String>, BackupError> {
        let (mut page, mut names) = (Page::default(), Vec::new());
        loop {
            page = self.list_versions("", "/", &page).await?;
            let paths = page.common_prefixes.iter();
            names.extend(paths.map(|it| self.name_of(&it.key).to_owned()));
            if !page.is_truncated {
                return Ok(names);
            }
        }
    }

    /// Returns the ID of the newest version of a file, if the file is deleted.
    pub(crate) async fn deleted_version(&self, name: &str) -> Result<Option<String>, BackupError> {
        let page = self.list_versions(name, "", &Page::default()).await?;
        let newest = page.version.into_iter().next();
        Ok(newest.filter(|it| !it.is_latest).map(|it| it.id))
    }

    async fn list_versions(
        &self,
        start: &str,
        delimiter: &str,
        previous: &Page,
    ) -> Result<Page, BackupError> {
        let prefix = format!("{}{start}", self.prefix);
        let mut query = vec![
            ("prefix", prefix.as_str()),
            ("delimiter", delimiter),
            ("key-marker", previous.next_key_marker.as_str()),
            (
                "version-id-marker",
                previous.next_version_id_marker.as_str(),
            ),
        ];
        query.retain(|(_, value)| !value.is_empty());
        query.push(("versions", ""));
        let (status, body) = self.send(Method::GET, None, &query).await?;
        if status.is_success() {
            return quick_xml::de::from_reader(&body[..]).map_err(self.failed());
        }
        // The service has no versioning, or the permission is missing but not needed.
        if status == StatusCode::NOT_IMPLEMENTED
            || (status.is_client_error() && !self.is_versioned(start).await?)
        {
            return Ok(Page::default());
        }
        let body = String::from_utf8_lossy(&body);
        Err(self.error(format!(
            "the bucket's old versions cannot be listed: {status}: {body}; allow s3:ListBucketVersions"
        )))
    }

    /// Whether the first file whose name starts with `start` has a version ID.
    async fn is_versioned(&self, start: &str) -> Result<bool, BackupError> {
        let Some(file) = self.files(start).await?.into_iter().next() else {
            return Ok(false);
        };
        let found = self.files.head(&self.path(&file)?).await;
        Ok(found.map_err(self.failed())?.version.is_some())
    }

    async fn delete_version(&self, version: &Version) -> Result<(), BackupError> {
        let (key, query) = (&version.key, [("versionId", version.id.as_str())]);
        let (status, body) = self
            .send(Method::DELETE, Some(self.name_of(key)), &query)
            .await?;
        if status.is_success() || status == StatusCode::NOT_FOUND {
            return Ok(());
        }
        let body = String::from_utf8_lossy(&body);
        Err(self.error(format!(
            "the bucket keeps an old version of {key}: {status}: {body}; allow \
             s3:DeleteObjectVersion, or wait until the version's Object Lock expires"
        )))
    }
}
