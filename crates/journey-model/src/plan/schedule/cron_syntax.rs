//! Parses cron expressions, and finds the ones that probably do not run as intended.

use jiff::civil;

use super::ScheduleWarning;
use super::cron::{Cron, LAST_DAY, LAST_WEEK, has};

const MACROS: [(&str, &str); 7] = [
    ("@hourly", "0 * * * *"),
    ("@daily", "0 0 * * *"),
    ("@midnight", "0 0 * * *"),
    ("@weekly", "0 0 * * 0"),
    ("@monthly", "0 0 1 * *"),
    ("@yearly", "0 0 1 1 *"),
    ("@annually", "0 0 1 1 *"),
];

struct Field {
    name: &'static str,
    low: i8,
    high: i8,
    /// The number of distinct values.
    period: i8,
    /// The unit after which the values start again.
    within: &'static str,
    /// The names of the values, from `low` on.
    words: &'static [&'static str],
}

const MINUTE: Field = Field::of_numbers("minute", 0, 59, "hour");
const HOUR: Field = Field::of_numbers("hour", 0, 23, "day");
const DAY: Field = Field::of_numbers("day of the month", 1, 31, "month");
const MONTH: Field = Field {
    words: &[
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
    ],
    ..Field::of_numbers("month", 1, 12, "year")
};
/// Both 0 and 7 are Sunday.
const WEEKDAY: Field = Field {
    period: 7,
    words: &["sun", "mon", "tue", "wed", "thu", "fri", "sat"],
    ..Field::of_numbers("day of the week", 0, 7, "week")
};

/// Which release's reading of an expression applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Syntax {
    /// Before stored format 4: `N/1` is only N, and there are no macros, `?`, `L`, `#` or ranges
    /// that wrap around.
    Legacy,
    Current,
}

impl Syntax {
    pub(super) fn parse(
        self,
        text: &str,
        surprises: &mut Vec<ScheduleWarning>,
    ) -> Result<Cron, String> {
        let is_current = self == Self::Current;
        let text = if is_current { expanded(text)? } else { text };
        let fields: Vec<&str> = text.split_whitespace().collect();
        let [minute, hour, day, month, weekday] = fields[..] else {
            return Err(format!(
                "five fields are expected, minute, hour, day, month and weekday, found {}",
                fields.len()
            ));
        };
        let [day, weekday] =
            [day, weekday].map(|it| if is_current && it == "?" { "*" } else { it });
        let mut read = |text: &str, field: &Field| {
            text.split(',').try_fold(0, |values, part| {
                self.read_part(part, field, surprises).map(|it| values | it)
            })
        };
        let (minutes, hours) = (read(minute, &MINUTE)?, read(hour, &HOUR)?);
        let mut cron = Cron {
            minutes,
            hours,
            days: 0,
            months: read(month, &MONTH)?,
            weekdays: 0,
            nth_weekdays: 0,
            takes_either_day: !day.starts_with('*') && !weekday.starts_with('*'),
            runs_every_hour: is_current && hours.count_ones() == 24,
        };
        for part in day.split(',') {
            let is_last = is_current && part.eq_ignore_ascii_case("L");
            cron.days |= if is_last {
                1 << LAST_DAY
            } else {
                read(part, &DAY)?
            };
        }
        for part in weekday.split(',') {
            match nth_weekday(part).filter(|_| is_current) {
                Some(bit) => cron.nth_weekdays |= 1 << bit?,
                None => cron.weekdays |= read(part, &WEEKDAY)?,
            }
        }
        let mut runs = cron.times_from(civil::datetime(1970, 1, 1, 0, 0, 0, 0));
        runs.next().ok_or("there is no such day in any year")?;
        surprises.extend(warnings_of(&cron));
        Ok(cron)
    }

