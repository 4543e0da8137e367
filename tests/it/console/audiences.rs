//! A marketer imports a list and builds a segment, without YAML or a command.

mod mailchimp;

use journey_client::wire;
use journey_types::Value;
use tests::{Browser, Tab, wait_until};

use super::open;
use crate::world::{World, accept, event, event_with};

const POLICY: &str = "policy: house\npurposes: { marketing: { default: denied } }";

/// As a German Excel saves it: Windows-1252, semicolons, a repeated and an empty header.
const LIST: &[u8] = b"Name;E-Mail;PLZ;Umsatz;Newsletter;Name;\r\n\
    J\xfcrgen;j@example.org;01067;1.234,50;ja;M\xfcller;x\r\n\
    \"Ann \"\"A\"\"; Lee\";ann@example.org;80331;12,00;nein;Lee;\r\n\
    Nobody;;10115;3,00;ja;;\r\n\
    Cem;cem@example.org;10115;7,00;vielleicht;;\r\n";

pub(super) async fn wait_for_members(
    world: &World,
    id: &str,
    n_members: u64,
) -> anyhow::Result<()> {
    let has_members = || async {
        let listed = world
            .client
            .list_segments(wire::ListSegmentsRequest::default());
        let mut segments = listed.await.ok()?.segments.into_iter();
        segments
            .any(|it| it.id == id && it.members == n_members)
            .then_some(())
    };
    wait_until(&format!("{n_members} members of {id}"), has_members).await
}

async fn publish_draft(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.click("Review and publish").await?;
    tab.click("Publish").await
}

#[tokio::test]
async fn import_a_list() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(POLICY).await?;
    let path = std::path::PathBuf::from(world.file("Messe.csv", "")?);
    std::fs::write(&path, LIST)?;
    let tab = open(&browser, &world).await?;
    tab.click("Customers").await?;
    tab.click("Import").await?;
    let workbook = world.file("Messe.xlsx", &format!("PK\x05\x06{}", "\0".repeat(18)))?;
    tab.upload("CSV or ZIP file", workbook.as_ref()).await?;
    tab.click("Upload").await?;
    tab.wait_for_text("save the list as CSV").await?;
    tab.upload("CSV or ZIP file", &path).await?;
    tab.click("Upload").await?;
    tab.wait_for_text("This looks like consent").await?;
    tab.check_accessibility().await?;
    tab.select("Import Newsletter as", "Consent to marketing (yes/no)")
        .await?;
    tab.fill("Trait name of Umsatz", "revenue").await?;
    tab.fill("List name", "Spring Fair").await?;
    tab.click("Review import").await?;
    tab.wait_for_text("Ann \"A\"; Lee").await?;
    tab.check_accessibility().await?;
    let start = tab.evaluate("document.querySelector('form[action$=start]').action")?;
    tab.click("Start import").await?;
    tab.wait_for_text("2 of 4 rows imported").await?;
    let errors = tab.text("main tbody").await?;
    let errors: Vec<&str> = errors.lines().collect();
    assert!(
        errors[0].starts_with('4') && errors[0].contains("is empty"),
        "{errors:?}"
    );
    assert!(
        errors[1].starts_with('5') && errors[1].contains("vielleicht"),
        "{errors:?}"
    );

    let show = |id: &str| {
        Ok::<_, anyhow::Error>(world.ctl.json(&["customer", "show", id])?["customer"].take())
    };
    let customer = show("email:j@example.org")?;
    let expected = serde_json::json!({
        "name": "Jürgen", "email": "j@example.org", "plz": "01067", "revenue": 1234.5, "list_spring_fair": true,
    });
    assert_eq!(customer["traits"], expected);
    let request = wire::CountAudienceRequest {
        purpose: "marketing".to_owned(),
        ..Default::default()
    };
    let counted = world
        .client
        .estimate_audience(request, std::time::Duration::MAX)
        .await?;
    assert_eq!((counted.reachable, counted.no_consent), (1, 2));

    let again = format!(
        "fetch({start}, {{ method: 'post', body: new URLSearchParams('version=1') }})\
         .then((it) => it.text()).then((it) => window.again = it); 0"
    );
    tab.evaluate(&again)?;
    tab.wait_for("window.again?.includes('The import has finished')")
        .await?;

    tab.click("Create segment from list").await?;
    tab.wait_for_text("Jürgen").await?;
    publish_draft(&tab).await?;
    wait_for_members(&world, "spring_fair", 3).await?;
    import_an_export_and_suppressions(&tab, &world).await?;
    mailchimp::import(&tab, &world).await
}

