//! Locates the punctuation and the comments of one document.
//!
//! The parser's tree says what comes next, and a cursor follows it through the text. That yields
//! exact ranges, which the parser does not report for collections and block scalars.

use std::ops::Range;

use journey_model::yaml::{self, Node, NodeValue, Notation, YamlDocument};

use crate::EditError;

/// One document with the positions of its parts.
pub(crate) struct Syntax {
    pub(crate) root: Tree,
    /// Each comment from its `#` to the end of its line.
    pub(crate) comments: Vec<Range<usize>>,
}

/// A value with its exact position.
pub(crate) struct Tree {
    pub(crate) span: Range<usize>,
    pub(crate) style: Style,
    /// Whether the value has an anchor or is an alias.
    pub(crate) is_shared: bool,
    pub(crate) children: Vec<Child>,
}

/// How a value is written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    /// A plain or quoted scalar, an omitted value or an alias.
    Inline,
    /// A scalar after `|` or `>`.
    BlockScalar,
    /// A collection in `{ }` or `[ ]`.
    Flow,
    /// A collection with one child per line.
    Block,
}

/// An entry of a map or an item of a list.
pub(crate) struct Child {
    /// The position of the key, the dash, or the item of a flow list.
    pub(crate) start: usize,
    /// The position after the colon or the dash.
    pub(crate) head_end: usize,
    pub(crate) tree: Tree,
    /// The position of the comma that follows.
    pub(crate) comma: Option<usize>,
}

impl Tree {
    /// The first tree, at any depth, for which `is_wanted` is true.
    pub(crate) fn find(&self, is_wanted: &impl Fn(&Self) -> bool) -> Option<&Self> {
        if is_wanted(self) {
            return Some(self);
        }
        self.children.iter().find_map(|it| it.tree.find(is_wanted))
    }
}

/// Parses all documents of a text.
pub(crate) fn parse(text: &str) -> Result<Vec<YamlDocument>, EditError> {
    yaml::parse(text).map_err(|error| EditError::Syntax {
        line: error.line,
        message: error.message,
    })
}

impl Syntax {
    /// Reads a text that contains exactly one document.
    pub(crate) fn of(text: &str) -> Option<Self> {
        let [document] = <[_; 1]>::try_from(yaml::parse(text).ok()?).ok()?;
        let mut cursor = Cursor {
            text,
            at: 0,
            comments: Vec::new(),
        };
        cursor.take("---");
        let root = cursor.tree(&document.root, false)?;
        cursor.skip_blanks();
        let mut comments = cursor.comments;
        comments.sort_by_key(|comment| comment.start);
        comments.dedup();
        Some(Self { root, comments })
    }
}

struct Cursor<'t> {
    text: &'t str,
    at: usize,
    /// May contain duplicates, because the cursor steps back after it has looked ahead.
    comments: Vec<Range<usize>>,
}

