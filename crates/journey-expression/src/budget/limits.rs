//! Limits of one check.

/// Maximum size of one source file: far above any real journey, and far below a size that would
/// slow a publish. A larger file fails validation.
pub const SOURCE_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum estimated memory of the documents in one check, with aliases, partials and patterns
/// expanded. It keeps a check below 64 MiB. Files that need more fail validation.
pub(crate) const CHECK_MEMORY_BYTES_MAX: usize = 40 * 1024 * 1024;
/// Maximum estimated memory of one document's compiled templates: about 2,500 short ones. A document
/// that needs more fails validation.
pub(crate) const TEMPLATES_MEMORY_BYTES_MAX: usize = 40 * 1024 * 1024;
/// Maximum memory of the diagnostics of one check: about 10,000 typical ones. After that, each file
/// reports only its first error.
pub(crate) const DIAGNOSTICS_MEMORY_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Size of the stack on which documents are parsed: several times what the deepest published
/// document needs in a debug build. Only the used pages take memory.
pub(crate) const PARSER_STACK_SIZE_BYTES: usize = 32 * 1024 * 1024;
/// Maximum number of diagnostics for one source file: more than an author reads. Further
/// diagnostics are omitted.
pub const DIAGNOSTICS_PER_SOURCE_MAX: usize = 500;
