//! The audience of a broadcast as one expression, and back.

/// The end of a test for membership in a segment.
const IN_SEGMENTS: &str = "\" in customer.segments";
/// The start of a `history` filter for the messages of one journey.
const JOURNEY_FILTER: &str = "event.properties.?journey.orValue('') == '";

/// The members of any of the segments who match the condition. An empty part excludes nobody.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Audience {
    /// Segment ids.
    pub segments: Vec<String>,
    /// An expression over the customer.
    pub condition: String,
}

impl Audience {
    /// The customers who were sent a broadcast, and neither opened nor clicked it. The metrics do not
    /// count machine opens and clicks.
    pub(super) fn non_openers_of(id: &str) -> Self {
        let last = |metric: &str| {
            format!("history.last(\"journeyd.message_{metric}\", \"{JOURNEY_FILTER}{id}'\")")
        };
        let [sent, opened, clicked] = ["sent", "opened", "clicked"].map(last);
        Self {
            segments: Vec::new(),
            condition: format!("{sent} != null && {opened} == null && {clicked} == null"),
        }
    }

    /// The id of the original, if this is the audience of a resend.
    #[must_use]
    pub fn resent_broadcast(&self) -> Option<&str> {
        let (_, rest) = self.condition.split_once(JOURNEY_FILTER)?;
        let (id, _) = rest.split_once('\'')?;
        (*self == Self::non_openers_of(id)).then_some(id)
    }

    /// The whole audience as one expression. It is empty for all customers.
    #[must_use]
    pub fn expression(&self) -> String {
        let tests = self
            .segments
            .iter()
            .map(|id| format!("\"{id}{IN_SEGMENTS}"));
        let tests = tests.collect::<Vec<String>>().join(" || ");
        match (tests.as_str(), self.condition.as_str()) {
            ("", only) | (only, "") => only.to_owned(),
            (tests, condition) => format!("({tests}) && ({condition})"),
        }
    }

    /// Takes an expression apart. [`Self::expression`] of the result is the same text.
    pub(super) fn of(expression: &str) -> Self {
        let both = || {
            let inner = expression.strip_prefix('(')?.strip_suffix(')')?;
            let (tests, condition) = inner.split_once(") && (")?;
            is_enclosed(condition).then_some((segments_of(tests)?, condition))
        };
        let only_segments = || Some((segments_of(expression)?, ""));
        let parts = only_segments().or_else(both);
        let (segments, condition) = parts.unwrap_or((Vec::new(), expression));
        Self {
            segments,
            condition: condition.to_owned(),
        }
    }
}

fn segments_of(tests: &str) -> Option<Vec<String>> {
    let segment = |test: &str| {
        let id = test.strip_circumfix('"', IN_SEGMENTS)?;
        (!id.contains(['"', '\\'])).then(|| id.to_owned())
    };
    tests.split(" || ").map(segment).collect()
}

/// Whether parentheses around the text belong together, unlike those around `a) || (b`.
fn is_enclosed(text: &str) -> bool {
    let depth = text.chars().try_fold(0_usize, |depth, sign| match sign {
        '(' => Some(depth + 1),
        ')' => depth.checked_sub(1),
        _ => Some(depth),
    });
    depth.is_some() && !text.is_empty()
}
