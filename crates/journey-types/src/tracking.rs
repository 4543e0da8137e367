//! The marks that the tracking API puts on an event, so that the customer's partition can apply the
//! rules that depend on the customer's state.

use crate::ids::SourceName;

/// The prefix of the source of events that were sent with a browser key. The key's name follows.
pub const BROWSER_SOURCE_PREFIX: &str = "journeyd.browser:";

/// The property that holds default values for the traits `timezone`, `locale` and `email`. It is
/// removed before the event is stored, and schemas do not declare it.
pub const DEFAULT_TRAITS: &str = "journeyd.default_traits";

impl SourceName {
    /// Whether the source is a browser key, which anyone can use.
    #[must_use]
    pub fn is_browser(&self) -> bool {
        self.as_str().starts_with(BROWSER_SOURCE_PREFIX)
    }
}
