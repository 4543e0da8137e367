//! Finds the events and messages that an expression depends on.

use super::tokens::{Token, tokens};

/// The event of each `history` call, with the message that its filter selects.
#[must_use]
pub fn past_events(expression: &str) -> Vec<(String, Option<String>)> {
    let tokens = plain_tokens(expression);
    let calls = (0..tokens.len()).filter_map(|at| {
        let [
            Token::Word("history"),
            Token::Word("."),
            _,
            Token::Word("("),
            Token::Text(Some(event)),
            rest @ ..,
        ] = &tokens[at..]
        else {
            return None;
        };
        let mut arguments = rest.iter().take_while(|it| **it != Token::Word(")"));
        let message = arguments.find_map(|it| match it {
            Token::Text(Some(filter)) => selected_message(filter),
            _ => None,
        });
        Some((event.clone(), message))
    });
    calls.collect()
}

/// The message that a filter over an event compares the property `content` with.
#[must_use]
pub fn selected_message(filter: &str) -> Option<String> {
    let tokens = plain_tokens(filter);
    // An alternative or a negation can select other messages too.
    if tokens
        .iter()
        .any(|it| matches!(it, Token::Word("||" | "!")))
    {
        return None;
    }
    let at = tokens.iter().position(|it| *it == Token::Word("content"))?;
    let mut rest = tokens[at..]
        .iter()
        .take_while(|it| **it != Token::Word("&&"));
    rest.find(|it| **it == Token::Word("=="))?;
    match rest.next()? {
        Token::Text(id) => id.clone(),
        _ => None,
    }
}

fn plain_tokens(source: &str) -> Vec<Token<'_>> {
    let tokens = tokens(source).unwrap_or_default();
    tokens.into_iter().map(|(_, it)| it).collect()
}
