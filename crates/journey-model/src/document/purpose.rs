//! The built-in consent purpose.

/// Consent purpose of journeys that name none, unless a policy sets `default_purpose`.
pub const SERVICE_PURPOSE: &str = "service";
