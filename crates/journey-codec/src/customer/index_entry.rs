//! A customer's entry in the query index: the fields that conditions usually read, copied from the
//! packed form. Entries exist only in memory, so their layout can change in any release.

use std::sync::Arc;

use journey_customer::kernel::{CustomerState, Projection};
use journey_customer::profile::Profile;
use journey_types::{CustomerKey, Timestamp};

use super::packed::split_parts;
use super::part::{self, OneRow as _, PartId};
use crate::error::CodecError;
use crate::wire::field::{Plain as _, read_entry};
use crate::wire::{Fault, Fields, ReadContext, Wire, Writer};

const NAME: &str = "index entry";

/// The indexed parts. Of the profile and the contact, only the fields below are indexed.
const PARTS: [PartId; 5] = [
    PartId::Profile,
    PartId::History,
    PartId::Contact,
    PartId::Standing,
    PartId::Summaries,
];
const PROFILE_TRAITS: u32 = 1;
const PROFILE_LIFECYCLE: u32 = 2;
const PROFILE_INTERESTS: u32 = 6;
const CONTACT_CONSENTS: u32 = 1;

/// The indexed data of one person. Cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IndexEntry {
    stamp: Timestamp,
    parts: Arc<[u8]>,
}

impl IndexEntry {
    /// The entry for the bytes of a [`PackedCustomer`](super::PackedCustomer). Returns `None`
    /// unless the customer is a person.
    ///
    /// # Errors
    /// When the bytes are damaged.
    pub fn of_packed(bytes: &[u8], key: &CustomerKey) -> Result<Option<Self>, CodecError> {
        if key.is_address_record() {
            return Ok(None);
        }
        let malformed = || Fault::new("the header is malformed").at(NAME, 0);
        let (outline, parts) = split_parts(bytes).ok_or_else(malformed)?;
        if outline.last_sequence.get() == 0 {
            return Ok(None);
        }
        Self::of_parts(parts, key, outline.stamp)
    }

    /// The entry of an unpacked customer. Returns `None` unless the customer is a person.
    ///
    /// # Errors
    /// When the encoded parts cannot be read back.
    pub fn of_state(state: &CustomerState) -> Result<Option<Self>, CodecError> {
        if !state.is_person() || state.last_sequence.get() == 0 {
            return Ok(None);
        }
        let mut out = Writer::new(Some(&state.key));
        part::for_each_part(state, |part| {
            if PARTS.contains(&part) {
                let (kind, _) = part.kind_and_number();
                out.message(u32::from(kind), |out| part::write_part(state, part, out));
            }
        });
        Self::of_parts(&out.into_bytes(), &state.key, state.stamp)
    }

    fn of_parts(
        parts: &[u8],
        key: &CustomerKey,
        stamp: Timestamp,
    ) -> Result<Option<Self>, CodecError> {
        let mut out = Writer::with_room(None, parts.len());
        let mut fields = fields_of(parts, key);
        while let Some((kind, wire)) = fields.next(NAME)? {
            let copied = match part_of(kind) {
                Some(PartId::Identity) => {
                    let mut state = CustomerState::new(key.clone());
                    let fields = wire.fields().map_err(|fault| fault.at(NAME, kind))?;
                    state.identity.read_row(fields)?;
                    if !state.is_person() {
                        return Ok(None);
                    }
                    Ok(())
                }
                Some(PartId::Profile) => {
                    let numbers = [PROFILE_TRAITS, PROFILE_LIFECYCLE, PROFILE_INTERESTS];
                    copy_fields(kind, wire, &numbers, &mut out)
                }
                Some(PartId::Contact) => copy_fields(kind, wire, &[CONTACT_CONSENTS], &mut out),
                Some(part) if PARTS.contains(&part) => {
                    wire.bytes().map(|bytes| out.length_led(kind, bytes))
                }
                Some(_) | None => Ok(()),
            };
            copied.map_err(|fault| fault.at(NAME, kind))?;
        }
        let parts = out.into_bytes().into();
        Ok(Some(Self { stamp, parts }))
    }

    /// Decodes a state that has the projected data. Its other parts are empty.
    ///
    /// # Errors
    /// When a part cannot be decoded.
    pub fn project(
        &self,
        key: &CustomerKey,
        projection: &Projection,
    ) -> Result<CustomerState, CodecError> {
        let mut state = CustomerState::new(key.clone());
        state.stamp = self.stamp;
        let mut fields = fields_of(&self.parts, key);
        while let Some((kind, wire)) = fields.next(NAME)? {
            let at = |fault: Fault| fault.at(NAME, kind);
            let inner = wire.fields().map_err(at)?;
            match part_of(kind) {
                Some(PartId::Profile) if projection.has_traits() => {
                    state.profile = read_profile(inner, projection).map_err(at)?.into();
                }
                Some(PartId::History) if projection.history => state.history.read_row(inner)?,
                Some(PartId::Summaries) if projection.history => state.summaries.read_row(inner)?,
                Some(PartId::Contact) if projection.consent => state.contact.read_row(inner)?,
                Some(PartId::Standing) if projection.conditions => {
                    state.conditions.read_row(inner)?;
                }
                Some(_) | None => {}
            }
        }
        Ok(state)
    }

    /// The encoded data.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.parts
    }
}

fn fields_of<'a>(parts: &'a [u8], key: &'a CustomerKey) -> Fields<'a> {
    let context = ReadContext {
        customer: Some(key),
        ..ReadContext::default()
    };
    Fields::new(parts, context)
}

fn part_of(kind: u32) -> Option<PartId> {
    PartId::of(u8::try_from(kind).ok()?, 0)
}

/// Copies a part with only the length-delimited fields that have these numbers.
fn copy_fields(
    kind: u32,
    part: Wire<'_>,
    numbers: &[u32],
    out: &mut Writer<'_>,
) -> Result<(), Fault> {
    let mut fields = part.fields()?;
    let mut copy = |out: &mut Writer<'_>| {
        while let Some((number, wire)) = fields.next(NAME).map_err(Fault::Inside)? {
            if numbers.contains(&number) {
                out.length_led(number, wire.bytes()?);
            }
        }
        Ok(())
    };
    let mut copied = Ok(());
    out.message(kind, |out| copied = copy(out));
    copied
}

fn read_profile(mut fields: Fields<'_>, projection: &Projection) -> Result<Profile, Fault> {
    let mut profile = Profile::default();
    while let Some((number, wire)) = fields.next(NAME).map_err(Fault::Inside)? {
        match number {
            PROFILE_TRAITS if projection.has_trait(key_of_entry(wire)?) => {
                let (name, value) = read_entry(wire)?;
                profile.traits.insert(name, value);
            }
            PROFILE_LIFECYCLE => profile.lifecycle = Some(String::take(wire)?),
            PROFILE_INTERESTS => {
                let (name, interest) = read_entry(wire)?;
                profile.interests.insert(name, interest);
            }
            _ => {}
        }
    }
    Ok(profile)
}

/// The key of a map's entry. An empty key is not written.
#[inline]
fn key_of_entry(entry: Wire<'_>) -> Result<&[u8], Fault> {
    match entry.fields()?.next(NAME).map_err(Fault::Inside)? {
        Some((1, key)) => key.bytes(),
        Some(_) | None => Ok(&[]),
    }
}
