//! `policy: { holdout: 5% }`: the share of customers for whom the journey does nothing.

use journey_types::Value;

use crate::notes::Form;
use crate::plan::HOLDOUT_WHOLE;
use crate::reading::Reader;
use crate::yaml::{Node, NodeValue};

/// How many of [`HOLDOUT_WHOLE`] customers are held out.
pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<u16> {
    reader.problems.note_as(node, || [Form::Text]);
    let NodeValue::Text(text) = &node.value else {
        let message = format!(
            "a share such as `5%` is expected here, found {}",
            node.description()
        );
        let written = reader.problems.text().get(node.span.clone());
        let advice = written.map(|written| format!("write `holdout: {written}%`"));
        let advice = advice.filter(|_| matches!(node.value, NodeValue::Int(1..=99)));
        let advice = advice.unwrap_or_else(|| "write `holdout: 5%`".to_owned());
        if !node.is_refused() {
            reader.problems.error(node.span.clone(), message, advice);
        }
        return None;
    };
    let Some(share) = share_of(text) else {
        let message = format!("`{text}` is not a valid share of customers");
        let advice = "write a percentage with two decimals at most, such as `5%` or `0.25%`";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    };
    if share >= HOLDOUT_WHOLE {
        let message = "a holdout of all customers disables the journey";
        let advice = "write less than `100%`, or close it with `journeyctl journey stop`";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    Some(share)
}

/// `5%`, `0.25 %` in hundredths of a percent; `None` where the text is something else or too fine.
pub(crate) fn share_of(text: &str) -> Option<u16> {
    let number = text.trim_end().strip_suffix('%')?.trim_end();
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let are_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    if whole.is_empty() || whole.len() > 3 || fraction.len() > 2 || !are_digits(fraction) {
        return None;
    }
    let whole: u32 = are_digits(whole).then(|| whole.parse().ok())??;
    let fraction: u32 = format!("{fraction:0<2}").parse().ok()?;
    u16::try_from(whole * 100 + fraction).ok()
}

/// The share as it is written.
pub(crate) fn share_text(share: u16) -> String {
    let (whole, fraction) = (share / 100, share % 100);
    let number = format!("{whole}.{fraction:02}");
    format!("{}%", number.trim_end_matches('0').trim_end_matches('.'))
}

pub(super) fn canonical(share: u16) -> Value {
    Value::text(share_text(share))
}
