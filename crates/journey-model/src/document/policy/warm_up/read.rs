//! Reads the `warm_up` of a channel.

use journey_types::TimeSpan;

use super::WarmUp;
use crate::document::policy::safety_brake::read::read_rate;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// The usual ramp, which takes two to four weeks.
const DOUBLING_DAYS_DEFAULT: u32 = 3;
/// A slower ramp would take years.
const DOUBLING_DAYS_MAX: u32 = 30;
/// In hundredths of a percent. Growth stops before the safety brake pauses a journey at 5%.
const BOUNCE_RATE_DEFAULT: u16 = 300;
/// Gmail asks for a complaint rate below 0.1%.
const COMPLAINT_RATE_DEFAULT: u16 = 10;

impl WarmUp {
    /// Invalid fields are reported, which makes the caller discard the whole policy.
    pub(in crate::document::policy) fn read(
        reader: &mut Reader<'_, '_>,
        node: &Node,
    ) -> Option<Self> {
        let mut fields = Fields::of(node, "`warm_up`", reader.problems)?;
        let [from, to] = ["from", "to"].map(|name| fields.require(name, reader.problems));
        let doubling = fields.take("doubles_every");
        let [bounce_rate, complaint_rate] = ["bounce_rate", "complaint_rate"]
            .map(|name| fields.take(name).and_then(|node| read_rate(reader, node)));
        fields.finish(reader.problems);
        let doubling_days = doubling.and_then(|node| read_days(reader, node));
        let mut count = |node: Option<&Node>, min: u32| {
            u32::try_from(reader.whole_number(node?, min.into(), i32::MAX.into())?).ok()
        };
        let from = count(from, 1)?;
        Some(Self {
            from,
            to: count(to, from)?,
            doubling_days: doubling_days.unwrap_or(DOUBLING_DAYS_DEFAULT),
            bounce_rate: bounce_rate.unwrap_or(BOUNCE_RATE_DEFAULT),
            complaint_rate: complaint_rate.unwrap_or(COMPLAINT_RATE_DEFAULT),
        })
    }
}

fn read_days(reader: &mut Reader<'_, '_>, node: &Node) -> Option<u32> {
    let span = reader.duration(node)?;
    let days = (1..=DOUBLING_DAYS_MAX).find(|it| TimeSpan::from_days((*it).into()) == span);
    if days.is_none() {
        let message = format!(
            "`doubles_every` is {span}, but must be whole days from 1d to {DOUBLING_DAYS_MAX}d"
        );
        reader.problems.error_only(node.span.clone(), message);
    }
    days
}
