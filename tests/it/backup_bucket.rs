//! Backups in an S3 bucket of a third-party server, `moto`.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, Stdio};

use journey_backup::{
    BackupKey, BackupName, BackupReader, BackupWriter, ClusterRecords, ClusterState, Document,
    Manifest, S3Options, Store,
};
use journey_client::Client;
use journey_types::{BackupMark, Timestamp};
use tests::{ClusterProcess, Ctl, NodeProcess, Programs, free_address, has_tool, tool, wait_until};

use crate::backup::shares::{create_with_shares, wait_balanced};
use crate::world::{accept, event, programs};

/// The server as a process of its own. Dropping it ends it.
struct BucketServer {
    child: Child,
    address: String,
}

impl Drop for BucketServer {
    fn drop(&mut self) {
        if self.child.kill().is_ok() {
            drop(self.child.wait());
        }
    }
}

impl BucketServer {
    /// `None` where the package is missing.
    async fn start() -> anyhow::Result<Option<Self>> {
        if !has_tool("moto", "python3", &["-c", "import moto.server"]) {
            return Ok(None);
        }
        let address = free_address()?;
        let (host, port) = address.split_once(':').unwrap();
        let child = tool("python3")
            .args(["-m", "moto.server", "-H", host, "-p", port])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        let server = Self { child, address };
        wait_until("the server to make a bucket", || async {
            server.request("PUT /backups", "", "").ok()
        })
        .await?;
        Ok(Some(server))
    }

    /// Sends a request and returns the response. moto does not check signatures.
    fn request(&self, line: &str, headers: &str, body: &str) -> anyhow::Result<String> {
        let mut stream = TcpStream::connect(&self.address)?;
        let (address, length) = (&self.address, body.len());
        write!(
            stream,
            "{line} HTTP/1.1\r\nHost: {address}\r\nContent-Length: {length}\r\n{headers}\
             Authorization: AWS4-HMAC-SHA256 Credential=tester/20260101/us-east-1/s3/aws4_request\r\n\
             Connection: close\r\n\r\n{body}"
        )?;
        let mut response = String::new();
        stream.read_to_string(&mut response)?;
        anyhow::ensure!(response.starts_with("HTTP/1.1 20"), "{line}: {response}");
        Ok(response)
    }

    /// Returns the IDs of the versions and delete markers with a prefix in the bucket `locked`.
    fn versions(&self, prefix: &str) -> anyhow::Result<Vec<String>> {
        let listed = self.request(&format!("GET /locked?versions&prefix={prefix}"), "", "")?;
        let ids = listed.split("<VersionId>").skip(1);
        let ids = ids.filter_map(|rest| Some(rest.split_once('<')?.0.to_owned()));
        Ok(ids.collect())
    }

