//! The controls for durations, times of day, weekdays and time zones, and those of a `delay`.

use journey_edit::Value;
use journey_expression::WeekdaySet;
use maud::html;

use super::controls::{Field, field};
use super::form::{Form, text_list};
use crate::widgets::duration::{duration_input, duration_of};

const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
/// The prefixes of the IANA names that are offered. The other names are legacy aliases.
const AREAS: [&str; 8] = [
    "Africa/",
    "America/",
    "Asia/",
    "Atlantic/",
    "Australia/",
    "Europe/",
    "Indian/",
    "Pacific/",
];
pub(super) const CUSTOMER_ZONE: (&str, &str) = ("customer", "Each customer's time zone");

impl Form<'_> {
    pub(super) fn duration(&mut self, field: Field<'_>) {
        let shown = self.scalar(field.key);
        if let Some(new) = shown.and_then(|shown| self.duration_input(field, &shown)) {
            self.write(field.key, new.map(Value::from));
        }
    }

    /// Returns the user's change, which is `Some(None)` if the number was cleared.
    pub(super) fn duration_input(
        &mut self,
        field: Field<'_>,
        shown: &str,
    ) -> Option<Option<String>> {
        let name = self.name(field.key);
        self.show(&duration_input(&name, field.label, shown));
        let sent = self.surroundings.sent?;
        let typed = sent.all(&name).next()?.to_owned() + sent.field(&format!("{name}.unit"));
        if typed == shown.replace(' ', "") {
            return None;
        }
        match self.accept(duration_of(sent, &name))? {
            None if shown.is_empty() => None,
            None if field.is_required => {
                self.reject(format!("{}: enter a number, such as 2.", field.label));
                None
            }
            new => Some(new),
        }
    }

    pub(super) fn time(&mut self, field: Field<'_>) {
        self.text(time_field(field, &self.text_of(field.key)));
    }

    /// Checkboxes for the days. Returns the checked days if they differ from `shown`.
    pub(super) fn weekday_boxes(
        &mut self,
        legend: &str,
        shown: WeekdaySet,
    ) -> Option<Vec<&'static str>> {
        let (shown, mut checked) = (shown.names(), Vec::new());
        let boxes = self.capture(|form| {
            for (day, label) in WeekdaySet::ALL.names().into_iter().zip(WEEKDAYS) {
                let was_checked = shown.contains(&day);
                if form
                    .checkbox(field(day, label), was_checked)
                    .unwrap_or(was_checked)
                {
                    checked.push(day);
                }
            }
        });
        self.show(&html! { fieldset.weekdays { legend { (legend) } div { (boxes) } } });
        if checked.is_empty() && !shown.is_empty() {
            self.reject(format!("{legend}: select at least one day."));
        }
        (checked != shown).then_some(checked)
    }

    /// The field `days`, which is absent for every day.
    fn weekdays(&mut self) {
        let items = self.value.get("days").map(|days| days.items().iter());
        let days = items.map(|items| weekdays_of(items.map(|it| it.as_text().unwrap_or(""))));
        let Some(shown) = days.unwrap_or(Some(WeekdaySet::ALL)) else {
            return;
        };
        self.cover(&["days"]);
        if let Some(days) = self.weekday_boxes("Days", shown) {
            let is_limited = days.len() < WEEKDAYS.len();
            self.write("days", is_limited.then(|| text_list(&days)));
        }
    }

    /// The field `zone`. `first` lists the default, and other options that are not IANA names.
    pub(super) fn zone(&mut self, label: Field<'_>, first: &[(&str, &str)]) {
        let all = jiff::tz::db()
            .available()
            .map(|zone| zone.as_str().to_owned());
        let is_offered = |zone: &String| AREAS.iter().any(|area| zone.starts_with(area));
        let mut zones: Vec<String> = all.filter(is_offered).collect();
        zones.sort_unstable();
        let zones = zones.iter().map(|zone| (zone.as_str(), zone.as_str()));
        let utc = Some(("UTC", "UTC")).filter(|utc| !first.contains(utc));
        let options: Vec<_> = first.iter().copied().chain(utc).chain(zones).collect();
        self.choice(label, &options);
    }

    /// The days and hours in which a wait may end.
    pub(super) fn window(&mut self) {
        let switch = field("has_window", "Continue only at certain times");
        let days = text_list(&["mon-fri"]);
        let office_hours = Value::map([("days", days), ("hours", "09:00-18:00".into())]);
        self.optional(switch, "window", office_hours, |window| {
            window.weekdays();
            window.hours();
            window.zone(field("zone", "Time zone"), &[CUSTOMER_ZONE]);
        });
    }

    fn hours(&mut self) {
        let Some(hours) = self.scalar("hours") else {
            return;
        };
        let (from, to) = hours.split_once('-').unwrap_or((&hours, ""));
        self.row(|form| {
            let new_from = form.input(time_field(field("from", "From"), from), from);
            let new_to = form.input(time_field(field("to", "To"), to), to);
            match (new_from.unwrap_or(from), new_to.unwrap_or(to)) {
                _ if new_from.or(new_to).is_none() => {}
                ("", "") => form.write("hours", None),
                ("", _) | (_, "") => {
                    form.reject("Enter both times, or clear both for the whole day.")
                }
                (from, to) => form.write("hours", Some(format!("{from}-{to}").into())),
            }
        });
    }
}

