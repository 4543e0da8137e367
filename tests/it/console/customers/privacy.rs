//! A support agent merges, exports and erases customers, and copies a privacy link.

use journey_client::wire::{self, Role};
use journey_types::Value;
use serde_json::json;
use tests::{Browser, Tab, http_get, wait_until};

use super::check_page;
use crate::console::find;
use crate::security::client;
use crate::security::users::join;
use crate::world::{World, accept, event_with};

const CUSTOMERS: [(&str, &str, &str); 4] = [
    ("c1", "Ann Lee", "ann@example.org"),
    ("c2", "Ann L.", "family@example.org"),
    ("c3", "Ben Ray", "family@example.org"),
    ("c4", "Cem Kaya", "cem@example.org"),
];

/// Makes the node require a sign-in. Returns a tab of a user with the role `care`, and its token.
async fn sign_in_as_agent<'b>(
    browser: &'b Browser,
    world: &World,
) -> anyhow::Result<(Tab<'b>, String)> {
    let opened = world.client.open_console(wire::OpenConsoleRequest {});
    let url = opened.await?.url;
    let http = url.split('/').nth(2).unwrap();
    let mut tokens = Vec::new();
    for role in [Role::Admin, Role::Care] {
        let created = world.client.create_token(wire::CreateTokenRequest {
            name: format!("{role:?}"),
            roles: vec![role.into()],
            ..Default::default()
        });
        tokens.push(created.await?.text);
    }
    let admin = client(world.node.address(), &tokens[0]).await?;
    join(&admin, "ada", Role::Admin).await?;
    let is_closed = async || (http_get(http, "/console/home").ok()?.code == 401).then_some(());
    wait_until("the console to need a sign-in", is_closed).await?;
    let tab = browser
        .tab(&format!("http://{http}/console/sign-in"))
        .await?;
    let form = json!({ "token": tokens[1] });
    tab.evaluate(&format!(
        "fetch('/console/open', {{ method: 'post', body: new URLSearchParams({form}) }}).then(() => 0)"
    ))?;
    tab.visit(&format!("http://{http}/console/customers"))
        .await?;
    Ok((tab, tokens.remove(1)))
}

#[tokio::test]
async fn an_agent_merges_exports_and_erases_customers() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    for (id, name, email) in CUSTOMERS {
        let traits = [("name", Value::text(name)), ("email", Value::text(email))];
        accept(&world.client, event_with(id, "1", "identify", &traits)).await?;
    }
    let (tab, token) = sign_in_as_agent(&browser, &world).await?;
    let care = client(world.node.address(), &token).await?;
    tab.click("Ann Lee").await?;
    merge(&tab).await?;

    let export = tab.evaluate(
        "fetch(document.querySelector('main a[download]').href).then(async (response) =>
            [response.headers.get('content-disposition'), await response.json()])",
    )?;
    assert!(
        export[0].to_string().contains("customer c2.json"),
        "{export}"
    );
    assert!(export[1]["signature"].is_string(), "{export}");
    assert!(export[1]["export"].to_string().contains("c1"), "{export}");

    tab.click("Privacy link").await?;
    check_page(&tab).await?;
    tab.click("Copy link").await?;
    tab.wait_for_text("is copied").await?;
    let open_link = format!(
        "fetch({}).then((response) => response.status)",
        tab.evaluate("document.querySelector('main input[readonly]').value")?
    );
    assert_eq!(tab.evaluate(&open_link)?, 200);

    tab.click("Back to profile").await?;
    tab.click("Erase").await?;
    tab.wait_for_text("c2, c1").await?;
    check_page(&tab).await?;
    tab.click("Erase customer").await?;
    tab.wait_for_text("The customer was erased.").await?;
    assert!(!tab.text("main").await?.contains("Ann L"));
    assert_eq!(tab.evaluate(&open_link)?, 404);

    // A profile can be open under its own URL or under that of a search.
    tab.click("Ben Ray").await?;
    erase_while_open(&tab, &care, "c3", "it was erased").await?;
    find(&tab, "cem@example.org").await?;
    erase_while_open(&tab, &care, "c4", "Customer not found").await
}

async fn merge(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.click("Merge").await?;
    for (query, result) in [
        ("nobody", "No customer in this workspace"),
        ("c1", "already belongs to this customer"),
        ("Family@example.org", "Choose a customer"),
    ] {
        tab.fill("Other customer", query).await?;
        tab.click("Find").await?;
        tab.wait_for_text(result).await?;
    }
    check_page(tab).await?;
    tab.click("Compare with c2").await?;
    tab.wait_for_text("The merged customer has the id c2")
        .await?;
    let table = tab.text("main table").await?;
    assert!(
        table.contains("Ann Lee") && table.contains("Ann L."),
        "{table}"
    );
    check_page(tab).await?;
    tab.click("Merge customers").await?;
    tab.wait_for_text("Also known as c2, c1").await?;
    check_page(tab).await
}

async fn erase_while_open(
    tab: &Tab<'_>,
    care: &journey_client::Client,
    id: &str,
    text: &str,
) -> anyhow::Result<()> {
    tab.wait_for_text("Active journeys").await?;
    let name = tab.text("h1").await?;
    let request = wire::IdentifierRequest {
        customer_id: id.to_owned(),
        ..Default::default()
    };
    care.erase(request).await?;
    tab.wait_for_text(text).await?;
    assert!(!tab.text("main").await?.contains(&name));
    Ok(())
}
