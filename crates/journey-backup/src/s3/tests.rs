//! The S3 client against scripted servers on loopback. `tests/it/backup_bucket.rs` uses a real one.

pub(crate) mod mock;

use std::time::SystemTime;

use data_encoding::HEXLOWER;
use journey_transport::{Authority, NodeTls, TlsFiles, TlsMode};
use object_store::aws::AmazonS3ConfigKey as Key;
use object_store::client::{CryptoProvider as _, DigestAlgorithm};

use self::mock::{Mock, Received, error, ok};
use super::credentials_file::parse;
use super::crypto::Ring;
use crate::limits::{PART_SIZE_BYTES, S3_RETRIES_MAX};
use crate::{BackupName, S3Credentials, S3Options, Store};

const EMPTY_LIST: &str = "<ListBucketResult></ListBucketResult>";

fn options_of(variables: &[(&str, &str)]) -> S3Options {
    S3Options::from_environment(variables.iter().map(|it| (it.0.into(), it.1.into())))
}

pub(crate) fn with_key(endpoint: &str) -> S3Options {
    options_of(&[
        ("AWS_ENDPOINT_URL", endpoint),
        ("AWS_ACCESS_KEY_ID", "tester"),
        ("AWS_SECRET_ACCESS_KEY", "secret"),
    ])
}

pub(crate) fn open(options: &S3Options) -> Store {
    Store::open("s3://backups/shop".parse().unwrap(), options).unwrap()
}

fn name() -> BackupName {
    "one".parse().unwrap()
}

