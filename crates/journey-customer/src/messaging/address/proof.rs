//! Records what an event shows about a customer's claim to an email address.
//!
//! Anybody can type a stranger's address into an app. The customer *proves* the address with a link
//! in a message to it, or the backend does with the trait `email_verified`.

use journey_types::{AddressId, CustomerEvent, IDENTIFY, IdentifierKind, StoredFormat, Value};

use super::owner::{EMAIL_TRAIT, joining_address, joining_address_id};
use super::{Address, AddressChange};
use crate::kernel::{CLICKED, OWN_SOURCE, Turn};
use crate::messaging::{engagement, message};

/// The trait by which a backend states that it has verified the address.
const VERIFIED_TRAIT: &str = "email_verified";

/// Call it before the event changes the traits. `sent` names the identifier that it was sent for.
pub(crate) fn record_evidence(turn: &mut Turn<'_>, event: &CustomerEvent, sent: &CustomerEvent) {
    // The events of an `email:` profile prove nothing for the joined customer.
    if sent.customer.customer.kind() != IdentifierKind::Customer
        || turn.context.stored_format < StoredFormat::ADDRESS_JOINS
    {
        return;
    }
    record_origin(turn, event);
    if let Some(proved) = proved_address(turn, event) {
        let mut book = turn.state.addresses.book.clone();
        book.proved = Some(proved);
        turn.set_book(book);
    }
}

/// Notes an address that a browser key sets, until another source confirms it.
fn record_origin(turn: &mut Turn<'_>, event: &CustomerEvent) {
    let (is_browser, known) = (
        event.source.is_browser(),
        turn.state.addresses.book.from_browser,
    );
    if !is_browser && known.is_none() {
        return;
    }
    let Some(address) = identified_address(event) else {
        return;
    };
    let id = turn.address_id(&address);
    let is_current = joining_address_id(turn) == Some(id);
    let mut book = turn.state.addresses.book.clone();
    if is_browser && !is_current {
        book.from_browser = Some(id);
    } else if !is_browser && known == Some(id) {
        book.from_browser = None;
        if is_current {
            // The reply names the profiles that can now be joined.
            turn.send_to_record(id, Some(&address), AddressChange::Register);
        }
    }
    turn.set_book(book);
}

/// The email address that an `identify` event sets.
pub(crate) fn identified_address(event: &CustomerEvent) -> Option<Address> {
    let is_identify = event.name.as_str() == IDENTIFY;
    let value = event.properties.get(EMAIL_TRAIT).filter(|_| is_identify)?;
    Address::new(value.as_text()?).filter(Address::is_email)
}

/// An opt-out proves nothing: it is the usual response to a message that was meant for another person.
fn proved_address(turn: &Turn<'_>, event: &CustomerEvent) -> Option<AddressId> {
    let is_true = |name: &str| event.properties.get(name) == Some(&Value::Bool(true));
    let named = match (event.source.as_str(), event.name.as_str()) {
        (engagement::SOURCE, CLICKED) => {
            let effect = message::effect_named_by(turn, event)?;
            turn.state.contact.messages.get(&effect)?.address?
        }
        (OWN_SOURCE, "consent") if is_true("granted") => {
            match event.properties.get("address_id").and_then(Value::as_text) {
                Some(id) => id.parse().ok()?,
                // A form subscribes a known address only after its confirmation.
                None if event.properties.contains_key("form") => joining_address_id(turn)?,
                None => return None,
            }
        }
        (OWN_SOURCE, _) => return None,
        _ if event.source.is_browser() => return None,
        (_, IDENTIFY) if is_true(VERIFIED_TRAIT) => {
            let address = identified_address(event).or_else(|| joining_address(turn))?;
            return Some(turn.address_id(&address));
        }
        _ => {
            // A `login` or an `alias` from a verified source merges the address without a proof.
            let rules = &turn.context.catalog.identity;
            let is_verified = rules.verified.contains(&event.source);
            let identifiers = is_verified.then(|| rules.named_by(event))?;
            turn.address_id(&identifiers.iter().find_map(Address::of_identifier)?)
        }
    };
    (joining_address_id(turn) == Some(named)).then_some(named)
}
