//! Validates the statements, filters and tests of one template tag. Calls are rejected.

use journey_expression::{nearest, one_of};

use crate::filters::{FILTERS, SKIP, TESTS};
use crate::finding::{Finding, finding};
use crate::foreign_syntax::{self, foreign_form};
use crate::limits::TAG_SIZE_BYTES_MAX;
use crate::liquid::times::zone_named;
use crate::liquid::{LIQUID_FILTERS, LIQUID_TESTS};
use crate::locale_filters::{DECIMALS_MAX, check_date_format, is_currency};
use crate::namespaces::{is_declaration, split_target};
use crate::tags::{Tag, Token, TokenKind};

const STATEMENTS: [&str; 12] = [
    "if", "elif", "else", "endif", "for", "endfor", "include", "set", "endset", "raw", "endraw",
    SKIP,
];
/// Statements of other template languages, with their equivalents.
const FOREIGN_STATEMENTS: [(&str, &str); 9] = [
    ("assign", "set"),
    ("capture", "set"),
    ("endcapture", "endset"),
    ("abort", SKIP),
    ("abort_message", SKIP),
    ("elsif", "elif"),
    ("elseif", "elif"),
    ("unless", "if not"),
    ("endunless", "endif"),
];
/// Keywords that can precede a parenthesis without being a call.
const OPERATOR_WORDS: [&str; 8] = ["and", "or", "not", "in", "is", "if", "elif", "else"];

/// Whether parsing a rejected tag is itself unsafe: the parser recurses along a long tag.
pub(crate) fn is_unsafe_to_parse(tag: &Tag<'_>) -> bool {
    tag.range.len() > TAG_SIZE_BYTES_MAX
}

/// Checks one tag.
pub(crate) fn check_tag(tag: &Tag<'_>) -> Vec<Finding> {
    if tag.range.len() > TAG_SIZE_BYTES_MAX {
        let start = tag.range.start;
        let message = format!("a tag may have at most {TAG_SIZE_BYTES_MAX} bytes");
        return vec![finding(start..start + 2, message)];
    }
    if let Some(foreign) = foreign_form(tag) {
        return vec![foreign];
    }
    let statement = tag.statement();
    // `journeyctl migrate` writes this statement, with a reason in quotes.
    if let (Some(_), [keyword, reason]) = (statement, tag.inner_tokens())
        && keyword.text == "untranslated"
    {
        let reason = reason.text.trim_matches('"');
        let message = format!("not translated: {reason}; rewrite or delete this tag");
        return vec![finding(keyword.range(), message)];
    }
    if let Some(statement) = statement
        && !STATEMENTS.contains(&statement.text)
    {
        return vec![unknown_statement(statement)];
    }
    if let Some(found) = statement.and_then(|it| check_form(it, tag.inner_tokens())) {
        return vec![found];
    }
    let is_for = statement.is_some_and(|statement| statement.text == "for");
    let tokens = tag.significant_tokens();
    let mut findings = Vec::new();
    // The only call is that of `namespace`, the fourth token of its declaration.
    let n_declaring = if is_declaration(tag) { 4 } else { 0 };
    for (idx, token) in tokens.iter().enumerate().skip(n_declaring) {
        let before = idx.checked_sub(1).map(|before| &tokens[before]);
        findings.extend(check_token(token, before, &tokens[idx + 1..], is_for));
    }
    findings
}

/// Checks the statements of which only some forms are available.
fn check_form(statement: &Token<'_>, tokens: &[Token<'_>]) -> Option<Finding> {
    let (target, value) = split_target(&tokens[1..]);
    let is_name = |name: Option<&Token<'_>>| name.is_some_and(|name| name.kind == TokenKind::Word);
    let is_assignment = is_name(target.first())
        && is_name(target.last())
        && (value.is_empty() || matches!(value, [sign, _, ..] if sign.text == "="));
    let form = match (statement.text, &tokens[1..]) {
        ("set", _) if is_assignment => return None,
        ("set", _) => "write `{% set name = value %}`, or `{% set name %}…{% endset %}`",
        // The reason is counted in reports, so it must not contain customer data.
        (SKIP, [reason]) if reason.text.starts_with(['"', '\'']) && reason.text.len() > 2 => {
            return None;
        }
        (SKIP, _) => "`skip` needs a reason in quotes: `{% skip \"the cart is empty\" %}`",
        _ => return None,
    };
    Some(finding(statement.range(), form))
}

