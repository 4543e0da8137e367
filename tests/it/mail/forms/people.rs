//! A subscriber and an account with the same address are one person, also in an erasure.

use journey_client::wire::get_own_view_request::Wish;
use journey_client::{Client, wire};
use tests::{Ctl, NodeProcess, wait_until};

use super::Shop;
use crate::identities::{said, tell};
use crate::world::{programs, publish};

const ADDRESS: &str = "ann@mail.example";
const SUBSCRIBER: &str = "email:ann@mail.example";
const ACCOUNT: &str = r#"{"email": "Ann@Mail.example"}"#;

/// Waits until an identifier leads to the customer.
async fn expect_leads_to(ctl: &Ctl, identifier: &str, customer: &str) -> anyhow::Result<()> {
    wait_until(&format!("{identifier} leads to {customer}"), || async {
        let shown = ctl.json(&["customer", "show", identifier]).ok()?;
        (shown["customer"]["customerId"] == customer).then_some(())
    })
    .await
}

impl Shop {
    /// Submits the form, and returns the link in the `number`th email to the address.
    async fn request_link(&self, number: u8) -> anyhow::Result<String> {
        assert_eq!(self.submit("double", ADDRESS, number)?.code, 200);
        wait_until("the confirmation email", || async {
            let mail = self
                .server
                .received()
                .into_iter()
                .nth((number - 1).into())?;
            let text = mail.content.replace("=\n", "");
            let mut words = text.split_whitespace();
            Some(
                words
                    .find_map(|word| word.strip_prefix(super::URL))?
                    .to_owned(),
            )
        })
        .await
    }

    /// A subscriber, and then the account `u1` with the same address.
    async fn with_joined_account() -> anyhow::Result<(Self, String)> {
        let shop = Self::start().await?;
        let link = shop.request_link(1).await?;
        assert!(shop.confirms(&link)?);
        tell(&shop.world.client, "u1", "identify", ACCOUNT).await?;
        expect_leads_to(&shop.world.ctl, SUBSCRIBER, "u1").await?;
        Ok((shop, link))
    }

    async fn privacy_page(&self, wish: Wish) -> anyhow::Result<wire::OwnView> {
        let request = wire::CreateLinkRequest {
            customer_id: "u1".to_owned(),
            ..Default::default()
        };
        let request = wire::GetOwnViewRequest {
            link: self.world.client.create_link(request).await?.link,
            wish: Some(wish),
            ..Default::default()
        };
        Ok(self.world.client.get_own_view(request).await?)
    }

    fn import(&self, csv: &str, options: &[&str]) -> anyhow::Result<String> {
        let file = self.world.file("list.csv", csv)?;
        let arguments = [&["customer", "import-list", &file], options].concat();
        let output = self.world.ctl.run(&arguments)?;
        Ok(output.stdout + &output.stderr)
    }
}

#[tokio::test]
async fn an_unproved_address_stays_out_of_the_privacy_page_and_its_erasure() -> anyhow::Result<()> {
    let (shop, _) = Shop::with_joined_account().await?;
    let (traits, has_consent) = shop.profile("u1")?;
    assert!(has_consent && traits["city"] == "Spamton");
    let page = format!("{:?}", shop.privacy_page(Wish::Export(true)).await?);
    assert!(page.contains("Ann@Mail.example"), "{page}");
    assert!(
        !page.contains("Spamton") && !page.contains("form_subscribed"),
        "{page}"
    );
    let link = shop.world.ctl.run(&["customer", "link", SUBSCRIBER])?;
    assert!(
        link.stderr.contains("has not proved the address"),
        "{link:?}"
    );

    assert!(shop.privacy_page(Wish::Erase(true)).await?.erased);
    expect_leads_to(&shop.world.ctl, SUBSCRIBER, SUBSCRIBER).await?;
    let (traits, has_consent) = shop.profile(SUBSCRIBER)?;
    assert!(has_consent && traits["city"] == "Spamton");
    Ok(())
}

#[tokio::test]
async fn a_confirmation_link_proves_the_address() -> anyhow::Result<()> {
    let (shop, _) = Shop::with_joined_account().await?;
    let opt_out = r#"{"purpose": "news"}"#;
    tell(&shop.world.client, "u1", "unsubscribed", opt_out).await?;
    assert!(shop.confirms(&shop.request_link(2).await?)?);
    let page = shop.privacy_page(Wish::Export(true)).await?;
    assert!(page.export.contains("Spamton"), "{page:?}");

    assert!(shop.privacy_page(Wish::Erase(true)).await?.erased);
    let shown = shop.world.ctl.run(&["customer", "show", SUBSCRIBER])?;
    assert!(shown.stderr.contains("erased"), "{shown:?}");
    Ok(())
}

#[tokio::test]
async fn only_a_new_sign_up_brings_an_erased_person_back() -> anyhow::Result<()> {
    let (shop, old_link) = Shop::with_joined_account().await?;
    let ctl = &shop.world.ctl;
    said(ctl, &["customer", "erase", "u1", "--yes"]).await?;
    assert!(!shop.confirms(&old_link)?);
    let report = shop.import("email,consent.news\nANN@mail.example,yes\n", &[])?;
    assert!(report.contains("ERASED"), "{report}");
    let other_id = "id,email,consent.news\ncrm-7,ann@mail.example,yes\n";
    shop.import(other_id, &["--as-of", "2020-01-01"])?;
    wait_until("the erasure of the old row", || async {
        let shown = ctl.run(&["customer", "show", "crm-7"]).ok()?;
        shown.stderr.contains("erased").then_some(())
    })
    .await?;

    // Anybody can submit the address, so that alone readmits nothing.
    let new_link = shop.request_link(2).await?;
    assert_ne!(ctl.run(&["customer", "show", SUBSCRIBER])?.code, 0);
    assert!(shop.confirms(&new_link)?);
    assert!(shop.profile(SUBSCRIBER)?.1);
    assert!(!shop.confirms(&old_link)?);
    Ok(())
}

