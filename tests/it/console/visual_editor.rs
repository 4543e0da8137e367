//! The visual email editor, from an empty message to the email that a mail server receives.

mod saving;

use std::process::Command;

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use tests::{Browser, MailServer, Tab, free_address, wait_until};

use super::open;
use crate::world::{World, accept, event_with, publish};

const SOURCE: &str = "document.querySelector('[name=mjml]').value";
const DOCUMENTS: &str = "
brand: shop
name: Corner shop
color: '#0f766e'
address: 1 High Street
---
segment: members
when: has(customer.traits.first_name)
---
policy: house
purposes: { marketing: { default: granted } }
";
/// A PNG of 120 by 40 pixels.
const LOGO: &str = "iVBORw0KGgoAAAANSUhEUgAAAHgAAAAoAQAAAAAdkQOIAAAAD0lEQVR42mNgGAWjYOAAAAKAAAHaWrItAAAAAElFTkSuQmCC";
/// A PNG of 700 by 40 pixels.
const BANNER: &str = "iVBORw0KGgoAAAANSUhEUgAAArwAAAAoAQAAAAA0qRSSAAAAGklEQVR42u3BAQ0AAADCoPdPbQ8HFAAAAE8GDegAAdw0xxUAAAAASUVORK5CYII=";
/// MJML as a person writes it, with everything that an editor could damage.
const HANDWRITTEN: &str = r#"<mj-section   padding='0px'><mj-column>
  <!-- Greeting -->
  {%- if customer.traits.orders | default(0) > 5 %}
  <mj-text>Hi {{ customer.traits.name | default("<you> & co") }}, <a
    href='https://shop.example/?a=1&amp;b={{ customer.id | default("y") }}'>shop</a></mj-text>
  {% endif %}
  {% for size in customer.traits.sizes | default([]) %}<mj-text>{{ size }}</mj-text>{% endfor %}
  <mj-table><tr><td style="color:red">A&nbsp;B</td></tr></mj-table>
</mj-column></mj-section>
"#;

fn source(tab: &Tab<'_>) -> anyhow::Result<String> {
    Ok(tab
        .evaluate(SOURCE)?
        .as_str()
        .context("no MJML")?
        .to_owned())
}

/// Drags with the events of a mouse, from an element to the top of another.
fn drag(tab: &Tab<'_>, from: &str, to: &str) -> anyhow::Result<()> {
    let script = format!(
        "{{ const [from, to] = {}.map((it) => document.querySelector(it));
           const init = {{ bubbles: true, dataTransfer: new DataTransfer(), clientY: to.getBoundingClientRect().y }};
           from.dispatchEvent(new DragEvent('dragstart', init));
           to.dispatchEvent(new DragEvent('drop', init)); }}",
        json!([from, to])
    );
    tab.evaluate(&script).map(drop)
}

async fn build_email(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    let logo = world.directory.path().join("logo.png");
    std::fs::write(&logo, BASE64_STANDARD.decode(LOGO)?)?;
    let settings = tab.within("Block settings");
    tab.fill("Subject", "Spring is here").await?;
    tab.check_accessibility().await?;
    tab.click("Blank").await?;
    tab.click("Add Image").await?;
    tab.upload("Upload image", &logo).await?;
    tab.fill("Alt text", "Our logo").await?;
    tab.click("Add Columns").await?;
    tab.click("Add Heading").await?;
    tab.type_text("Hello ")?;
    settings.click("Variables").await?;
    settings.select("Variable", "first_name").await?;
    settings.fill("Fallback", "friend").await?;
    settings.click("Insert variable").await?;
    tab.click("Add Text").await?;
    tab.type_text("Only for Ann")?;
    settings.click("Condition").await?;
    settings.select("Show to", "first_name").await?;
    settings.fill("Value", "Ann").await?;
    for (text, membership) in [("Member", "is a member"), ("Guest", "is not a member")] {
        tab.click("Add List").await?;
        tab.type_text(&format!("{text}\nprices"))?;
        settings.click("Numbered list").await?;
        settings.click("Condition").await?;
        settings.select("Show to", "Segment: members").await?;
        settings.select("Membership", membership).await?;
    }
    tab.fill("Preview as", "bo").await?;
    let frame = "document.querySelector('#preview iframe').src";
    let preview = tab.evaluate(&format!("fetch({frame}).then((it) => it.text())"))?;
    let preview = preview.as_str().context("no preview")?;
    assert!(
        preview.contains("Member") && !preview.contains("Guest"),
        "{preview}"
    );
    drag(
        tab,
        "[data-kind=button]",
        ".email-canvas .is-column + .is-column",
    )?;
    tab.fill("Button", "Shop <now>").await?;
    tab.fill("Link URL", "shop.example/spring").await?;
    tab.click("Add Image").await?;
    std::fs::write(&logo, BASE64_STANDARD.decode(BANNER)?)?;
    tab.upload("Upload image", &logo).await?;
    tab.fill("Alt text", "Banner").await?;
    for width in [390, 1280] {
        tab.set_screen(width, "dark")?;
        tab.check_accessibility().await?;
    }
    Ok(())
}

