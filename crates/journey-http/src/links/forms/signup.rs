//! A valid submission, and its encrypted form in a confirmation link.

use std::collections::BTreeMap;

use axum::http::HeaderMap;
use data_encoding::BASE64URL_NOPAD;
use journey_content::canonical_locale;
use journey_customer::messaging::Address;
use journey_expression::is_zone;
use journey_model::{FormRow, SignupForm};
use journey_types::email::domain_of;
use journey_types::{ClusterKey, Timestamp};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hkdf::{HKDF_SHA256, Salt};
use serde_json::json;

use super::Inputs;
use crate::limits::{FORM_ADDRESS_SIZE_BYTES_MAX, FORM_VALUE_CHARS_MAX};
use crate::links::words::preferred_locales;

/// The input that names the version of the form that the page showed.
pub(super) const REVISION: &str = "revision";
/// The trait for the visitor's language, and the input that overrides the browser's language.
pub(super) const LOCALE: &str = "locale";
/// The trait for the visitor's time zone, and its input.
pub(super) const TIMEZONE: &str = "timezone";

/// A submission that waits for its confirmation.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Signup {
    pub(super) form: String,
    pub(super) revision: String,
    pub(super) at: Timestamp,
    pub(super) address: Address,
    /// The values of the form's fields, and the visitor's language and time zone.
    pub(super) traits: BTreeMap<String, String>,
    pub(super) purposes: Vec<String>,
}

pub(super) fn field_input(field: &FormRow) -> String {
    format!("field.{}", field.name)
}

pub(super) fn topic_input(topic: &FormRow) -> String {
    format!("topic.{}", topic.name)
}

impl Signup {
    /// Returns `None` for invalid input, and for a page that showed another version of the form.
    pub(super) fn read(form: &SignupForm, inputs: &Inputs, at: Timestamp) -> Option<Self> {
        let mut traits = BTreeMap::new();
        for field in &form.fields {
            let value = read_field(field, inputs)?;
            if !value.is_empty() {
                traits.insert(field.name.clone(), value.to_owned());
            }
        }
        let purposes = read_purposes(form, inputs)?;
        let is_current = inputs.get(REVISION).is_none_or(|it| *it == form.revision);
        is_current.then_some(Self {
            form: form.id.to_string(),
            revision: form.revision.clone(),
            at,
            address: read_address(inputs)?,
            traits,
            purposes,
        })
    }

    /// Adds the visitor's language and time zone where they are valid, unless a field has set them.
    pub(super) fn with_browser(mut self, inputs: &Inputs, headers: &HeaderMap) -> Self {
        let locales = preferred_locales(inputs.get(LOCALE).map(String::as_str), headers);
        let locale = locales.into_iter().find_map(canonical_locale);
        let zone = inputs.get(TIMEZONE).filter(|zone| is_zone(zone)).cloned();
        for (name, value) in [(LOCALE, locale), (TIMEZONE, zone)] {
            if let Some(value) = value {
                self.traits.entry(name.to_owned()).or_insert(value);
            }
        }
        self
    }

    /// The chosen topics.
    pub(super) fn topics<'f>(&self, form: &'f SignupForm) -> impl Iterator<Item = &'f FormRow> {
        let topics = form.topics.iter();
        topics.filter(|it| self.purposes.contains(&it.name))
    }

    /// The token for the link. Mail providers and logs see it, so it is encrypted.
    pub(super) fn encrypt(&self, key: &ClusterKey) -> Option<String> {
        let (at, address) = (self.at.unix_ms(), self.address.as_str());
        let (form, revision) = (&self.form, &self.revision);
        let parts = json!([form, revision, at, address, self.traits, self.purposes]);
        let (mut bytes, nonce) = (parts.to_string().into_bytes(), rand::random());
        let unique = Nonce::assume_unique_for_key(nonce);
        let sealed = link_key(key)?.seal_in_place_append_tag(unique, Aad::empty(), &mut bytes);
        sealed.ok()?;
        Some(BASE64URL_NOPAD.encode(&[&nonce[..], &bytes].concat()))
    }

    /// Returns `None` unless this cluster has created the token.
    pub(super) fn decrypt(key: &ClusterKey, token: &str) -> Option<Self> {
        let mut bytes = BASE64URL_NOPAD.decode(token.as_bytes()).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let opened = link_key(key)?.open_in_place(nonce, Aad::empty(), sealed);
        let (form, revision, at, address, traits, purposes): (_, _, _, String, _, _) =
            serde_json::from_slice(opened.ok()?).ok()?;
        Some(Self {
            form,
            revision,
            at: Timestamp::from_unix_ms(at),
            address: Address::new(&address)?,
            traits,
            purposes,
        })
    }
}

/// The trimmed value of a field, or `None` if it is invalid.
pub(super) fn read_field<'i>(field: &FormRow, inputs: &'i Inputs) -> Option<&'i str> {
    let value = inputs.get(&field_input(field)).map_or("", |it| it.trim());
    let is_invalid = value.chars().count() > FORM_VALUE_CHARS_MAX
        || value.contains(char::is_control)
        || (value.is_empty() && field.is_required);
    (!is_invalid).then_some(value)
}

/// The purposes of the chosen topics, or `None` if there are none. A single topic has no checkbox.
pub(super) fn read_purposes(form: &SignupForm, inputs: &Inputs) -> Option<Vec<String>> {
    let topics = form.topics.iter();
    let topics =
        topics.filter(|it| form.topics.len() == 1 || inputs.contains_key(&topic_input(it)));
    let purposes: Vec<String> = topics.map(|it| it.name.clone()).collect();
    (!purposes.is_empty()).then_some(purposes)
}

/// Accepts one plain address. Comments, quotes, routes and IP addresses could spell one mailbox in
/// many ways, and a display name would put the submitter's text in the email.
pub(super) fn read_address(inputs: &Inputs) -> Option<Address> {
    let text = inputs.get(SignupForm::EMAIL)?;
    let address = Address::new(text).filter(|it| it.is_email() && !text.contains('<'))?;
    let text = address.as_str();
    let (_, top_level) = domain_of(text)?.rsplit_once('.')?;
    let is_valid = text.len() <= FORM_ADDRESS_SIZE_BYTES_MAX
        && !text.contains(['\\', '[', ']', ':', '%', '!'])
        && top_level.starts_with(|it: char| it.is_ascii_alphabetic());
    is_valid.then_some(address)
}

fn link_key(key: &ClusterKey) -> Option<LessSafeKey> {
    let secret = Salt::new(HKDF_SHA256, b"journeyd sign-up link").extract(key.bytes());
    let derived = secret.expand(&[], &CHACHA20_POLY1305).ok()?;
    Some(LessSafeKey::new(UnboundKey::from(derived)))
}
