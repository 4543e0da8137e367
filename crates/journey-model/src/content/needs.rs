//! Whether a template can do without what only one way into a journey brings.
//!
//! Without the entering event anything of `entry` fails, so a template asks `entry is defined`
//! first; of `input`, which is empty then, it asks for the field or says with `default(…)` what to
//! write instead.

use super::bare_reads::BareRead;
use super::tags::{Tag, Token};
use crate::expression::Entrances;

/// What templates cannot be rendered without, of what not every instance has.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Needs {
    /// The entering event.
    pub(crate) entry: bool,
    /// Something that an enroll call brought.
    pub(crate) input: bool,
    /// Names that may be missing in an event, an input or the variables.
    pub(crate) names: Vec<BareRead>,
}

impl Needs {
    /// Adds what another variant needs.
    pub(super) fn add(&mut self, other: &Self) {
        self.entry |= other.entry;
        self.input |= other.input;
        for read in &other.names {
            if self.names.iter().all(|known| known.path != read.path) {
                self.names.push(read.clone());
            }
        }
    }
}

/// Something needed that instances of a journey lack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Lack {
    pub(crate) what: &'static str,
    pub(crate) why: &'static str,
    /// All instances lack it, rather than those of one entry.
    pub(crate) is_sure: bool,
    pub(crate) advice: &'static str,
}

/// What is needed and not brought by every way into a journey.
pub(crate) fn lacks(needs: &Needs, entrances: Entrances) -> Vec<Lack> {
    let mut lacks = Vec::new();
    if needs.entry && entrances.api {
        let is_sure = !entrances.event;
        lacks.push(Lack {
            what: "`entry`",
            why: if is_sure {
                "but this journey is only entered by enroll calls, which provide `input`"
            } else {
                "which is missing in instances started by an enroll call: their message would fail"
            },
            is_sure,
            advice: "wrap that part in `{% if entry is defined %}…{% endif %}`",
        });
    }
    if needs.input && entrances.event {
        let is_sure = !entrances.api;
        lacks.push(Lack {
            what: "`input`",
            why: if is_sure {
                "which only an enroll call provides, but the journey has no `api: enroll` trigger"
            } else {
                "which is missing in instances started by an event: their message would fail"
            },
            is_sure,
            advice: "provide a default: `{{ input.x | default('…') }}`",
        });
    }
    lacks
}

/// Whether the template fails where there is no entering event.
pub(super) fn needs_entry(tags: &[Tag<'_>]) -> bool {
    !tags.iter().any(|tag| {
        let places = places_of("entry", tag);
        let mut rests = places.into_iter().map(|at| &tag.tokens[at + 1..]);
        rests.any(|rest| asks(rest) || (is_condition(tag) && rest.is_empty()))
    })
}

/// Whether the template fails where no enroll call brought an input.
pub(super) fn needs_input(tags: &[Tag<'_>]) -> bool {
    let mut needs = false;
    for tag in tags {
        for at in places_of("input", tag) {
            let mut rest = &tag.tokens[at + 1..];
            let mut n_fields: usize = 0;
            while let [dot, _, after @ ..] = rest
                && dot.text == "."
            {
                rest = after;
                n_fields += 1;
            }
            if asks(rest) {
                return false;
            }
            // A `default` stands for the field that is missing, not for a field of it.
            let has_default = matches!(rest, [bar, filter, ..] if bar.text == "|" && ["default", "d"].contains(&filter.text));
            needs |= n_fields > 1 || (n_fields == 1 && !has_default && !is_condition(tag));
        }
    }
    needs
}

/// Whether what is missing counts as false in the tag.
fn is_condition(tag: &Tag<'_>) -> bool {
    let statement = tag.statement().map(|statement| statement.text);
    matches!(statement, Some("if" | "elif"))
}

/// `is defined` or `is not defined`.
fn asks(tokens: &[Token<'_>]) -> bool {
    let words: Vec<&str> = tokens.iter().take(3).map(|token| token.text).collect();
    matches!(
        words.as_slice(),
        ["is", "defined" | "undefined", ..] | ["is", "not", "defined" | "undefined"]
    )
}

/// Where a variable of that name is read, not a field of another.
fn places_of(root: &str, tag: &Tag<'_>) -> Vec<usize> {
    let is_root = |at: &usize| {
        let follows_dot = at
            .checked_sub(1)
            .is_some_and(|before| tag.tokens[before].text == ".");
        tag.tokens[*at].text == root && !follows_dot
    };
    (0..tag.tokens.len()).filter(is_root).collect()
}
