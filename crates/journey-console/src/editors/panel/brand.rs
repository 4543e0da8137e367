//! The controls of a brand: the sender, the appearance and the public URL.

use journey_content::Brand;
use maud::html;

use super::controls::field;
use super::form::Form;
use crate::widgets::ui;

const PUBLIC_URL: &str = "Public URL";

pub(super) fn controls(form: &mut Form<'_>, configured_url: Option<&str>, is_editable: bool) {
    let hint = "The default for every email that names no sender.";
    form.section("Sender", hint, |form| {
        let hint = "For example: Corner shop <hello@shop.example>. \
                    Your provider must allow this address.";
        form.text(field("sender", "From").hint(hint));
        let hint = "Leave empty to get replies at the From address.";
        form.text(field("reply_to", "Reply to").hint(hint));
    });
    let hint = "Appears in emails and on the unsubscribe page.";
    form.section("Brand", hint, |form| {
        form.text(field("name", "Brand name"));
        let hint = "The URL of a PNG image, 80 pixels high. You can also upload one.";
        form.text(field("logo", "Logo URL").hint(hint));
        // The script accepts a dropped file even if the control is disabled.
        if is_editable {
            form.show(&ui::image_upload("Upload logo", Some(&form.name("logo"))));
        }
        color(form);
        let hint = "Many countries require it in marketing email.";
        form.textarea(field("address", "Postal address").hint(hint));
    });
    let hint = "Templates read these values as brand.website, brand.phone and so on.";
    form.section("Details", hint, |form| {
        let hint = "For example: You get this email because you signed up at our shop.";
        form.text(field("description", "Description").hint(hint));
        form.text(field("website", "Website"));
        form.text(field("phone", "Phone"));
        form.text(field("currency", "Currency").hint("A code such as EUR."));
        form.text(field("facebook", "Facebook page"));
        form.text(field("instagram", "Instagram profile"));
        form.text(field("twitter", "X profile"));
    });
    if form.value.get("workspace").is_none() {
        let hint = "Unsubscribe links and tracked links start with this URL.";
        form.section("Links", hint, |form| public_url(form, configured_url));
    }
}

/// A color picker cannot be empty, so it shows the default until the user picks another color.
fn color(form: &mut Form<'_>) {
    let Some(written) = form.scalar("color") else {
        return;
    };
    let brand = Brand {
        color: Some(written.to_ascii_lowercase()).filter(|it| !it.is_empty()),
        ..Brand::default()
    };
    let label = field("color", "Color").hint("For buttons and accents.");
    if let Some(color) = form.input(label.input_type("color"), brand.color_or_default()) {
        form.write("color", Some(color.into()));
    }
}

fn public_url(form: &mut Form<'_>, configured_url: Option<&str>) {
    if let Some(url) = configured_url {
        let hint = "The node's configuration sets this URL, so you cannot change it here.";
        let control = html! { input value=(url) readonly; };
        form.show(&ui::field(PUBLIC_URL, hint, &control));
    } else {
        let hint = "An https:// URL, such as https://links.shop.example. It must forward the path \
                    /m/ to this console's port, and keep working for emails that you have sent.";
        form.text(field("public_url", PUBLIC_URL).hint(hint));
    }
}