async fn import_an_export_and_suppressions(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    let shop = "Customer ID,Email,Accepts Email Marketing,Phone,Accepts SMS Marketing\n\
                7001,dee@example.org,yes,'+14155550131,no\n";
    tab.click("Customers").await?;
    tab.click("Import").await?;
    tab.upload("CSV or ZIP file", world.file("shop.csv", shop)?.as_ref())
        .await?;
    tab.click("Upload").await?;
    tab.wait_for_text("is a Shopify export").await?;
    tab.click("Review import").await?;
    tab.click("Start import").await?;
    tab.wait_for_text("1 of 1 row imported").await?;
    for (channel, is_allowed) in [("email", true), ("sms", false)] {
        let check = ["contact", "check", "7001", "--purpose", "marketing"];
        let checked = world
            .ctl
            .run(&[&check[..], &["--channel", channel][..]].concat())?;
        assert_eq!(checked.code == 0, is_allowed, "{checked:?}");
    }

    tab.click("Import another file").await?;
    let blocked = world.file("blocked.txt", "eve@example.org\nnobody\n")?;
    tab.upload("CSV or ZIP file", blocked.as_ref()).await?;
    tab.click("Upload").await?;
    tab.select("Everyone in this file", "Suppression list: complained")
        .await?;
    tab.click("Review import").await?;
    tab.click("Suppress addresses").await?;
    tab.wait_for_text("1 of 2 rows imported").await?;
    let listed = world.ctl.run(&["suppression", "list", "eve@example.org"])?;
    assert!(listed.stdout.contains("complained"), "{listed:?}");
    Ok(())
}

#[tokio::test]
async fn an_import_hides_an_erased_customer_and_starts_journeys_on_request() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let journey = "journey: hello\nentry: [ { event: identify } ]\nsteps: { rest: { delay: 1d } }";
    let world = World::with_journeys(journey).await?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    let list = world.file("list.csv", "id,name\nann,Annabel\nben,Benedict\n")?;
    let tab = open(&browser, &world).await?;
    tab.click("Customers").await?;
    tab.click("Import").await?;
    tab.upload("CSV or ZIP file", list.as_ref()).await?;
    tab.click("Upload").await?;
    tab.wait_for_text("Annabel").await?;
    world.ctl.json(&["customer", "erase", "ann", "--yes"])?;

    tab.click("More options").await?;
    tab.click("Start journeys").await?;
    tab.click("Review import").await?;
    tab.wait_for_text("Benedict").await?;
    assert!(!tab.text("main").await?.contains("Annabel"));
    tab.click("Change mapping").await?;
    tab.wait_for_text("Identify customers by").await?;
    assert!(!tab.text("main").await?.contains("Annabel"));

    tab.click("Review import").await?;
    tab.click("Start import").await?;
    tab.wait_for_text("1 of 2 rows imported").await?;
    let listed = world.ctl.run(&["customer", "list", "--journey", "hello"])?;
    assert!(listed.stdout.contains("ben"), "{listed:?}");
    Ok(())
}

#[tokio::test]
async fn build_a_segment() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    for (id, plan, seats) in [
        ("ann", "pro", 12),
        ("ben", "pro", 30),
        ("cem", "pro", 2),
        ("dan", "free", 50),
    ] {
        let traits = [("plan", Value::text(plan)), ("seats", Value::Int(seats))];
        accept(&world.client, event_with(id, "1", "identify", &traits)).await?;
    }
    accept(&world.client, event("ben", "2", "order placed")).await?;
    let tab = open(&browser, &world).await?;
    tab.click("Segments").await?;
    tab.click("New segment").await?;
    tab.fill("Segment name", "Quiet Teams!").await?;
    tab.click("Create segment").await?;
    let size = async |text: &str| {
        let shown = format!("document.querySelector('#estimate .size')?.innerText === '{text}'");
        tab.wait_for(&shown).await
    };
    size("4 customers").await?;

    tab.fill("Condition field", "plan").await?;
    tab.fill("Condition value", "pro").await?;
    size("3 customers").await?;
    tab.click("Add condition").await?;
    // The builder knows that seats are numbers, and chooses "is greater than".
    tab.within("Condition 2")
        .fill("Condition field", "seats")
        .await?;
    tab.within("Condition 2")
        .fill("Condition value", "10")
        .await?;
    size("2 customers").await?;
    assert!(tab.text("#estimate .members").await?.contains("ann"));
    tab.click("Add condition").await?;
    let third = tab.within("Condition 3");
    third.select("Condition type", "Past event").await?;
    third.fill("Condition field", "order placed").await?;
    third.select("Operator", "did not happen").await?;
    third.fill("Period", "30").await?;
    size("1 customer").await?;
    tab.click("Save").await?;
    tab.check_accessibility().await?;

    tab.within("Condition 1").click("Remove condition").await?;
    size("2 customers").await?;
    publish_draft(&tab).await?;
    wait_for_members(&world, "quiet_teams", 2).await?;
    tab.click("Segments").await?;
    let words = "seats is greater than 10 and order placed did not happen in the last 30 days";
    tab.wait_for_text(words).await?;
    tab.click("Quiet Teams!").await?;
    tab.click("Edit").await?;
    size("2 customers").await?;
    // A longer period than the published one is counted from the archive.
    let second = tab.within("Condition 2");
    second.fill("Period", "60").await?;
    size("2 customers").await?;
    // The archive lacks the events that journeyd raises, so only the other row can be counted.
    second.fill("Condition field", "segment_entered").await?;
    size("At most 3 customers").await
}
