//! The import of a Mailchimp export as one ZIP file, in the console and with `journeyctl`.
//!
//! Every row of `mailchimp.zip` has an opt-in time.
//!
//! | File | Contacts |
//! |---|---|
//! | `subscribed_…` | Sue, Both (opted in after the opt-out below), Gone |
//! | `unsubscribed_…` | Uma, Both, Undated (no `UNSUB_TIME`), Shifted (too many columns) |
//! | `cleaned_…` | Cleo |
//! | `nonsubscribed_…` | Noa |

use journey_client::wire;
use tests::Tab;

use crate::world::{World, accept, event};

const EXPORT: &[u8] = include_bytes!("mailchimp.zip");
const EXPECTED: [(&str, &str); 8] = [
    ("sue", "subscribed"),
    ("both", "opted out"),
    ("gone", "opted out"),
    ("uma", "opted out"),
    ("undated", "opted out"),
    ("shifted", "opted out"),
    ("cleo", "suppressed"),
    ("noa", "no answer"),
];

async fn status(world: &World, workspace: &str, name: &str) -> anyhow::Result<&'static str> {
    let request = wire::GetCustomerRequest {
        workspace: workspace.to_owned(),
        customer_id: format!("email:{name}@mc.example"),
        read: None,
    };
    let customer = world.client.get_customer(request).await?.customer.unwrap();
    let statuses = customer.consent_statuses.iter();
    let mut statuses = statuses.filter(|it| it.purpose == "marketing");
    let status = statuses.find(|it| ["email", ""].contains(&it.channel.as_str()));
    Ok(match status.map(|it| (it.granted, it.source.as_str())) {
        _ if !customer.suppressed.is_empty() => "suppressed",
        Some((true, _)) => "subscribed",
        None | Some((false, "default")) => "no answer",
        Some((false, _)) => "opted out",
    })
}

pub(super) async fn import(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    let workspaces = ["default", "cli", "everyone"];
    for workspace in workspaces {
        let mut opt_out = event("email:gone@mc.example", "1", "unsubscribed");
        workspace.clone_into(&mut opt_out.workspace);
        accept(&world.client, opt_out).await?;
    }
    let path = world.file("audience.zip", "")?;
    std::fs::write(&path, &EXPORT[..EXPORT.len() / 2])?;
    tab.click("Import another file").await?;
    tab.upload("CSV or ZIP file", path.as_ref()).await?;
    tab.click("Upload").await?;
    tab.wait_for_text("incomplete or damaged").await?;

    let path = world.file("export.zip", "")?;
    std::fs::write(&path, EXPORT)?;
    tab.upload("CSV or ZIP file", path.as_ref()).await?;
    tab.click("Upload").await?;
    tab.wait_for_text("3 subscribed, 1 non-subscribed, 1 cleaned, 4 unsubscribed")
        .await?;
    tab.click("Review import").await?;
    tab.click("Start import").await?;
    tab.wait_for_text("8 of 9 rows imported").await?;
    let error = tab.text("main tbody").await?;
    assert!(error.contains("export_1a2b.csv\t5\t"), "{error}");
    tab.check_accessibility().await?;

    let everyone = ["--everyone", "consent.marketing.email"];
    for (workspace, more) in [("cli", &[][..]), ("everyone", &everyone)] {
        let import = ["customer", "import-list", &path, "--workspace", workspace];
        let imported = world.ctl.run(&[&import[..], more].concat())?;
        let place = "unsubscribed_email_audience_export_1a2b.csv:5";
        assert!(imported.stderr.contains(place), "{imported:?}");
    }
    for workspace in workspaces {
        for (name, expected) in EXPECTED {
            let found = status(world, workspace, name).await?;
            assert_eq!(found, expected, "{name} in {workspace}");
        }
    }
    Ok(())
}
