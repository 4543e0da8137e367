//! Replaces the placeholders of a stored request with values that are known only at dispatch.

use journey_types::http_request::{BODY, HEADERS, METHOD, PATH};

use super::encoding::{Encoding, entities};
use crate::marks::{
    ADDRESS, ENCODED_ADDRESS, ENCODED_LINKS, ESCAPED_ADDRESS, LINKS, MESSAGE_TOKEN, is_mark,
    may_have_marks,
};
use crate::text_filters::percent_encode;
use crate::{MessageLinks, Rendered};

/// A request reads `address`, and the message has none.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the request uses `address`, but the customer has no address on this channel; set `address` \
     for the channel in a policy"
)]
pub struct MissingRecipient;

/// Whether the fields of a message include an HTTP request.
#[must_use]
pub fn has_request(fields: &Rendered) -> bool {
    fields.contains_key(METHOD)
}

/// Fills in `address` and `message_token`. Call it before `Catalog::compose`, which would show the
/// names of these variables in their place.
///
/// # Errors
/// When the request reads an address that the message does not have. The fields are then unchanged.
pub fn fill_recipient(
    fields: &mut Rendered,
    address: Option<&str>,
    message_token: Option<&str>,
) -> Result<(), MissingRecipient> {
    let marks = [ADDRESS, ENCODED_ADDRESS, ESCAPED_ADDRESS];
    if address.is_none() && fields.values().any(|text| text.contains(marks)) {
        return Err(MissingRecipient);
    }
    fill(fields, |mark| recipient_value(mark, address, message_token));
    Ok(())
}

/// Fills in the links. An address or a token that is still missing is shown by its name.
pub(crate) fn fill_request(fields: &mut Rendered, links: Option<&MessageLinks>) {
    fill(fields, |mark| {
        let link = |marks: [char; 4]| Some(links?.urls()[marks.iter().position(|it| *it == mark)?]);
        link(LINKS)
            .map(str::to_owned)
            .or_else(|| link(ENCODED_LINKS).map(percent_encode))
            .or_else(|| recipient_value(mark, Some("ADDRESS"), Some("MESSAGE_TOKEN")))
    });
}

fn recipient_value(mark: char, address: Option<&str>, token: Option<&str>) -> Option<String> {
    // Link placeholders are filled in afterward, so an address must not bring any.
    let address = address.map(|it| it.replace(is_mark, "\u{FFFD}"));
    match mark {
        ADDRESS => address,
        ENCODED_ADDRESS => address.as_deref().map(percent_encode),
        ESCAPED_ADDRESS => address.as_deref().map(entities),
        MESSAGE_TOKEN => token.map(str::to_owned),
        _ => None,
    }
}

/// Replaces each mark that has a value, and encodes the value for its field.
fn fill(fields: &mut Rendered, value_of: impl Fn(char) -> Option<String>) {
    if !has_request(fields) {
        return;
    }
    let of_body = Encoding::of_body(fields.get(HEADERS).map_or("", String::as_str));
    let places = [
        (PATH, Encoding::Percent),
        (HEADERS, Encoding::Header),
        (BODY, of_body),
    ];
    for (name, encoding) in places {
        let Some(text) = fields.get_mut(name).filter(|it| may_have_marks(it)) else {
            continue;
        };
        let mut filled = String::with_capacity(text.len());
        for letter in text.chars() {
            match is_mark(letter).then(|| value_of(letter)).flatten() {
                Some(value) => filled.push_str(&encoding.encode(&value)),
                None => filled.push(letter),
            }
        }
        *text = filled;
    }
}
