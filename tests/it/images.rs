//! Uploaded images: every node serves them, backups contain them, and emails link to them.

use std::io::Cursor;
use std::path::Path;
use std::time::Duration;

use journey_client::{Client, WorkerMessage, wire};
use journey_types::Value;
use rand::{Rng as _, SeedableRng as _};
use tests::{
    ClusterPlan, ClusterProcess, Ctl, MailServer, NodeProcess, free_address, http_get, http_post,
    wait_until,
};

use crate::cluster_world::{client_of, ctl_of};
use crate::restore::Original;
use crate::security::ClosedNode;
use crate::world::{World, accept, event_with, programs, publish};

/// A PNG that is stored unchanged.
pub(crate) fn logo() -> Vec<u8> {
    let (mut pixels, mut file) = (image::RgbImage::new(301, 120), Cursor::new(Vec::new()));
    rand::rngs::SmallRng::seed_from_u64(1).fill_bytes(&mut pixels);
    pixels.write_to(&mut file, image::ImageFormat::Png).unwrap();
    file.into_inner()
}

async fn upload(client: &Client) -> anyhow::Result<wire::Image> {
    let (name, content) = ("logo.png".to_owned(), logo().into());
    let request = wire::UploadImageRequest {
        name,
        content,
        ..Default::default()
    };
    Ok(client.upload_image(request).await?)
}

/// One pixel.
fn gif() -> wire::UploadImageRequest {
    let file =
        b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;";
    wire::UploadImageRequest {
        name: "pixel.gif".to_owned(),
        content: file.to_vec().into(),
        ..Default::default()
    }
}

async fn list(client: &Client) -> anyhow::Result<Vec<wire::Image>> {
    Ok(client.list_images(Default::default()).await?.images)
}

