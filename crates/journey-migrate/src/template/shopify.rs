//! The variables and filters of Shopify's notification templates.

use super::elements::{IMAGE, rewrite_elements};
use super::operand::{Operand, TRAITS, Type, brand_field, field, quoted};
use super::scope::Scope;

const EVENT: &str = "entry.properties";
/// Variables and filters that only Shopify has, separated by spaces.
const SIGNS: &str = "shop shop_name order_name order_status_url line_items subtotal_line_items \
    total_price subtotal_price fulfillment gift_card img_url format_address money_with_currency \
    money_without_currency money_without_trailing_zeros";
/// The filters for images on Shopify's servers, whose URLs contain a hash of the file.
const ASSET_FILTERS: [&str; 4] = [
    "shopify_asset_url",
    "cdn_asset_url",
    "payment_icon_png_url",
    "payment_type_img_url",
];
/// The width of the logo in pixels, which is a setting in Shopify.
const LOGO_WIDTH: &str = "180";

/// Whether the tags use a name that is typical of Shopify, and that they do not declare themselves.
pub(super) fn is_used_in(tags: &[&str]) -> bool {
    let uses = |tag: &str, name: &str| {
        let unquoted = tag.split(['"', '\'']).step_by(2);
        let mut words = unquoted.flat_map(|code| code.split([' ', '|', ':', '\n']));
        words.any(|word| word.split('.').next() == Some(name))
    };
    let declares = |tag: &str, name: &str| {
        let words: Vec<&str> = tag.split_whitespace().take(2).collect();
        matches!(words[..], ["for" | "assign" | "capture", variable] if variable == name)
    };
    SIGNS.split(' ').chain(ASSET_FILTERS).any(|name| {
        tags.iter().any(|tag| uses(tag, name)) && !tags.iter().any(|tag| declares(tag, name))
    })
}

/// Replaces each of Shopify's own icons with its alternative text.
pub(super) fn without_assets(source: &str, notes: &mut Vec<&'static str>) -> String {
    if source.contains("assets/notifications/") || source.contains("assets/admin/") {
        notes.push(
            "Shopify inlines the linked stylesheet; paste its rules into a `<style>` element",
        );
    }
    rewrite_elements(source, IMAGE, |separator, image| {
        if image.contains("{%") || !ASSET_FILTERS.iter().any(|name| image.contains(name)) {
            return None;
        }
        notes.push(
            "Shopify's own icons were replaced with their `alt` text; upload your own images",
        );
        let alt = image.split_once("alt=").and_then(|(_, rest)| {
            let quote = rest.chars().next().filter(|quote| "\"'".contains(*quote))?;
            Some(rest[1..].split_once(quote)?.0)
        });
        Some(format!("{separator}{}", alt.unwrap_or_default()))
    })
}

/// Whether the path is the shop's address in one line, which is how the brand stores it.
pub(super) fn is_postal_address(root: &str, keys: &[Operand]) -> bool {
    let names = keys.iter().map(Operand::as_text);
    root == "shop" && names.eq([Some("address"), Some("summary")])
}

/// The equivalent of a variable, and whether it includes the first key (1) or not.
pub(super) fn variable(
    root: &str,
    first: Option<&str>,
    notes: &mut Vec<String>,
) -> (String, usize) {
    let of_brand = match (root, first.unwrap_or_default()) {
        ("shop_name", _) => return (brand_field("name", &mut |note| notes.push(note)), 0),
        ("unsubscribe_url", _) => return (root.to_owned(), 0),
        ("shop", name @ ("name" | "email" | "phone" | "currency" | "description")) => name,
        ("shop", "url" | "secure_url") => "website",
        ("shop", "email_logo_url") => "logo",
        ("shop", "email_accent_color") => "color",
        ("shop", "email_logo_width") => {
            notes.push(format!("the logo is {LOGO_WIDTH} pixels wide"));
            return (LOGO_WIDTH.to_owned(), 1);
        }
        // A link such as `customer.reset_password_url` belongs to one message.
        ("customer", name) if !name.is_empty() && !name.ends_with("_url") => {
            return (field(TRAITS, name), 1);
        }
        _ => {
            let note = "Shopify's variables, such as `order_name`, are read from the triggering event; send them as its properties";
            notes.push(note.to_owned());
            return (field(EVENT, root), 0);
        }
    };
    (brand_field(of_brand, &mut |note| notes.push(note)), 1)
}

pub(super) fn filter(
    value: Operand,
    name: &str,
    arguments: &[Operand],
    scope: &mut Scope,
) -> Option<Operand> {
    let (filter, note) = match (name, arguments) {
        (
            "money"
            | "money_with_currency"
            | "money_without_currency"
            | "money_without_trailing_zeros",
            [],
        ) => {
            let style = name
                .strip_prefix("money_")
                .map(|style| format!(", {}", quoted(style)));
            let style = style.unwrap_or_default();
            (
                format!("money_from_cents({EVENT}.currency | or_else(brand.currency){style})"),
                "prices are in cents, in the event's or the brand's `currency`, and in the format of the email's language",
            )
        }
        ("img_url" | "product_img_url", [] | [_]) => (
            "image_url".to_owned(),
            "product images are not resized or cropped; set their `width`",
        ),
        ("format_address", []) => (
            "format_address".to_owned(),
            "addresses have the same order of lines in all countries",
        ),
        _ => return None,
    };
    scope.notes.push(note.to_owned());
    Some(Operand {
        has_markup: name == "format_address" && scope.is_html,
        has_data: true,
        ..value.pipe(&filter, Type::Text)
    })
}

/// The English pattern for `date: format: NAME`.
pub(super) fn date_format(name: &str) -> Option<&'static str> {
    Some(match name {
        "abbreviated_date" => "%b %-d, %Y",
        "basic" => "%m/%d/%Y",
        "date" => "%B %-d, %Y",
        "date_at_time" => "%B %-d, %Y at %-l:%M %P",
        "default" => "%a, %b %-d, %Y, %-l:%M %P %z",
        "on_date" => "on %b %-d, %Y",
        _ => return None,
    })
}