/// The days of items such as `mon-fri`, if all items are valid.
pub(super) fn weekdays_of<'t>(mut items: impl Iterator<Item = &'t str>) -> Option<WeekdaySet> {
    items.try_fold(WeekdaySet::NONE, |days, item| {
        Some(days.union(WeekdaySet::parse_item(item)?))
    })
}

/// The hour and minute of a time as a time input writes it.
pub(super) fn hour_and_minute(text: &str) -> Option<(u8, u8)> {
    let (hour, minute) = text.split_once(':')?;
    let (hour, minute): (u8, u8) = (hour.parse().ok()?, minute.parse().ok()?);
    (hour < 24 && minute < 60 && text == format!("{hour:02}:{minute:02}")).then_some((hour, minute))
}

/// A time input, unless the browser would discard the value, as it does with `24:00`.
fn time_field<'f>(field: Field<'f>, shown: &str) -> Field<'f> {
    if shown.is_empty() || hour_and_minute(shown).is_some() {
        field.input_type("time")
    } else {
        field
    }
}

/// The controls of a `delay` step. `delay: 2d` is edited as `delay: { for: 2d }`.
pub(super) fn delay(step: &mut Form<'_>) {
    const TYPES: [(&str, &str); 3] = [
        ("for", "For a duration"),
        ("until_local", "Until a time of day"),
        ("until", "Until a date in the customer's data"),
    ];
    step.cover(&["delay"]);
    let written = step.value.get("delay").cloned().unwrap_or_default();
    let was_map = matches!(written, Value::Map(_));
    let old = if was_map {
        written
    } else {
        Value::map([("for", written)])
    };
    let new = step.part("delay", old.clone(), |form| {
        let (shown, chosen) = form.select_variant("Wait type", &TYPES);
        match shown {
            "for" => {
                form.duration(field("for", "Wait for").required());
                form.window();
            }
            "until_local" => {
                form.time(field("until_local", "Time of day").required());
                form.weekdays();
                form.zone(field("zone", "Time zone"), &[CUSTOMER_ZONE]);
            }
            _ => {
                form.text(date_field("until"));
                form.duration(field("offset", "Offset (negative for before)"));
            }
        }
        match chosen {
            Some("for") => form.value = Value::map([("for", "1d".into())]),
            Some("until_local") => form.value = Value::map([("until_local", "09:00".into())]),
            Some("until") => form.value = Value::map([("until", "".into())]),
            _ => {}
        }
    });
    if new != old {
        let short = new
            .get("for")
            .filter(|_| !was_map && new.entries().len() == 1);
        step.write("delay", Some(short.unwrap_or(&new).clone()));
    }
}

/// An expression that returns a time.
pub(super) const fn date_field(key: &str) -> Field<'_> {
    let hint = "For example, customer.traits.renews_at or entry.properties.starts_at.";
    field(key, "Date field").hint(hint).required()
}