impl Cursor<'_> {
    fn rest(&self) -> &str {
        &self.text[self.at..]
    }

    /// Moves past whitespace and comments, and returns the new position.
    fn skip_blanks(&mut self) -> usize {
        loop {
            self.at = self.text.len() - self.rest().trim_start_matches(BLANKS).len();
            if !self.rest().starts_with('#') {
                return self.at;
            }
            let end = line_end(self.text, self.at);
            self.comments.push(self.at..end);
            self.at = end;
        }
    }

    /// Moves past `token` and returns its position, if it comes next.
    fn take(&mut self, token: &str) -> Option<usize> {
        let before = self.at;
        let start = self.skip_blanks();
        let is_next = self.rest().starts_with(token);
        self.at = if is_next { start + token.len() } else { before };
        is_next.then_some(start)
    }

    fn tree(&mut self, node: &Node, is_in_flow: bool) -> Option<Tree> {
        if node.is_anchored && node.alias.is_none() {
            self.take("&")?;
            self.at += self.rest().find(BLANKS).unwrap_or(self.rest().len());
        }
        let mut tree = Tree {
            span: self.at..self.at,
            style: Style::Inline,
            is_shared: node.is_anchored || node.alias.is_some(),
            children: Vec::new(),
        };
        let written = self.text.get(node.span.clone()).unwrap_or("");
        let is_omitted = written != "~" && !written.eq_ignore_ascii_case("null");
        if matches!(node.value, NodeValue::Null) && is_omitted && node.alias.is_none() {
            return Some(tree);
        }
        let start = self.skip_blanks();
        match (&node.alias, &node.value, node.notation) {
            (Some(alias), ..) => self.at = alias.end,
            (_, NodeValue::List(_) | NodeValue::Map(_), _) => {
                (tree.style, tree.children) = self.collection(node, is_in_flow)?;
            }
            (_, NodeValue::Text(value), Notation::Block) => {
                tree.style = Style::BlockScalar;
                self.block_scalar(node.span.end, value)?;
            }
            (.., Notation::Quoted) => self.quoted()?,
            _ => self.at = node.span.end,
        }
        tree.span = start..self.at;
        Some(tree)
    }

    fn collection(&mut self, node: &Node, is_in_flow: bool) -> Option<(Style, Vec<Child>)> {
        let (brackets, nodes): (_, Vec<_>) = match &node.value {
            NodeValue::Map(entries) => {
                let entries = entries.iter().map(|it| (Some(&it.key), &it.value));
                (["{", "}"], entries.collect())
            }
            NodeValue::List(items) => (["[", "]"], items.iter().map(|it| (None, it)).collect()),
            _ => return None,
        };
        let is_flow = self.take(brackets[0]).is_some();
        let mut children = Vec::new();
        for (key, value) in nodes {
            let start = self.skip_blanks();
            match key {
                Some(key) => {
                    // The span of a key excludes its anchor and the `?` indicator.
                    self.at = key.span.start.max(start);
                    if self.rest().starts_with(['"', '\'']) {
                        self.quoted()?
                    } else {
                        self.at = key.span.end.max(start)
                    }
                    self.take(":");
                }
                None if is_flow => {}
                None => self.at = self.take("-")? + 1,
            }
            children.push(Child {
                start,
                head_end: self.at,
                tree: self.tree(value, is_in_flow || is_flow)?,
                comma: is_flow.then(|| self.take(",")).flatten(),
            });
        }
        if is_flow {
            self.take(brackets[1])?;
            return Some((Style::Flow, children));
        }
        // A pair without braces in a flow list, as in `[a: b]`, is neither block nor flow.
        Some(if is_in_flow {
            (Style::Inline, children)
        } else {
            (Style::Block, children)
        })
    }

    fn quoted(&mut self) -> Option<()> {
        let bytes = self.text.as_bytes();
        let quote = *bytes.get(self.at)?;
        loop {
            self.at += 1;
            match (quote, *bytes.get(self.at)?, bytes.get(self.at + 1)) {
                (b'"', b'\\', _) | (b'\'', b'\'', Some(b'\'')) => self.at += 1,
                (_, byte, _) if byte == quote => break,
                _ => {}
            }
        }
        self.at += 1;
        Some(())
    }

    /// Moves to the end of the last line of content. `end` is the start of the following token.
    fn block_scalar(&mut self, end: usize, value: &str) -> Option<()> {
        let header_end = line_end(self.text, self.at);
        if let Some(offset) = self.text[self.at..header_end].find('#') {
            self.comments.push(self.at + offset..header_end);
        }
        let lines = self.text.get(..end)?;
        let content = if value.ends_with("\n\n") {
            lines[..lines.rfind('\n')?].trim_end_matches('\r')
        } else {
            lines.trim_end_matches(BLANKS)
        };
        self.at = line_end(self.text, content.len().max(header_end));
        Some(())
    }
}

/// The whitespace of YAML.
pub(crate) const BLANKS: [char; 4] = [' ', '\t', '\r', '\n'];

/// The position of the first character of the line.
pub(crate) fn line_start(text: &str, at: usize) -> usize {
    text[..at].rfind(['\r', '\n']).map_or(0, |idx| idx + 1)
}

/// The position of the line break, or the end of the text.
pub(crate) fn line_end(text: &str, at: usize) -> usize {
    let length = text[at..].find(['\r', '\n']);
    length.map_or(text.len(), |length| at + length)
}

/// The position of the first character of the following line, or the end of the text.
pub(crate) fn next_line(text: &str, at: usize) -> usize {
    let end = line_end(text, at);
    let break_length = if text[end..].starts_with("\r\n") {
        2
    } else {
        1
    };
    (end + break_length).min(text.len())
}

/// The whitespace at the start of the line.
pub(crate) fn indentation(text: &str, at: usize) -> &str {
    let line = &text[line_start(text, at)..];
    &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
}
