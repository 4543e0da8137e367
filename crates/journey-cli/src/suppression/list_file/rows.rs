//! Splits CSV text into rows and cells.

/// A row that has at least one value.
pub(super) struct Row {
    /// The line on which the row starts, from 1.
    pub(super) line: u64,
    pub(super) cells: Vec<String>,
}

impl Row {
    /// The value in a column, unless it is empty.
    pub(super) fn cell(&self, position: Option<usize>) -> Option<&str> {
        let text = self.cells.get(position?)?.as_str();
        (!text.is_empty()).then_some(text)
    }
}

/// The rows of a text whose lines end with `\n`.
pub(super) fn rows(mut text: &str, delimiter: char) -> impl Iterator<Item = Row> {
    let mut next_line = 1;
    let rows = std::iter::from_fn(move || {
        let (line, mut cells) = (next_line, Vec::new());
        while !text.is_empty() {
            let (cell, rest) = quoted_cell(text, delimiter).unwrap_or_else(|| {
                let (cell, rest) =
                    text.split_at(text.find([delimiter, '\n']).unwrap_or(text.len()));
                (cell.to_owned(), rest)
            });
            next_line += cell.matches('\n').count() as u64;
            cells.push(cell.trim().to_owned());
            // Both the delimiter and the line end take one byte.
            text = rest.get(1..).unwrap_or_default();
            if rest.starts_with('\n') {
                next_line += 1;
                break;
            }
        }
        (!cells.is_empty()).then_some(Row { line, cells })
    });
    rows.filter(|row| row.cells.iter().any(|it| !it.is_empty()))
}

/// A cell in quotes and the text after it. A stray quote is not one, so it cannot hide later rows.
fn quoted_cell(text: &str, delimiter: char) -> Option<(String, &str)> {
    let mut rest = text.trim_start_matches(' ').strip_prefix('"')?;
    let mut cell = String::new();
    loop {
        let (part, after) = rest.split_once('"')?;
        cell.push_str(part);
        let Some(after_escape) = after.strip_prefix('"') else {
            let after = after.trim_start_matches(' ');
            let is_end = after.is_empty() || after.starts_with([delimiter, '\n']);
            return is_end.then_some((cell, after));
        };
        cell.push('"');
        rest = after_escape;
    }
}