    fn programs(&self, key: &str) -> Programs {
        let endpoint = format!("http://{}", self.address);
        programs()
            .with_environment("AWS_ENDPOINT_URL", &endpoint)
            .with_environment("AWS_ACCESS_KEY_ID", "tester")
            .with_environment("AWS_SECRET_ACCESS_KEY", "of no use elsewhere")
            .with_environment("JOURNEY__BACKUP__KEY_FILE", key)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bucket_holds_backups_as_a_directory_does() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let Some(server) = BucketServer::start().await? else {
        return Ok(());
    };
    let directory = tempfile::tempdir()?;
    let key = directory.path().join("backup.key").display().to_string();
    let offline = Ctl::new(&server.programs(&key), "127.0.0.1:1");
    offline.run(&["backup", "new-key", &key])?;
    let data = directory.path().join("data");
    let node = NodeProcess::start(&server.programs(&key), &data, &["--partitions", "1"])?;
    let client = Client::connect(node.address()).await?;
    for n in 0..5 {
        accept(&client, event(&format!("c{n}"), "1", "seen")).await?;
    }

    let ctl = Ctl::new(&server.programs(&key), node.address());
    let missing = ctl.run(&["backup", "create", "--to", "s3://nowhere"])?;
    assert!(missing.stderr.contains("NoSuchBucket"), "{missing:?}");
    // A prefix can have empty segments and spaces.
    let place = "s3://backups/eu//my shop";
    let created = ctl.json(&["backup", "create", "--to", place])?;
    let name = created["name"].as_str().unwrap_or_default();
    drop(node);

    let listed = offline.run(&["backup", "list", place])?;
    assert!(listed.stdout.contains(name), "{listed:?}");
    let verified = offline.run(&["backup", "verify", place, "--key-file", &key])?;
    assert!(verified.stdout.contains(" 5 customers"), "{verified:?}");
    let restored = server
        .programs(&key)
        .command("journeyd")
        .args(["restore", "--from", place, "--key-file", &key, "--data-dir"])
        .arg(directory.path().join("restored"))
        .output()?;
    assert!(restored.status.success(), "{restored:?}");
    long_files_go_in_parts(&server.address, &BackupKey::read(key.as_ref())?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_node_uploads_its_share_to_the_bucket() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let Some(server) = BucketServer::start().await? else {
        return Ok(());
    };
    let directory = tempfile::tempdir()?;
    let key = directory.path().join("backup.key").display().to_string();
    BackupKey::create(key.as_ref())?;
    let cluster = ClusterProcess::start(&server.programs(&key), 2, 2).await?;
    wait_balanced(&cluster).await?;
    let ctl = Ctl::new(&server.programs(&key), cluster.nodes()[0].address());
    create_with_shares(&cluster, &ctl, &["--to", "s3://backups/shop"], &[1, 1]).await?;
    let verified = ctl.run(&["backup", "verify", "s3://backups/shop", "--key-file", &key])?;
    assert_eq!(verified.code, 0, "{verified:?}");
    let files = server.request("GET /backups?list-type=2", "", "")?;
    assert_eq!(files.matches("/partition-").count(), 4, "{files}");
    assert_eq!(files.matches(".index<").count(), 2, "{files}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erasure_in_a_versioned_bucket_is_pending_until_the_old_versions_are_gone()
-> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let Some(server) = BucketServer::start().await? else {
        return Ok(());
    };
    server.request(
        "PUT /locked",
        "x-amz-bucket-object-lock-enabled: true\r\n",
        "",
    )?;
    let directory = tempfile::tempdir()?;
    let key = directory.path().join("backup.key").display().to_string();
    Ctl::new(&programs(), &server.address).run(&["backup", "new-key", &key])?;
    let programs = server
        .programs(&key)
        .with_environment("JOURNEY__BACKUP__TO", "s3://locked/shop");
    let node = NodeProcess::start(
        &programs,
        &directory.path().join("data"),
        &["--partitions", "1"],
    )?;
    let (client, ctl) = (
        Client::connect(node.address()).await?,
        Ctl::new(&programs, node.address()),
    );
    let back_up = || -> anyhow::Result<String> {
        let created = ctl.json(&["backup", "create"])?;
        Ok(format!("shop/{}", created["name"].as_str().unwrap()))
    };
    let delete = |backup: &str| {
        let files = ["manifest.json", "cluster", "keys", "partition-0"].into_iter();
        let files = files.chain(["partition-0.index"]);
        let mut lines = files.map(|file| format!("DELETE /locked/{backup}/{file}"));
        lines.try_for_each(|line| server.request(&line, "", "").map(drop))
    };
    for customer in ["ann", "bob"] {
        accept(&client, event(customer, "1", "seen")).await?;
    }

    // The only backup is behind delete markers.
    let deleted = back_up()?;
    delete(&deleted)?;
    assert_eq!(ctl.run(&["customer", "erasures"])?.code, 0);
    assert_eq!(server.versions(&deleted)?.len(), 10, "nobody is erased yet");
    ctl.run(&["customer", "erase", "bob", "--yes"])?;
    wait_for_erasures(&ctl).await?;
    assert_eq!(server.versions(&deleted)?, [""; 0]);

    // A legal hold protects the keys of a live backup.
    let keys = format!("{}/keys", back_up()?);
    let original = server.versions(&keys)?.remove(0);
    let hold = |status: &str| {
        let line = format!("PUT /locked/{keys}?legal-hold&versionId={original}");
        server.request(
            &line,
            "",
            &format!("<LegalHold><Status>{status}</Status></LegalHold>"),
        )
    };
    hold("ON")?;
    ctl.run(&["customer", "erase", "ann", "--yes"])?;
    let reason = format!("the bucket keeps an old version of {keys}");
    wait_until(&reason, || async {
        let status = ctl.run(&["customer", "erasures"]).ok()?;
        assert_eq!(status.code, 1, "{status:?}");
        status.stdout.contains(&reason).then_some(())
    })
    .await?;
    hold("OFF")?;
    wait_for_erasures(&ctl).await?;
    assert!(!server.versions(&keys)?.contains(&original));
    let verified = ctl.run(&["backup", "verify", "s3://locked/shop", "--key-file", &key])?;
    assert_eq!(verified.code, 0, "{verified:?}");
    Ok(())
}

async fn wait_for_erasures(ctl: &Ctl) -> anyhow::Result<()> {
    wait_until("the erasures to complete", || async {
        (ctl.run(&["customer", "erasures"]).ok()?.code == 0).then_some(())
    })
    .await
}

/// Writes documents of more bytes than go at once, and reads them back.
async fn long_files_go_in_parts(address: &str, key: &BackupKey) -> anyhow::Result<()> {
    let said = [
        ("AWS_ENDPOINT_URL", format!("http://{address}")),
        ("AWS_ACCESS_KEY_ID", "tester".to_owned()),
        ("AWS_SECRET_ACCESS_KEY", "of no use elsewhere".to_owned()),
    ];
    let said = said.map(|(name, value)| (name.into(), value.into()));
    let store = Store::open(
        "s3://backups/long".parse()?,
        &S3Options::from_environment(said),
    )?;
    let name = BackupName::new(Timestamp::EPOCH, BackupMark::new(1));
    let documents: Vec<Document> = (1..=3)
        .map(|version| Document {
            kind: "journey".to_owned(),
            id: "long".to_owned(),
            version,
            hash: String::new(),
            revision: u64::from(version),
            ordinal: 0,
            source_name: String::new(),
            source: "x".repeat(9 << 20),
            published_at_ms: 0,
        })
        .collect();
    let state = ClusterState {
        cluster_id: 1,
        incarnation: 1,
        key: [7; 16],
        n_partitions: 0,
        founded_at_ms: 0,
        former_lives_ms: Vec::new(),
        former_incarnations: Vec::new(),
        revision: 3,
        settings: Vec::new(),
    };
    let records = ClusterRecords {
        state,
        documents,
        audit: Vec::new(),
        images: Vec::new(),
    };
    let writer = BackupWriter::new(store.clone(), name.clone(), key);
    let file = writer.write_cluster(&records).await?;
    assert!(file.size_bytes > 27 << 20, "{file:?}");
    let manifest = Manifest {
        format: Manifest::FORMAT,
        name: name.clone(),
        cluster: String::new(),
        incarnation: 1,
        mark: 1,
        began_at: String::new(),
        base: None,
        finished_at: String::new(),
        release: String::new(),
        stored_format: 2,
        key: key.fingerprint(),
        partitions: Vec::new(),
        slots: None,
        files: vec![file],
    };
    writer.write_keys().await?.finish(&manifest).await?;
    let backup = BackupReader::open(store.clone(), None, key).await?;
    assert!(backup.cluster().await? == records, "read as written");
    store.remove(&name).await?;
    assert!(store.list().await?.is_empty(), "it was removed");
    Ok(())
}
