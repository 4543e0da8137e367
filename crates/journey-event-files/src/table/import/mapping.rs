//! Column mappings for a form: a guess that never fails, and the user's choice by position.
//!
//! Unlike names, positions also work for headers that are empty, repeated or missing.

use journey_model::map::{ColumnRef, Delimiter};
use journey_types::imported_trait_name;

use super::ID_COLUMNS;
use super::answers::lists;
use super::column::{is_repeat, is_same_target, role_of};
use super::role::{ImportRole, words};
use super::values::is_email;
use crate::table::find_address_column;
use crate::table::layout::{Layout, Wanted, loose};

/// Names that identify the header of a list without an id column.
const EMAIL_COLUMNS: [&str; 12] = [
    "email",
    "e_mail",
    "email_address",
    "e_mail_address",
    "adresse_e_mail",
    "adresse_email",
    "correo_electrónico",
    "courriel",
    "e_mail_adresse",
    "e_mailadres",
    "emailadresse",
    "indirizzo_email",
];
/// The words that can appear beside `email` in the name of the customer's main address.
const MAIN_ADDRESS_WORDS: &str = "account,addr,address,adres,adress,adresse,client,contact,\
    customer,de,dirección,do,e,email,endereço,id,indirizzo,kontakt,kunde,login,mail,main,member,\
    person,primary,recipient,subscriber,user,your";

/// How the columns of a list get their roles.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum ImportMapping {
    /// From their names. A header that is ambiguous is an error.
    #[default]
    ByName,
    /// From their names and values. A column that is ambiguous is ignored.
    Guessed,
    /// As the user has chosen, after a guess.
    Chosen {
        /// The position of the column with the customer id.
        id_idx: usize,
        /// The role of each column.
        roles: Vec<ImportRole>,
    },
}

/// Whether the row that was taken for the header is a customer.
pub(super) fn is_data(layout: &Layout) -> bool {
    layout.header.keys().any(|cell| is_email(cell))
}

/// The position of the customers' email addresses, by the content of the first rows. Beside an id
/// column, a further address such as `billing_email` must not replace the main one.
pub(super) fn address_idx(header: &[String], rows: &[Vec<String>], has_id: bool) -> Option<usize> {
    let is_further = |idx: &usize| {
        let name = header.get(*idx).map(|name| words(name)).unwrap_or_default();
        name.iter().any(|word| lists("email,mail", word))
            && !name.iter().all(|word| lists(MAIN_ADDRESS_WORDS, word))
    };
    let idx = find_address_column(header, rows).filter(|idx| *idx < header.len());
    idx.filter(|idx| !has_id || !is_further(idx))
}

/// Finds the table in the first text of a file. `header_line` is 0 if it has no header.
pub(super) fn find_table(text: &str, first_line: u64) -> Layout {
    let find = |column: ColumnRef| {
        let wanted = Wanted {
            delimiter: Delimiter::Character(','),
            has_header: true,
            columns: vec![&column],
        };
        let layout = Layout::of(text, first_line, &wanted);
        (layout.column_idx(&column).is_some(), layout)
    };
    let names = ID_COLUMNS.into_iter().chain(EMAIL_COLUMNS);
    let named = names.map(|name| find(ColumnRef::Name(name.to_owned())));
    // A later match is a value, such as the country code `ID`.
    let named = named.filter(|(is_found, layout)| *is_found && !is_data(layout));
    let named = named.min_by_key(|(_, layout)| layout.header_line);
    let (_, mut layout) = named.unwrap_or_else(|| find(ColumnRef::Number(2)));
    if is_data(&layout) {
        layout.header_line = 0;
    }
    layout
}

/// Returns the position of the id column and the role of each column. `rows` are the first rows.
pub(super) fn guess(
    header: &[String],
    recognized: &[Option<ImportRole>],
    rows: &[Vec<String>],
) -> (usize, Vec<ImportRole>) {
    let mut roles: Vec<ImportRole> = Vec::new();
    for (name, known) in header.iter().zip(recognized) {
        let role = known.clone().map_or_else(|| role_of(name.trim()), Ok);
        let role = role.unwrap_or_else(|_| ImportRole::Trait(imported_trait_name(name), None));
        let is_repeated = roles.iter().any(|it| is_repeat(it, &role));
        roles.push(if is_repeated {
            ImportRole::Ignored
        } else {
            role
        });
    }
    let email = ImportRole::Trait("email".to_owned(), None);
    let position = |name: &str| header.iter().position(|it| loose(it) == loose(name));
    let id_idx = ID_COLUMNS.into_iter().find_map(position);
    let email_idx = roles.iter().position(|it| is_same_target(it, &email));
    let email_idx = email_idx.or_else(|| address_idx(header, rows, id_idx.is_some()));
    if let Some(idx) = id_idx {
        roles[idx] = ImportRole::Id;
    }
    if let Some(idx) = email_idx {
        roles[idx] = email;
    }
    (id_idx.or(email_idx).unwrap_or(0), roles)
}
