//! The `attribution` setting of a policy.

pub(super) mod read;

use journey_types::{TimeSpan, Value};

use crate::document::canonical::{map, text, texts};

/// How long before an order a message can earn it. A window of zero turns its rule off.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AttributionPolicy {
    /// The window after a click.
    pub click: TimeSpan,
    /// The window after an open.
    pub open: TimeSpan,
    /// The window after a message was sent.
    pub sent: TimeSpan,
    /// The purposes whose messages earn nothing.
    pub except: Vec<String>,
}

impl AttributionPolicy {
    /// The usual windows of email. A message without a reaction is weak evidence, so its window is
    /// short.
    pub const DEFAULT: &Self = &Self {
        click: TimeSpan::from_days(5),
        open: TimeSpan::from_days(5),
        sent: TimeSpan::from_days(1),
        except: Vec::new(),
    };

    pub(super) fn canonical(&self) -> Value {
        map([
            ("click", text(self.click)),
            ("open", text(self.open)),
            ("sent", text(self.sent)),
            ("except", texts(&self.except)),
        ])
    }
}
