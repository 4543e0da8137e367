//! Parses and formats rates such as `50/s`, `600/m` and `1000/h`.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// A number of items per period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rate {
    n: u32,
    per: Duration,
}

/// Maximum number of items per period: far above the throughput of one channel.
const N_MAX: u32 = 100_000;

impl Rate {
    /// The interval between two items, rounded up so that the rate is never exceeded.
    #[must_use]
    pub fn interval(self) -> Duration {
        let span_ns = u64::try_from(self.per.as_nanos()).unwrap_or(u64::MAX);
        Duration::from_nanos(span_ns.div_ceil(u64::from(self.n)).max(1))
    }
}

impl FromStr for Rate {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let forms = "write a whole number from 1 to 100000 and `/s`, `/m` or `/h`, such as `50/s`";
        let parsed = text.split_once('/').and_then(|(number, unit)| {
            let secs = match unit {
                "s" => 1,
                "m" => 60,
                "h" => 3_600,
                _ => return None,
            };
            Some((number.parse().ok()?, Duration::from_secs(secs)))
        });
        match parsed {
            Some((n, per)) if (1..=N_MAX).contains(&n) => Ok(Self { n, per }),
            Some(_) | None => Err(format!("`{text}` is not a rate; {forms}")),
        }
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unit = match self.per.as_secs() {
            1 => "s",
            60 => "m",
            _ => "h",
        };
        write!(formatter, "{}/{unit}", self.n)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_read_as_they_are_written() {
        for text in ["50/s", "600/m", "1/h", "100000/s"] {
            assert_eq!(text.parse::<Rate>().unwrap().to_string(), text);
        }
        for text in [
            "", "50", "0/s", "-1/s", "1.5/s", "50/d", "50 / s", "100001/s",
        ] {
            let refused = text.parse::<Rate>().unwrap_err();
            assert!(refused.contains("such as `50/s`"), "{text}: {refused}");
        }
    }
}
