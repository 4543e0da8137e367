//! The first administrator, a second factor, a password reset and an invitation, in a browser.

use journey_client::wire;
use tests::{Browser, MailServer, NodeProcess, Tab, free_address, http_request, wait_until};

use crate::engagement::config;
use crate::security::client;
use crate::security::users::{PASSWORD, sign_in};
use crate::world::{programs, write_file};

const NEW_PASSWORD: &str = "a new pass phrase, größer";

/// Opens the link in the node's log, and creates the administrator Ann. If a client has made a call
/// without a token, the page must list it.
pub(super) async fn create_admin<'b>(
    browser: &'b Browser,
    node: &NodeProcess,
    anonymous_call: Option<&str>,
) -> anyhow::Result<Tab<'b>> {
    let tab = browser.tab(&setup_link(node).await?).await?;
    check_both_widths(&tab).await?;
    tab.fill("Name", "Ann Lee").await?;
    tab.fill("Email", "ann@shop.example").await?;
    tab.fill("Password", PASSWORD).await?;
    if let Some(call) = anonymous_call {
        tab.wait_for_text(call).await?;
        tab.wait_for_text("journeyctl token create").await?;
        tab.wait_for("document.querySelector('form li time') !== null")
            .await?;
        // A form that was loaded before the call has no checkbox.
        tab.evaluate("document.querySelector('[name=confirm_lockout]').remove()")?;
        tab.click("Create administrator").await?;
        tab.wait_for_text("Review the callers below").await?;
        tab.fill("Password", &"long ".repeat(30)).await?;
        tab.fill("Email", "typo@shop.example").await?;
        tab.click("Reject these callers").await?;
        tab.click("Create administrator").await?;
        tab.wait_for_text("the password must have 12 to 128")
            .await?;
        tab.fill("Email", "ann@shop.example").await?;
        tab.fill("Password", PASSWORD).await?;
        tab.click("Reject these callers").await?;
    }
    tab.click("Create administrator").await?;
    tab.wait_for_text("Sign out").await?;
    Ok(tab)
}

async fn setup_link(node: &NodeProcess) -> anyhow::Result<String> {
    wait_until("the setup link", async || {
        link_in(&node.log().join("\n"), "/console/setup")
    })
    .await
}

fn link_in(text: &str, path: &str) -> Option<String> {
    let word = text
        .split([' ', '"', '\r', '\n'])
        .find(|it| it.contains(path))?;
    Some(word[word.find("http")?..].to_owned())
}

/// The password link in the latest email to this address.
pub(super) async fn mailed_link(server: &MailServer, to: &str) -> anyhow::Result<String> {
    wait_until("the email", async || {
        let mail = server
            .received()
            .into_iter()
            .rfind(|it| it.recipient.contains(to))?;
        let text = mail
            .content
            .replace("=\r\n", "")
            .replace("=\n", "")
            .replace("=3D", "=");
        link_in(&text, "/console/password")
    })
    .await
}

pub(super) async fn reload(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.evaluate("window.isLeft = true; location.reload()")?;
    tab.wait_for("!window.isLeft && document.readyState === 'complete'")
        .await
}

async fn check_both_widths(tab: &Tab<'_>) -> anyhow::Result<()> {
    for width in [390, 1280] {
        tab.set_screen(width, "light")?;
        tab.check_accessibility().await?;
    }
    Ok(())
}

