//! Sign-ins through a real nginx, from clients with different loopback addresses.

use std::net::TcpStream;
use std::process::{Child, Command};

use journey_client::Client;
use journey_client::audit::read;
use journey_client::wire::Role;
use tests::{NodeProcess, free_address, missing_tool, wait_until};

use super::users::{PASSWORD, email_of, join};
use super::{ADMIN, client};
use crate::world::{programs, write_file};

const ANN: &str = "127.0.0.2";
const STRANGER: &str = "127.0.0.3";

/// An nginx with its own prefix, which is killed on drop.
struct Nginx {
    process: Child,
    address: String,
    directory: tempfile::TempDir,
}

impl Nginx {
    /// Returns `None` if nginx or curl is not installed.
    async fn start(upstream: &str) -> anyhow::Result<Option<Self>> {
        let exists = |program: &&str| Command::new(program).arg("-V").output().is_ok();
        let program = ["nginx", "/usr/sbin/nginx"].into_iter().find(exists);
        let Some(program) = program.filter(|_| exists(&"curl")) else {
            missing_tool("nginx or curl");
            return Ok(None);
        };
        let (directory, address) = (tempfile::tempdir()?, free_address()?);
        let config = include_str!("nginx.conf").replace("LISTEN", &address);
        let config = write_file(
            directory.path(),
            "nginx.conf",
            &config.replace("UPSTREAM", upstream),
        )?;
        let mut command = Command::new(program);
        command.args(["-e", "stderr", "-c", config.as_str(), "-p"]);
        let nginx = Self {
            process: command.arg(directory.path()).spawn()?,
            address,
            directory,
        };
        let is_listening = async || TcpStream::connect(&nginx.address).ok();
        wait_until("nginx to listen", is_listening).await?;
        Ok(Some(nginx))
    }

    /// Makes a request from a source address, which has its own cookies. Returns the response with
    /// its headers. Each client also forges `X-Forwarded-For`.
    fn curl(&self, source: &str, path: &str, arguments: &[&str]) -> anyhow::Result<String> {
        let output = Command::new("curl")
            .current_dir(self.directory.path())
            .args([
                "-q",
                "-sSi",
                "--noproxy",
                "*",
                "-m",
                "60",
                "--interface",
                source,
            ])
            .args(["-b", source, "-c", source])
            .args(["-H", "X-Forwarded-For: 203.0.113.9"])
            .args(arguments)
            .arg(format!("http://{}{path}", self.address))
            .output()?;
        anyhow::ensure!(output.status.success(), "{output:?}");
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Submits the console's sign-in form for Ann.
    fn sign_in(&self, source: &str, password: &str) -> anyhow::Result<String> {
        let origin = format!("Origin: http://{}", self.address);
        let form = format!(
            "email={}&password={}",
            email_of("ann"),
            password.replace(' ', "+")
        );
        self.curl(source, "/console/sign-in", &["-H", &origin, "-d", &form])
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        drop(self.process.kill());
        drop(self.process.wait());
    }
}

async fn wait_for_entry(admin: &Client, call: &str, subject: &str) -> anyhow::Result<()> {
    let is_recorded = async || {
        let entries = read(admin, 0).await.ok()?;
        let mut of_call = entries.iter().filter(|entry| entry.call == call);
        of_call.any(|entry| entry.subject == subject).then_some(())
    };
    wait_until(subject, is_recorded).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_client_and_the_origin_are_right_behind_nginx() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let token = write_file(directory.path(), "admin.token", ADMIN)?;
    let programs = programs()
        .with_environment("JOURNEY__AUTH__ADMIN_TOKEN_FILE", &token)
        .with_environment("JOURNEY__TRUSTED_PROXIES", "127.0.0.1, 192.0.2.0/24");
    let data = directory.path().join("data");
    let node = NodeProcess::start(&programs, &data, &["--partitions", "1"])?;
    let Some(nginx) = Nginx::start(node.http()).await? else {
        return Ok(());
    };
    let admin = client(node.address(), ADMIN).await?;
    join(&admin, "ann", Role::Admin).await?;
    let assert_has = |response: String, text: &str| assert!(response.contains(text), "{response}");

    // A stranger locks out only the stranger's own address, also in the JSON API.
    for _ in 0..10 {
        assert_has(nginx.sign_in(STRANGER, "guess")?, "password is wrong");
    }
    assert_has(nginx.sign_in(STRANGER, PASSWORD)?, "too many attempts");
    let json = r#"{"email": "ann@shop.example", "password": "guess"}"#;
    let arguments = ["-H", "Content-Type: application/json", "-d", json];
    let response = nginx.curl(STRANGER, "/journey.v1.UserService/SignIn", &arguments)?;
    assert_has(response, "too many attempts");
    assert_has(nginx.sign_in(ANN, PASSWORD)?, "HTTP/1.1 303");
    assert_has(
        nginx.curl(ANN, "/console/account", &[])?,
        "ann@shop.example",
    );

    // More strangers lock out all new browsers, but not the one that Ann has used.
    for source in ["127.0.0.4", "127.0.0.5"] {
        for _ in 0..10 {
            assert_has(nginx.sign_in(source, "guess")?, "password is wrong");
        }
    }
    assert_has(nginx.sign_in("127.0.0.6", PASSWORD)?, "too many attempts");
    assert_has(
        nginx.curl(ANN, "/console/sign-out", &["-d", ""])?,
        "HTTP/1.1 303",
    );
    assert_has(nginx.sign_in(ANN, PASSWORD)?, "HTTP/1.1 303");

    let foreign = ["-H", "Origin: https://other.example", "-d", ""];
    assert_has(
        nginx.curl(ANN, "/console/sign-out", &foreign)?,
        "HTTP/1.1 403",
    );
    wait_for_entry(&admin, "SignIn", "ann@shop.example from 127.0.0.2").await?;
    for reason in ["wrong password", "too many attempts"] {
        let subject = format!("ann@shop.example from {STRANGER}: {reason}");
        wait_for_entry(&admin, "SignInFailed", &subject).await?;
    }
    Ok(())
}