/// The HTML part of an email, which is in the encoding quoted-printable.
fn html_of(mail: &str) -> anyhow::Result<String> {
    let (start, end) = mail
        .find("<!doctype")
        .zip(mail.rfind("</html>"))
        .context("no HTML")?;
    let joined = mail[start..end].replace("=\n", "");
    let mut parts = joined.split('=');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        bytes.push(u8::from_str_radix(&part[..2], 16)?);
        bytes.extend(part[2..].bytes());
    }
    Ok(String::from_utf8(bytes)?)
}

/// What a recipient sees at a width.
fn layout_at(email: &Tab<'_>, width: u32) -> anyhow::Result<Value> {
    email.set_screen(width, "light")?;
    email.evaluate(
        "{ const [left, right] = [...document.querySelectorAll('.mj-column-per-50')].map((it) => it.getBoundingClientRect());
           ({ isSideBySide: left.top === right.top && left.right <= right.left,
              isStacked: left.bottom <= right.top && left.left === right.left,
              fits: document.documentElement.scrollWidth <= innerWidth,
              images: [...document.images].map((it) => [it.alt, it.naturalWidth, it.width]) }) }",
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_columns_with_a_logo_arrive_and_stack_on_a_phone() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let (server, public) = (MailServer::start()?, free_address()?);
    let config = crate::engagement::config(&server, &public);
    let world = World::start_with(&format!("{config}listen = '{public}'\n")).await?;
    publish(&world.client, DOCUMENTS).await?;
    let traits = [("email", "bo@mail.example"), ("first_name", "Bo")];
    let traits = traits.map(|(name, text)| (name, journey_types::Value::text(text)));
    accept(&world.client, event_with("bo", "1", "identify", &traits)).await?;
    let tab = open(&browser, &world).await?;
    tab.click("Broadcasts").await?;
    tab.click("New broadcast").await?;
    tab.fill("Name", "Spring").await?;
    tab.click("Create broadcast").await?;
    tab.click("Continue").await?;
    build_email(&tab, &world).await?;
    tab.click("Review").await?;
    tab.click("Send now").await?;

    let mail = wait_until("the email", async || server.received().pop()).await?;
    let html = html_of(&mail.content)?;
    let email = browser
        .tab(&format!("file://{}", world.file("email.html", &html)?))
        .await?;
    let text = email
        .text("body")
        .await?
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ");
    let expected = "Corner shop Hello Bo Member prices Shop <now> \
        Corner shop 1 High Street Unsubscribe · Email preferences";
    assert_eq!(text, expected);
    assert_eq!(
        email.evaluate("document.querySelectorAll('ol > li').length")?,
        2
    );
    for (width, is_wide, banner) in [(1280, true, 242), (390, false, 324)] {
        let images = [("Our logo", 120, 120), ("Banner", 700, banner)];
        let expected = json!({ "isSideBySide": is_wide, "isStacked": !is_wide, "fits": true, "images": images });
        assert_eq!(layout_at(&email, width)?, expected, "{html}");
    }
    let button = "getComputedStyle(document.querySelector('[href=\"https://shop.example/spring\"]')).backgroundColor";
    assert_eq!(email.evaluate(button)?, "rgb(15, 118, 110)");
    let hosts = "[...document.querySelectorAll('[src], link')].map((it) => new URL(it.src ?? it.href).host)";
    assert_eq!(email.evaluate(hosts)?, json!([public, public]));
    Ok(())
}

