//! The image library, and the upload of a logo.

use journey_client::wire;
use tests::{Browser, Tab};

use super::open;
use crate::images::logo;
use crate::world::{World, publish};

const DROP_SVG: &str = "{
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File(['<svg/>'], '<b>.png'));
    document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }));
}";

#[tokio::test]
async fn an_image_is_uploaded_hidden_deleted_and_used_as_a_logo() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start_with("").await?;
    let file = world.directory.path().join("logo.png");
    std::fs::write(&file, logo())?;
    let tab = open(&browser, &world).await?;
    let console = format!("http://{}/console", world.node.http());
    tab.visit(&format!("{console}/images")).await?;
    tab.wait_for_text("No public URL").await?;
    let set_quota = |size: &str| {
        world
            .ctl
            .json(&["workspace", "quota", "default", "--files-size", size])
    };
    set_quota("1KiB")?;
    tab.upload("Upload images", &file).await?;
    tab.wait_for_text("logo.png: The file storage of workspace default is full")
        .await?;
    tab.wait_for_text("--files-size SIZE.").await?;
    set_quota("1MiB")?;
    tab.upload("Upload images", &file).await?;
    tab.wait_for("document.querySelector('.images img')?.naturalWidth === 301")
        .await?;
    tab.evaluate(DROP_SVG)?;
    tab.wait_for_text("<b>.png: SVG is not supported").await?;
    tab.check_accessibility().await?;
    tab.click("Copy URL").await?;
    tab.wait_for_text("The URL is copied.").await?;
    tab.click("Hide").await?;
    tab.click("Hidden images (1)").await?;
    delete_image_in_use(&world, &tab).await?;

    tab.click("Home").await?;
    tab.click("Set your sender and brand").await?;
    tab.upload("Upload logo", &file).await?;
    tab.wait_for_text("Enter the public URL").await?;
    tab.fill("Public URL", "https://links.shop.example/")
        .await?;
    tab.upload("Upload logo", &file).await?;
    let url = "document.querySelector('[name$=logo]').value";
    tab.wait_for(&format!(
        "{url}.startsWith('https://links.shop.example/m/i/')"
    ))
    .await
}

/// Two documents start to use the image while its confirmation is open.
async fn delete_image_in_use(world: &World, tab: &Tab<'_>) -> anyhow::Result<()> {
    let request = wire::ListImagesRequest {
        include_hidden: true,
        include_uses: false,
    };
    let path = &world.client.list_images(request).await?.images[0].path;
    let content = |id: &str| {
        format!(
            "content: {id}\nvariants: [ {{ channel: email, subject: Hi, markdown: '![]({path})' }} ]"
        )
    };
    tab.click("Delete logo.png").await?;
    tab.wait_for_text("No published document or draft").await?;
    publish(&world.client, &content("welcome")).await?;
    let draft = wire::CreateDraftRequest {
        text: content("sale"),
        ..Default::default()
    };
    world.client.create_draft(draft).await?;
    tab.click("Delete permanently").await?;
    for text in [
        "The image is not deleted",
        "Message welcome",
        "Draft: Message sale",
    ] {
        tab.wait_for_text(text).await?;
    }
    tab.check_accessibility().await?;
    tab.click("Delete permanently").await?;
    tab.wait_for_text("The image is deleted.").await
}
