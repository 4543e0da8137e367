//! Liquid's dates: English names, and the offset that a value is written with.
//!
//! Templates compare these results, so they must not depend on the customer's locale or zone.

use std::fmt;
use std::sync::Arc;

use jiff::fmt::temporal::Pieces;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};
use journey_expression::{find_zone, nearest_zone};
use minijinja::value::{Object, ObjectRepr, Value};
use minijinja::{Environment, Error, State};

use super::joined;
use crate::formats::Format;
use crate::lists::fault;
use crate::locale_filters::{formatted, out_of_range, time_of};

/// The result of `in_zone`, which keeps its zone for `strftime`.
#[derive(Debug)]
struct Zoned(ZonedDateTime);

impl Object for Zoned {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn render(self: &Arc<Self>, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.0.strftime("%F %T %z"))
    }
}

pub(super) fn add_filters(environment: &mut Environment<'_>) {
    environment.add_filter("strftime", strftime);
    environment.add_filter("in_zone", in_zone);
}

fn strftime(state: &State, value: &Value, pattern: &str) -> Result<String, Error> {
    let Some(time) = read(state, value)? else {
        return Ok(String::new());
    };
    // Ruby pads the hour of `%r`, and has no name for a bare offset.
    let zone = time.time_zone();
    let zone_name = if zone.iana_name().is_some() { "%Z" } else { "" };
    let as_in_ruby = |part: &str| part.replace("%r", "%I:%M:%S %p").replace("%Z", zone_name);
    let parts: Vec<String> = pattern.split("%%").map(as_in_ruby).collect();
    formatted(&time, &parts.join("%%"), Format::of(None)).map_err(fault)
}

fn in_zone(state: &State, value: &Value, zone: &Value) -> Result<Value, Error> {
    let Some(time) = read(state, value)? else {
        return Ok(Value::from(()));
    };
    let zone = zone_named(&joined(zone, "")?.to_string()).map_err(fault)?;
    Ok(Value::from_object(Zoned(time.with_time_zone(zone))))
}

pub(crate) fn zone_named(name: &str) -> Result<TimeZone, String> {
    find_zone(name).ok_or_else(|| {
        let example = nearest_zone(name).unwrap_or_else(|| "Europe/London".to_owned());
        format!("`{name}` is not a time zone such as `{example}`")
    })
}

/// A time with its own offset, or else in UTC. `None` for a missing or blank value.
fn read(state: &State, value: &Value) -> Result<Option<ZonedDateTime>, Error> {
    if let Some(Zoned(time)) = value.downcast_object_ref() {
        return Ok(Some(time.clone()));
    }
    let mut text = joined(value, "")?.to_string().trim().to_owned();
    if text.is_empty() {
        return Ok(None);
    } else if ["now", "today"].contains(&text.to_ascii_lowercase().as_str()) {
        text = state.lookup("now").unwrap_or_default().to_string();
    }
    let instant = if text.bytes().all(|byte| byte.is_ascii_digit()) {
        (text.parse().ok()).and_then(|seconds| Timestamp::from_second(seconds).ok())
    } else {
        let unix_ms = time_of(&text)?.unix_ms("UTC");
        unix_ms.and_then(|unix_ms| Timestamp::from_millisecond(unix_ms).ok())
    };
    let written = Pieces::parse(&text)
        .ok()
        .and_then(|pieces| pieces.to_numeric_offset());
    let zone = written
        .filter(|offset| !offset.is_zero())
        .map(TimeZone::fixed);
    let zone = zone.or_else(|| find_zone(text.rsplit_once(' ')?.1));
    let instant = instant.ok_or_else(out_of_range)?;
    Ok(Some(
        instant.to_zoned_datetime(zone.unwrap_or(TimeZone::UTC)),
    ))
}
