//! The compact form in which an event is sorted before a study processes it.

use std::io::{self, Read, Write};

use journey_event_files::Sortable;
use journey_types::{CustomerEvent, Timestamp};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::id_order::IdNumber;
use crate::names::Name;

/// The data that a study extracts from an event.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Seen {
    pub(crate) step: Name,
    /// A flag, or the bits of a number.
    pub(crate) mark: u64,
    pub(crate) labels: Box<[Name]>,
    /// The name of the case, if the report lists examples.
    pub(crate) case_name: Box<str>,
    /// Distinguishes the cases of one customer.
    pub(crate) case: Name,
}

/// An event with its sort key. The fields are declared in sort order.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Sighting {
    /// Events with the same value are passed to the study together.
    pub(crate) group_key: u64,
    pub(crate) case: Name,
    pub(crate) at: Timestamp,
    pub(crate) person: u64,
    n_read: u64,
    pub(crate) id_number: IdNumber,
    /// Equal for duplicates of an event.
    pub(crate) fingerprint: u64,
    pub(crate) seen: Seen,
}

/// The allocator's overhead for a small block.
const BLOCK_SIZE_BYTES: usize = 16;

impl Sighting {
    pub(crate) fn of(event: &CustomerEvent, seen: Seen, n_read: u64) -> Self {
        let (person, source) = (person_of(event), sender_of(event));
        Self {
            group_key: person,
            case: seen.case,
            at: event.occurred_at,
            person,
            n_read,
            id_number: IdNumber::of(event.id.as_str(), source),
            fingerprint: xxh3_64_with_seed(event.id.as_str().as_bytes(), source),
            seen,
        }
    }
}

pub(crate) fn person_of(event: &CustomerEvent) -> u64 {
    let workspace = xxh3_64(event.customer.workspace.as_str().as_bytes());
    xxh3_64_with_seed(event.customer.customer.as_str().as_bytes(), workspace)
}

/// The hash of the customer and the source, within which event ids are unique.
pub(crate) fn sender_of(event: &CustomerEvent) -> u64 {
    xxh3_64_with_seed(event.source.as_str().as_bytes(), person_of(event))
}

impl Sortable for Sighting {
    fn size_bytes(&self) -> usize {
        let Seen {
            labels, case_name, ..
        } = &self.seen;
        size_of::<Self>() + BLOCK_SIZE_BYTES + size_of_val(&**labels) + case_name.len()
    }

    fn write(&self, out: &mut impl Write) -> io::Result<()> {
        let seen = &self.seen;
        let words = [
            self.group_key,
            self.case.0,
            self.at.unix_ms().cast_unsigned(),
            self.id_number.series,
            self.id_number.number,
            self.n_read,
            self.person,
            self.fingerprint,
            seen.step.0,
            seen.mark,
            seen.labels.len() as u64,
            seen.case_name.len() as u64,
        ];
        out.write_all(words.map(u64::to_le_bytes).as_flattened())?;
        for label in &seen.labels {
            out.write_all(&label.0.to_le_bytes())?;
        }
        out.write_all(seen.case_name.as_bytes())
    }

    fn read(run: &mut impl Read) -> io::Result<Self> {
        let [
            group_key,
            case,
            at,
            series,
            number,
            n_read,
            person,
            fingerprint,
        ] = words(run)?;
        let [step, mark, n_labels, case_name_size_bytes] = words(run)?;
        let labels = (0..n_labels).map(|_| words(run).map(|[label]| Name(label)));
        let labels = labels.collect::<io::Result<_>>()?;
        let mut case_name =
            vec![0; usize::try_from(case_name_size_bytes).map_err(io::Error::other)?];
        run.read_exact(&mut case_name)?;
        Ok(Self {
            group_key,
            case: Name(case),
            at: Timestamp::from_unix_ms(at.cast_signed()),
            person,
            n_read,
            id_number: IdNumber { series, number },
            fingerprint,
            seen: Seen {
                step: Name(step),
                mark,
                labels,
                case_name: String::from_utf8(case_name)
                    .map_err(io::Error::other)?
                    .into(),
                case: Name(case),
            },
        })
    }
}

fn words<const N: usize>(run: &mut impl Read) -> io::Result<[u64; N]> {
    let mut words = [[0; 8]; N];
    run.read_exact(words.as_flattened_mut())?;
    Ok(words.map(u64::from_le_bytes))
}
