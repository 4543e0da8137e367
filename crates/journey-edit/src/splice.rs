//! Applies one change to the text of one document.
//!
//! A comment inside replaced or removed text moves to its own line above the change.

use std::ops::Range;

use crate::Value;
use crate::align::Action;
use crate::render::{INDENT, Writer, fits_line, has_line_break, quoted};
use crate::syntax::{Child, Style, Tree, indentation, line_end, line_start, next_line};

/// A collection in the text of its document.
pub(crate) struct Collection<'a> {
    pub(crate) text: &'a str,
    pub(crate) comments: &'a [Range<usize>],
    pub(crate) writer: Writer,
    pub(crate) newline: &'a str,
    pub(crate) tree: &'a Tree,
    /// The position after the colon or dash that introduces the collection. The root has none.
    pub(crate) head_end: Option<usize>,
}

impl Collection<'_> {
    /// The document after the change to the child at `idx`.
    pub(crate) fn change(&self, idx: usize, action: &Action<'_>) -> String {
        let is_block = self.tree.style == Style::Block;
        match *action {
            Action::Remove if is_block => self.remove_from_block(idx),
            Action::Remove => self.remove_from_flow(idx),
            Action::Insert(key, value) if is_block => self.insert_in_block(idx, key, value),
            Action::Insert(key, value) => {
                self.insert_in_flow(idx, &self.writer.flow_child(key, value))
            }
            Action::Replace(value) if is_block => self.replace_in_block(self.child(idx), value),
            Action::Replace(value) => self.replace_inline(self.child(idx), value),
        }
    }

    fn child(&self, idx: usize) -> &Child {
        &self.tree.children[idx]
    }

    fn remove_from_block(&self, idx: usize) -> String {
        let child = self.child(idx);
        match self.tree.children.get(idx + 1) {
            // The next child takes the place after the parent's dash.
            Some(next) if !self.starts_line(child) => self.splice(child.start..next.start, ""),
            _ => self.remove_lines(child, self.block_end(child)),
        }
    }

    fn remove_from_flow(&self, idx: usize) -> String {
        let child = self.child(idx);
        let previous = idx.checked_sub(1).map(|idx| self.child(idx));
        if self.starts_line(child) && self.ends_line(flow_end(child)) {
            let mut text = self.remove_lines(child, flow_end(child));
            if let (None, Some(comma)) = (child.comma, previous.and_then(|it| it.comma)) {
                text.remove(comma);
            }
            return text;
        }
        let range = match (previous, self.tree.children.get(idx + 1)) {
            (Some(_), Some(next)) if self.starts_line(child) => child.start..next.start,
            (Some(previous), _) => previous.tree.span.end..child.tree.span.end,
            (None, next) => child.start..next.map_or(flow_end(child), |next| next.start),
        };
        self.splice(range, "")
    }

    fn remove_lines(&self, child: &Child, end: usize) -> String {
        let lines = line_start(self.text, child.start)..next_line(self.text, end);
        self.splice(lines, "")
    }

    fn insert_in_block(&self, idx: usize, key: Option<&str>, value: &Value) -> String {
        let neighbor = self.child(idx.saturating_sub(1));
        let column = self.column(neighbor);
        // Steps, branches and variants look like their neighbors. Fields of a document do not.
        let is_map = |tree: &Tree| !tree.children.is_empty() && !self.is_item(&tree.children[0]);
        let is_alike = self.head_end.is_some()
            && matches!(value, Value::Map(_))
            && self.tree.children.iter().all(|it| is_map(&it.tree));
        let is_flow = is_alike.then(|| neighbor.tree.style == Style::Flow && fits_line(value));
        let new = self.writer.block_child(key, value, column, is_flow);
        let separator = format!("\n{}", " ".repeat(column));
        let after = match self.head_end {
            _ if idx > 0 => self.block_end(neighbor),
            // The comments above the first child stay with that child.
            Some(head_end) if self.starts_line(neighbor) => line_end(self.text, head_end),
            _ => return self.insert(neighbor.start, &(new + &separator)),
        };
        self.insert(after, &(separator + &new))
    }

    fn insert_in_flow(&self, idx: usize, new: &str) -> String {
        let neighbor = self.child(idx.saturating_sub(1));
        let has_own_line = self.starts_line(neighbor);
        let separator = if has_own_line {
            format!("\n{}", indentation(self.text, neighbor.start))
        } else {
            " ".to_owned()
        };
        if idx == 0 && has_own_line {
            let at = line_end(self.text, self.tree.span.start);
            return self.insert(at, &format!("{separator}{new},"));
        }
        if idx == 0 {
            return self.insert(neighbor.start, &format!("{new}, "));
        }
        let end = neighbor.tree.span.end;
        if !has_own_line || !self.ends_line(flow_end(neighbor)) {
            return self.insert(end, &format!(",{separator}{new}"));
        }
        let comma = neighbor.comma.map_or("", |_| ",");
        let at = line_end(self.text, flow_end(neighbor));
        let mut text = self.insert(at, &format!("{separator}{new}{comma}"));
        if neighbor.comma.is_none() {
            text.insert(end, ',');
        }
        text
    }

    fn replace_inline(&self, child: &Child, value: &Value) -> String {
        let span = child.tree.span.clone();
        let old = &self.text[span.clone()];
        let new = match (old.chars().next(), value) {
            (Some(quote @ ('"' | '\'')), Value::Text(text))
                if self.writer.is_json || !text.contains(quote) =>
            {
                quoted(text, quote)
            }
            _ => self.writer.inline(value, self.tree.style != Style::Block),
        };
        let space = if old.is_empty() { " " } else { "" };
        self.splice(span, &format!("{space}{new}"))
    }

    fn replace_in_block(&self, child: &Child, value: &Value) -> String {
        let (old, column) = (&child.tree, self.column(child));
        let is_flow =
            (!old.children.is_empty()).then(|| old.style == Style::Flow && !has_line_break(value));
        let tail = self.same_block_scalar(child, value);
        let tail = tail.unwrap_or_else(|| {
            self.writer
                .tail(value, self.is_item(child), column, is_flow)
        });
        let is_inline = tail == format!(" {}", self.writer.inline(value, false));
        if is_inline && matches!(old.style, Style::Inline | Style::Flow) {
            return self.replace_inline(child, value);
        }
        // A comment on the first line stays there, so the text after it is replaced separately.
        let (first, rest) = tail.split_at(line_end(&tail, 0));
        let first_end = line_end(self.text, child.head_end);
        let mut comments = self.comments.iter();
        let comment = comments.find(|it| (child.head_end..first_end).contains(&it.start));
        let code = &self.text[..comment.map_or(first_end, |it| it.start)];
        let code_end = code.trim_end_matches([' ', '\t']).len();
        let kept = comment.map_or("", |_| &self.text[code_end..first_end]);
        let displaced = first_end..self.block_end(child);
        let range = child.head_end..displaced.end;
        self.splice_displacing(range, &format!("{first}{kept}{rest}"), &displaced)
    }

    /// New text for a block scalar, with the indentation of the old text.
    fn same_block_scalar(&self, child: &Child, value: &Value) -> Option<String> {
        let (old, column) = (&self.text[child.tree.span.clone()], self.column(child));
        let text = value.as_text()?;
        (child.tree.style == Style::BlockScalar).then_some(())?;
        let lines = old.lines().skip(1).filter(|line| !line.trim().is_empty());
        let inner = lines.map(|line| indentation(line, 0).len()).min();
        let inner = inner.filter(|inner| *inner > column);
        let scalar = self
            .writer
            .block_scalar(text, column, inner.unwrap_or(column + INDENT))?;
        // Folding does not change a single line.
        let is_folded = old.starts_with('>') && text.lines().count() == 1;
        Some(format!(
            " {}{}",
            if is_folded { '>' } else { '|' },
            &scalar[1..]
        ))
    }

    /// The end of a child's last line, including comments below it that are indented further.
    fn block_end(&self, child: &Child) -> usize {
        let mut end = line_end(self.text, child.tree.span.end);
        let tree_end = end;
        for comment in self.comments.iter().filter(|it| it.start > tree_end) {
            let is_deeper = indentation(self.text, comment.start).len() > self.column(child);
            if !is_deeper || !self.text[end..comment.start].trim().is_empty() {
                break;
            }
            end = comment.end;
        }
        end
    }

    fn is_item(&self, child: &Child) -> bool {
        matches!(&self.text[child.start..child.head_end], "" | "-")
    }

    fn column(&self, child: &Child) -> usize {
        child.start - line_start(self.text, child.start)
    }

    fn starts_line(&self, child: &Child) -> bool {
        indentation(self.text, child.start).len() == self.column(child)
    }

    fn ends_line(&self, at: usize) -> bool {
        let rest = self.text[at..line_end(self.text, at)].trim_start();
        rest.is_empty() || rest.starts_with('#')
    }

    fn insert(&self, at: usize, new: &str) -> String {
        self.splice(at..at, new)
    }

    fn splice(&self, range: Range<usize>, new: &str) -> String {
        self.splice_displacing(range.clone(), new, &range)
    }

    /// Replaces `range`, and moves the comments that start in `displaced` above its first line.
    fn splice_displacing(
        &self,
        range: Range<usize>,
        new: &str,
        displaced: &Range<usize>,
    ) -> String {
        let line = line_start(self.text, range.start);
        let mut text = self.text[..line].to_owned();
        for comment in self.comments {
            if displaced.contains(&comment.start) {
                let indentation = indentation(self.text, line);
                text.extend([indentation, &self.text[comment.clone()], self.newline]);
            }
        }
        let new = new.replace('\n', self.newline);
        text.extend([&self.text[line..range.start], &new, &self.text[range.end..]]);
        text
    }
}

/// The end of a child of a flow collection, including its comma.
fn flow_end(child: &Child) -> usize {
    child.comma.map_or(child.tree.span.end, |comma| comma + 1)
}
