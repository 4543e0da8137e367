//! Reads the `attribution` and `currency` settings of a policy.

use journey_types::{Currency, TimeSpan};

use super::AttributionPolicy;
use crate::document::policy::purposes::{read_purposes, require_format_6};
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// The longest window. After that time, a message has little to do with an order.
const WINDOW_MAX: TimeSpan = TimeSpan::from_days(90);

impl AttributionPolicy {
    /// Invalid fields are reported, which makes the caller discard the whole policy.
    pub(in crate::document::policy) fn read(
        reader: &mut Reader<'_, '_>,
        node: &Node,
    ) -> Option<Self> {
        require_format_6(reader, node, "`attribution`");
        let mut fields = Fields::of(node, "`attribution`", reader.problems)?;
        let windows = ["click", "open", "sent"].map(|name| fields.take(name));
        let except = fields.take("except");
        fields.finish(reader.problems);
        let [click, open, sent] = windows.map(|node| read_window(reader, node?));
        Some(Self {
            click: click.unwrap_or(Self::DEFAULT.click),
            open: open.unwrap_or(Self::DEFAULT.open),
            sent: sent.unwrap_or(Self::DEFAULT.sent),
            except: except
                .map(|node| read_purposes(reader, node))
                .unwrap_or_default(),
        })
    }
}

fn read_window(reader: &mut Reader<'_, '_>, node: &Node) -> Option<TimeSpan> {
    let span = reader.duration(node)?;
    if !(TimeSpan::ZERO..=WINDOW_MAX).contains(&span) {
        let message = format!("the window is {span}, but must be from 0s to {WINDOW_MAX}");
        reader.problems.error_only(node.span.clone(), message);
    }
    Some(span)
}

pub(in crate::document::policy) fn read_currency(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<Currency> {
    const EXPECTED: &str = "a currency code of three letters, such as `EUR`,";
    require_format_6(reader, node, "`currency`");
    let currency = Currency::parse(reader.text(node, EXPECTED)?);
    if currency.is_none() {
        reader.expected(node, EXPECTED);
    }
    currency
}