#[test]
fn hashes_match_the_published_test_vectors() {
    let mut digest = Ring.digest(DigestAlgorithm::Sha256).unwrap();
    digest.update(b"a");
    digest.update(b"bc");
    assert_eq!(
        HEXLOWER.encode(digest.finish().unwrap()),
        "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    );
    // RFC 4231, test case 2.
    let mut hmac = Ring.hmac(DigestAlgorithm::Sha256, b"Jefe").unwrap();
    hmac.update(b"what do ya want for nothing?");
    assert_eq!(
        HEXLOWER.encode(hmac.finish().unwrap()),
        "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"
    );
}

#[tokio::test]
async fn parts_are_equal_whatever_the_sizes_of_the_writes() {
    let server = Mock::start(|_, _| ok("<R><UploadId>1</UploadId><ETag>e</ETag></R>")).await;
    let store = open(&with_key(&server.url));
    let mut upload = store.create(&name(), "file").await.unwrap();
    for size in [PART_SIZE_BYTES - 5, 9, PART_SIZE_BYTES + 3] {
        upload.write(vec![0; size]).await.unwrap();
    }
    upload.finish().await.unwrap();
    let mut parts = server.received();
    parts.retain(|it| it.line.contains("partNumber"));
    parts.sort_by(|one, other| one.line.cmp(&other.line));
    let sizes: Vec<usize> = parts.iter().map(|it| it.body.len()).collect();
    assert_eq!(sizes, [PART_SIZE_BYTES, PART_SIZE_BYTES, 7]);
}

#[tokio::test]
async fn a_span_is_read_with_one_range_request() {
    let server = Mock::start(|_, _| {
        let head = "HTTP/1.1 206 Mock\r\nETag: \"e\"\r\nContent-Range: bytes 5-7/100";
        format!("{head}\r\nContent-Length: 3\r\n\r\nabc")
    });
    let server = server.await;
    let store = open(&with_key(&server.url));
    let download = store.read_range(&name(), "file", 5..8).await.unwrap();
    assert_eq!(download.unwrap().next().await.unwrap(), b"abc");
    let received = server.received();
    assert_eq!(received.len(), 1);
    assert!(received[0].headers.contains("range: bytes=5-7"));
}

#[tokio::test]
async fn transient_failures_are_retried() {
    let failures = [
        error(400, "RequestTimeout"),
        error(400, "Throttling"),
        error(429, "TooManyRequests"),
        error(500, "InternalError"),
        error(503, "SlowDown"),
        // The connection closes without a response.
        String::new(),
    ];
    let trials = failures.map(|failure| async move {
        let server = Mock::start(move |n, _| match n {
            0 | 2 => failure.clone(),
            _ => ok("<ListVersionsResult></ListVersionsResult>"),
        });
        let server = server.await;
        let store = open(&with_key(&server.url));
        store.publish(&name(), "file", vec![0; 3]).await.unwrap();
        store.delete_old_versions(&name(), "file").await.unwrap();
        let sizes: Vec<usize> = server.received().iter().map(|it| it.body.len()).collect();
        assert_eq!(sizes, [3, 3, 0, 0]);
    });
    futures::future::join_all(trials).await;
}

#[tokio::test]
async fn throttling_outlasts_the_retries() {
    let server = Mock::start(|n, _| match n {
        0..=S3_RETRIES_MAX => error(503, "SlowDown"),
        _ => ok(""),
    });
    let server = server.await;
    let store = open(&with_key(&server.url));
    store.publish(&name(), "file", vec![0; 3]).await.unwrap();
}

#[tokio::test]
async fn retries_end_with_the_cause() {
    let server = Mock::start(|_, _| error(400, "RequestTimeout")).await;
    let failed = open(&with_key(&server.url)).list().await.unwrap_err();
    assert!(failed.to_string().contains("RequestTimeout"), "{failed}");
    assert_eq!(server.received().len(), 1 + S3_RETRIES_MAX);
}

#[tokio::test]
async fn permanent_failures_are_reported_at_once_and_without_secrets() {
    for (status, code) in [(403, "SignatureDoesNotMatch"), (404, "NoSuchBucket")] {
        let server = Mock::start(move |_, _| error(status, code)).await;
        let store = open(&with_key(&server.url));
        let failed = store.manifest(&name()).await.unwrap_err().to_string();
        assert!(failed.starts_with("s3://backups/shop: "), "{failed}");
        assert!(
            failed.contains(code) && !failed.contains("token"),
            "{failed}"
        );
        assert_eq!(server.received().len(), 1);
    }
}

#[tokio::test]
async fn variables_for_s3_and_the_endpoint_path_apply() {
    let server = Mock::start(|_, _| error(404, "NoSuchKey")).await;
    let options = options_of(&[
        ("AWS_ENDPOINT_URL", "not a URL"),
        ("AWS_ENDPOINT_URL_S3", &format!("{}/base", server.url)),
        ("AWS_DEFAULT_REGION", "eu-west-1"),
        ("AWS_ACCESS_KEY_ID", "tester"),
        ("AWS_SECRET_ACCESS_KEY", "secret"),
    ]);
    let store = Store::open("s3://backups/a b%".parse().unwrap(), &options).unwrap();
    assert_eq!(store.manifest(&name()).await.unwrap(), None);
    let Received { line, headers, .. } = &server.received()[0];
    assert_eq!(line, "GET /base/backups/a%20b%25/one/manifest.json");
    assert!(headers.contains("/eu-west-1/s3/"), "{headers}");
}

#[tokio::test]
async fn ca_file_is_trusted() {
    #[expect(
        clippy::disallowed_methods,
        reason = "the certificate is valid from now"
    )]
    let now = SystemTime::now();
    let directory = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    };
    let (authority, ca) = Authority::new(now, 1).unwrap();
    let issued = authority.issue(&["127.0.0.1".to_owned()], now, 1).unwrap();
    let ca_file = file("ca", &ca.certificate);
    let files = TlsFiles {
        certificate: file("certificate", &issued.certificate),
        key: file("key", &issued.key),
        authorities: ca_file.clone(),
    };
    let tls = NodeTls::load(files, TlsMode::Require, None).unwrap();
    let server = Mock::start_with(Some(&tls), |_, _| ok(EMPTY_LIST)).await;
    let mut options = with_key(&server.url);
    let failed = open(&options).list().await.unwrap_err();
    assert!(failed.to_string().contains("UnknownIssuer"), "{failed}");
    options.ca_file = Some(ca_file);
    assert!(open(&options).list().await.unwrap().is_empty());
}

#[test]
fn credentials_file_is_read_by_profile() {
    let keys = |id: &str| format!("aws_access_key_id = {id}\r\naws_secret_access_key=s\r\n");
    let section = |name: &str| format!("[{name}] # comment\n{}", keys(name));
    let several = section("staging") + &section("default") + &section("mfa");
    let several = several + "aws_session_token = dG9rZW4=\n";
    let read = |text: &str, profile| parse(text, profile).map(|it| (it.key_id, it.token));
    let key = |id: &str| Ok((id.to_owned(), None));
    assert_eq!(read(&several, None), key("default"));
    assert_eq!(read(&several, Some("staging")), key("staging"));
    assert_eq!(read(&several, Some("mfa")).unwrap().1.unwrap(), "dG9rZW4=");
    assert_eq!(read(&section("only"), None), key("only"));
    assert_eq!(read(&keys("plain"), Some("any")), key("plain"));
    assert_eq!(
        read(&format!("# a = b\n{}", section("only")), None),
        key("only")
    );
    for (text, profile, reason) in [
        (
            several.as_str(),
            Some("prod"),
            "one of: default, mfa, staging",
        ),
        (
            &(section("a") + &section("b")),
            None,
            "no profile `default`",
        ),
        (
            "[a]\naws_access_key_id = a",
            None,
            "lacks aws_secret_access_key",
        ),
        ("", None, "lacks aws_access_key_id"),
    ] {
        let failed = read(text, profile).unwrap_err();
        assert!(failed.contains(reason), "{failed}");
    }
}

