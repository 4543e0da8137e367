//! The filters for prices, product images and addresses that Shopify and Braze add to Liquid.

use minijinja::value::{Value, ValueKind};
use minijinja::{AutoEscape, Environment, Error, State};

use super::{is_nil, joined};
use crate::escaping::escape;
use crate::formats::Format;
use crate::lists::fault;
use crate::locale_filters::{Amount, currency_decimals, format_of, price};

/// The fields of an address, by line.
const ADDRESS_LINES: [&[&str]; 6] = [
    &["name"],
    &["company"],
    &["address1"],
    &["address2"],
    &["city", "province_code", "zip"],
    &["country"],
];

pub(super) fn add_filters(environment: &mut Environment<'_>) {
    environment.add_filter("decimals", decimals);
    environment.add_filter("delimited", delimited);
    environment.add_filter("money_from_cents", money_from_cents);
    environment.add_filter("image_url", image_url);
    environment.add_filter("format_address", format_address);
}

/// The text of a value, which is empty if the value is missing.
fn text_of(value: &Value) -> Result<String, Error> {
    Ok(joined(value, "")?.to_string().trim().to_owned())
}

/// `1234.50` in every locale.
fn decimals(value: &Value, n_decimals: usize) -> Result<String, Error> {
    Ok(delimited_with("decimals", &text_of(value)?, n_decimals)?.replace(',', ""))
}

/// `1,234.5` in every locale, with the decimal places that the value is written with.
fn delimited(value: &Value) -> Result<String, Error> {
    let text = text_of(value)?;
    let n_decimals = text.split_once('.').map_or(0, |(_, digits)| digits.len());
    delimited_with("delimited", &text, n_decimals)
}

fn delimited_with(filter: &str, text: &str, n_decimals: usize) -> Result<String, Error> {
    if text.is_empty() {
        return Ok(String::new());
    }
    Ok(Amount::read(filter, text, Some(n_decimals))?.signed(Format::of(None)))
}

/// Formats hundredths of any currency like `money`. The styles are those of Shopify's filters.
fn money_from_cents(
    state: &State,
    value: &Value,
    currency: &Value,
    style: Option<&str>,
) -> Result<String, Error> {
    let (text, code) = (text_of(value)?, text_of(currency)?.to_ascii_uppercase());
    if text.is_empty() {
        return Ok(text);
    } else if value.kind() == ValueKind::String && text.contains('.') {
        // Shopify's webhooks have prices in this form, which would shrink to a hundredth.
        return Err(fault(format!(
            "`{text}` is not an amount in cents; use `money`"
        )));
    } else if code.is_empty() {
        return Err(fault(
            "a price has no currency; set the brand's `currency`".to_owned(),
        ));
    }
    let cents = Amount::read("money_from_cents", &text, Some(0))?;
    let cents = cents.signed(Format::of(None)).replace(',', "");
    let digits = format!("{:0>3}", cents.trim_prefix('-'));
    let (whole, fraction) = digits.split_at(digits.len() - 2);
    let minus = if cents.starts_with('-') { "-" } else { "" };
    let is_short = style == Some("without_trailing_zeros") && fraction == "00";
    let n_decimals = if is_short {
        0
    } else {
        currency_decimals(&code)?
    };
    let units = format!("{minus}{whole}.{fraction}");
    let amount = Amount::read("money_from_cents", &units, Some(n_decimals))?;
    let format = format_of(state);
    let price = price(&amount, &code, format);
    match style {
        Some("with_currency") if !price.contains(&code) => Ok(format!("{price} {code}")),
        Some("without_currency") => Ok(amount.signed(format)),
        None | Some("with_currency" | "without_trailing_zeros") => Ok(price),
        Some(other) => Err(fault(format!(
            "`{other}` is not `with_currency`, `without_currency` or `without_trailing_zeros`"
        ))),
    }
}

/// The URL of an image, or of the image of a line item or product.
fn image_url(value: &Value) -> Result<String, Error> {
    let inner = |value: &Value, names: &[&str]| {
        let mut fields = names.iter().filter_map(|name| value.get_attr(name).ok());
        fields.find(|field| !is_nil(field))
    };
    let image = inner(value, &["image", "featured_image"]).unwrap_or_else(|| value.clone());
    let url = inner(&image, &["src", "url"]).unwrap_or(image);
    Ok(url.as_str().unwrap_or_default().to_owned())
}

/// The lines of a postal address, as a paragraph in HTML.
fn format_address(state: &State, address: &Value) -> Result<Value, Error> {
    let field = |name: &str| {
        let value = address.get_attr(name).unwrap_or_default();
        // A country can be an object.
        text_of(
            &value
                .get_attr("name")
                .ok()
                .filter(|name| !is_nil(name))
                .unwrap_or(value),
        )
    };
    let mut lines = Vec::new();
    for names in ADDRESS_LINES {
        let mut parts = Vec::new();
        for name in names {
            parts.push(match (*name, field(name)?) {
                ("name", text) if text.is_empty() => {
                    format!("{} {}", field("first_name")?, field("last_name")?)
                }
                ("province_code", text) if text.is_empty() => field("province")?,
                (_, text) => text,
            });
        }
        let words: Vec<&str> = parts
            .iter()
            .flat_map(|part| part.split_whitespace())
            .collect();
        lines.extend((!words.is_empty()).then(|| words.join(" ")));
    }
    let text = lines.join("\n");
    if text.is_empty() || *state.auto_escape() == AutoEscape::None {
        return Ok(Value::from(text));
    }
    let html = format!("<p>{}</p>", escape(&text).replace('\n', "<br>"));
    Ok(Value::from_safe_string(html))
}
