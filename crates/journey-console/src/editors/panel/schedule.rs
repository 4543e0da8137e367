//! The controls of a schedule trigger. Common schedules need no cron expression.

use journey_expression::WeekdaySet;

use super::controls::field;
use super::form::Form;
use super::times::{CUSTOMER_ZONE, hour_and_minute, weekdays_of};

const KEY: &str = "schedule";
pub(super) const WEEKLY: &str = "0 9 * * mon";
/// Each frequency with its label and its initial schedule.
const FREQUENCIES: [(&str, &str, &str); 5] = [
    ("once", "Once", ""),
    ("daily", "Every day", "0 9 * * *"),
    ("weekly", "Every week", WEEKLY),
    ("monthly", "Every month", "0 9 1 * *"),
    ("custom", "Custom", "0 9 * * mon#1"),
];

/// A schedule that runs at one time of day.
struct Recurring {
    hour: u8,
    minute: u8,
    day_of_month: Option<String>,
    weekdays: Option<WeekdaySet>,
}

impl Recurring {
    fn parse(cron: &str) -> Option<Self> {
        let [minute, hour, day, "*", weekdays] = cron.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        let (hour, minute) = hour_and_minute(&format!("{hour:0>2}:{minute:0>2}"))?;
        let (day_of_month, weekdays) = match (day, weekdays) {
            ("*", "*") => (None, None),
            ("*", _) => (None, Some(weekdays_of(weekdays.split(','))?)),
            (_, "*") if day == "L" || day.parse::<u8>().is_ok() => (Some(day.to_owned()), None),
            _ => return None,
        };
        Some(Self {
            hour,
            minute,
            day_of_month,
            weekdays,
        })
    }

    const fn frequency(&self) -> &'static str {
        match (&self.day_of_month, self.weekdays) {
            (Some(_), _) => "monthly",
            (None, Some(_)) => "weekly",
            (None, None) => "daily",
        }
    }

    /// Shows the controls, and returns the cron expression if the user has changed one.
    fn controls(&self, form: &mut Form<'_>) -> Option<String> {
        let weekdays = self
            .weekdays
            .and_then(|shown| form.weekday_boxes("Days", shown));
        let numbers: Vec<String> = (1..=31).map(|day: u8| day.to_string()).collect();
        let days = numbers.iter().map(|day| (day.as_str(), day.as_str()));
        let days: Vec<_> = days.chain([("L", "Last day")]).collect();
        let shown_day = self.day_of_month.as_deref();
        let day = shown_day.and_then(|it| form.select(field("day", "Day of the month"), &days, it));
        let shown_time = format!("{:02}:{:02}", self.hour, self.minute);
        let time = form.input(field("time", "Time of day").input_type("time"), &shown_time);
        if weekdays.is_none() && day.or(time).is_none() {
            return None;
        }
        let Some((hour, minute)) = hour_and_minute(time.unwrap_or(&shown_time)) else {
            form.reject("Time of day: enter a time such as 09:00.");
            return None;
        };
        let weekdays = weekdays.or_else(|| self.weekdays.map(WeekdaySet::names));
        let weekdays = weekdays.map_or_else(|| "*".to_owned(), |days| days.join(","));
        Some(format!(
            "{minute} {hour} {} * {weekdays}",
            day.or(shown_day).unwrap_or("*")
        ))
    }
}

pub(super) fn schedule(form: &mut Form<'_>) {
    let Some(written) = form.scalar(KEY) else {
        return;
    };
    let recurring = Recurring::parse(&written);
    let shown = match &recurring {
        Some(recurring) => recurring.frequency(),
        None if written.is_empty() || is_local_time(&written) => "once",
        None => "custom",
    };
    let options = FREQUENCIES.map(|(id, label, _)| (id, label));
    let chosen = form.select(field("frequency", "Repeat").switch(), &options, shown);
    let edited = match recurring {
        Some(recurring) => recurring.controls(form),
        None if shown == "once" => {
            let label = field(KEY, "Date and time").input_type("datetime-local");
            form.input(label, &written.replace(' ', "T"))
                .map(|it| it.replace('T', " "))
        }
        None => {
            let hint = "Minute, hour, day of the month, month and day of the week.";
            let label = field(KEY, "Cron expression").hint(hint);
            form.input(label, &written).map(|it| it.trim().to_owned())
        }
    };
    let initial = FREQUENCIES.iter().find(|(id, ..)| Some(*id) == chosen);
    if let Some(new) = initial.map(|it| it.2.to_owned()).or(edited) {
        form.write(KEY, Some(new.into()));
    }
    form.zone(
        field("zone", "Time zone"),
        &[("", "The journey's time zone"), CUSTOMER_ZONE],
    );
}

/// Whether a date and time input can show the text, as with `2037-05-01 09:00`.
fn is_local_time(text: &str) -> bool {
    text.split_once([' ', 'T']).is_some_and(|(date, time)| {
        let is_date = date
            .parse::<jiff::civil::Date>()
            .is_ok_and(|it| it.to_string() == date);
        is_date && hour_and_minute(time).is_some()
    })
}
