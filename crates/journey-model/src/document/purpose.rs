//! The built-in consent purposes.

/// Consent purpose of journeys that name none, unless a policy sets `default_purpose`.
pub const SERVICE_PURPOSE: &str = "service";

/// The topic that needs no declaration. It needs an opt-in, unless a policy declares otherwise.
pub const MARKETING_PURPOSE: &str = "marketing";

/// The consent to open and click tracking. No message has this purpose.
pub const TRACKING_PURPOSE: &str = "tracking";

/// Whether `marketing` is available beside these purposes. Consent ignores letter case, so a
/// declared `Marketing` replaces it.
pub(crate) fn has_marketing<'p>(mut purposes: impl Iterator<Item = &'p String>) -> bool {
    purposes.all(|id| id == MARKETING_PURPOSE || !id.eq_ignore_ascii_case(MARKETING_PURPOSE))
}
