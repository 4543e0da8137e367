//! Backups in a bucket of any server that speaks the API of S3. Requests are signed by `rusty-s3`,
//! which does no IO, and sent by [`http`].
//!
//! ```text
//!   s3://bucket/prefix  ─►  <endpoint>/bucket/prefix/<backup>/<file>
//! ```

mod http;
mod options;
mod upload;

use std::sync::Arc;
use std::time::Duration;

use ::http::Method;
use bytes::Bytes;
use rusty_s3::actions::ListObjectsV2;
use rusty_s3::{Bucket, Credentials, S3Action, UrlStyle};

use self::http::{Answer, Http};
pub use self::options::S3Options;
pub(crate) use self::upload::S3Upload;
use crate::BackupError;

/// How long a signed request is good for: a long one with its repeats.
const SIGNATURE_SPAN: Duration = Duration::from_secs(60 * 60);

/// An open bucket. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct S3Store(Arc<Inner>);

struct Inner {
    bucket: Bucket,
    credentials: Credentials,
    /// Before each name: empty, or ends with a slash.
    prefix: String,
    http: Http,
}

impl std::fmt::Debug for Inner {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "s3://{}/{}", self.bucket.name(), self.prefix)
    }
}

/// A file that is being read.
#[derive(Debug)]
pub(crate) struct S3Download(Answer);

impl S3Store {
    pub(crate) fn open(
        bucket: &str,
        prefix: &str,
        options: &S3Options,
    ) -> Result<Self, BackupError> {
        let refused = |reason: String| BackupError::Location {
            text: format!("s3://{bucket}/{prefix}"),
            reason,
        };
        let Some(endpoint) = &options.endpoint else {
            return Err(refused(
                "specify the S3 endpoint: backup.s3.endpoint, or AWS_ENDPOINT_URL".to_owned(),
            ));
        };
        let region = options.region.clone();
        let url = endpoint.parse();
        let url = url.map_err(|error| refused(format!("{endpoint} is not an address: {error}")))?;
        let found = Bucket::new(url, UrlStyle::Path, bucket.to_owned(), region)
            .map_err(|error| refused(format!("{endpoint}: {error}")))?;
        let (key, secret, token) = options.credentials().map_err(refused)?;
        let credentials = match token {
            Some(token) => Credentials::new_with_token(key, secret, token),
            None => Credentials::new(key, secret),
        };
        let prefix = prefix.trim_matches('/');
        let prefix = if prefix.is_empty() {
            String::new()
        } else {
            format!("{prefix}/")
        };
        let http = Http::new(options.ca_file.as_deref()).map_err(refused)?;
        Ok(Self(Arc::new(Inner {
            bucket: found,
            credentials,
            prefix,
            http,
        })))
    }

    pub(crate) fn create(&self, name: &str) -> S3Upload {
        S3Upload::new(self.clone(), self.key(name))
    }

    /// Opens a file; `None` where there is none.
    pub(crate) async fn read(&self, name: &str) -> Result<Option<S3Download>, BackupError> {
        let (inner, key) = (&self.0, self.key(name));
        let action = inner.bucket.get_object(Some(&inner.credentials), &key);
        let answer = self.send(&action, Bytes::new()).await?;
        if answer.is_missing() {
            // A bucket that is not there must not be taken for an empty one.
            return answer.check_bucket().await.map(|()| None);
        }
        Ok(Some(S3Download(answer.ok().await?)))
    }

    pub(crate) async fn put(&self, name: &str, bytes: Bytes) -> Result<(), BackupError> {
        let (inner, key) = (&self.0, self.key(name));
        let action = inner.bucket.put_object(Some(&inner.credentials), &key);
        self.send(&action, bytes).await?.ok().await?;
        Ok(())
    }

    /// The names below the prefix up to their first slash.
    pub(crate) async fn directories(&self) -> Result<Vec<String>, BackupError> {
        let (_, directories) = self.list(&self.0.prefix, Some("/")).await?;
        let names = directories.iter().filter_map(|directory| {
            let name = directory.strip_prefix(&self.0.prefix)?;
            Some(name.trim_end_matches('/').to_owned())
        });
        Ok(names.collect())
    }

    /// Removes everything below a name, that file first.
    pub(crate) async fn remove(&self, directory: &str, first: &str) -> Result<(), BackupError> {
        self.delete(&self.key(&format!("{directory}/{first}")))
            .await?;
        let (keys, _) = self.list(&self.key(&format!("{directory}/")), None).await?;
        for key in keys {
            self.delete(&key).await?;
        }
        Ok(())
    }

    async fn delete(&self, key: &str) -> Result<(), BackupError> {
        let inner = &self.0;
        let action = inner.bucket.delete_object(Some(&inner.credentials), key);
        let answer = self.send(&action, Bytes::new()).await?;
        if !answer.is_missing() {
            answer.ok().await?;
        }
        Ok(())
    }

    /// All keys that begin so, and the common beginnings of those behind the delimiter.
    async fn list(
        &self,
        prefix: &str,
        delimiter: Option<&str>,
    ) -> Result<(Vec<String>, Vec<String>), BackupError> {
        let inner = &self.0;
        let (mut keys, mut directories, mut token) = (Vec::new(), Vec::new(), None::<String>);
        loop {
            let mut action = inner.bucket.list_objects_v2(Some(&inner.credentials));
            action.with_prefix(prefix.to_owned());
            if let Some(delimiter) = delimiter {
                action.with_delimiter(delimiter.to_owned());
            }
            if let Some(token) = token.take() {
                action.with_continuation_token(token);
            }
            let answer = self.send(&action, Bytes::new()).await?.ok().await?;
            let text = answer.text().await?;
            let listed = ListObjectsV2::parse_response(&text);
            let listed = listed.map_err(|error| self.unreadable(&error))?;
            keys.extend(listed.contents.into_iter().map(|object| object.key));
            directories.extend(listed.common_prefixes.into_iter().map(|it| it.prefix));
            token = listed.next_continuation_token;
            if token.is_none() {
                return Ok((keys, directories));
            }
        }
    }

    async fn send<'a>(
        &self,
        action: &impl S3Action<'a>,
        body: Bytes,
    ) -> Result<Answer, BackupError> {
        let url = action.sign(SIGNATURE_SPAN);
        self.0
            .http
            .send(method_of(action), url.as_str(), body)
            .await
    }

    fn unreadable(&self, error: &dyn std::fmt::Display) -> BackupError {
        BackupError::Server {
            place: format!("{:?}", self.0),
            reason: format!("its response cannot be parsed: {error}"),
        }
    }

    fn key(&self, name: &str) -> String {
        format!("{}{name}", self.0.prefix)
    }
}

/// The method that an action is signed for.
fn method_of<'a, A: S3Action<'a>>(_action: &A) -> Method {
    let method = A::METHOD.to_str().parse();
    method.expect("the methods of S3 are those of HTTP")
}

impl S3Download {
    /// The next bytes; none behind the last.
    pub(crate) async fn next(&mut self) -> Result<Vec<u8>, BackupError> {
        self.0.next().await
    }
}