/// A bucket, an instance metadata service, a pod identity agent and STS on one port.
fn role_service(_: usize, request: &Received) -> String {
    let key = "\"AccessKeyId\":\"of-role\",\"SecretAccessKey\":\"s\",\"Token\":\"session\"";
    let line = request.line.as_str();
    if line.starts_with("GET /backups") {
        ok(EMPTY_LIST)
    } else if line.starts_with("POST /sts?") {
        ok(
            "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>of-role</AccessKeyId>\
            <SecretAccessKey>s</SecretAccessKey><SessionToken>session</SessionToken>\
            <Expiration>2099-01-01T00:00:00Z</Expiration></Credentials>\
            </AssumeRoleWithWebIdentityResult></R>",
        )
    } else if line.ends_with("/backup-role") {
        ok(&format!(
            "{{{key},\"Expiration\":\"2099-01-01T00:00:00Z\"}}"
        ))
    } else {
        ok("backup-role")
    }
}

#[tokio::test]
async fn role_credentials_are_opt_in_and_cached() {
    let token = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&token, "jwt").unwrap();
    let token = token.path().to_str().unwrap();
    let server = Mock::start(role_service).await;
    let (url, sts, agent) = (
        server.url.as_str(),
        server.at("sts"),
        server.at("backup-role"),
    );
    let mocked = [
        ("AWS_ENDPOINT_URL", url),
        ("AWS_EC2_METADATA_SERVICE_ENDPOINT", url),
        ("AWS_ENDPOINT_URL_STS", sts.as_str()),
    ];
    let web_identity = [
        ("AWS_WEB_IDENTITY_TOKEN_FILE", token),
        ("AWS_ROLE_ARN", "arn"),
    ];
    let pod_identity = [
        ("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.as_str()),
        ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token),
    ];
    for (source, first_request, n_requests) in [
        (&web_identity[..], "POST /sts?", 1),
        (&pod_identity[..], "GET /backup-role", 1),
        (&[][..], "PUT /latest/api/token", 3),
    ] {
        let n_before = server.received().len();
        let mut variables = [&mocked[..], source].concat();
        let failed = Store::open("s3://backups".parse().unwrap(), &options_of(&variables));
        assert!(
            failed
                .unwrap_err()
                .to_string()
                .contains("there are no credentials")
        );

        variables.push(("JOURNEY__BACKUP__S3__CREDENTIALS", "role"));
        let options = options_of(&variables);
        assert_eq!(options.credentials, S3Credentials::Role);
        // No request is sent unless the mock has replaced the default endpoints.
        let builder = options.builder().unwrap();
        assert_eq!(
            builder.get_config_value(&Key::MetadataEndpoint).unwrap(),
            url
        );
        assert_eq!(builder.get_config_value(&Key::StsEndpoint).unwrap(), sts);
        for _ in 0..2 {
            open(&options).list().await.unwrap();
        }
        let received = server.received().split_off(n_before);
        assert!(received[0].line.starts_with(first_request), "{received:?}");
        assert_eq!(received.len(), n_requests + 2, "{received:?}");
        for Received { line, .. } in &received[n_requests..] {
            assert!(line.contains("X-Amz-Credential=of-role%2F"), "{line}");
            assert!(line.contains("X-Amz-Security-Token=session"), "{line}");
        }
    }
}

