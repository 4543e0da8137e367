//! The names of the fields that have a special meaning in a message.

/// A body in HTML.
pub const HTML: &str = "html";
/// A body in MJML.
pub const MJML: &str = "mjml";
/// A body in Markdown.
pub const MARKDOWN: &str = "markdown";
/// The ID of an email's layout.
pub const LAYOUT: &str = "layout";
/// The text template of a layout, and the generated text part beside a `body` that is HTML.
pub const TEXT: &str = "text";

/// The document key, the template variable and the field of a rendered message.
pub const PUBLIC_REASON: &str = "public_reason";
