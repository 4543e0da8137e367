//! The console does not depend on the runtime that runs the partitions.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::mpsc;
use std::time::Duration;

use super::{Config, RunningNode, wait_ready};

fn get(address: SocketAddr, path: &str) -> std::io::Result<String> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(20)))?;
    let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes())?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    Ok(response)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_console_responds_while_the_main_runtime_is_busy() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let config: Config = toml::from_str(&format!(
        "data-dir = '{}/data'
        listen = '127.0.0.1:0'
        http-listen = '127.0.0.1:0'
        partitions = 1
        disk = {{ low = '3MiB', high = '2MiB', critical = '1MiB' }}",
        directory.path().display()
    ))?;
    let node = Box::pin(RunningNode::start(&config)).await?;
    wait_ready(&node).await?;
    let (begin, begun) = mpsc::channel();
    let (release, released) = mpsc::channel::<()>();
    tokio::spawn(async move { begin.send(()).is_ok() && released.recv().is_ok() });
    begun.recv()?;
    let page = get(node.http_address().unwrap(), "/console/backups");
    drop(release);
    let page = page?;
    assert!(page.contains("Backups are not set up"), "{page}");
    Ok(Box::pin(node.stop()).await?)
}
