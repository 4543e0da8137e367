//! The panels, the condition builder and the broadcast controls for roles that cannot use them.

use journey_client::wire::{self, Role};
use journey_edit::broadcast::Broadcast;
use serde_json::json;
use tests::{Browser, Tab};

use crate::engagement::ingest;
use crate::security::ClosedNode;
use crate::world::publish;

const PUBLISHED: &str = "
brand: shop
---
policy: house
purposes: { marketing: { default: granted } }
caps: { news: { max: 5, per: 7d } }
---
form: news
title: News
button: Join
success: Thanks
consent_text: I agree.
confirmation: confirm
topics: [ { purpose: marketing } ]
---
content: confirm
variants: [ { channel: email, subject: Confirm, body: '{{ confirm_url }}' } ]
";
const DRAFT: &str = "
journey: hello
entry: [ { event: identify } ]
steps:
  choose: { split: [ { when: customer.traits.vip, next: end } ] }
---
segment: vip
when: customer.traits.a && (customer.traits.b || customer.traits.c)
";
const SALE: &str = "content: sale\nvariants: [ { channel: email, subject: Sale, body: Hi } ]";
/// The controls of the page's editor, except for those that a user cannot see.
const CONTROLS: &str = "[...document.querySelectorAll('[data-autosave] \
    :is(input:not([type=hidden]), select, textarea, button)')]";

async fn create_draft(closed: &ClosedNode, text: String) -> anyhow::Result<String> {
    let request = wire::CreateDraftRequest {
        text,
        ..Default::default()
    };
    Ok(closed.admin.create_draft(request).await?.draft.unwrap().id)
}

async fn sign_in(tab: &Tab<'_>, closed: &ClosedNode, role: Role) -> anyhow::Result<()> {
    let (_, token) = closed.caller(&[role], &[]).await?;
    tab.fill("Token", &token.text).await?;
    tab.press("Enter")?;
    tab.wait_for_text("Sign out").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_role_gets_only_the_controls_that_it_can_use() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let closed = ClosedNode::start().await?;
    publish(&closed.admin, PUBLISHED).await?;
    let traits = json!({ "email": "ann@mail.example" });
    ingest(&closed.admin, "ann", "identify", traits).await?;
    let draft = create_draft(&closed, DRAFT.to_owned()).await?;
    let message = journey_edit::document(SALE, "content", "sale")?.value;
    let sale = Broadcast::new("broadcast/sale", "Sale", "default").documents(&message)?;
    let sale = create_draft(&closed, sale).await?;
    let console = format!("http://{}/console", closed.node.http());
    let tab = browser.tab(&format!("{console}/home")).await?;

    sign_in(&tab, &closed, Role::Care).await?;
    for page in [
        "settings",
        "settings/rules",
        "forms/edit?id=news",
        &format!("drafts/{draft}/canvas?step=choose"),
        &format!("drafts/{draft}/segment?id=vip"),
        &format!("drafts/{sale}/broadcast/audience"),
        &format!("drafts/{sale}/broadcast/schedule"),
        &format!("drafts/{sale}/broadcast/goal"),
    ] {
        tab.visit(&format!("{console}/{page}")).await?;
        tab.wait_for(&format!("{CONTROLS}.length > 0")).await?;
        // A dropped file is uploaded even if its control is disabled.
        let usable = format!(
            "{CONTROLS}.filter((it) => it.matches(':enabled, [data-image-upload]')).map((it) => it.outerHTML)"
        );
        assert_eq!(tab.evaluate(&usable)?, json!([]), "{page}");
        tab.check_accessibility().await?;
    }
    let review = format!("{console}/drafts/{sale}/broadcast/review");
    tab.visit(&review).await?;
    tab.wait_for_text("1 recipient").await?;
    let is_clean = "!document.querySelector('#review :is(.callout.bad, form[method=post])')";
    tab.wait_for(is_clean).await?;
    tab.click("Sign out").await?;
    tab.click("Sign in again").await?;

    sign_in(&tab, &closed, Role::Author).await?;
    tab.visit(&review).await?;
    tab.click("Publish for an operator to send").await?;
    tab.wait_for_text("Ask an operator").await?;
    let actions = tab.text(".heading .actions").await?;
    assert_eq!(actions.trim(), "Duplicate");
    tab.click("Sign out").await?;
    tab.click("Sign in again").await?;

    sign_in(&tab, &closed, Role::Operator).await?;
    tab.visit(&format!("{console}/broadcasts/sale")).await?;
    tab.click("Send now").await?;
    tab.wait_for_text("The broadcast has started").await
}
