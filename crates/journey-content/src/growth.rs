//! Rejects a new template whose branches nest too deeply, or whose values can grow without bound.
//!
//! MiniJinja limits the instructions of a rendering, but not the size of its values. Nested loops
//! over `[a, a]` double a value at each level, and so does `[[a] ~ ''] ~ ''`, which escapes its
//! backslashes again. This check therefore counts how many copies of a value each tag can combine.

use crate::finding::{Finding, finding};
use crate::limits::{BRANCH_DEPTH_MAX, VALUE_COPIES_MAX};
use crate::tags::{Tag, Token, TokenKind};

/// The words that are not values.
pub(crate) const KEYWORDS: [&str; 8] = ["and", "elif", "else", "if", "in", "is", "not", "or"];

/// An open `if` or `for`.
struct Block<'s> {
    /// The parser nests each `elif` in the branch before it.
    n_branches: usize,
    /// The variables of a `for`.
    names: Vec<&'s str>,
    /// The copies that each of these variables can hold.
    n_copies: usize,
}

/// Returns the first tag that exceeds a limit.
pub(crate) fn check_growth(tags: &[Tag<'_>]) -> Option<Finding> {
    let mut blocks: Vec<Block<'_>> = Vec::new();
    for tag in tags {
        let mut tokens = tag.significant_tokens();
        match tag.statement().map_or("", |it| it.text) {
            "if" => blocks.push(Block {
                n_branches: 1,
                names: Vec::new(),
                n_copies: 0,
            }),
            "for" => {
                let end = tokens.iter().position(|it| it.text == "in").unwrap_or(0);
                let names = tokens[..end].iter().map(|it| it.text).chain(["loop"]);
                let block = Block {
                    n_branches: 1,
                    names: names.collect(),
                    n_copies: count_copies(&tokens[end..], &blocks),
                };
                blocks.push(block);
                // The condition of a `for` can already read its variables.
                let condition = tokens.iter().position(|it| it.text.ends_with("if"));
                tokens = &tokens[condition.unwrap_or(tokens.len())..];
            }
            // The name is not a value, and `variables.rs` bounds the size of a variable.
            "set" => tokens = tokens.get(2..).unwrap_or_default(),
            "elif" => {
                if let Some(block) = blocks.last_mut() {
                    block.n_branches += 1;
                }
            }
            "endif" | "endfor" => drop(blocks.pop()),
            _ => {}
        }
        let place = tag.range.start..tag.range.start + 2;
        if blocks.iter().map(|it| it.n_branches).sum::<usize>() > BRANCH_DEPTH_MAX {
            let message = format!(
                "a template can nest or chain at most {BRANCH_DEPTH_MAX} `if`, `elif` and `for` statements; split the chain into several `if` blocks"
            );
            return Some(finding(place, message));
        }
        // Every open loop keeps its list. A loop over a single value only refers to it.
        let lists = blocks.iter().map(|it| it.n_copies).filter(|it| *it > 1);
        let n_iterated = lists.fold(0, usize::saturating_add);
        if count_copies(tokens, &blocks).max(n_iterated) > VALUE_COPIES_MAX {
            let message = format!(
                "this tag can combine more than {VALUE_COPIES_MAX} values into one; use several tags, or compute the value in an `update` step"
            );
            return Some(finding(place, message));
        }
    }
    None
}

/// An upper bound of an expression's size, in values of the largest size.
fn count_copies(tokens: &[Token<'_>], blocks: &[Block<'_>]) -> usize {
    let (mut sum, mut largest) = (0_usize, 0);
    let mut before = "";
    for token in tokens {
        let n_copies = match (before, token.text) {
            // These filters can make a large value of a short one. List items are larger than letters.
            ("|", "replace" | "join" | "text" | "joined" | "format_address") => 1,
            ("|", "split" | "sort" | "map" | "through" | "flatten") => 3,
            ("|", "where" | "compact" | "unique" | "sorted" | "parts") => 3,
            ("|" | ".", _) => 0,
            (_, name) if token.kind == TokenKind::Word && !KEYWORDS.contains(&name) => {
                let declaring = blocks.iter().filter(|it| it.names.contains(&name));
                declaring.map(|it| it.n_copies).fold(1, usize::max)
            }
            _ => 0,
        };
        sum = sum.saturating_add(n_copies);
        largest = largest.max(n_copies);
        before = token.text;
    }
    let count = |sign: &str| tokens.iter().filter(|it| it.text == sign).count();
    let (depth, n_joins) = (literal_depth(tokens), count("~"));
    if depth + n_joins + count("+") == 0 {
        return largest;
    }
    let n_copies = sum.saturating_add(depth);
    (0..depth.min(n_joins)).fold(n_copies, |it, _| it.saturating_mul(2))
}

/// The deepest nesting of lists, maps and tuples. Subscripts and argument lists look the same.
fn literal_depth(tokens: &[Token<'_>]) -> usize {
    // For each open bracket: whether it is a literal, and the depth of its contents.
    let mut open = vec![(false, 0)];
    for token in tokens {
        match (token.text, open.as_mut_slice()) {
            ("(", _) => open.push((false, 0)),
            ("[" | "{", _) => open.push((true, 0)),
            (",", [.., (is_literal, _)]) => *is_literal = true,
            (")" | "]" | "}", [.., (_, outer), (is_literal, inner)]) => {
                *outer = (*outer).max(*inner + usize::from(*is_literal));
                open.pop();
            }
            _ => {}
        }
    }
    open[0].1
}
