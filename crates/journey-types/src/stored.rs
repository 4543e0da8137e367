//! The JSON form of IDs and times in system documents, for `#[serde(with = …)]`.

macro_rules! stored_as {
    ($($name:ident: $type:ty as $stored:ty = $write:expr, $read:expr;)*) => {$(
        #[doc = concat!("Stores `", stringify!($type), "` as `", stringify!($stored), "`.")]
        pub mod $name {
            use serde::{Deserialize as _, Deserializer, Serialize as _, Serializer, de::Error as _};

            use super::*;

            /// Writes the stored form.
            ///
            /// # Errors
            /// The serializer fails.
            pub fn serialize<S: Serializer>(it: &$type, to: S) -> Result<S::Ok, S::Error> {
                let write: fn(&$type) -> $stored = $write;
                write(it).serialize(to)
            }

            /// Reads the stored form.
            ///
            /// # Errors
            /// The input is not a valid stored value.
            pub fn deserialize<'d, D: Deserializer<'d>>(from: D) -> Result<$type, D::Error> {
                let read: fn($stored) -> Result<$type, InvalidId> = $read;
                read(<$stored>::deserialize(from)?).map_err(D::Error::custom)
            }
        }
    )*};
}

use std::collections::BTreeMap;

use crate::error::InvalidId;
use crate::ids::StepId;
use crate::numbers::DefinitionVersion;
use crate::time::{TimeSpan, Timestamp};

stored_as! {
    step: StepId as String = ToString::to_string, StepId::new;
    version: DefinitionVersion as u32 = |it| it.get(), |it| Ok(DefinitionVersion::new(it));
    span: TimeSpan as i64 = |it| it.ms(), |ms| Ok(TimeSpan::from_ms(ms));
    instant: Timestamp as i64 = |it| it.unix_ms(), |ms| Ok(Timestamp::from_unix_ms(ms));
    optional_instant: Option<Timestamp> as Option<i64> =
        |it| it.map(Timestamp::unix_ms),
        |ms| Ok(ms.map(Timestamp::from_unix_ms));
    instants: BTreeMap<String, Timestamp> as BTreeMap<String, i64> =
        |all| all.iter().map(|(id, at)| (id.clone(), at.unix_ms())).collect(),
        |all| Ok(all.into_iter().map(|(id, ms)| (id, Timestamp::from_unix_ms(ms))).collect());
}
