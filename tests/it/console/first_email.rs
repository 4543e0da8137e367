//! From an empty node to a tracked email, its report and a colleague, without YAML or a command.

use anyhow::Context as _;
use tests::{Browser, MailServer, NodeProcess, Tab, http_get, wait_until};

use self::Action::{Click, Fill, See, Select};
use super::team::{create_admin, mailed_link};
use crate::security::users::PASSWORD;
use crate::world::{programs, write_file};

/// The test takes the place of the proxy that forwards this URL to the console's port.
const PUBLIC_URL: &str = "https://links.shop.example";
/// The link, three fields and a button for the administrator, two for the file, and the email's link.
const OTHER_CLICKS: usize = 8;

enum Action {
    Click(&'static str),
    Fill(&'static str, &'static str),
    Select(&'static str, &'static str),
    See(&'static str),
}

const SETTINGS: &[Action] = &[
    Fill("From address", "hello@shop.example"),
    Select("Encryption", "None (private network only)"),
    Click("Save"),
    See("Provider smtp is saved"),
    Click("Sender and brand"),
    Fill("Brand name", "Corner shop"),
    Fill("Postal address", "1 High Street"),
    Fill("Public URL", PUBLIC_URL),
    Click("Review and publish"),
    Click("Publish"),
    See("Published."),
    Click("Rules"),
    Select(
        "Track opens and clicks",
        "For everyone who has not opted out",
    ),
    Fill("Link domains", "shop.example"),
    Click("Add cap"),
    Click("Review and publish"),
    Click("Publish"),
    See("Published."),
    Click("Customers"),
    Click("Import"),
];

const BROADCAST: &[Action] = &[
    Click("Upload"),
    Select("Import Newsletter as", "Consent to marketing (yes/no)"),
    Click("Review import"),
    Click("Start import"),
    See("2 of 2 rows imported"),
    Click("Broadcasts"),
    Click("New broadcast"),
    Fill("Name", "March news"),
    Click("Create broadcast"),
    See("1 recipient"),
    Click("Continue"),
    Fill("Subject", "Spring is here"),
    Click("Markdown"),
    Fill(
        "Body",
        "See our [spring range](https://shop.example/spring).",
    ),
    Click("Review"),
    Click("Send now"),
];

const INVITATION: &[Action] = &[
    Click("Settings"),
    Click("Team"),
    Fill("Name", "Vic"),
    Fill("Email", "vic@shop.example"),
    Click("Viewer"),
    Click("Invite"),
    See("The invitation was sent"),
];

/// Returns the number of mouse clicks. A field takes one, and a drop-down list two.
async fn act(tab: &Tab<'_>, actions: &[Action]) -> anyhow::Result<usize> {
    let mut n_clicks = 0;
    for action in actions {
        n_clicks += match action {
            Click(name) => tab.click(name).await.map(|()| 1),
            Fill(label, text) => tab.fill(label, text).await.map(|()| 1),
            Select(label, option) => tab.select(label, option).await.map(|()| 2),
            See(text) => tab.wait_for_text(text).await.map(|()| 0),
        }?;
    }
    Ok(n_clicks)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tracked_broadcast_takes_fewer_than_sixty_clicks() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let (directory, server) = (tempfile::tempdir()?, MailServer::start()?);
    let node = NodeProcess::start(&programs(), &directory.path().join("data"), &[])?;
    let tab = create_admin(&browser, &node, None).await?;
    let mut n_clicks = OTHER_CLICKS;
    n_clicks += act(
        &tab,
        &[
            Click("Add an email provider"),
            Click("SMTP server Any mail server or email provider."),
        ],
    )
    .await?;
    tab.fill("Server", &server.address()).await?;
    n_clicks += 1 + act(&tab, SETTINGS).await?;
    let people = "Email,Newsletter\nbo@mail.example,yes\ncy@mail.example,no\n";
    let people = write_file(directory.path(), "people.csv", people)?;
    tab.upload("CSV or ZIP file", people.as_ref()).await?;
    n_clicks += act(&tab, BROADCAST).await?;

    let mail = wait_until("the email", async || server.received().pop()).await?;
    assert_eq!(mail.recipient, "bo@mail.example");
    let text = mail.content.replace("=\n", "");
    assert!(text.contains("1 High Street"), "{text}");
    let link = text
        .split_once(&format!("{PUBLIC_URL}/m/c/"))
        .context("no tracked link")?
        .1;
    let path = format!(
        "/m/c/{}",
        link.split(['"', '>', ')', ' ', '\n']).next().unwrap()
    );
    // A click in the first seconds counts as a scanner's.
    let clicked = "document.querySelectorAll('#results b')[3]?.innerText === '1'";
    let agent = [(
        "User-Agent",
        "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0",
    )];
    wait_until("the click in the report", async || {
        let response =
            tests::http_request(node.http(), &format!("GET {path}"), &agent, &[]).ok()?;
        assert_eq!(response.code, 302);
        (tab.evaluate(clicked).ok()? == true).then_some(())
    })
    .await?;
    tab.wait_for_text("https://shop.example/spring").await?;
    n_clicks += act(&tab, INVITATION).await?;
    eprintln!("{n_clicks} clicks");
    assert!(n_clicks < 60, "{n_clicks} clicks");
    tab.click("Home").await?;
    tab.wait_for_text("Needs attention").await?;
    assert_eq!(tab.evaluate("!document.getElementById('checklist')")?, true);

    tab.visit(&mailed_link(&server, "vic@").await?).await?;
    let join = [Fill("Password", PASSWORD), Click("Save and sign in")];
    act(&tab, &join).await?;
    act(
        &tab,
        &[Click("Broadcasts"), Click("March news"), See("Clicked")],
    )
    .await?;
    let post = "fetch('/console/settings/rules', { method: 'POST', body: new URLSearchParams() })";
    assert_eq!(
        tab.evaluate(&format!("{post}.then((it) => it.status)"))?,
        403
    );
    assert_eq!(http_get(node.http(), "/console/broadcasts")?.code, 401);
    Ok(())
}