    /// Reads `*`, `5`, `mon-fri`, `*/15`, `5/15` or `1-9/2`.
    fn read_part(
        self,
        part: &str,
        field: &Field,
        surprises: &mut Vec<ScheduleWarning>,
    ) -> Result<u64, String> {
        let invalid = |cause| format!("`{part}` is not a valid {}: {cause}", field.name);
        let (range, step) = match part.split_once('/') {
            Some((range, step)) => {
                let step = step.parse::<usize>().ok().filter(|step| *step > 0);
                (
                    range,
                    Some(step.ok_or_else(|| invalid("`/` takes a number"))?),
                )
            }
            None => (part, None),
        };
        let runs_to_end = step.is_some_and(|step| step > 1 || self == Self::Current);
        let (from, mut to) = match range.split_once('-') {
            _ if range == "*" => (field.low, field.high),
            Some((from, to)) => (field.value(from)?, field.value(to)?),
            None if runs_to_end => (field.value(range)?, field.high),
            None => (field.value(range)?, field.value(range)?),
        };
        if from > to {
            if field.words.is_empty() || self == Self::Legacy {
                return Err(invalid("the range ends before it begins"));
            }
            to += field.period;
        }
        let step = step.unwrap_or(1);
        if !range.contains('-') && !usize::from(field.period.unsigned_abs()).is_multiple_of(step) {
            surprises.push(ScheduleWarning {
                message: format!(
                    "`{part}` starts again in each {}, so the runs are not evenly spaced",
                    field.within
                ),
                advice: "list the values, or run more often and set `reentry.min_gap`",
            });
        }
        let values = (from..=to).step_by(step);
        let values = values.map(|value| field.low + (value - field.low) % field.period);
        Ok(values.fold(0, |values, value| values | (1 << value)))
    }
}

impl Field {
    const fn of_numbers(name: &'static str, low: i8, high: i8, within: &'static str) -> Self {
        Self {
            name,
            low,
            high,
            period: high - low + 1,
            within,
            words: &[],
        }
    }

    fn value(&self, text: &str) -> Result<i8, String> {
        let Self {
            name, low, high, ..
        } = *self;
        let mut words = (low..=high).zip(self.words);
        let word = words.find(|(_, word)| text.eq_ignore_ascii_case(word));
        let value = word.map(|(value, _)| value).or(text.parse().ok());
        value
            .filter(|value| (low..=high).contains(value))
            .ok_or_else(|| format!("`{text}` is not a valid {name}: expected {low} to {high}"))
    }
}

/// Replaces a macro such as `@daily` with its five fields.
fn expanded(text: &str) -> Result<&str, String> {
    let text = text.trim();
    match MACROS.iter().find(|it| it.0.eq_ignore_ascii_case(text)) {
        Some((_, fields)) => Ok(fields),
        None if text.starts_with('@') => {
            let names = MACROS.map(|(name, _)| name).join(", ");
            Err(format!(
                "`{text}` is not a valid macro: expected one of {names}"
            ))
        }
        None => Ok(text),
    }
}

/// The bit of [`Cron::nth_weekdays`] for `mon#1` or `friL`. `None` for any other form.
fn nth_weekday(part: &str) -> Option<Result<i8, String>> {
    let (weekday, week) = match part.split_once('#') {
        Some((weekday, nth)) => {
            let nth = nth.parse::<i8>().ok().filter(|nth| (1..=5).contains(nth));
            (weekday, nth.map(|nth| nth - 1))
        }
        None => {
            let weekday = part.strip_suffix(['L', 'l']).filter(|it| !it.is_empty())?;
            (weekday, Some(LAST_WEEK))
        }
    };
    let week =
        week.ok_or_else(|| format!("`{part}` is not a valid {}: `#` takes 1 to 5", WEEKDAY.name));
    Some(week.and_then(|week| Ok(7 * week + WEEKDAY.value(weekday)? % 7)))
}

fn warnings_of(cron: &Cron) -> impl Iterator<Item = ScheduleWarning> {
    let is_every_day = cron.days.count_ones() >= 31 && cron.weekdays.count_ones() == 7;
    let is_too_short = |month| {
        let n_days = civil::date(2001, month, 1).days_in_month();
        has(cron.months, month) && !(LAST_DAY..=n_days).any(|day| has(cron.days, day))
    };
    let found = [
        (
            cron.takes_either_day && !is_every_day,
            "both day fields are restricted, so the schedule runs on every day that matches either",
            "set one of them to `*`; for the first Monday of the month, write `0 9 * * mon#1`",
        ),
        (
            cron.minutes.count_ones() == 60 && !(is_every_day && cron.runs_every_hour),
            "the schedule runs every minute of each matching hour",
            "for one run per hour, set the first field to a minute such as `0`",
        ),
        (
            !cron.takes_either_day && (1..=12).any(is_too_short),
            "the schedule skips months that do not have this day",
            "for the last day of every month, write `L`",
        ),
    ];
    let found = found.into_iter().filter(|(applies, ..)| *applies);
    found.map(|(_, message, advice)| ScheduleWarning {
        message: message.to_owned(),
        advice,
    })
}
