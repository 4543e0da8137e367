//! Limits of content templates and rendering.

use journey_types::limits::TURN_SIZE_BYTES_MAX;

/// Maximum size of one template: 256 KiB from an email designer, and room for tags and partials. A
/// larger template fails validation.
pub(crate) const TEMPLATE_SIZE_BYTES_MAX: usize = 288 * 1024;
/// Maximum number of fields in a variant: subject, preheader, body, text and channel-specific
/// fields. A variant with more fails validation.
pub(crate) const FIELDS_PER_VARIANT_MAX: usize = 16;
/// Maximum number of texts in one HTTP request, each of which is compiled as a template: enough for a
/// Slack message with its 50 blocks. A request with more fails validation.
pub const REQUEST_TEMPLATES_MAX: usize = 512;
/// Maximum size of one `{{ … }}` or `{% … %}` tag. It bounds how many strings a tag can concatenate
/// in memory. A larger tag fails validation.
pub(crate) const TAG_SIZE_BYTES_MAX: usize = 1024;
/// Maximum number of `if`, `elif` and `for` statements that are nested or chained. The parser recurses
/// once for each. A template with more fails validation.
pub(crate) const BRANCH_DEPTH_MAX: usize = 1_000;
/// Maximum number of values that one tag can combine with `~`, `+`, lists and maps, including those
/// that its loops have combined. It bounds the memory of a rendering. A tag with more fails validation.
pub(crate) const VALUE_COPIES_MAX: usize = 64;
/// Maximum size of the text that a filter reads, equal to the state of a customer. With a larger
/// text, rendering fails.
pub(crate) const FILTER_INPUT_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Maximum number of items that `split` makes or `sort` orders: one for each byte of an event's
/// properties. With more, rendering fails.
pub(crate) const FILTER_ITEMS_MAX: usize = 32 * 1024;
/// Maximum number of integers that `through` lists: more than a message can show. With more,
/// rendering fails.
pub(crate) const RANGE_ITEMS_MAX: usize = 1_000;
/// Maximum size of a string that a filter produces, and of a rendered HTTP request. With a larger
/// result, rendering fails.
pub(crate) const VALUE_SIZE_BYTES_MAX: usize = 64 * 1024;
/// Maximum total size of a message's rendered fields, which the turn that claims the message can
/// journal: the largest template, its values and a text part. With more, rendering fails.
pub(crate) const MESSAGE_SIZE_BYTES_MAX: usize = 384 * 1024;
/// Maximum total size of everything that the `set` statements of one rendering store, with their
/// repetitions in loops: four times the state of a customer. With more, rendering fails.
pub(crate) const ASSIGNED_SIZE_BYTES_MAX: usize = 4 * FILTER_INPUT_SIZE_BYTES_MAX;
/// Maximum size of a date format, which a few fields and words fill. With a longer one, rendering
/// fails.
pub(crate) const DATE_FORMAT_SIZE_BYTES_MAX: usize = 128;
/// Maximum number of letters for each common word of a language in a text in that language. Prose
/// has about 15. With more, the language of the text is unknown.
pub(crate) const LETTERS_PER_COMMON_WORD_MAX: usize = 40;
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
/// Maximum estimated size of the HTML that MJML compiles to: a hundred times what mail clients
/// display. Larger MJML is invalid.
pub(crate) const MJML_HTML_SIZE_BYTES_MAX: usize = 12 * 1024 * 1024;
/// Maximum total size of the values in converted Markdown or MJML, where a default attribute or a
/// link reference repeats its value. With more, rendering fails.
pub(crate) const REPEATED_VALUES_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Maximum number of table cells in Markdown, including the empty cells that complete short rows.
/// With more, the tables are rendered as text.
pub(crate) const MARKDOWN_CELLS_MAX: usize = 100_000;
/// Maximum size of one cache of compiled MJML or emails: dozens of designed emails. A full cache is
/// emptied.
pub(crate) const CACHE_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Minimum size of a template's text that a draft refers to. A shorter text is copied.
pub(crate) const REFERENCE_SIZE_BYTES_MIN: usize = 16;
/// Minimum size of a fixed part of an email that is encoded only once. Finding a shorter part takes as
/// long as encoding it.
pub(crate) const FIXED_PART_SIZE_BYTES_MIN: usize = 128;
/// Size of an email's HTML above which Gmail hides the rest, with the unsubscribe link, behind "View
/// entire message". A larger email gets a warning.
pub const GMAIL_CLIP_SIZE_BYTES: usize = 102_000;
/// Maximum number of broken links that are reported for one template. A pasted web page can have
/// hundreds.
pub(crate) const BROKEN_LINKS_MAX: usize = 50;
/// Maximum size of another tool's merge tag, without its delimiters. A longer match is ordinary text.
pub(crate) const FOREIGN_TAG_SIZE_BYTES_MAX: usize = 80;
/// Maximum number of merge tags that are reported for one template. A pasted email can have hundreds.
pub(crate) const FOREIGN_TAGS_MAX: usize = 5;
/// Number of characters on each side of a blank value that its excerpt shows: a few words.
pub(crate) const EXCERPT_CHARS: usize = 24;

const _: () = assert!(
    MESSAGE_SIZE_BYTES_MAX * 2 <= TURN_SIZE_BYTES_MAX,
    "a turn carries several messages"
);
