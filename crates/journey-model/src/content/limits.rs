//! Limits of content templates and rendering.

use journey_types::limits::TURN_SIZE_BYTES_MAX;

/// Maximum size of one template: enough for a complete HTML email with its styles. A larger
/// template fails validation.
pub(crate) const TEMPLATE_SIZE_BYTES_MAX: usize = 64 * 1024;
/// Maximum number of fields in a variant: subject, preheader, body, text and channel-specific
/// fields. A variant with more fails validation.
pub(crate) const FIELDS_PER_VARIANT_MAX: usize = 16;
/// Maximum number of texts in one HTTP request, each of which is compiled as a template: enough for a
/// Slack message with its 50 blocks. A request with more fails validation.
pub(crate) const REQUEST_TEMPLATES_MAX: usize = 512;
/// Maximum size of one `{{ … }}` or `{% … %}` tag. It bounds how many strings a tag can concatenate
/// in memory. A larger tag fails validation.
pub(crate) const TAG_SIZE_BYTES_MAX: usize = 1024;
/// Maximum size of one rendered field, and of a string that a filter produces. With a larger
/// result, rendering fails.
pub(crate) const FIELD_SIZE_BYTES_MAX: usize = 64 * 1024;
/// Maximum total size of a message's rendered fields, which are journaled in the turn that grants
/// the message. With a larger result, rendering fails.
pub(crate) const MESSAGE_SIZE_BYTES_MAX: usize = 128 * 1024;
/// Maximum number of template instructions in one rendering, which take at most a few tens of
/// milliseconds. When the fuel runs out, rendering fails.
pub(crate) const FUEL: u64 = 50_000;
/// Maximum recursion depth of one rendering. Real tags and values nest far less. Deeper recursion
/// fails the rendering.
pub(crate) const RECURSION_MAX: usize = 64;
/// Maximum size of the template excerpt that an error message quotes. A longer excerpt is omitted.
pub(crate) const UNDERLINE_SIZE_BYTES_MAX: usize = 80;
/// Maximum number of problems reported for one template. Further problems usually follow from the
/// first ones, and are omitted.
pub(crate) const PROBLEMS_MAX: usize = 20;
/// Maximum number of `include` statements in one template, counting those of its partials. It bounds
/// the work and the recursion of the expansion. A template with more fails validation.
pub(crate) const INCLUDES_MAX: usize = 64;
/// Maximum size of a rendered layout without the message: twice its template, which leaves room for
/// values. With a larger result, the built-in layout is used.
pub(crate) const LAYOUT_SIZE_BYTES_MAX: usize = 2 * TEMPLATE_SIZE_BYTES_MAX;
/// Maximum nesting of MJML elements. Real emails nest about ten deep, and the compiler recurses for
/// each level. Deeper MJML is invalid.
pub(crate) const MJML_DEPTH_MAX: usize = 32;
/// Maximum size of one cache of compiled MJML: about a hundred typical emails. A full cache is emptied.
pub(crate) const MJML_CACHE_SIZE_BYTES_MAX: usize = 2 * 1024 * 1024;

const _: () = assert!(
    MESSAGE_SIZE_BYTES_MAX * 4 <= TURN_SIZE_BYTES_MAX,
    "a turn carries several messages"
);
