//! The place of the visual editor on the page. The editor is in `assets/scripts/email/`.

use journey_content::Brand;
use journey_edit::Value;
use journey_model::Catalog;
use maud::{Html, html};
use serde_json::json;

use super::conversion::EMPTY_DOCUMENT;
use super::tools;
use super::variants::text_of;
use crate::routes;

/// The brand of the content's workspace.
pub(super) fn brand_of<'c>(catalog: &'c Catalog, content: &Value) -> &'c Brand {
    let own = catalog
        .by_workspace
        .get(text_of(content, "workspace").as_str());
    &own.map_or(catalog, |it| it).brand
}

/// The script edits the text of `source`, which is the only control without JavaScript.
pub(super) fn editor(source: &Html, brand: &Brand, traits: &[&str], has_public_url: bool) -> Html {
    // An email can be written before the first customer arrives.
    let traits = if traits.is_empty() {
        &["first_name"]
    } else {
        traits
    };
    let traits = traits.iter().map(|it| json!([tools::trait_path(it), it]));
    let settings = json!({
        "brand": {
            "name": brand.name,
            "logo": brand.logo,
            "address": brand.address,
            "color": brand.color_or_default(),
        },
        "traits": traits.collect::<Vec<_>>(),
        "hasPublicUrl": has_public_url,
        "emptyDocument": EMPTY_DOCUMENT,
        "templatesUrl": routes::EMAIL_TEMPLATES,
    });
    html! { div #visual data-settings=(settings.to_string()) {
        (source)
        div #email-editor .needs-script data-keep {}
    } }
}
