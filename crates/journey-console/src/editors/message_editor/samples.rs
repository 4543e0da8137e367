//! The sample emails that new journeys, steps and sign-up forms start with.
//!
//! A sample is Markdown in the built-in layout, so it follows the brand for as long as nobody edits
//! it. The editor shows it as a design, and stores that design only after its first change.

use journey_edit::Value;

use super::variants::text_of;

/// The form field with the checksum of the design that a sample was shown as.
pub(super) const CHECKSUM_FIELD: &str = "sample";

const TEXTS: &str = concat!(
    // The content of a new step, from `journey_edit`.
    "Hello {{ customer.traits.first_name | default('there') }},\nWrite your message here.\n",
    include_str!("../../marketing/forms/new.yaml"),
    include_str!("../gallery/templates/ab_test.yaml"),
    include_str!("../gallery/templates/abandoned_cart.yaml"),
    include_str!("../gallery/templates/birthday.yaml"),
    include_str!("../gallery/templates/failed_payment.yaml"),
    include_str!("../gallery/templates/survey.yaml"),
    include_str!("../gallery/templates/trial_ending.yaml"),
    include_str!("../gallery/templates/welcome.yaml"),
    include_str!("../gallery/templates/win_back.yaml"),
);

/// Whether the body is Markdown that the console wrote.
pub(super) fn is_sample(variant: &Value) -> bool {
    let (markdown, known) = (text_of(variant, "markdown"), words(TEXTS));
    // A shorter text can be a part of a sample by chance.
    markdown.trim().contains('\n')
        && variant.get("layout").is_none()
        && known.contains(&words(&markdown))
}

pub(super) fn checksum(design: &str) -> String {
    crc32fast::hash(design.as_bytes()).to_string()
}

/// The text without its indentation in YAML.
fn words(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}
