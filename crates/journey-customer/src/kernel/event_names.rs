//! The names and sources of built-in events that several areas read.

/// The source of the events that a customer creates on the privacy page.
pub const OWN_SOURCE: &str = "customer";

/// A person opened an email.
pub const OPENED: &str = "message_opened";
/// A person clicked a link.
pub const CLICKED: &str = "message_clicked";
/// A proxy or scanner loaded the tracking pixel.
pub const MACHINE_OPENED: &str = "message_machine_opened";
/// A scanner fetched a link.
pub const MACHINE_CLICKED: &str = "message_machine_clicked";
