//! The place of the visual editor on the page. The editor is in `assets/scripts/email/`.

use journey_content::Brand;
use journey_edit::Value;
use journey_model::Catalog;
use maud::{Html, html};
use serde_json::json;

use super::tools;
use super::variants::text_of;
use crate::routes;
use crate::shell::app::App;

/// An MJML document without sections, with the default styles of the visual editor.
pub(super) const EMPTY_DOCUMENT: &str = include_str!("../../shell/assets/scripts/email/empty.mjml");

/// The brand that new designs and blocks copy.
#[derive(Debug, Clone, Copy)]
pub(super) struct Branding<'b> {
    pub(super) brand: &'b Brand,
    /// Without a public URL, a message with an unsubscribe link is not sent.
    pub(super) has_public_url: bool,
}

impl<'b> Branding<'b> {
    /// The brand of the content's workspace.
    pub(super) fn of(app: &App, catalog: &'b Catalog, content: &Value) -> Self {
        let workspace = text_of(content, "workspace");
        let own = catalog.by_workspace.get(workspace.as_str());
        Self {
            brand: &own.map_or(catalog, |it| it).brand,
            has_public_url: app.public_url.is_some() || catalog.brand.public_url.is_some(),
        }
    }

    /// The MJML element with the logo, or else the name.
    pub(super) fn header(self) -> Option<String> {
        let name = self.brand.name.as_deref().map(escape);
        if let Some(logo) = self.brand.logo.as_deref().map(escape) {
            let alt = name.as_deref().unwrap_or("Logo");
            return Some(format!(
                r#"<mj-image src="{logo}" alt="{alt}" width="140px" />"#
            ));
        }
        let style = r#"align="center" font-size="20px" font-weight="bold""#;
        name.map(|name| format!("<mj-text {style}>{name}</mj-text>"))
    }

    /// The HTML of a footer: the name, the postal address and the unsubscribe links.
    pub(super) fn footer(self) -> String {
        let address = self.brand.address.as_deref().unwrap_or_default();
        let address = Vec::from_iter(address.trim().lines().map(str::trim)).join(", ");
        let name = self.brand.name.as_deref().unwrap_or_default();
        let mut lines = vec![escape(name), escape(&address)];
        if self.has_public_url {
            let link = |name: &str, label: &str| {
                format!(r#"<a href="{{{{ {name} }}}}" style="color:inherit">{label}</a>"#)
            };
            let preferences = link("preferences_url", "Email preferences");
            lines.push([link("unsubscribe_url", "Unsubscribe"), preferences].join(" · "));
        }
        lines.retain(|it| !it.is_empty());
        lines.join("<br>")
    }
}

/// Escapes HTML and template tags.
fn escape(text: &str) -> String {
    html! { (text) }.into_string().replace('{', "&#123;")
}

/// The script edits the text of `source`, which is the only control without JavaScript.
pub(super) fn editor(
    source: &Html,
    branding: Branding<'_>,
    traits: &[&str],
    segments: &[String],
) -> Html {
    // An email can be written before the first customer arrives.
    let traits = if traits.is_empty() {
        &["first_name"]
    } else {
        traits
    };
    let traits = traits.iter().map(|it| json!([tools::trait_path(it), it]));
    let settings = json!({
        "brand": {
            "address": branding.brand.address,
            "color": branding.brand.color_or_default(),
        },
        "header": branding.header(),
        "footer": branding.footer(),
        "traits": traits.collect::<Vec<_>>(),
        "segments": segments,
        "links": tools::LINKS,
        "hasPublicUrl": branding.has_public_url,
        "emptyDocument": EMPTY_DOCUMENT,
        "templatesUrl": routes::EMAIL_TEMPLATES,
    });
    html! { div #visual data-settings=(settings.to_string()) {
        (source)
        div #email-editor .needs-script data-keep {}
    } }
}
