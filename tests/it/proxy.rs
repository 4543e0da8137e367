//! Outbound HTTPS requests of a node go through the proxy in `HTTPS_PROXY`.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_client::{Client, Dialer};
use parking_lot::Mutex;
use tests::{Ctl, NodeProcess, free_address, wait_until};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

use crate::world::{accept, event, programs, publish, write_file};

const TOKEN: &str = "0123456789abcdef0123456789abcdef";
const JOURNEY: &str = "\
journey: sync
entry: [ { event: signed_up } ]
steps:
  sync: { call: { webhook: crm }, next: end, on_error: end }
";

/// Starts a proxy that rejects every request. Returns its address and the request lines.
async fn rejecting_proxy() -> anyhow::Result<(String, Arc<Mutex<BTreeSet<String>>>)> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    let requests = Arc::new(Mutex::new(BTreeSet::new()));
    let received = Arc::clone(&requests);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let (mut stream, mut line) = (BufReader::new(stream), String::new());
            drop(stream.read_line(&mut line).await);
            received.lock().insert(line);
            drop(stream.write_all(b"HTTP/1.1 403 Forbidden\r\n\r\n").await);
        }
    });
    Ok((address, requests))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn webhooks_buckets_identity_keys_and_traces_use_the_proxy() -> anyhow::Result<()> {
    let (proxy, requests) = rejecting_proxy().await?;
    let targets = [(); 4].map(|()| free_address().unwrap());
    let [webhook, bucket, keys, collector] = &targets;
    let directory = tempfile::tempdir()?;
    let token = write_file(directory.path(), "token", TOKEN)?;
    let key = directory.path().join("backup.key").display().to_string();
    Ctl::new(&programs(), &proxy).run(&["backup", "new-key", &key])?;
    let config = format!(
        "[auth]\nadmin-token-file = {token:?}\n\
         [auth.jwt]\nissuer = 'https://id.example'\nkeys = 'https://{keys}/jwks'\n\
         [traces]\nendpoint = 'https://{collector}'\nshare = '100%'\n\
         [backup]\nkey-file = {key:?}\n\
         [connectors.crm]\nkind = 'webhook'\nurl = 'https://{webhook}/hook'\n\
         secret-file = {token:?}\nallow-private = true\n"
    );
    let config = write_file(directory.path(), "node.toml", &config)?;
    let programs = programs()
        .with_environment("https_proxy", &format!("http://{proxy}"))
        .with_environment("no_proxy", "internal.example")
        .with_environment("AWS_ENDPOINT_URL", &format!("https://{bucket}"))
        .with_environment("AWS_ACCESS_KEY_ID", "tester")
        .with_environment("AWS_SECRET_ACCESS_KEY", "of no use elsewhere");
    let arguments = ["--partitions", "1", "--config", &config];
    let node = NodeProcess::start(&programs, &directory.path().join("data"), &arguments)?;
    let client = Client::connect_by(&Dialer::default().with_token(TOKEN)?, node.address()).await?;
    publish(&client, JOURNEY).await?;
    accept(&client, event("ann", "1", "signed_up")).await?;
    let backup = [
        "--token-file",
        &token,
        "backup",
        "create",
        "--to",
        "s3://backups",
    ];
    let backup = Ctl::new(&programs, node.address()).run(&backup)?;
    assert_ne!(backup.code, 0, "{backup:?}");

    for target in &targets {
        let request = format!("CONNECT {target} HTTP/1.1\r\n");
        wait_until(&request, || async {
            requests.lock().contains(&request).then_some(())
        })
        .await?;
    }
    let reason =
        format!("proxy {proxy} (HTTPS_PROXY) did not open a tunnel to {keys}: it returned 403");
    wait_until("the reason in the log", || async {
        node.warnings().into_iter().find(|it| it.contains(&reason))
    })
    .await?;
    Ok(())
}
