//! Translates our template syntax to plain MiniJinja: `skip`, slices, products, CSS that looks like a
//! comment, and the accounting of `set`. No translation changes a line number.

use crate::edits::Edits;
use crate::filters::SKIP;
use crate::namespaces::{NAMESPACE, is_declaration, split_target};
use crate::products::products_as_filters;
use crate::tags::{Scan, Tag, scan};
use crate::variables::{ASSIGNED, CAPTURED, CHARGE, is_set_block};

/// The source for the syntax check, in which every byte keeps its position.
pub(crate) fn for_parsing(source: &str, scan: &Scan<'_>) -> String {
    let mut edits = Edits::default();
    for start in &scan.css_blocks {
        edits.replace(start + 1..start + 2, " ");
    }
    for tag in &scan.tags {
        // The parser would compute a constant product, such as a repeated text.
        for sign in tag.tokens.iter().filter(|token| token.text == "*") {
            edits.replace(sign.range(), "/");
        }
        if let Some(keyword) = tag.statement().filter(|it| it.text == SKIP) {
            into_expression(tag, &mut edits);
            edits.replace(keyword.range(), " ".repeat(SKIP.len()));
        }
    }
    edits.apply(source)
}

/// The source with a call in place of each slice, or `None` without slices. MiniJinja's list of a
/// template's variables omits the value of a slice, but not that of a call.
pub(crate) fn without_slices(parsed: &str, tags: &[Tag<'_>]) -> Option<String> {
    let mut edits = Edits::default();
    slices_as_calls(tags, "(", " ", &mut edits);
    (!edits.is_empty()).then(|| edits.apply(parsed))
}

/// Writes `opening` for the bracket of each slice, and `omitted` for a colon without a value before it.
fn slices_as_calls(tags: &[Tag<'_>], opening: &str, omitted: &str, edits: &mut Edits) {
    for tag in tags {
        // For each open bracket: its position, and whether it has a colon.
        let mut open: Vec<(&str, usize, bool)> = Vec::new();
        let mut before = "";
        for token in &tag.tokens {
            match (token.text, open.last_mut()) {
                ("[" | "(" | "{", _) => open.push((token.text, token.start, false)),
                (":", Some(("[", _, is_slice))) => {
                    *is_slice = true;
                    let follows_value = !matches!(before, "[" | ":");
                    edits.replace(token.range(), if follows_value { "," } else { omitted });
                }
                ("]" | ")" | "}", _) => {
                    if let Some((_, start, true)) = open.pop() {
                        edits.replace(start..start + 1, opening);
                        edits.replace(token.range(), ")");
                    }
                }
                _ => {}
            }
            before = token.text;
        }
    }
}

/// The source that is rendered. It must have passed the checks.
pub(crate) fn for_rendering(source: &str) -> String {
    let (scan, mut edits) = (scan(source), Edits::default());
    slices_as_calls(&scan.tags, ".slice(", "none,", &mut edits);
    for tag in &scan.tags {
        products_as_filters(tag, &mut edits);
    }
    for start in scan.css_blocks {
        edits.replace(start..start + 2, "{% raw %}{#{% endraw %}");
    }
    // The new statement takes over the tag's `{%-`, so that whitespace control keeps its effect.
    let charge = |size_bytes: usize| format!("if {size_bytes} | {CHARGE} %}}{{% endif %}}{{% ");
    let (mut n_captures, mut text_start) = (0_usize, 0);
    for tag in scan.tags.iter().filter(|it| it.is_statement) {
        let [keyword, arguments @ ..] = tag.inner_tokens() else {
            continue;
        };
        // In a block, each statement pays for the text before it, however often a loop repeats it.
        let pays = n_captures > 0 || is_set_block(tag);
        if pays && !["raw", "endraw", SKIP].contains(&keyword.text) {
            let size_bytes = if n_captures > 0 {
                tag.range.start - text_start
            } else {
                0
            };
            edits.insert(keyword.start, charge(size_bytes));
            text_start = tag.range.end;
        }
        let end = arguments.last().map_or(0, |it| it.range().end);
        match (keyword.text, split_target(arguments).1) {
            (SKIP, _) => {
                into_expression(tag, &mut edits);
                edits.replace(keyword.range(), "");
                edits.insert(end, format!(" | {SKIP}"));
            }
            ("set", []) => {
                n_captures += 1;
                edits.insert(end, format!(" | {CAPTURED}"));
            }
            ("set", [_, value, ..]) => {
                edits.insert(value.start, "(");
                edits.insert(end, format!(") | {ASSIGNED}"));
                if is_declaration(tag) {
                    edits.insert(end, format!(" | {NAMESPACE}"));
                }
            }
            ("endset", _) => n_captures = n_captures.saturating_sub(1),
            _ => {}
        }
    }
    edits.apply(source)
}

fn into_expression(tag: &Tag<'_>, edits: &mut Edits) {
    let (start, end) = (tag.range.start, tag.range.end);
    edits.replace(start + 1..start + 2, "{");
    edits.replace(end - 2..end - 1, "}");
}
