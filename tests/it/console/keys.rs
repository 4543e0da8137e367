//! An admin manages tokens and reads the audit log in the console.

use journey_client::wire::{self, Role};
use tests::{Browser, Tab, http_post, http_request};

use super::team::reload;
use crate::security::{ADMIN, ClosedNode, client};

pub(super) async fn sign_in(tab: &Tab<'_>, token: &str) -> anyhow::Result<()> {
    tab.fill("Token", token).await?;
    tab.press("Enter")?;
    tab.wait_for_text("Sign out").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_is_created_used_revoked_and_audited() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let closed = ClosedNode::start().await?;
    let http = closed.node.http();
    let url = format!("http://{http}/console/keys");
    let tab = browser.tab(&url).await?;
    tab.check_accessibility().await?;
    sign_in(&tab, ADMIN).await?;
    tab.fill("Name", "Mia").await?;
    tab.click("Create token").await?;
    tab.wait_for_text("Choose at least one role").await?;
    tab.click("Author").await?;
    tab.click("Care").await?;
    tab.fill("Workspaces", "shop, club").await?;
    tab.select("Expires after", "30 days").await?;
    tab.click("Create token").await?;
    tab.wait_for_text("There is no workspace “club”").await?;
    tab.click("Allow a new workspace").await?;
    tab.click("Create token").await?;
    let text = tab.text("#token").await?;
    reload(&tab).await?;
    assert_eq!(tab.text("#token").await?, text);
    let listed = closed.admin.list_tokens(wire::ListTokensRequest {}).await?;
    assert_eq!(listed.tokens.len(), 1);
    let token = &listed.tokens[0];
    assert_eq!(token.roles, [Role::Author as i32, Role::Care as i32]);
    assert_eq!(token.workspaces, ["club", "shop"]);
    let seconds = token.expires_at.unwrap().seconds - token.created_at.unwrap().seconds;
    assert!((seconds - 30 * 86_400).abs() < 60, "{seconds}");

    let head = http_post(http, "/console/open", &format!("token={text}"))?.head;
    let mut words = head.split([' ', ';']);
    let cookie = [(
        "Cookie",
        words.find(|it| it.starts_with("journeyd-")).unwrap(),
    )];
    for (path, expected) in [
        ("keys", "role <code>admin</code>"),
        ("write-keys", "role <code>admin</code>"),
        ("audit", "<code>operator</code> or <code>admin</code>"),
        ("queues", r#"value="club""#),
        ("queues?workspace=default", "not for default"),
    ] {
        let page = http_request(http, &format!("GET /console/{path}"), &cookie, &[])?.body;
        assert!(page.contains(expected), "{path}: {page}");
    }

    tab.click("All tokens").await?;
    tab.click("Revoke Mia").await?;
    assert!(!tab.text("main").await?.contains(&text));
    tab.check_accessibility().await?;
    // The session ends before the form is submitted, and the form is not lost.
    let other = browser.tab(&url).await?;
    other.click("Sign out").await?;
    other.click("Sign in again").await?;
    tab.click("Confirm").await?;
    tab.wait_for_text("Your session has ended").await?;
    sign_in(&other, ADMIN).await?;
    tab.click("Submit again").await?;
    tab.wait_for_text("Token Mia is revoked").await?;
    let mia = client(closed.node.address(), &text).await?;
    let call = async || mia.get_caller(wire::GetCallerRequest {}).await.err();
    tests::wait_until("the token to be rejected", call).await?;

    super::unfold_tools(&tab).await?;
    tab.click("Audit log").await?;
    tab.wait_for_text("The hash chain is intact").await?;
    tab.select("Area", "Access").await?;
    tab.fill("Text", "revoked").await?;
    tab.click("Filter").await?;
    tab.wait_for("location.search.includes('revoked')").await?;
    let rows = tab.text("tbody").await?;
    assert!(
        rows.contains("Revoked a token") && rows.contains("admin token"),
        "{rows}"
    );
    assert!(!rows.contains("Created a token"), "{rows}");
    tab.check_accessibility().await
}
