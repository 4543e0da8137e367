//! Single sign-on in a real browser, with a real provider and two nodes behind a load balancer.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Stdio};

use anyhow::Context as _;
use serde_json::Value;
use tests::{Browser, NodeProcess, Tab, has_tool, http_get, tool, wait_until};

use crate::security::ADMIN;
use crate::world::{programs, write_file};

const SCRIPT: &str = include_str!("single_sign_on/provider.cjs");
const CONTINUE: &str = "Continue with Acme ID";

/// The provider, the load balancer and the nodes. The script ends when its input is dropped.
struct Site {
    script: Child,
    issuer: String,
    console: String,
    _nodes: Vec<NodeProcess>,
    _directory: tempfile::TempDir,
}

impl Site {
    fn start() -> anyhow::Result<Self> {
        let directory = tempfile::tempdir()?;
        let mut script = tool("node")
            .arg(write_file(directory.path(), "provider.cjs", SCRIPT)?)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let mut lines = BufReader::new(script.stdout.as_mut().context("no output")?).lines();
        let line = lines.next().context("the provider did not start")??;
        let (issuer, console) = line.split_once(' ').context("no URLs")?;
        let admin = write_file(directory.path(), "admin.token", ADMIN)?;
        let config = format!(
            "[auth]\nadmin-token-file = {admin:?}\n\
             [auth.jwt]\nissuer = '{issuer}'\nroles-claim = 'groups'\nroles = {{ Marketing = 'care' }}\n\
             workspaces-claim = 'workspaces'\n\
             [auth.oidc]\nclient-id = 'console'\nredirect-url = '{console}/console/oidc/callback'\n\
             scopes = 'profile email groups'\nprovider-name = 'Acme ID'\n"
        );
        let config = write_file(directory.path(), "node.toml", &config)?;
        let secret = "a secret: with + and %";
        let programs = programs().with_environment("JOURNEY__AUTH__OIDC__CLIENT_SECRET", secret);
        // They share only their configuration, which is all that a session may depend on.
        let arguments = ["--partitions", "1", "--config", &config];
        let start = |name| NodeProcess::start(&programs, &directory.path().join(name), &arguments);
        let nodes = vec![start("one")?, start("two")?];
        let input = script.stdin.as_mut().context("no input")?;
        writeln!(input, "{} {}", nodes[0].http(), nodes[1].http())?;
        Ok(Self {
            script,
            issuer: issuer.to_owned(),
            console: format!("{console}/console"),
            _nodes: nodes,
            _directory: directory,
        })
    }

    /// The provider's counters. The query can start or end an outage.
    fn provider(&self, query: &str) -> anyhow::Result<Value> {
        let address = self.issuer.trim_start_matches("http://");
        let body = http_get(address, &format!("/state?{query}"))?.body;
        Ok(serde_json::from_str(&body)?)
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        drop(self.script.wait());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn users_sign_in_stay_signed_in_and_sign_out() -> anyhow::Result<()> {
    let probe = ["-e", "require.resolve('oidc-provider')"];
    let browser = has_tool("oidc-provider", "node", &probe).then(Browser::start);
    let Some(browser) = browser.flatten() else {
        return Ok(());
    };
    let site = Site::start()?;
    let requested = format!("{}/queues?mine=1", site.console);
    let tab = browser.tab(&requested).await?;
    tab.check_accessibility().await?;
    fail_in_each_way(&site, &tab).await?;

    // The requested page is kept through all these failures.
    tab.click("Use another account").await?;
    tab.click("ann").await?;
    tab.wait_for_text("Ann Lee").await?;
    assert_eq!(tab.evaluate("location.href")?, requested);
    let workspace = tab.evaluate("document.querySelector('[name=workspace]').value")?;
    assert_eq!(workspace, "shop");
    tab.visit(&format!("{}/keys", site.console)).await?;
    tab.wait_for_text("This needs the role admin").await?;

    // A live page outlasts its token, although each refresh token works only once.
    tab.click("Journeys").await?;
    let count = |name: &str| site.provider("").ok()?[name].as_u64();
    let (before, revoked_before) = (count("refresh_token"), count("revoked"));
    let renewed = async || (count("refresh_token")? >= before? + 2).then_some(());
    wait_until("two renewals", renewed).await?;
    assert_eq!(count("revoked"), revoked_before);
    tab.wait_for("document.getElementById('connection').hidden")
        .await?;

    tab.click("Sign out").await?;
    tab.wait_for_text("You are signed out").await?;
    let revoked = async || (count("revoked") > revoked_before).then_some(());
    wait_until("the refresh token to be revoked", revoked).await?;
    tab.click("Sign out of Acme ID").await?;
    tab.click("Yes").await?;
    tab.wait_for_text("Goodbye").await?;
    sign_in_again_without_a_refresh_token(&site, &tab).await
}

async fn fail_in_each_way(site: &Site, tab: &Tab<'_>) -> anyhow::Result<()> {
    let stray = "/console/oidc/callback?code=1&state=2";
    let address = site.console.split('/').nth(2).context("no host")?;
    let page = http_get(address, stray)?;
    assert!(page.body.contains("Sign-in has expired"), "{}", page.body);
    site.provider("down=true")?;
    tab.click(CONTINUE).await?;
    tab.wait_for_text("Sign-in is unavailable").await?;
    site.provider("down=false")?;
    tab.click("Try again").await?;
    tab.click("cancel").await?;
    tab.wait_for_text("Sign-in was denied").await?;
    tab.click("Try again").await?;
    tab.click("bob").await?;
    tab.wait_for_text("You signed in as Bob, but").await?;
    tab.check_accessibility().await
}

async fn sign_in_again_without_a_refresh_token(site: &Site, tab: &Tab<'_>) -> anyhow::Result<()> {
    // A sign-in returns to no other site.
    let start = format!("{}/oidc/start?next={}/state", site.console, site.issuer);
    tab.visit(&start).await?;
    tab.click("dan").await?;
    tab.wait_for_text("Sign out").await?;
    assert_eq!(tab.evaluate("location.pathname")?, "/console/home");
    // A live page would sign in again by itself.
    tab.visit(&format!("{}/account", site.console)).await?;
    let status = "fetch('/console/keys').then((response) => response.status)";
    let has_expired = async || (tab.evaluate(status).ok()? == 401).then_some(());
    wait_until("the token to expire", has_expired).await?;
    tab.click("Home").await?;
    tab.wait_for_text("Needs attention").await
}
