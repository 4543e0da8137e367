//! Finds the column with the email addresses of a table by its content, in any language.

use std::cmp::Reverse;

use super::import::{is_email, words};

/// Words in the name of a column that holds the address of somebody else, such as `Owner email`.
const OTHER_PEOPLE: [&str; 14] = [
    "absender", "agent", "assignee", "author", "bcc", "by", "csm", "from", "manager", "owner",
    "referrer", "rep", "reply", "sender",
];

/// The position of the column with each row's own email address. `rows` are the first rows below
/// the header, and `header` is empty if the table has none.
///
/// At least half of the column's values are addresses. Of several such columns, the one with the
/// most different addresses is chosen, and then the first.
#[must_use]
pub fn find_address_column(header: &[String], rows: &[Vec<String>]) -> Option<usize> {
    let names_other_person = |idx: usize| {
        let name = header.get(idx).map(|name| words(name)).unwrap_or_default();
        name.iter()
            .any(|word| OTHER_PEOPLE.contains(&word.as_str()))
    };
    let n_addresses = |idx: usize| {
        let cells = rows.iter().filter_map(|row| Some(row.get(idx)?.trim()));
        let values: Vec<&str> = cells.filter(|cell| !cell.is_empty()).collect();
        // `email:ann@example.org` is a customer id.
        let is_address = |cell: &&&str| is_email(cell) && !cell.contains(':');
        let mut addresses: Vec<_> = values.iter().filter(is_address).collect();
        let is_address_column = !addresses.is_empty() && 2 * addresses.len() >= values.len();
        addresses.sort_unstable();
        addresses.dedup();
        is_address_column.then_some(addresses.len())
    };
    let n_columns = rows.iter().map(Vec::len).max()?;
    let columns = (0..n_columns).filter(|idx| !names_other_person(*idx));
    let counted = columns.filter_map(|idx| Some((Reverse(n_addresses(idx)?), idx)));
    counted.min().map(|(_, idx)| idx)
}

#[cfg(test)]
mod tests {
    use super::find_address_column;

    fn find(table: &str) -> Option<usize> {
        let split = |row: &str| row.split(',').map(str::to_owned).collect();
        let rows: Vec<Vec<String>> = table.lines().map(split).collect();
        find_address_column(&rows[0], &rows[1..])
    }

    #[test]
    fn the_address_column_is_found_by_its_content() {
        assert_eq!(find("Nom,Courriel\nAnn,a@x.example\nBen,\nCem,"), Some(1));
        assert_eq!(find("\nAnn,a@x.example"), Some(1));
        assert_eq!(find("Notiz\na@x.example\nanrufen\nerledigt"), None);
    }

    #[test]
    fn the_address_of_another_person_is_not_chosen() {
        assert_eq!(find("id,Owner email\n1,s@x.example"), None);
        let table = "Betreuer,Kunde\ns@x.example,a@x.example\ns@x.example,b@x.example";
        assert_eq!(find(table), Some(1));
    }
}