#[tokio::test]
async fn commands_find_the_person_by_any_spelling_of_the_address() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let (client, ctl) = (&shop.world.client, &shop.world.ctl);
    let reset = "content: reset\nvariants: [ { channel: email, subject: Reset, body: Hi } ]";
    publish(client, reset).await?;
    tell(client, "u1", "identify", ACCOUNT).await?;
    wait_until("the holder", || async {
        let found = ctl.run(&["customer", "find", ADDRESS]).ok()?.stdout;
        found.contains("u1").then_some(())
    })
    .await?;
    let request = wire::SendMessageRequest {
        customer_id: SUBSCRIBER.to_owned(),
        content: "reset".to_owned(),
        idempotency_key: "1".to_owned(),
        ..Default::default()
    };
    client.send_message(request).await?;
    wait_until("the email", || async { shop.server.received().pop() }).await?;

    let erased = ctl.run(&["customer", "erase", "email:ANN@mail.example", "--yes"])?;
    assert!(erased.stdout.starts_with("u1 "), "{erased:?}");
    Ok(())
}

#[tokio::test]
async fn an_erasure_covers_a_former_address_only_if_it_was_proved() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let (client, ctl) = (&shop.world.client, &shop.world.ctl);
    for traits in [
        r#"{"email": "proved@mail.example", "email_verified": true}"#,
        r#"{"email": "typo@mail.example"}"#,
        r#"{"email": "own@mail.example"}"#,
    ] {
        tell(client, "u1", "identify", traits).await?;
    }
    wait_until("the lookups", || async {
        let found = ctl.run(&["customer", "find", "own@mail.example"]).ok()?;
        found.stdout.contains("u1").then_some(())
    })
    .await?;
    said(ctl, &["customer", "erase", "u1", "--yes"]).await?;
    let rows = "id,email\nstranger,typo@mail.example\ncopy,proved@mail.example\n";
    shop.import(rows, &["--as-of", "2020-01-01"])?;
    wait_until("the erasure of the copy", || async {
        let shown = ctl.run(&["customer", "show", "copy"]).ok()?;
        shown.stderr.contains("erased").then_some(())
    })
    .await?;
    tell(client, "email:typo@mail.example", "seen", "").await?;
    expect_leads_to(ctl, "email:typo@mail.example", "stranger").await
}

#[tokio::test]
async fn an_erasure_leaves_an_address_that_another_customer_has() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let (client, ctl) = (&shop.world.client, &shop.world.ctl);
    for id in ["u1", "u2"] {
        tell(client, id, "identify", ACCOUNT).await?;
    }
    wait_until("both holders", || async {
        let found = ctl.run(&["customer", "find", ADDRESS]).ok()?.stdout;
        (found.contains("u1") && found.contains("u2")).then_some(())
    })
    .await?;
    tell(client, SUBSCRIBER, "seen", "").await?;
    expect_leads_to(ctl, SUBSCRIBER, SUBSCRIBER).await?;
    said(ctl, &["customer", "erase", "u2", "--yes"]).await?;
    expect_leads_to(ctl, SUBSCRIBER, "u1").await
}

#[tokio::test]
async fn pairs_from_before_the_upgrade_join_after_a_preview() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let earlier = programs().with_environment("JOURNEY_TEST_FORMAT", "5");
    let data = directory.path().join("data");
    let mut node = NodeProcess::start(&earlier, &data, &["--partitions", "2"])?;
    let client = Client::connect(node.address()).await?;
    let ctl = Ctl::new(&programs(), node.address());
    let ben = r#"{"email": "ben@mail.example"}"#;
    for (id, traits) in [(SUBSCRIBER, ACCOUNT), ("email:ben@mail.example", ben)] {
        tell(&client, id, "identify", traits).await?;
    }
    for (id, traits) in [("u1", ACCOUNT), ("u2", ben)] {
        tell(&client, id, "identify", traits).await?;
    }
    let preview = ["customer", "join-addresses"];
    wait_until("both pairs", || async {
        let listed = ctl.run(&preview).ok()?.stdout;
        listed.contains("join 2 profiles").then_some(())
    })
    .await?;
    let apply = ["customer", "join-addresses", "--apply"];
    assert!(ctl.run(&apply)?.stderr.contains("upgrade finalize"));
    said(&ctl, &["customer", "erase", "u2", "--yes"]).await?;
    let shown = ctl.run(&["customer", "show", "email:ben@mail.example"])?;
    assert!(shown.stderr.contains("erased"), "{shown:?}");

    node.kill()?;
    node.set_environment("JOURNEY_TEST_FORMAT", "6");
    node.restart()?;
    let ctl = Ctl::new(&programs(), node.address());
    said(&ctl, &["upgrade", "finalize", "--yes"]).await?;
    let listed = said(&ctl, &preview).await?;
    assert!(
        listed.starts_with("email:ann@mail.example joins u1\n"),
        "{listed}"
    );
    expect_leads_to(&ctl, SUBSCRIBER, SUBSCRIBER).await?;
    said(&ctl, &apply).await?;
    expect_leads_to(&ctl, SUBSCRIBER, "u1").await
}
