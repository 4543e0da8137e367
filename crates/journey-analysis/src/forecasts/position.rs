//! Divides the customers into pages.
//!
//! Each customer has a pseudorandom position: its slot, and one of 256 parts of that slot. A page is
//! a range of positions, so the pages so far are a uniform sample of a known share.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use journey_node::error::ServerError;
use journey_node::paging::not_of_this_list;
use journey_types::{ClusterKey, CustomerKey, N_SLOTS, Slot, Timestamp, customer_hash, slot_of};

use super::limits::{FIRST_PAGE_CUSTOMERS, PAGE_CUSTOMERS_MAX, PAGE_GROWTH_MAX, PAGE_SHRINKAGE};

/// With a billion customers, a part has about a thousand.
const PARTS_PER_SLOT: u32 = 256;

/// The number of positions.
pub(super) const N_POSITIONS: u32 = N_SLOTS as u32 * PARTS_PER_SLOT;

pub(super) fn position_of(key: &ClusterKey, customer: &CustomerKey) -> u32 {
    // The slot uses other bits of the hash.
    let part = customer_hash(key, customer).to_le_bytes()[3];
    first_position(slot_of(key, customer)) + u32::from(part)
}

pub(super) fn first_position(slot: Slot) -> u32 {
    u32::from(slot.get()) * PARTS_PER_SLOT
}

/// The slots that contain these positions.
pub(super) fn slots_of(positions: &Range<u32>) -> impl Iterator<Item = Slot> + use<> {
    let slots = positions.start / PARTS_PER_SLOT..positions.end.div_ceil(PARTS_PER_SLOT);
    slots.filter_map(|it| Slot::new(u16::try_from(it).ok()?))
}

/// The page token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Token {
    /// The start of the forecast.
    pub(super) start: Timestamp,
    /// The first position of the page, below [`N_POSITIONS`].
    position: u32,
    /// The number of customers that the page should have.
    size: u32,
}

impl Token {
    pub(super) fn parse(text: &str, now: Timestamp) -> Result<Self, ServerError> {
        if text.is_empty() {
            let (position, size) = (0, FIRST_PAGE_CUSTOMERS);
            return Ok(Self {
                start: now,
                position,
                size,
            });
        }
        let parsed = || {
            let mut parts = text.splitn(3, ':');
            Some(Self {
                start: Timestamp::from_unix_ms(parts.next()?.parse().ok()?),
                position: parts.next()?.parse().ok().filter(|it| *it < N_POSITIONS)?,
                size: parts
                    .next()?
                    .parse()
                    .ok()
                    .filter(|it| *it <= PAGE_CUSTOMERS_MAX)?,
            })
        };
        parsed().ok_or_else(not_of_this_list)
    }

    /// The slot in which the page starts.
    pub fn slot(self) -> Slot {
        let mut slots = slots_of(&(self.position..N_POSITIONS));
        slots.next().expect("the position is in a slot")
    }

    /// The positions of the page, in a cluster with this many customers.
    pub(super) fn positions(self, n_customers: u64) -> Range<u32> {
        let width = u64::from(N_POSITIONS) * u64::from(self.size) / n_customers.max(1);
        let width = u32::try_from(width)
            .unwrap_or(N_POSITIONS)
            .clamp(1, N_POSITIONS);
        self.position..N_POSITIONS.min(self.position + width)
    }

    /// The token for a part of this page, unless the page is already tiny.
    pub(super) fn smaller(self) -> Option<Self> {
        let size = self.size / PAGE_SHRINKAGE;
        (size > 0).then_some(Self { size, ..self })
    }

    /// The token for the page from `end` on, sized to take about `target`; `None` after the last.
    pub(super) fn next(self, end: u32, took: Duration, target: Duration) -> Option<Self> {
        let size = u128::from(self.size) * target.as_micros() / took.as_micros().max(1);
        let size_max = PAGE_CUSTOMERS_MAX.min(self.size.max(1) * PAGE_GROWTH_MAX);
        (end < N_POSITIONS).then(|| Self {
            position: end,
            size: u32::try_from(size).unwrap_or(size_max).clamp(1, size_max),
            ..self
        })
    }
}

impl fmt::Display for Token {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let start = self.start.unix_ms();
        write!(formatter, "{start}:{}:{}", self.position, self.size)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_cover_every_position_once_and_adapt_their_size() {
        let now = Timestamp::from_unix_ms(5);
        let second = Duration::from_secs(1);
        let (mut token, mut end, mut sizes) = (Some(Token::parse("", now).unwrap()), 0, Vec::new());
        while let Some(page) = token {
            assert_eq!(
                Token::parse(&page.to_string(), Timestamp::EPOCH).unwrap(),
                page
            );
            let positions = page.positions(100_000);
            assert_eq!(positions.start, end);
            end = positions.end;
            sizes.push(page.size);
            token = page.next(end, second * page.size / 2_000, second);
        }
        assert_eq!(
            (end, &sizes[..5]),
            (N_POSITIONS, &[50, 200, 800, 2_000, 2_000][..])
        );
        let first = Token::parse("", now).unwrap();
        let retry = first.smaller().unwrap();
        assert_eq!((retry.position, retry.size, retry.smaller()), (0, 6, None));
        for text in ["1", "1:1048576:1", "1:0:10001", "a:0:1", "1:0:1:1"] {
            assert!(Token::parse(text, now).is_err(), "{text}");
        }
    }
}
