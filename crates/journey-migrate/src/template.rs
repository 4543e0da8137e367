//! Translates one template to the content language, and detects its dialect.

mod braze;
mod customer_io;
mod dialect;
mod elements;
mod expression;
mod filters;
mod klaviyo;
mod liquid;
mod listmonk;
mod mailchimp;
mod operand;
mod scope;
mod shopify;
mod tokens;
mod writer;

pub use self::dialect::Dialect;
pub(crate) use self::klaviyo::column_of as klaviyo_column;
pub(crate) use self::operand::{field, is_identifier, quoted};
use self::writer::Writer;
pub(crate) use self::writer::excerpt;
pub use self::writer::{Problem, Translation};
use crate::error::MigrateError;
use crate::limits::SOURCE_SIZE_BYTES_MAX;

/// Starts of words that only the tags of our own templates contain.
const OWN_WORDS: [&str; 6] = [
    "customer.traits",
    "entry.properties",
    "vars.",
    "default(",
    "browser_url",
    "preferences_url",
];

/// The dialect of a template. `None` if it has no tags, or is already a journeyd template.
pub fn detect(source: &str) -> Option<Dialect> {
    // The marker of an earlier translation quotes a foreign tag.
    if source.contains(" untranslated \"`") {
        return None;
    } else if mailchimp::is_used_in(source) {
        return Some(Dialect::Mailchimp);
    }
    let tags = source.split("{{").skip(1).chain(source.split("{%").skip(1));
    let tags = tags.filter_map(|it| it.split('}').next());
    let tags: Vec<&str> = tags.map(|it| it.trim_matches(['%', '-', ' '])).collect();
    let has = |is_sign: fn(&str) -> bool| tags.iter().any(|it| is_sign(it));
    let is_own = |tag: &str| {
        let mut words = tag.split([' ', '|']);
        words.any(|word| OWN_WORDS.iter().any(|it| word.starts_with(it)))
    };
    if tags.is_empty() {
        None
    } else if has(braze::is_sign) {
        Some(Dialect::Braze)
    } else if has(listmonk::is_sign) {
        Some(Dialect::Listmonk)
    } else if has(is_own) || is_valid(source) {
        None
    } else if shopify::is_used_in(&tags) && !has(customer_io::reads_event) {
        Some(Dialect::Shopify)
    } else if has(klaviyo::is_sign) && !has(customer_io::is_sign) {
        Some(Dialect::Klaviyo)
    } else {
        Some(Dialect::Liquid)
    }
}

/// Whether a text is a valid journeyd template, without partials.
pub fn is_valid(template: &str) -> bool {
    writer::check(template).is_empty()
}

/// Translates a template. `is_html` states that values will be escaped, which is also assumed if
/// the template has HTML tags.
///
/// # Errors
/// If the template is too large.
pub fn translate(
    source: &str,
    dialect: Dialect,
    is_html: bool,
) -> Result<Translation, MigrateError> {
    if source.len() > SOURCE_SIZE_BYTES_MAX {
        return Err(MigrateError::LargeTemplate);
    }
    let source = source.trim_start_matches('\u{feff}');
    let mut notes = Vec::new();
    let source = &match dialect {
        Dialect::Mailchimp => mailchimp::with_optional_links(source, &mut notes),
        Dialect::Listmonk => listmonk::without_browser_link(source, &mut notes),
        Dialect::Shopify => shopify::without_assets(source, &mut notes),
        Dialect::Liquid | Dialect::Braze | Dialect::Klaviyo => source.to_owned(),
    };
    let mut writer = Writer::new(source);
    notes
        .into_iter()
        .for_each(|note| writer.note(note.to_owned()));
    match dialect {
        Dialect::Mailchimp => mailchimp::translate(source, &mut writer),
        Dialect::Listmonk => listmonk::translate(source, &mut writer),
        Dialect::Liquid | Dialect::Braze | Dialect::Klaviyo | Dialect::Shopify => {
            liquid::translate(source, dialect, is_html, &mut writer);
        }
    }
    Ok(writer.finish())
}