/// The code of the time step that is `n_steps` from now.
fn code_of(secret: &str, n_steps: u64) -> anyhow::Result<String> {
    let secret = totp_rs::Secret::try_from_base32(secret)?;
    let totp = totp_rs::Builder::new().with_secret(secret).build()?;
    let now = u64::try_from(jiff::Timestamp::now().as_second())?;
    Ok(totp.generate(now + 30 * n_steps).to_string())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_admin_is_created_recovers_a_password_and_invites_a_viewer() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let (directory, server) = (tempfile::tempdir()?, MailServer::start()?);
    let config = write_file(
        directory.path(),
        "node.toml",
        &config(&server, &free_address()?),
    )?;
    let arguments = ["--partitions", "1", "--config", &config];
    let node = NodeProcess::start(&programs(), &directory.path().join("data"), &arguments)?;
    let code = |line: &str| {
        let json = [("Content-Type", "application/json")];
        anyhow::Ok(http_request(node.http(), line, &json, &[])?.code)
    };
    let list_users = "POST /journey.v1.UserService/ListUsers";
    assert_eq!([code("GET /console/home")?, code(list_users)?], [200, 200]);
    let client = journey_client::Client::connect(node.address()).await?;
    let link = setup_link(&node).await?;
    let log = client.diagnose(Default::default()).await?.log;
    assert!(log.contains("web console") && !log.contains(&link), "{log}");
    let (http, stream) = (node.http().to_owned(), [("Accept", "text/event-stream")]);
    let watcher =
        std::thread::spawn(move || http_request(&http, "GET /console/journeys", &stream, &[]));
    let tab = create_admin(&browser, &node, Some("Diagnose")).await?;
    assert_eq!([code("GET /console/home")?, code(list_users)?], [401, 401]);
    let event = tests::http_post(node.http(), "/v1/track", r#"{"userId": "a", "event": "b"}"#)?;
    assert_eq!(event.code, 401);
    let has_ended = async || watcher.is_finished().then_some(());
    wait_until("the anonymous live page to end", has_ended).await?;
    assert_eq!(watcher.join().unwrap()?.code, 200);
    let used = browser.tab(&link).await?;
    used.wait_for_text("The setup link has expired").await?;

    let secret = turn_on_totp(&tab).await?;
    recover_password(&tab, &server, &secret).await?;

    let console = format!("http://{}/console", node.http());
    invite_viewer(&tab, &server, &console).await?;
    lose_session_on_account_page(&tab, &node).await
}

async fn invite_viewer(tab: &Tab<'_>, server: &MailServer, console: &str) -> anyhow::Result<()> {
    let team = format!("{console}/settings/team");
    tab.visit(&team).await?;
    assert!(!tab.text("main").await?.contains("typo@"));
    tab.fill("Name", "<Vic>").await?;
    tab.fill("Email", "vic@shop.example").await?;
    tab.click("Viewer").await?;
    tab.click("Invite").await?;
    tab.wait_for_text("The invitation was sent").await?;
    check_both_widths(tab).await?;
    let invitation = mailed_link(server, "vic@").await?;
    reload(tab).await?;
    assert_eq!(tab.text("#link").await?, invitation);
    tab.click("Back to the team").await?;
    tab.click("Reset <Vic>").await?;
    tab.click("Create link").await?;
    let link = tab.text("#link").await?;
    reload(tab).await?;
    assert_eq!(tab.text("#link").await?, link);
    tab.click("Back to the team").await?;
    tab.click("Change roles <Vic>").await?;
    check_both_widths(tab).await?;
    tab.click("Save roles").await?;
    tab.wait_for_text("the link still works").await?;

    tab.visit(&invitation).await?;
    tab.wait_for_text("The link has expired").await?;
    check_both_widths(tab).await?;
    tab.visit(&link).await?;
    tab.fill("Password", PASSWORD).await?;
    tab.click("Save and sign in").await?;
    tab.wait_for_text("read-only").await?;
    tab.visit(&team).await?;
    tab.wait_for_text("This needs the role admin").await?;
    tab.click("Settings").await?;
    let tabs = "[...document.querySelectorAll('main nav a')].map((it) => it.textContent).join()";
    assert_eq!(tab.evaluate(tabs)?, "Sender and brand,Rules");
    Ok(())
}

/// The node ends the session, and the browser keeps its cookie.
async fn lose_session_on_account_page(tab: &Tab<'_>, node: &NodeProcess) -> anyhow::Result<()> {
    let api = journey_client::Client::connect(node.address()).await?;
    let session = sign_in(&api, "vic", PASSWORD).await?;
    let request = wire::UpdateAccountRequest {
        password: PASSWORD.to_owned(),
        ..Default::default()
    };
    tab.click("<Vic>").await?;
    let vic = client(node.address(), &session).await?;
    vic.update_account(request).await?;
    tab.fill("Current password", PASSWORD).await?;
    tab.fill("New password", NEW_PASSWORD).await?;
    tab.click("Change password").await?;
    tab.wait_for_text("Forgot your password?").await?;
    tab.visit(&format!("http://{}/console/account", node.http()))
        .await?;
    tab.fill("Email", "vic@shop.example").await?;
    tab.fill("Password", PASSWORD).await?;
    tab.click("Sign in").await?;
    tab.wait_for_text("Two-factor authentication").await
}

async fn turn_on_totp(tab: &Tab<'_>) -> anyhow::Result<String> {
    tab.click("Ann Lee").await?;
    check_both_widths(tab).await?;
    let secret = tab.text("#totp-secret").await?;
    for (code, result) in [
        ("12345".to_owned(), "Not saved"),
        (code_of(&secret, 0)?, "Turn off"),
    ] {
        tab.fill("Code", &code).await?;
        tab.fill("Your password", PASSWORD).await?;
        tab.click("Turn on").await?;
        tab.wait_for_text(result).await?;
    }
    Ok(secret)
}

/// The link in the email does not replace the second factor.
async fn recover_password(tab: &Tab<'_>, server: &MailServer, secret: &str) -> anyhow::Result<()> {
    tab.click("Sign out").await?;
    tab.click("Sign in again").await?;
    tab.fill("Email", "ann@shop.example").await?;
    tab.fill("Password", NEW_PASSWORD).await?;
    tab.click("Sign in").await?;
    tab.wait_for_text("the password is wrong").await?;
    check_both_widths(tab).await?;
    tab.click("Forgot your password?").await?;
    check_both_widths(tab).await?;
    tab.fill("Email", "ann@shop.example").await?;
    tab.click("Send link").await?;
    tab.visit(&mailed_link(server, "ann@").await?).await?;
    check_both_widths(tab).await?;
    tab.fill("Password", NEW_PASSWORD).await?;
    tab.click("Save and sign in").await?;
    tab.wait_for_text("Enter your code").await?;
    check_both_widths(tab).await?;
    // The console treats an invalid token as an expired one.
    tab.evaluate("document.querySelector('[name=token]').value = 'old'")?;
    tab.fill("Code", "123456").await?;
    tab.click("Sign in").await?;
    tab.wait_for_text("start again").await?;
    tab.fill("Password", NEW_PASSWORD).await?;
    tab.click("Sign in").await?;
    for (n_steps, result) in [(5, "the code is wrong"), (1, "Sign out")] {
        tab.fill("Code", &code_of(secret, n_steps)?).await?;
        tab.click("Sign in").await?;
        tab.wait_for_text(result).await?;
    }
    Ok(())
}
