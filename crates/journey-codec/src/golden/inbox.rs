//! The in-app inbox, which stored format 4 adds.

use std::sync::Arc;

use journey_customer::kernel::FactBody;
use journey_customer::messaging::inbox::InboxMessage;
use journey_customer::messaging::{Contact, ContactFact};
use journey_proto::durable;
use journey_types::{EffectKey, Generation};

use super::identity::through;
use super::{at, hex, key, turn_of};
use crate::wire::message::Message as _;
use crate::{decode_entry, encode_entry, stored};

const MESSAGE_HEX: &str = "08011002180320042a016d32090a04626f647912016238054006";

fn message() -> Arc<InboxMessage> {
    Arc::new(InboxMessage {
        generation: Generation::new(1),
        created_at: at(2),
        delivered_at: at(3),
        expires_at: at(4),
        purpose: "m".to_owned(),
        rendered: [("body".to_owned(), "b".to_owned())].into(),
        read_at: Some(at(5)),
        archived_at: Some(at(6)),
    })
}

pub(super) fn fact() -> FactBody {
    let (effect, message) = (EffectKey::own(4), Some(message()));
    ContactFact::InboxChanged { effect, message }.into()
}

#[test]
fn an_inbox_keeps_its_bytes_and_is_read_through_the_generated_code() {
    let (effect, removed) = (EffectKey::own(4), None);
    let removal = ContactFact::InboxChanged {
        effect,
        message: removed,
    };
    let turn = turn_of(vec![fact(), removal.into()]);
    let bytes = encode_entry(&turn);
    assert!(hex(&bytes).contains(MESSAGE_HEX), "{}", hex(&bytes));
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);

    let contact = Contact {
        inbox: [(effect, message())].into(),
        ..Contact::default()
    };
    let customer = key();
    let bytes = stored::encode(Some(&customer), |out| contact.write_fields(out));
    let bytes = through::<durable::Contact>(&bytes);
    let fields = stored::fields(&bytes, "Contact", Some(&customer)).unwrap();
    assert_eq!(Contact::read_fields(fields).unwrap(), contact);
}
