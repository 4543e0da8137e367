//! Jinja's `namespace()`, whose fields keep a value from one iteration of a loop to the next.
//!
//! A template can only set and read the fields, never the whole namespace. Each field is therefore
//! copied and paid for like a variable, and no value can refer to itself.

use std::collections::BTreeSet;

use crate::finding::{Finding, finding};
use crate::tags::{Tag, Token, TokenKind};

/// The function, and the filter that turns the paid copy of its result into a namespace again.
pub(crate) const NAMESPACE: &str = "namespace";

/// Whether a tag is `{% set name = namespace(…) %}`.
pub(crate) fn is_declaration(tag: &Tag<'_>) -> bool {
    let texts = tag.inner_tokens().iter().map(|token| token.text);
    let start: Vec<&str> = texts.take(5).collect();
    tag.is_statement && matches!(start[..], ["set", _, "=", NAMESPACE, "("])
}

/// Splits the tokens after `set` into the target, `name` or `name.field`, and the rest.
pub(crate) fn split_target<'t, 's>(tokens: &'t [Token<'s>]) -> (&'t [Token<'s>], &'t [Token<'s>]) {
    let has_field = tokens.get(1).is_some_and(|token| token.text == ".");
    tokens.split_at(tokens.len().min(if has_field { 3 } else { 1 }))
}

/// Finds the first use of a namespace without a field, or the first field set outside a namespace.
pub(crate) fn check_namespaces(tags: &[Tag<'_>]) -> Option<Finding> {
    let declarations = tags.iter().filter(|tag| is_declaration(tag));
    let names: BTreeSet<&str> = declarations.map(|tag| tag.inner_tokens()[1].text).collect();
    for tag in tags {
        let tokens = tag.inner_tokens();
        if let [keyword, name, dot, ..] = tokens
            && (tag.is_statement, keyword.text, dot.text) == (true, "set", ".")
            && !names.contains(name.text)
        {
            let message = format!(
                "`{0}` is not a namespace; declare it with `{{% set {0} = namespace() %}}`",
                name.text
            );
            return Some(finding(name.range(), message));
        }
        let n_declaring = if is_declaration(tag) { 2 } else { 0 };
        for (idx, token) in tokens.iter().enumerate().skip(n_declaring) {
            let is_name = token.kind == TokenKind::Word
                && names.contains(token.text)
                && (idx == 0 || !matches!(tokens[idx - 1].text, "." | "|" | "is"));
            if is_name && tokens.get(idx + 1).is_none_or(|next| next.text != ".") {
                let message = format!(
                    "`{0}` is a namespace; use one of its fields, such as `{0}.total`",
                    token.text
                );
                return Some(finding(token.range(), message));
            }
        }
    }
    None
}
