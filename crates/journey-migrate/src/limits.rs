//! Limits of the translated files.

/// Maximum size of a foreign template: more than a content document can hold. A larger template is
/// rejected.
pub const SOURCE_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Maximum size of an exported JSON file: about a hundred designed emails. A larger file is
/// rejected.
pub const EXPORT_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum number of JSON values in all exported files of one command. A step or a template has
/// about a hundred.
pub(crate) const EXPORT_VALUES_MAX: usize = 200_000;
/// Maximum size of the messages and step conditions of all translated campaigns. Each step gets its
/// own copy of a shared template or filter.
pub(crate) const TRANSLATED_SIZE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Maximum size of one foreign tag's expression, and of its translation. It equals the size of a
/// tag in content. A larger tag is not translated.
pub(crate) const MARKUP_SIZE_BYTES_MAX: usize = 1024;
/// Maximum nesting of blocks, brackets and `liquid` tags, which bounds the recursion. Real templates
/// nest about five deep. A deeper tag is not translated.
pub(crate) const DEPTH_MAX: usize = 32;
/// Maximum number of variables in a template and of values in a `case`, which later tags copy or
/// compare. Further ones are not translated.
pub(crate) const VARIABLES_MAX: usize = 256;
/// Maximum number of notes on one template or campaign, which a person must read. Further notes are
/// omitted.
pub(crate) const NOTES_MAX: usize = 100;
/// Maximum number of characters that a problem quotes, so that its marker fits in a tag. The rest is
/// cut off.
pub(crate) const EXCERPT_CHARS_MAX: usize = 120;
/// Maximum number of steps in a foreign campaign: more than a canvas can show. A larger campaign is
/// rejected.
pub(crate) const STEPS_MAX: usize = 500;
/// Maximum number of characters that a journey id takes from the title, which leaves room for the
/// tool's id and for step names in content ids. The rest is cut off.
pub(crate) const ID_STEM_CHARS_MAX: usize = 24;
/// Maximum number of instances that a customer can have at once in a campaign with an event
/// trigger, which the other tools do not limit. A further event does not enter.
pub(crate) const CONCURRENT_INSTANCES_MAX: i64 = 100;
