//! The newtypes of `journey-types` as fields.

use journey_types::{
    AggregateId, BackupMark, BatchNumber, CapId, CatalogRevision, Channel, ConditionId,
    ConnectorId, ContentId, ContentVersion, CustomerId, CustomerKey, DefinitionVersion,
    EnrollmentId, EventId, EventName, Fingerprint, Generation, InstanceNumber, JourneyId, Lsn,
    ProducerId, QueueId, Sequence, SessionId, SourceName, StepId, StoredFormat, TimeSpan,
    Timestamp, WorkspaceId,
};

use crate::wire::field::Plain;
use crate::wire::message::message;
use crate::wire::{Fault, Wire, Writer};

macro_rules! counts {
    ($($number:ty),* $(,)?) => {$(
        impl Plain for $number {
            fn put(&self, number: u32, out: &mut Writer<'_>) {
                self.get().put(number, out);
            }

            fn take(wire: Wire<'_>) -> Result<Self, Fault> {
                Plain::take(wire).map(Self::new)
            }

            fn implied() -> Option<Self> {
                Some(Self::new(0))
            }

            fn is_implied(&self) -> bool {
                self.get() == 0
            }
        }
    )*};
}
counts!(
    BackupMark,
    BatchNumber,
    Generation,
    CatalogRevision,
    ContentVersion,
    DefinitionVersion,
    InstanceNumber,
    Lsn,
    Sequence,
    SessionId,
);

macro_rules! hashes {
    ($($hash:ty),* $(,)?) => {$(
        /// A varint of a hash would take ten bytes.
        impl Plain for $hash {
            fn put(&self, number: u32, out: &mut Writer<'_>) {
                out.fixed64(number, self.get());
            }

            fn take(wire: Wire<'_>) -> Result<Self, Fault> {
                wire.fixed64().map(Self::new)
            }

            fn implied() -> Option<Self> {
                Some(Self::new(0))
            }

            fn is_implied(&self) -> bool {
                self.get() == 0
            }
        }
    )*};
}
hashes!(AggregateId, ConditionId);

macro_rules! texts {
    ($($id:ty),* $(,)?) => {$(
        impl Plain for $id {
            fn put(&self, number: u32, out: &mut Writer<'_>) {
                out.length_led(number, self.as_str().as_bytes());
            }

            fn take(wire: Wire<'_>) -> Result<Self, Fault> {
                Self::new(wire.text()?).map_err(|invalid| Fault::new(invalid.to_string()))
            }
        }
    )*};
}
texts!(
    CapId,
    Channel,
    ConnectorId,
    ContentId,
    CustomerId,
    EnrollmentId,
    EventId,
    JourneyId,
    ProducerId,
    QueueId,
    StepId,
);

/// Read as stored, regardless of how names are normalized today.
impl Plain for EventName {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.length_led(number, self.as_str().as_bytes());
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        Self::stored(wire.text()?).map_err(|invalid| Fault::new(invalid.to_string()))
    }
}

macro_rules! texts_with_default {
    ($($id:ty),* $(,)?) => {$(
        /// Left out where it is `default`, as in the public API.
        impl Plain for $id {
            fn put(&self, number: u32, out: &mut Writer<'_>) {
                out.length_led(number, self.as_str().as_bytes());
            }

            fn take(wire: Wire<'_>) -> Result<Self, Fault> {
                Self::new(wire.text()?).map_err(|invalid| Fault::new(invalid.to_string()))
            }

            fn implied() -> Option<Self> {
                Self::new(DEFAULT).ok()
            }

            fn is_implied(&self) -> bool {
                self.as_str() == DEFAULT
            }
        }
    )*};
}
/// The default workspace and source name.
const DEFAULT: &str = "default";
texts_with_default!(SourceName, WorkspaceId);

/// Omitted if it is the format of data that names none.
impl Plain for StoredFormat {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.varint(number, u64::from(self.get()));
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        Ok(Self::new(Plain::take(wire)?))
    }

    fn implied() -> Option<Self> {
        Some(Self::UNVERSIONED)
    }

    fn is_implied(&self) -> bool {
        *self == Self::UNVERSIONED
    }
}

impl Plain for Timestamp {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.varint(number, self.unix_ms().unsigned_abs());
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        let unix_ms = wire.varint()?;
        i64::try_from(unix_ms)
            .ok()
            .filter(|unix_ms| *unix_ms <= Self::MAX.unix_ms())
            .map(Self::from_unix_ms)
            .ok_or_else(|| Fault::new(format!("{unix_ms} ms is after the year 9999")))
    }

    fn implied() -> Option<Self> {
        Some(Self::EPOCH)
    }

    fn is_implied(&self) -> bool {
        *self == Self::EPOCH
    }
}

impl Plain for TimeSpan {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        self.ms().put(number, out);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        i64::take(wire).map(Self::from_ms)
    }

    fn implied() -> Option<Self> {
        Some(Self::ZERO)
    }

    fn is_implied(&self) -> bool {
        *self == Self::ZERO
    }
}

impl Plain for Fingerprint {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        self.bytes().put(number, out);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        Plain::take(wire).map(Self::from_bytes)
    }
}

message! {
    CustomerKey as "CustomerKey" {
        1 => workspace,
        2 => customer,
    }
}
