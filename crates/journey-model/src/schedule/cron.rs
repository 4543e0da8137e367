//! The five fields of cron: minute, hour, day of the month, month, day of the week.

use jiff::civil::{self, Date};
use jiff::tz::TimeZone;
use journey_types::Timestamp;

use crate::calendar::instant_of;

/// Days that are looked at: eight years, for a 29th of February across a year that has none.
const DAYS_MAX: usize = 8 * 366 + 1;
const MONTHS: [&str; 12] = [
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
];
const WEEKDAYS: [&str; 7] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

/// A field: its name, the lowest and the highest value, and words for values from the lowest on.
type FieldForm = (&'static str, u8, u8, &'static [&'static str]);

const FIELDS: [FieldForm; 5] = [
    ("minute", 0, 59, &[]),
    ("hour", 0, 23, &[]),
    ("day of the month", 1, 31, &[]),
    ("month", 1, 12, &MONTHS),
    // 0 and 7 are Sunday.
    ("day of the week", 0, 7, &WEEKDAYS),
];

/// Which values each field allows, a bit each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Cron {
    minutes: u64,
    hours: u64,
    days: u64,
    months: u64,
    weekdays: u64,
    /// Whether one of the two kinds of days is enough: so it is where both are named.
    takes_either_day: bool,
}

impl Cron {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let fields: Vec<&str> = text.split_whitespace().collect();
        let [minute, hour, day, month, weekday] = fields[..] else {
            return Err(format!(
                "five fields are expected, minute, hour, day, month and weekday, found {}",
                fields.len()
            ));
        };
        let [minutes, hours, days, months, weekdays] = [
            read_field(minute, &FIELDS[0])?,
            read_field(hour, &FIELDS[1])?,
            read_field(day, &FIELDS[2])?,
            read_field(month, &FIELDS[3])?,
            read_field(weekday, &FIELDS[4])?,
        ];
        let cron = Self {
            minutes,
            hours,
            days,
            months,
            weekdays: weekdays | (weekdays >> 7),
            takes_either_day: !day.starts_with('*') && !weekday.starts_with('*'),
        };
        let ever = Timestamp::from_unix_ms(0);
        match cron.next_after(ever, &TimeZone::UTC) {
            Some(_) => Ok(cron),
            None => Err("there is no such day in any year".to_owned()),
        }
    }

    pub(super) fn next_after(&self, after: Timestamp, zone: &TimeZone) -> Option<Timestamp> {
        let local = jiff::Timestamp::from_millisecond(after.unix_ms()).ok()?;
        let today = zone.to_datetime(local).date();
        // A skipped time lies on the day before where midnight is skipped.
        let first = today.yesterday().unwrap_or(today);
        let days = first.series(jiff::Span::new().days(1)).take(DAYS_MAX);
        let times = days.filter(|day| self.takes(*day)).filter_map(|day| {
            let instants = self.times_on(day);
            let mut instants = instants.filter_map(|local| instant_of(local, zone));
            instants.find(|at| *at > after)
        });
        { times }.next()
    }

    fn takes(&self, day: Date) -> bool {
        let is_day = has(self.days, day.day());
        let is_weekday = has(self.weekdays, day.weekday().to_sunday_zero_offset());
        let is_one = if self.takes_either_day {
            is_day || is_weekday
        } else {
            is_day && is_weekday
        };
        is_one && has(self.months, day.month())
    }

    fn times_on(&self, day: Date) -> impl Iterator<Item = civil::DateTime> {
        let hours = (0..24).filter(|hour| has(self.hours, *hour));
        hours.flat_map(move |hour| {
            let minutes = (0..60).filter(|minute| has(self.minutes, *minute));
            minutes.map(move |minute| day.at(hour, minute, 0, 0))
        })
    }
}

fn has(values: u64, value: i8) -> bool {
    values & (1 << value) != 0
}

/// `*`, `5`, `mon-fri`, `*/15`, `1-9/2`, and several of these divided by commas.
fn read_field(text: &str, form: &FieldForm) -> Result<u64, String> {
    let (name, low, high, _) = *form;
    let mut values = 0;
    for part in text.split(',') {
        let (range, step) = match part.split_once('/') {
            Some((range, step)) => {
                let step = step.parse().ok().filter(|step| *step > 0);
                let step = step
                    .ok_or_else(|| format!("`{part}` is not a valid {name}: `/` takes a number"))?;
                (range, step)
            }
            None => (part, 1),
        };
        let (from, to) = match range.split_once('-') {
            _ if range == "*" => (low, high),
            Some((from, to)) => (read_value(from, form)?, read_value(to, form)?),
            None if step > 1 => (read_value(range, form)?, high),
            None => {
                let value = read_value(range, form)?;
                (value, value)
            }
        };
        if from > to {
            return Err(format!(
                "`{part}` is not a valid {name}: the range ends before it begins"
            ));
        }
        let range = (from..=to).step_by(step);
        values |= range.fold(0_u64, |values, value| values | (1 << value));
    }
    Ok(values)
}

fn read_value(text: &str, (name, low, high, words): &FieldForm) -> Result<u8, String> {
    let word = words
        .iter()
        .position(|word| text.eq_ignore_ascii_case(word));
    let word = word.and_then(|position| u8::try_from(position).ok());
    let value = word.map(|position| position + low).or(text.parse().ok());
    value
        .filter(|value| (low..=high).contains(&value))
        .ok_or_else(|| format!("`{text}` is not a valid {name}: expected {low} to {high}"))
}
