//! The table of every list. On a phone, each row becomes a block of labelled values.

use maud::{Html, Output, ToHtml, html};

use super::ui::has_content;

/// A table that is described column by column:
/// `Table::of(&users).key("Name", |user| &user.name).number("Tasks", |user| user.n_tasks)`.
pub(crate) struct Table<R> {
    rows: Vec<R>,
    content: Content,
}

/// The part that does not depend on the type of the rows, so that it is compiled once.
#[derive(Default)]
struct Content {
    class: &'static str,
    caption: Option<Html>,
    columns: Vec<Column>,
}

struct Column {
    kind: Kind,
    label: String,
    /// The link that sorts by this column, and whether the rows are in its descending order.
    sorting: Option<(String, bool)>,
    cells: Vec<Html>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Key,
    Text,
    Number,
    Plain,
    Checkbox,
}

impl<R: Copy> Table<R> {
    pub(crate) fn of(rows: impl IntoIterator<Item = R>) -> Self {
        Self {
            rows: Vec::from_iter(rows),
            content: Content::default(),
        }
    }

    /// Adds the column that names the rows.
    pub(crate) fn key<C: ToHtml>(self, label: &str, cell: impl Fn(R) -> C) -> Self {
        self.column(Kind::Key, label, cell)
    }

    /// Adds a column of text.
    pub(crate) fn text<C: ToHtml>(self, label: &str, cell: impl Fn(R) -> C) -> Self {
        self.column(Kind::Text, label, cell)
    }

    /// Adds a column that is aligned to the right.
    pub(crate) fn number<C: ToHtml>(self, label: &str, cell: impl Fn(R) -> C) -> Self {
        self.column(Kind::Number, label, cell)
    }

    /// Adds a column that needs no label on a phone, such as one of buttons.
    pub(crate) fn plain<C: ToHtml>(self, label: &str, cell: impl Fn(R) -> C) -> Self {
        self.column(Kind::Plain, label, cell)
    }

    /// Adds a column of checkboxes that select rows.
    pub(crate) fn checkboxes(self, cell: impl Fn(R) -> Html) -> Self {
        self.column(Kind::Checkbox, "Select", cell)
    }

    /// Makes the heading of the last column a link that sorts by it.
    pub(crate) fn sorted_by(mut self, url: String, is_current: bool) -> Self {
        if let Some(column) = self.content.columns.last_mut() {
            column.sorting = Some((url, is_current));
        }
        self
    }

    /// Applies `add` only if the condition holds.
    pub(crate) fn when(self, condition: bool, add: impl FnOnce(Self) -> Self) -> Self {
        if condition { add(self) } else { self }
    }

    pub(crate) const fn class(mut self, class: &'static str) -> Self {
        self.content.class = class;
        self
    }

    pub(crate) fn caption(mut self, caption: Html) -> Self {
        self.content.caption = Some(caption).filter(has_content);
        self
    }

    fn column<C: ToHtml>(mut self, kind: Kind, label: &str, cell: impl Fn(R) -> C) -> Self {
        self.content.columns.push(Column {
            kind,
            label: label.to_owned(),
            sorting: None,
            cells: self.rows.iter().map(|row| cell(*row).to_html()).collect(),
        });
        self
    }
}

impl<R> ToHtml for Table<R> {
    fn append_html_to(&self, output: &mut Output) {
        self.content.render(self.rows.len()).append_html_to(output);
    }
}

impl Content {
    fn render(&self, n_rows: usize) -> Html {
        let class = format!("stacked {}", self.class);
        html! { div.scroll tabindex="0" { table class=(class.trim_end()) {
            @if let Some(caption) = &self.caption { caption { (caption) } }
            thead { tr { @for column in &self.columns { (column.heading()) } } }
            tbody { @for idx in 0..n_rows {
                tr { @for column in &self.columns { (column.cell(idx)) } }
            } }
        } } }
    }
}

impl Column {
    fn heading(&self) -> Html {
        let is_sorted = matches!(self.sorting, Some((_, true)));
        html! {
            th class=[(self.kind == Kind::Number).then_some("n")] scope="col" aria-sort=[is_sorted.then_some("descending")] {
                @if let Some((url, _)) = &self.sorting { a href=(url) { (self.label) } }
                @else if self.kind == Kind::Checkbox { span.visually-hidden { (self.label) } }
                @else { (self.label) }
            }
        }
    }

    fn cell(&self, idx: usize) -> Html {
        let cell = &self.cells[idx];
        let label = has_content(cell).then_some(&self.label);
        html! { @match self.kind {
            Kind::Key => th scope="row" { (cell) },
            Kind::Text => td data-label=[label] { (cell) },
            Kind::Number => td.n data-label=[label] { (cell) },
            Kind::Plain => td { (cell) },
            Kind::Checkbox => td.pick { (cell) },
        } }
    }
}

#[cfg(test)]
mod tests {
    use maud::ToHtml as _;

    use super::Table;

    #[test]
    fn cells_are_escaped_and_only_filled_ones_have_a_label() {
        let table = Table::of([("<b>", "", 3)])
            .key("Name", |(name, ..)| name)
            .text("Note", |(_, note, _)| note)
            .number("Orders", |(.., n_orders)| n_orders);
        let row =
            r#"<th scope="row">&lt;b&gt;</th><td></td><td class="n" data-label="Orders">3</td>"#;
        let html = table.to_html().into_string();
        assert!(html.contains(row), "{html}");
    }
}