async fn new_message<'b>(browser: &'b Browser, world: &World) -> anyhow::Result<Tab<'b>> {
    let tab = open(browser, world).await?;
    tab.click("Messages").await?;
    tab.fill("Name of the new message", "Spring").await?;
    tab.click("New message").await?;
    Ok(tab)
}

#[tokio::test]
async fn an_edit_changes_only_its_block() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let tab = new_message(&browser, &world).await?;
    tab.click("MJML").await?;
    tab.fill("Body", HANDWRITTEN).await?;
    tab.click("Visual").await?;
    let opened = world.client.list_drafts(Default::default()).await?.drafts;
    tab.click("Save").await?;
    let saved = world.client.list_drafts(Default::default()).await?.drafts;
    assert_eq!(saved, opened);

    tab.evaluate("document.querySelector('.email-canvas .selected').focus()")?;
    for key in ["ArrowDown", "ArrowDown", "ArrowDown", "Enter"] {
        tab.press(key)?;
    }
    tab.type_text("\n1 < {{ 2 > 1 }}")?;
    let edited = HANDWRITTEN.replace("</a>", "</a><br>1 &lt; {{ 2 > 1 }}");
    assert_eq!(source(&tab)?, edited);
    tab.press("Escape")?;
    tab.press("Alt+ArrowDown")?;
    let moved = source(&tab)?;
    assert!(moved.contains("{% endfor %}\n  {%- if "), "{moved}");
    tab.press("Backspace")?;
    assert!(!source(&tab)?.contains("if "));
    tab.press("Control+z")?;
    tab.click("Undo edit").await?;
    assert_eq!(source(&tab)?, edited);
    tab.click("Redo edit").await?;
    assert_eq!(source(&tab)?, moved);

    tab.click("Save as template").await?;
    tab.fill("Template name", "House style").await?;
    tab.click("Save template").await?;
    for starter in [
        "Welcome",
        "Newsletter",
        "Announcement",
        "Sale",
        "Invitation",
    ] {
        tab.click("Templates").await?;
        tab.click(starter).await?;
        if starter == "Welcome" {
            tab.click("Replace design").await?;
        }
        tab.wait_for(
            "document.querySelector('#preview iframe') && !document.querySelector('#main p.bad')",
        )
        .await?;
    }
    tab.click("Templates").await?;
    tab.click("house_style").await?;
    assert_eq!(source(&tab)?, moved);
    tab.check_accessibility().await
}

#[test]
fn the_parser_passes_its_unit_tests() -> anyhow::Result<()> {
    let file = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/it/console/visual_editor/parse.test.mjs"
    );
    let output = match Command::new("node").args(["--test", file]).output() {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            journey_test_env::missing_tool("node");
            return Ok(());
        }
        output => output?,
    };
    let report = [output.stdout, output.stderr].concat();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&report)
    );
    Ok(())
}

#[tokio::test]
async fn a_pasted_html_email_is_noticed_and_kept() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let page = "<!DOCTYPE html>\n<html><body>\n\n    <p>Spring</p>\n</body></html>\n";
    let world = World::start().await?;
    let tab = new_message(&browser, &world).await?;
    tab.click("Markdown").await?;
    tab.fill("Body", page).await?;
    tab.wait_for_text("contains an HTML document").await?;
    tab.click("HTML").await?;
    tab.click("Visual").await?;
    tab.wait_for_text("cannot be converted").await?;
    assert_eq!(
        tab.evaluate("document.querySelector('[name=html]').value")?,
        page
    );
    tab.click("Clear and switch").await?;
    tab.wait_for_text("Starters").await
}
