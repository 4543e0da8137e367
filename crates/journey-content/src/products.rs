//! The operator `*`, which only multiplies numbers.
//!
//! MiniJinja's own operator also repeats texts and lists without bound, so it never sees the sign:
//! `a / b * c` is rendered as `(a / b) | multiplied(c)`.

use journey_types::Decimal;
use minijinja::value::Value;
use minijinja::{Error, ErrorKind, State};

use crate::edits::Edits;
use crate::growth::KEYWORDS;
use crate::lists::fault;
use crate::tags::{Tag, Token, TokenKind};

/// The filter that replaces the operator. Authors cannot name it.
pub(crate) const MULTIPLIED: &str = "multiplied";

/// The operators with the precedence of `*`.
const PRODUCT_SIGNS: [&str; 3] = ["*", "/", "%"];
const OPENING: [&str; 3] = ["(", "[", "{"];
const CLOSING: [&str; 3] = [")", "]", "}"];

pub(crate) fn products_as_filters(tag: &Tag<'_>, edits: &mut Edits) {
    let tokens = tag.inner_tokens();
    for (at, sign) in tokens.iter().enumerate() {
        if sign.text != "*" {
            continue;
        }
        let left = operand((0..at).rev(), tokens, true);
        let right = operand(at + 1..tokens.len(), tokens, false);
        edits.insert(left.map_or(sign.start, |first| first.start), "(");
        edits.replace(sign.range(), format!(") | {MULTIPLIED}("));
        edits.insert(right.unwrap_or(sign).range().end, ")");
    }
}

/// Walks away from a `*`, and returns the farthest token of its operand. The left operand includes
/// earlier products and quotients.
fn operand<'t, 's>(
    indexes: impl Iterator<Item = usize>,
    tokens: &'t [Token<'s>],
    is_left: bool,
) -> Option<&'t Token<'s>> {
    let (opening, closing) = if is_left {
        (CLOSING, OPENING)
    } else {
        (OPENING, CLOSING)
    };
    let (mut depth, mut farthest) = (0_usize, None);
    for idx in indexes {
        let token = &tokens[idx];
        if opening.contains(&token.text) {
            depth += 1;
        } else if depth > 0 {
            depth -= usize::from(closing.contains(&token.text));
        } else if !(is_in_operand(tokens, idx) || (is_left && PRODUCT_SIGNS.contains(&token.text)))
        {
            break;
        }
        farthest = Some(token);
    }
    farthest
}

fn is_in_operand(tokens: &[Token<'_>], idx: usize) -> bool {
    let (token, before) = (&tokens[idx], tokens[..idx].last());
    let follows = |texts: &[&str]| before.is_some_and(|before| texts.contains(&before.text));
    match (token.kind, token.text) {
        (TokenKind::Word, word) => !KEYWORDS.contains(&word) || follows(&[".", "|"]),
        (TokenKind::Literal, _) | (_, "." | "|") => true,
        // The sign of a factor, or of an exponent as in `1e-3`.
        (_, "-" | "+") => {
            let is_exponent = |before: &Token<'_>| {
                before.kind == TokenKind::Literal && before.text.ends_with(['e', 'E'])
            };
            follows(&PRODUCT_SIGNS) || before.is_some_and(is_exponent)
        }
        _ => false,
    }
}

/// The exact product of two numbers or numeric texts.
pub(crate) fn multiplied(state: &mut State, left: &Value, right: &Value) -> Result<Value, Error> {
    for factor in [left, right] {
        if factor.is_undefined() {
            return Err(Error::from(ErrorKind::UndefinedError));
        }
        if !factor.is_number() && factor.as_str().and_then(Decimal::parse).is_none() {
            return Err(fault("`*` needs two numbers".to_owned()));
        }
    }
    state.apply_filter("times", &[left.clone(), right.clone()])
}