fn expect_logo(address: &str, path: &str) -> anyhow::Result<()> {
    let response = http_get(address, path)?;
    for part in [" 200 ", "image/png", "31536000, immutable", "nosniff"] {
        anyhow::ensure!(response.head.contains(part), response.head);
    }
    assert!(response.bytes == logo());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_serves_an_image_even_without_a_quorum() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start_as(&programs(), ClusterPlan::of(3, 3)).await?;
    let client = client_of(&cluster, 0).await?;
    let image = wait_until("the upload", async || upload(&client).await.ok()).await?;
    let ctl = ctl_of(&cluster);
    let listed = wait_until("the list", async || ctl.json(&["image", "list"]).ok()).await?;
    assert_eq!(listed[0]["path"], image.path);
    let other = cluster.nodes()[2].http().to_owned();
    let is_served = async || expect_logo(&other, &image.path).ok();
    wait_until("the image on another node", is_served).await?;
    cluster.node(0).kill()?;
    cluster.node(1).kill()?;
    expect_logo(&other, &image.path)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_cluster_serves_an_image() -> anyhow::Result<()> {
    let mut original = Original::start_as(|programs| programs).await?;
    let image = upload(&original.client).await?;
    original.back_up()?;
    original.node.terminate()?;
    let (node, client, _) = original.restored("restored", &[]).await?;
    expect_logo(node.http(), &image.path)?;
    assert_eq!(list(&client).await?, [image]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_workspace_has_its_own_images_and_only_an_admin_deletes_them() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let (shop, _) = closed.caller(&[wire::Role::Author], &["shop"]).await?;
    let (other, _) = closed.caller(&[wire::Role::Author], &["other"]).await?;
    let wire::Image { id, path, .. } = upload(&shop).await?;
    assert_eq!(list(&other).await?, []);
    assert_ne!(upload(&other).await?.id, id);
    let draft = wire::CreateDraftRequest {
        text: path.clone(),
        ..Default::default()
    };
    shop.create_draft(draft).await?;
    for (client, n_uses) in [(&shop, 1), (&other, 0), (&closed.admin, 1)] {
        let request = wire::ListImagesRequest {
            include_uses: true,
            ..Default::default()
        };
        assert_eq!(client.list_images(request).await?.uses.len(), n_uses);
    }
    let delete = wire::DeleteImageRequest { id: id.clone() };
    let hide = wire::HideImageRequest { id, unhide: false };
    let foreign = other.hide_image(hide.clone()).await;
    assert!(foreign.unwrap_err().is_not_found());
    shop.hide_image(hide).await?;
    assert_eq!(list(&shop).await?, []);
    expect_logo(closed.node.http(), &path)?;
    assert_eq!([upload(&shop).await?], *list(&shop).await?);

    let quota = wire::SetQuotaRequest {
        workspace: "shop".to_owned(),
        quota: Some(wire::Quota {
            images: Some(1),
            ..Default::default()
        }),
    };
    closed.admin.set_quota(quota).await?;
    let full = shop.upload_image(gif()).await.unwrap_err().to_string();
    assert!(full.contains("workspace quota shop --images"), "{full}");
    other.upload_image(gif()).await?;

    let as_author = shop.delete_image(delete.clone()).await;
    assert!(as_author.unwrap_err().is_permission_denied());
    closed.admin.delete_image(delete).await?;
    let gone = http_get(closed.node.http(), &path)?;
    assert!(gone.code == 404 && gone.head.contains("no-store"));
    let for_shop = wire::UploadImageRequest {
        workspace: "shop".to_owned(),
        ..gif()
    };
    let foreign = other.upload_image(for_shop.clone()).await;
    assert!(foreign.unwrap_err().is_permission_denied());
    let by_admin = closed.admin.upload_image(for_shop).await?;
    assert_eq!([by_admin], *list(&shop).await?);
    shop.upload_image(gif()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn finalizing_moves_images_and_keeps_waiting_attachments() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let earlier = programs().with_environment("JOURNEY_TEST_FORMAT", "5");
    let mut node = NodeProcess::start(&earlier, directory.path(), &[])?;
    let client = Client::connect(node.address()).await?;
    let content = "content: invoice\nvariants: [ { channel: email, subject: Hi, body: Hi } ]";
    publish(&client, content).await?;
    let image = upload(&client).await?;
    expect_logo(node.http(), &image.path)?;
    client.send_message(invoice("ann")).await?;

    drop(client);
    tokio::task::block_in_place(|| {
        node.terminate()?;
        node.set_environment("JOURNEY_TEST_FORMAT", "6");
        node.restart()
    })?;
    let client = Client::connect(node.address()).await?;
    let ctl = Ctl::new(&programs(), node.address());
    wait_until("format 6", || async {
        let upgrade = ctl.json(&["upgrade", "finalize"]).ok()?;
        (upgrade["format"] == 6).then_some(())
    })
    .await?;
    wait_until("the image to move", || async {
        expect_logo(node.http(), &image.path).unwrap();
        let log = node.log();
        log.iter()
            .any(|line| line.contains("image moved"))
            .then_some(())
    })
    .await?;
    expect_logo(node.http(), &image.path)?;
    assert_eq!(list(&client).await?, [image]);

    let size_bytes = logo().len() as u64;
    let size = format!("{}B", 2 * size_bytes);
    ctl.json(&["workspace", "quota", "default", "--files-size", &size])?;
    client.send_message(invoice("ben")).await?;
    wait_for_attachments(&client, size_bytes).await?;
    let full = client.send_message(invoice("cat")).await.unwrap_err();
    assert!(full.to_string().contains("--files-size"), "{full}");

    let mut worker = client.work(wire::Subscribe::default()).await?;
    let mut n_sent = 0;
    while n_sent < 2 {
        let next = tokio::time::timeout(Duration::from_secs(100), worker.next());
        if let WorkerMessage::Effect(effect) = next.await?? {
            assert!(effect.attachments == invoice("").attachments);
            n_sent += 1;
        }
    }
    ctl.json(&["customer", "erase", "ben", "--yes"])?;
    wait_for_attachments(&client, 0).await
}

fn invoice(customer: &str) -> wire::SendMessageRequest {
    wire::SendMessageRequest {
        customer_id: customer.to_owned(),
        content: "invoice".to_owned(),
        idempotency_key: "1".to_owned(),
        traits_json: format!(r#"{{"email":"{customer}@example.org"}}"#),
        attachments: vec![wire::Attachment {
            filename: "logo.png".to_owned(),
            content_type: "image/png".to_owned(),
            content: logo().into(),
            ..Default::default()
        }],
        ..Default::default()
    }
}

async fn wait_for_attachments(client: &Client, size_bytes: u64) -> anyhow::Result<()> {
    wait_until("the size of the attachments", || async {
        let listed = client.list_workspaces(Default::default()).await.ok()?;
        let usage = listed.workspaces.first()?;
        let is_counted = listed.partitions_counting == 0 && usage.images == 1;
        (is_counted && usage.attachments_size_bytes == size_bytes).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_image_follows_the_public_url() -> anyhow::Result<()> {
    let (server, public) = (MailServer::start()?, free_address()?);
    let world = World::start_with(&format!(
        "[public]\nlisten = '{public}'\n[connectors.mail]\nkind = 'smtp'\nserver = '{}'\n\
         tls = 'none'\nfrom = 'node@shop.example'",
        server.address()
    ))
    .await?;
    let file = world.directory.path().join("logo.png");
    std::fs::write(&file, logo())?;
    let run = |group, verb, file: &Path| world.ctl.run(&[group, verb, file.to_str().unwrap()]);
    let uploaded = run("image", "upload", &file)?;
    assert!(uploaded.stderr.contains("no public URL"), "{uploaded:?}");
    let path = uploaded.stdout.trim();
    expect_logo(&public, path)?;
    let in_acme = [
        "--workspace",
        "acme",
        "image",
        "upload",
        file.to_str().unwrap(),
    ];
    let of_acme = world.ctl.json(&in_acme)?;
    assert_eq!(of_acme["workspaces"][0], "acme");
    let listed = world.ctl.json(&["--workspace", "acme", "image", "list"])?;
    assert_eq!(listed.as_array(), Some(&vec![of_acme]));
    let anonymous = http_post(world.node.http(), "/console/images/upload?name=a", "")?;
    assert!(anonymous.code == 403 && anonymous.body.starts_with("{\"error\""));

    let text = format!(
        "journey: hi\nentry: [ {{ event: identify }} ]\npolicy: {{ purpose: service }}\n\
         steps: {{ hi: {{ message: {{ content: hi, channels: [email] }} }} }}\n---\n\
         content: hi\nvariants: [ {{ channel: email, subject: Hi, markdown: '![Logo]({path})' }} ]\n"
    );
    let file = file.with_extension("yaml");
    std::fs::write(&file, text)?;
    let published = format!("{:?}", run("journey", "publish", &file)?);
    assert!(published.contains("has an image, but"), "{published}");
    // The warnings follow the brand that is being published, not the one that it replaces.
    let (url, no_url) = ("public_url: https://l.example", "");
    for (setting, n_warnings) in [(url, 0), (no_url, 1), (url, 0)] {
        let brand = format!("brand: b\nlogo: https://l.example{path}\n{setting}");
        let warnings = publish(&world.client, &brand).await?.diagnostics;
        assert_eq!(warnings.len(), n_warnings, "{warnings:?}");
    }
    let email = [("email", Value::text("ann@shop.example"))];
    accept(&world.client, event_with("ann", "1", "identify", &email)).await?;
    let mail = wait_until("the email", async || server.received().pop()).await?;
    let html = mail.content.replace("=\n", "");
    let url = format!("\"https://l.example{path}\"");
    assert!(html.contains(&url), "{html}");
    change_public_url(&world, &server, path).await
}

async fn change_public_url(world: &World, server: &MailServer, path: &str) -> anyhow::Result<()> {
    // The logo has the URL from the time of its upload.
    let brand = format!("brand: b\nlogo: https://l.example{path}\npublic_url: https://new.example");
    publish(&world.client, &brand).await?;
    let email = [("email", Value::text("ben@shop.example"))];
    accept(&world.client, event_with("ben", "1", "identify", &email)).await?;
    let html_of = async |n_earlier: usize| {
        let mail = wait_until("the email", async || {
            server.received().into_iter().nth(n_earlier)
        });
        anyhow::Ok(mail.await?.content.replace("=\n", ""))
    };
    let (html, url) = (html_of(1).await?, format!("\"https://new.example{path}\""));
    assert_eq!(html.matches(&url).count(), 2, "{html}");
    assert!(!html.contains("l.example"), "{html}");

    let foreign = format!("https://other.example/m/i/{}.png", "0".repeat(32));
    let images = format!("<img src=\"https://l.example{path}\"><img src=\"{foreign}\">");
    let fields = [("subject", "Hi".to_owned()), ("html", images)];
    let test = wire::SendTestMessageRequest {
        channel: "email".to_owned(),
        address: "cat@shop.example".to_owned(),
        content: "hi".to_owned(),
        rendered: fields.map(|(name, text)| (name.to_owned(), text)).into(),
        ..Default::default()
    };
    world.client.send_test_message(test).await?;
    let html = html_of(2).await?;
    assert!(html.contains(&url) && html.contains(&foreign), "{html}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cli_deletes_an_image_in_use_only_with_force() -> anyhow::Result<()> {
    let world = World::start_with("").await?;
    let wire::Image { path, .. } = upload(&world.client).await?;
    let brand = format!("brand: shop\nlogo: https://old.example{path}");
    publish(&world.client, &brand).await?;
    let draft = wire::CreateDraftRequest {
        text: format!("content: other\n---\ncontent: sale\nvariants: [ '{path}"),
        ..Default::default()
    };
    world.client.create_draft(draft).await?;
    let uses = "brand shop, draft of content sale";
    let listed = world.ctl.run(&["image", "list"])?;
    assert!(listed.stdout.contains(uses), "{listed:?}");
    for (arguments, error) in [
        (["logo.png", "--yes"], uses),
        (["logo.png", "--force"], "add --yes"),
        (["other.png", "--yes"], "there is no image"),
    ] {
        let rejected = world.ctl.run(&[["image", "delete"], arguments].concat())?;
        assert!(rejected.stderr.contains(error), "{rejected:?}");
    }
    expect_logo(world.node.http(), &path)?;
    let delete = ["image", "delete", &path, "--force", "--yes"];
    world.ctl.json(&delete)?;
    assert_eq!(list(&world.client).await?, []);
    Ok(())
}
