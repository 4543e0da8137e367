//! The counters of one journey and day as a row.

use bytes::Bytes;
use journey_customer::reporting::{Series, SeriesDay};
use journey_types::report::{Dimension, Metric, UtcDay};
use journey_types::{take_varint, unzigzag, zigzag};

use crate::error::CodecError;
use crate::stored;
use crate::wire::field::{Field, Plain};
use crate::wire::message::{Message, message};
use crate::wire::{Fault, Fields, Wire, Writer};

const METRIC: u32 = 1;
/// The labels before the link have consecutive numbers, in the order of the dimensions.
const FIRST_LABEL: u32 = 2;
const HOURS: u32 = 9;
/// The numbers of the later labels. A stored series has no journey label.
const LATER_LABELS: [(u32, Dimension); 3] = [
    (10, Dimension::Link),
    (11, Dimension::Currency),
    (12, Dimension::Provider),
];

/// The bytes of the counters of one day. Equal counters have equal bytes.
#[must_use]
pub fn encode_series_day(day: &SeriesDay) -> Bytes {
    stored::encode(None, |out| day.write_fields(out))
}

/// Reads what [`encode_series_day`] wrote.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_series_day(bytes: &[u8]) -> Result<SeriesDay, CodecError> {
    SeriesDay::read_fields(stored::fields(bytes, SeriesDay::NAME, None)?)
}

message! {
    SeriesDay as "SeriesDay" {
        1 => series,
    }
}

impl Message for Series {
    const NAME: &'static str = "Series";

    fn write_fields(&self, out: &mut Writer<'_>) {
        (self.metric as u8).write(METRIC, out);
        for (number, label) in (FIRST_LABEL..HOURS).zip(&self.labels) {
            label.write(number, out);
        }
        if let Some(last) = self.hours.iter().rposition(|n| *n != 0) {
            out.message(HOURS, |out| {
                for n in &self.hours[..=last] {
                    out.bare_varint(zigzag(*n));
                }
            });
        }
        for (number, dimension) in LATER_LABELS {
            self.labels[dimension as usize].write(number, out);
        }
    }

    fn read_fields(mut fields: Fields<'_>) -> Result<Self, CodecError> {
        let mut series = Self {
            metric: Metric::ALL[0],
            labels: Default::default(),
            hours: [0; UtcDay::N_HOURS],
        };
        while let Some((field, wire)) = fields.next(Self::NAME)? {
            let message = Self::NAME;
            let at = |fault: Fault| fault.at(message, field);
            match field {
                METRIC => series.metric = read_metric(wire).map_err(at)?,
                FIRST_LABEL..HOURS => {
                    let label = String::take(wire).map_err(at)?;
                    series.labels[(field - FIRST_LABEL) as usize] = label;
                }
                HOURS => series.hours = read_hours(wire).map_err(at)?,
                _ => {
                    let label = LATER_LABELS.iter().find(|(number, _)| *number == field);
                    let (_, dimension) =
                        label.ok_or(CodecError::UnknownField { message, field })?;
                    series.labels[*dimension as usize] = String::take(wire).map_err(at)?;
                }
            }
        }
        Ok(series)
    }
}

fn read_metric(wire: Wire<'_>) -> Result<Metric, Fault> {
    let number = u8::take(wire)?;
    let metric = Metric::ALL.get(usize::from(number)).copied();
    metric.ok_or_else(|| Fault::new(format!("unknown metric {number}")))
}

fn read_hours(wire: Wire<'_>) -> Result<[i64; UtcDay::N_HOURS], Fault> {
    let (mut bytes, mut hours) = (wire.bytes()?, [0; UtcDay::N_HOURS]);
    let mut free = hours.iter_mut();
    while !bytes.is_empty() {
        let hour = free.next().ok_or_else(|| Fault::new("over 24 hours"))?;
        *hour = unzigzag(take_varint(&mut bytes)?);
    }
    Ok(hours)
}

#[cfg(test)]
mod tests {
    use journey_proto::durable;
    use prost::Message as _;

    use super::*;

    #[test]
    fn a_day_has_the_form_that_the_schema_describes() {
        let mut hours = [0; UtcDay::N_HOURS];
        (hours[1], hours[3]) = (-5, i64::MAX);
        let mut series = vec![Series {
            metric: Metric::Revenue,
            labels: std::array::from_fn(|idx| Dimension::ALL[idx].to_string()),
            hours,
        }];
        series[0].labels[Dimension::Journey as usize].clear();
        let day = SeriesDay { series };
        let described = durable::Series {
            metric: 19,
            step: "step".to_owned(),
            message: "message".to_owned(),
            channel: "channel".to_owned(),
            goal: "goal".to_owned(),
            reason: "reason".to_owned(),
            experiment: "experiment".to_owned(),
            arm: "arm".to_owned(),
            hours: vec![0, -5, 0, i64::MAX],
            link: "link".to_owned(),
            currency: "currency".to_owned(),
            provider: "provider".to_owned(),
        };
        let series = vec![described];
        let bytes = encode_series_day(&day);
        assert_eq!(bytes[1..], durable::SeriesDay { series }.encode_to_vec());
        assert_eq!(decode_series_day(&bytes).unwrap(), day);
    }

    #[test]
    fn metrics_keep_their_stored_numbers() {
        let stored = "entered held_out completed exited step_entered step_completed step_time_ms \
            queued dispatched sent delivered bounced failed suppressed withdrawn opened clicked \
            unsubscribed goals revenue complained link_clicked goals_before_message \
            revenue_before_message machine_opened orders total_revenue attributed_orders \
            attributed_revenue subscribers_gained subscribers_lost";
        for (number, name) in (0_u8..).zip(stored.split(' ')) {
            assert_eq!(name.parse::<Metric>().unwrap() as u8, number);
        }
    }
}
