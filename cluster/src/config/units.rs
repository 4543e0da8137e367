//! Parses human-readable durations, sizes, addresses and percentages.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use journey_types::{TimeSpan, WorkspaceId, parse_size};
use serde::{Deserialize, Deserializer, de};

/// Deserializes a string. For any other type, the error describes the expected format.
fn text<'de, D: Deserializer<'de>>(
    deserializer: D,
    expected: &'static str,
) -> Result<String, D::Error> {
    struct Text(&'static str);

    impl de::Visitor<'_> for Text {
        type Value = String;

        fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            formatter.write_str(self.0)
        }

        fn visit_str<E: de::Error>(self, text: &str) -> Result<String, E> {
            Ok(text.to_owned())
        }
    }

    deserializer.deserialize_str(Text(expected))
}

/// Deserializes a required socket address.
pub(crate) fn socket_address<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<SocketAddr, D::Error> {
    let text = text(deserializer, "an address, such as \"127.0.0.1:7701\"")?;
    text.parse().map_err(|_| {
        de::Error::custom(format!(
            "`{text}` is not an address; use an IP address and a port, such as `127.0.0.1:7701`"
        ))
    })
}

/// A duration in whole milliseconds, written `150ms`, `5s`, `2m`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Millis(u64);

impl Millis {
    /// Creates a duration from milliseconds.
    #[must_use]
    pub const fn new(ms: u64) -> Self {
        Self(ms)
    }

    /// The duration in milliseconds.
    #[must_use]
    pub const fn get(self) -> u64 {
        self.0
    }

    /// Converts to a [`Duration`].
    #[must_use]
    pub const fn duration(self) -> Duration {
        Duration::from_millis(self.0)
    }
}

impl fmt::Display for Millis {
    /// Uses the configuration syntax, such as `90s` or `1500ms`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let span = TimeSpan::from_ms(i64::try_from(self.0).unwrap_or(i64::MAX));
        span.fmt(formatter)
    }
}

impl<'de> Deserialize<'de> for Millis {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = text(deserializer, "a duration with its unit, such as \"150ms\"")?;
        let span = TimeSpan::parse(&text).map_err(de::Error::custom)?;
        u64::try_from(span.ms())
            .map(Self)
            .map_err(de::Error::custom)
    }
}

/// A size in bytes, written `512KiB`, `64MiB`, `2GiB`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ByteCount(u64);

impl ByteCount {
    /// Creates a size from MiB.
    #[must_use]
    pub const fn from_mib(mib: u64) -> Self {
        Self(mib << 20)
    }

    /// The size in bytes.
    #[must_use]
    pub const fn get(self) -> u64 {
        self.0
    }

    fn parse(text: &str) -> Option<Self> {
        parse_size(text).map(Self)
    }
}

impl<'de> Deserialize<'de> for ByteCount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = text(deserializer, "a size with its unit, such as \"64MiB\"")?;
        Self::parse(&text).ok_or_else(|| {
            de::Error::custom(format!("`{text}` is not a size; use a whole number and B, KiB, MiB, GiB or TiB, such as `64MiB`"))
        })
    }
}

/// An optional listen address. An empty string disables the listener.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Listen(Option<SocketAddr>);

impl Listen {
    /// A listener on `address`.
    #[must_use]
    pub const fn at(address: SocketAddr) -> Self {
        Self(Some(address))
    }

    /// A disabled listener.
    #[must_use]
    pub const fn off() -> Self {
        Self(None)
    }

    /// The address, unless it is off.
    #[must_use]
    pub const fn address(self) -> Option<SocketAddr> {
        self.0
    }
}

impl<'de> Deserialize<'de> for Listen {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = text(deserializer, "an address, such as \"127.0.0.1:7702\"")?;
        if text.is_empty() {
            return Ok(Self(None));
        }
        let address = text.parse().map_err(|_| {
            de::Error::custom(format!(
                "`{text}` is not an address; use an IP address and a port, such as `127.0.0.1:7702`, or an empty value to turn it off"
            ))
        })?;
        Ok(Self(Some(address)))
    }
}

/// An amount of disk space: a percentage such as `10%`, or a size such as `4GiB`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Watermark {
    /// A percentage of the disk.
    Percent(u8),
    /// A size in bytes.
    Bytes(u64),
}

impl<'de> Deserialize<'de> for Watermark {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = text(
            deserializer,
            "a percentage or a size, such as \"10%\" or \"4GiB\"",
        )?;
        let percent = text.strip_suffix('%').map(str::parse::<u8>);
        match (percent, ByteCount::parse(&text)) {
            (Some(Ok(percent)), _) if percent < 100 => Ok(Self::Percent(percent)),
            (None, Some(bytes)) => Ok(Self::Bytes(bytes.get())),
            (Some(_) | None, _) => Err(de::Error::custom(format!(
                "`{text}` is neither a percentage nor a size; use `10%` or `4GiB`"
            ))),
        }
    }
}

/// A fraction such as `1%` or `0.05%`, stored in parts per million.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Share(u32);

impl Share {
    /// The fraction in parts per million.
    #[must_use]
    pub const fn per_million(self) -> u32 {
        self.0
    }

    fn parse(text: &str) -> Option<Self> {
        let number = text.strip_suffix('%')?.trim_end();
        let (whole, part) = number.split_once('.').unwrap_or((number, ""));
        let is_number = |digits: &str| digits.bytes().all(|byte| byte.is_ascii_digit());
        if whole.is_empty() || part.len() > 4 || !is_number(whole) || !is_number(part) {
            return None;
        }
        let per_million = format!("{whole}{part:0<4}").parse().ok()?;
        (per_million <= 1_000_000).then_some(Self(per_million))
    }
}

impl Default for Share {
    fn default() -> Self {
        Self(10_000)
    }
}

impl<'de> Deserialize<'de> for Share {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = text(deserializer, "a percentage, such as \"1%\"")?;
        Self::parse(&text).ok_or_else(|| {
            de::Error::custom(format!(
                "`{text}` is not a percentage; use 0% to 100%, such as `1%` or `0.05%`"
            ))
        })
    }
}

/// Events per second, by workspace.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rates(BTreeMap<WorkspaceId, u64>);

impl Rates {
    /// The rates.
    #[must_use]
    pub const fn by_workspace(&self) -> &BTreeMap<WorkspaceId, u64> {
        &self.0
    }
}

impl<'de> Deserialize<'de> for Rates {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let named = BTreeMap::<String, u64>::deserialize(deserializer)?;
        let rate = |(name, rate): (String, u64)| {
            let workspace = WorkspaceId::new(&name).map_err(de::Error::custom)?;
            if rate == 0 {
                let text =
                    format!("the rate of workspace `{name}` is 0; leave it out, or set at least 1");
                return Err(de::Error::custom(text));
            }
            Ok((workspace, rate))
        };
        named
            .into_iter()
            .map(rate)
            .collect::<Result<_, _>>()
            .map(Self)
    }
}
