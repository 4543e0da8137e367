//! The names of the fields that have a special meaning in an email.

pub(crate) const HTML: &str = "html";
pub(crate) const MJML: &str = "mjml";
pub(crate) const MARKDOWN: &str = "markdown";
pub(crate) const LAYOUT: &str = "layout";
/// The text template of a layout, and the generated text part beside a `body` that is HTML.
pub(crate) const TEXT: &str = "text";
