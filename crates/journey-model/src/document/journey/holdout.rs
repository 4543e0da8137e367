//! `policy: { holdout: 5% }`: the share of customers for whom the journey does nothing.

use journey_types::Value;

use crate::document::share::{share_of, share_text};
use crate::plan::HOLDOUT_WHOLE;
use crate::reader::{Form, Reader};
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
        if !node.is_rejected() {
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

pub(super) fn canonical(share: u16) -> Value {
    Value::text(share_text(share))
}