fn unknown_statement(statement: &Token<'_>) -> Finding {
    let name = statement.text;
    let foreign = FOREIGN_STATEMENTS.iter().find(|(word, _)| *word == name);
    let near = || nearest(name, STATEMENTS);
    Finding {
        range: statement.range(),
        message: format!(
            "the statement `{name}` is not available in content: only `if`, `for`, `set`, `raw`, `skip` and `include` are supported"
        ),
        suggestion: foreign
            .map(|(_, ours)| *ours)
            .or_else(near)
            .map(str::to_owned),
    }
}

fn check_token(
    token: &Token<'_>,
    before: Option<&Token<'_>>,
    after: &[Token<'_>],
    is_for: bool,
) -> Option<Finding> {
    let before = before.map(|token| token.text);
    let is_called = after.first().is_some_and(|token| token.text == "(");
    match (token.kind, token.text) {
        (TokenKind::Word, name) if before == Some("|") => {
            if FILTERS.contains(&name) || LIQUID_FILTERS.contains(&name) {
                return check_arguments(token, after);
            }
            Some(unknown_filter(token))
        }
        (TokenKind::Word, name) if before == Some("is") && name != "not" => {
            let suggestion = nearest(name, TESTS).map(str::to_owned);
            let message = format!("unknown test `{name}`: expected {}", one_of(TESTS));
            (!TESTS.contains(&name) && !LIQUID_TESTS.contains(&name)).then(|| Finding {
                range: token.range(),
                message,
                suggestion,
            })
        }
        (TokenKind::Word, "recursive") if is_for => Some(finding(
            token.range(),
            "a `for` cannot be recursive in content",
        )),
        (TokenKind::Word, name) if is_called && !OPERATOR_WORDS.contains(&name) => Some(finding(
            token.range(),
            format!(
                "`{name}(…)`: function calls are not available in content; write filters as `value | {name}`"
            ),
        )),
        (TokenKind::Sign, "*") if before == Some("*") => Some(finding(
            token.range(),
            "`**` is not available in content: multiply with `*`",
        )),
        // Concatenation in nested `for` loops could double a text at every level.
        (TokenKind::Sign, "~" | "+") if is_for => Some(finding(
            token.range(),
            format!(
                "`{}` is not available in a `for`: iterate over a path such as `vars.items`",
                token.text
            ),
        )),
        _ => None,
    }
}

fn unknown_filter(token: &Token<'_>) -> Finding {
    let name = token.text;
    let foreign = foreign_syntax::FILTERS
        .iter()
        .find(|(word, _)| *word == name);
    let near = || nearest(name, FILTERS);
    let suggestion = foreign
        .map(|(_, ours)| *ours)
        .or_else(near)
        .map(str::to_owned);
    // The list is long, so it is shown only if there is no suggestion.
    let message = match &suggestion {
        Some(_) => format!("unknown filter `{name}`"),
        None => format!("unknown filter `{name}`: expected {}", one_of(FILTERS)),
    };
    Finding {
        range: token.range(),
        message,
        suggestion,
    }
}

/// Rejects filter arguments that would fail every message. An argument that is a path is checked at
/// render time.
fn check_arguments(filter: &Token<'_>, after: &[Token<'_>]) -> Option<Finding> {
    let argument = match after {
        [open, argument, ..] if open.text == "(" && argument.text != ")" => Some(argument),
        _ => None,
    };
    let literal = argument.filter(|argument| argument.kind == TokenKind::Literal);
    let wrong = |message: String| Some(finding(argument.unwrap_or(filter).range(), message));
    match (filter.text, argument) {
        ("in_zone", Some(_)) => wrong(zone_named(literal?.text.trim_matches(['"', '\''])).err()?),
        ("date" | "time" | "strftime", Some(_)) => {
            let format = literal?.text.trim_matches(['"', '\'']);
            wrong(check_date_format(format).err()?)
        }
        ("map", None) => wrong("`map` needs a field: `map(\"name\")`".to_owned()),
        ("truncate", None) => wrong("`truncate` needs a length: `truncate(40)`".to_owned()),
        ("money", None) => wrong("`money` needs a currency: `money(\'EUR\')`".to_owned()),
        ("money", Some(_)) => {
            let code = literal?.text.trim_matches(['"', '\'']);
            let message =
                format!("`{code}` is not a currency code: use a code such as `money(\'EUR\')`");
            if is_currency(code) {
                None
            } else {
                wrong(message)
            }
        }
        ("number", Some(_)) => {
            let n_decimals = literal?.text.parse();
            let is_fine = n_decimals.is_ok_and(|n_decimals: usize| n_decimals <= DECIMALS_MAX);
            let message =
                format!("`number` takes the number of decimal places, 0 to {DECIMALS_MAX}");
            if is_fine { None } else { wrong(message) }
        }
        _ => None,
    }
}