#[tokio::test]
async fn other_services_are_signed_with_cached_role_credentials() {
    let server = Mock::start(role_service).await;
    let options = options_of(&[
        ("AWS_EC2_METADATA_SERVICE_ENDPOINT", server.url.as_str()),
        ("JOURNEY__BACKUP__S3__CREDENTIALS", "role"),
    ]);
    // No request is sent unless the mock has replaced the default endpoint.
    let builder = options.credentials_builder("").unwrap();
    let endpoint = builder.get_config_value(&Key::MetadataEndpoint);
    assert_eq!(endpoint.unwrap(), server.url);
    let signer = super::RequestSigner::new(&options, "ses", "eu-west-1").unwrap();
    for _ in 0..2 {
        let request = ::http::Request::post(server.at("send")).body("mail".into());
        let signed = signer.clone().sign(request.unwrap()).await.unwrap();
        let authorization = signed.headers()["authorization"].to_str().unwrap();
        assert!(authorization.contains("Credential=of-role/"));
        assert!(authorization.contains("/eu-west-1/ses/aws4_request"));
        assert_eq!(signed.headers()["x-amz-security-token"], "session");
        assert_eq!(signed.body(), "mail");
    }
    assert_eq!(server.received().len(), 3);
}

fn entry(kind: &str, id: &str, is_latest: bool) -> String {
    format!(
        "<{kind}><Key>shop/one/keys</Key><VersionId>{id}</VersionId><IsLatest>{is_latest}</IsLatest></{kind}>"
    )
}

#[tokio::test]
async fn old_versions_are_deleted_across_pages_and_the_latest_marker_last() {
    let more = "<IsTruncated>true</IsTruncated><NextKeyMarker>k</NextKeyMarker>\
                <NextVersionIdMarker>v</NextVersionIdMarker>";
    let server = Mock::start(move |n, _| {
        let (marker, old) = (entry("DeleteMarker", "m", true), |id| {
            entry("Version", id, false)
        });
        let page = match n {
            0 => marker + &old("a") + more,
            2 => marker + more,
            _ => old("b") + &entry("DeleteMarker", "c", false) + &entry("Version", "live", true),
        };
        ok(&format!("<ListVersionsResult>{page}</ListVersionsResult>"))
    });
    let server = server.await;
    let store = open(&with_key(&server.url));
    store.delete_old_versions(&name(), "").await.unwrap();
    let received = server.received();
    let deleted = received.iter().filter_map(|it| {
        let query = it
            .line
            .strip_prefix("DELETE /backups/shop/one/keys?versionId=")?;
        query.split('&').next()
    });
    assert_eq!(deleted.collect::<Vec<_>>(), ["a", "b", "c", "m"]);
    assert!(!received[2].line.contains("key-marker"), "{received:?}");
    assert!(
        received[3]
            .line
            .contains("key-marker=k&version-id-marker=v"),
        "{received:?}"
    );
}

#[tokio::test]
async fn versions_that_cannot_be_listed_fail_only_in_a_versioned_bucket() {
    for (status, is_versioned, is_done) in
        [(501, true, true), (403, false, true), (403, true, false)]
    {
        let server = Mock::start(move |_, request| {
            if request.line.contains("versions=") {
                error(status, "Rejected")
            } else if request.line.starts_with("GET") {
                ok("<R><Contents><Key>shop/one/keys</Key><Size>1</Size>\
                    <LastModified>2026-01-01T00:00:00Z</LastModified></Contents></R>")
            } else if is_versioned {
                ok("").replace("ETag:", "x-amz-version-id: 1\r\nETag:")
            } else {
                ok("")
            }
        });
        let server = server.await;
        let store = open(&with_key(&server.url));
        store.publish(&name(), "keys", vec![1]).await.unwrap();
        store.remove(&name()).await.unwrap();
        let failure = store.delete_old_versions(&name(), "keys").await.err();
        assert_eq!(failure.is_none(), is_done, "{status}: {failure:?}");
        assert!(failure.is_none_or(|it| it.to_string().contains("allow s3:ListBucketVersions")));
    }
}

#[tokio::test]
async fn a_removal_deletes_the_manifest_and_then_the_keys() {
    let server = Mock::start(|_, request| {
        if request.line.contains("versions=") {
            return error(501, "NotImplemented");
        }
        let files = ["cluster", "keys", "manifest.json", "partition-0"].map(|file| {
            format!(
                "<Contents><Key>shop/one/{file}</Key><Size>1</Size>\
                 <LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
            )
        });
        ok(&format!("<R>{}</R>", files.concat()))
    });
    let server = server.await;
    open(&with_key(&server.url)).remove(&name()).await.unwrap();
    let mut deletions = server.received();
    deletions.retain(|it| it.line.starts_with("DELETE"));
    assert_eq!(deletions.len(), 4);
    assert!(deletions[0].line.contains("/manifest.json"));
    assert!(deletions[1].line.contains("/keys"));
}
