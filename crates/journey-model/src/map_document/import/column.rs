//! The role of each column of a customer list, from its name.

use journey_types::{Channel, nfc};

use super::ImportOptions;
use super::values::{ImportKind, Observed};
use crate::map_document::layout::loose;
use crate::suggest::one_of;
use crate::yaml::shortened;

/// Other names of the traits that channels use.
const TRAIT_SYNONYMS: [(&str, &str); 4] = [
    ("e_mail", "email"),
    ("email_address", "email"),
    ("e_mail_address", "email"),
    ("phone_number", "phone"),
];
/// A trait whose name ends in one of these words identifies something, and is never a number.
const TEXT_WORDS: [&str; 20] = [
    "account", "address", "card", "cell", "fax", "handy", "iban", "id", "mobile", "no", "nr",
    "number", "pin", "plz", "postal", "sku", "street", "tel", "version", "zip",
];
/// The same for the ends of compound words.
const TEXT_SUFFIXES: [&str; 6] = ["code", "leitzahl", "name", "nummer", "phone", "telefon"];
/// The last words of names that usually belong to dates.
const DATE_WORDS: [&str; 8] = [
    "at",
    "birth",
    "birthdate",
    "birthday",
    "born",
    "date",
    "dob",
    "since",
];
/// Words in the name of a column that probably holds consent.
const CONSENT_WORDS: [&str; 10] = [
    "accepts",
    "consent",
    "newsletter",
    "opt",
    "opted",
    "optin",
    "optout",
    "subscribed",
    "unsubscribe",
    "unsubscribed",
];

/// One column of a list, and how it is read.
#[derive(Debug, Clone)]
pub struct ImportColumn {
    /// The name in the header.
    pub header: String,
    /// What the values mean.
    pub role: ImportRole,
    pub(super) observed: Observed,
}

/// What the values of a column mean.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ImportRole {
    /// The customer id, and nothing else.
    Id,
    /// A trait. Without a type, the values determine it.
    Trait(String, Option<ImportKind>),
    /// An opt-in or an opt-out.
    Consent(ImportScope),
    /// An opt-out, or no answer.
    Unsubscribed(ImportScope),
    /// The time of the row's opt-ins.
    OptedInAt,
    /// The column is not imported.
    Ignored,
}

/// The subject of a consent column. `None` means all.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportScope {
    /// The purpose, such as `marketing`.
    pub purpose: Option<String>,
    /// The channel, such as `email`.
    pub channel: Option<String>,
}

/// Why a column is probably not read as its author meant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ImportDoubt {
    /// The name suggests dates, and the values are numbers.
    DayNumbers,
    /// Most values have this type, and this value makes the column text.
    Outlier(ImportKind, String),
    /// The name suggests consent, and the column is a trait.
    Consent,
}

impl ImportColumn {
    /// The consent purpose that the column is about.
    #[must_use]
    pub fn purpose(&self) -> Option<&str> {
        match &self.role {
            ImportRole::Consent(scope) | ImportRole::Unsubscribed(scope) => {
                scope.purpose.as_deref()
            }
            ImportRole::Id
            | ImportRole::Trait(..)
            | ImportRole::OptedInAt
            | ImportRole::Ignored => None,
        }
    }

    /// The first value that is not empty.
    #[must_use]
    pub fn example(&self) -> &str {
        &self.observed.example
    }

    /// How the column is read, such as `trait orders (number)`.
    #[must_use]
    pub fn description(&self) -> String {
        match &self.role {
            ImportRole::Id => "customer id".to_owned(),
            ImportRole::Trait(name, _) => format!("trait {name} ({})", self.kind().word()),
            ImportRole::Consent(scope) => format!("consent to {}", scope.words()),
            ImportRole::Unsubscribed(scope) => format!("opt-out of {}", scope.words()),
            ImportRole::OptedInAt => "time of the opt-ins".to_owned(),
            ImportRole::Ignored => "ignored".to_owned(),
        }
    }

    /// A warning if the column is probably not read as its author meant.
    #[must_use]
    pub fn warning(&self) -> Option<String> {
        let header = &self.header;
        if header.is_empty() && !self.example().is_empty() {
            return Some("a column without a name is ignored".to_owned());
        }
        let ImportRole::Trait(name, _) = &self.role else {
            return None;
        };
        let typed = |kind: ImportKind| format!("--column '{header}={name}:{}'", kind.word());
        Some(match self.doubt()? {
            ImportDoubt::DayNumbers => format!(
                "column `{header}` is imported as numbers; if they are a spreadsheet's dates, add {}",
                typed(ImportKind::Date)
            ),
            ImportDoubt::Outlier(kind, text) => format!(
                "column `{header}` is imported as text because of `{text}`; to reject such values instead, add {}",
                typed(kind)
            ),
            ImportDoubt::Consent => format!(
                "column `{header}` is imported as a trait and stops no messages; to record consent, \
                 add --column '{header}=consent.PURPOSE' or --column '{header}=unsubscribed'"
            ),
        })
    }

    /// The doubt about a trait whose type was inferred.
    #[must_use]
    pub fn doubt(&self) -> Option<ImportDoubt> {
        let ImportRole::Trait(name, None) = &self.role else {
            return None;
        };
        let words = words(name);
        let is_date = words
            .last()
            .is_some_and(|it| DATE_WORDS.contains(&it.as_str()));
        if self.kind() == ImportKind::Number && is_date {
            return Some(ImportDoubt::DayNumbers);
        }
        if words.iter().any(|it| CONSENT_WORDS.contains(&it.as_str())) {
            return Some(ImportDoubt::Consent);
        }
        let (kind, text) = self.observed.outlier().filter(|_| !is_identifier(name))?;
        Some(ImportDoubt::Outlier(kind, shortened(text)))
    }

    /// The name that the column gets as a trait, such as `first_name` for `First Name`.
    #[must_use]
    pub fn trait_name(&self) -> String {
        trait_name(&self.header)
    }

    /// The chosen or the inferred type of the values.
    #[must_use]
    pub fn kind(&self) -> ImportKind {
        match &self.role {
            ImportRole::Trait(_, Some(kind)) => *kind,
            ImportRole::Trait(name, None) if !is_identifier(name) => self.observed.kind(),
            ImportRole::Trait(..)
            | ImportRole::Id
            | ImportRole::Consent(_)
            | ImportRole::Unsubscribed(_)
            | ImportRole::OptedInAt
            | ImportRole::Ignored => ImportKind::Text,
        }
    }
}

impl ImportScope {
    fn words(&self) -> String {
        let purpose = self.purpose.as_deref().unwrap_or("all purposes");
        let channel = self.channel.as_ref();
        channel.map_or_else(|| purpose.to_owned(), |it| format!("{purpose} on {it}"))
    }
}

/// Gives each column of the header its role.
pub(super) fn read_header(
    header: &[String],
    id_idx: usize,
    options: &ImportOptions,
) -> Result<Vec<ImportColumn>, String> {
    let is_missing = |name: &&String| header.iter().all(|it| loose(it) != loose(name));
    if let Some(name) = options
        .renames
        .iter()
        .map(|(name, _)| name)
        .find(is_missing)
    {
        let known = one_of(header.iter().map(String::as_str));
        return Err(format!(
            "--column names `{name}`, but the header has {known}"
        ));
    }
    let mut columns: Vec<ImportColumn> = Vec::new();
    for (idx, name) in header.iter().map(|it| it.trim()).enumerate() {
        let renamed = options
            .renames
            .iter()
            .find(|(it, _)| loose(it) == loose(name));
        let role = role_of(renamed.map_or(name, |(_, it)| it.trim()));
        let mut role = role.map_err(|reason| format!("column `{name}`: {reason}"))?;
        // An address that serves as the id is still needed for messages.
        if idx == id_idx
            && !matches!(&role, ImportRole::Trait(it, _) if it == "email" || it == "phone")
        {
            role = ImportRole::Id;
        }
        push_column(&mut columns, name, role)?;
    }
    Ok(columns)
}

/// Adds a column, unless an earlier one has the same meaning.
pub(super) fn push_column(
    columns: &mut Vec<ImportColumn>,
    name: &str,
    role: ImportRole,
) -> Result<(), String> {
    if let Some(earlier) = columns.iter().find(|it| is_same_target(&it.role, &role)) {
        return Err(format!(
            "the columns `{}` and `{name}` have the same meaning; remove or rename one",
            earlier.header
        ));
    }
    columns.push(ImportColumn {
        header: name.to_owned(),
        role,
        observed: Observed::default(),
    });
    Ok(())
}

pub(super) fn is_same_target(one: &ImportRole, other: &ImportRole) -> bool {
    if let (ImportRole::Trait(one, _), ImportRole::Trait(other, _)) = (one, other) {
        return one == other;
    }
    one == other && *one != ImportRole::Ignored
}

pub(super) fn role_of(name: &str) -> Result<ImportRole, String> {
    let lower = name.to_lowercase();
    let mut parts = lower.splitn(3, '.').map(|it| it.trim().to_owned());
    let first = parts.next().unwrap_or_default();
    let scope = ImportScope {
        purpose: parts.next().filter(|it| !it.is_empty() && it != "all"),
        channel: parts.next(),
    };
    let is_consent = first == "consent";
    if is_consent || first == "unsubscribed" {
        if let Some(channel) = &scope.channel {
            Channel::new(channel.as_str()).map_err(|error| format!("invalid channel: {error}"))?;
        }
        return match (is_consent, &scope.purpose) {
            (true, None) => Err("consent needs a purpose, as in `consent.marketing`".to_owned()),
            (true, Some(_)) => Ok(ImportRole::Consent(scope)),
            (false, _) => Ok(ImportRole::Unsubscribed(scope)),
        };
    }
    let typed = name.rsplit_once(':');
    let typed = typed.and_then(|(name, word)| Some((name, ImportKind::named(word.trim())?)));
    let (name, kind) = typed.map_or((name, None), |(name, kind)| (name, Some(kind)));
    let name = trait_name(name);
    Ok(match name.as_str() {
        "" => ImportRole::Ignored,
        "opted_in_at" => ImportRole::OptedInAt,
        _ => ImportRole::Trait(name, kind),
    })
}

/// A name such as `firstName` stays as it is. A title such as `First Name` becomes `first_name`.
pub(super) fn trait_name(header: &str) -> String {
    let header = nfc(header.trim());
    let is_code = !header.starts_with(char::is_uppercase)
        && header.chars().all(|it| it.is_alphanumeric() || it == '_');
    let name = match is_code {
        true => header.into_owned(),
        false => words(&header).join("_"),
    };
    let synonym = TRAIT_SYNONYMS.iter().find(|(it, _)| *it == name);
    synonym.map_or(name, |(_, it)| (*it).to_owned())
}

/// The words of a name in lower case. Punctuation and the capitals of camel case separate them.
fn words(name: &str) -> Vec<String> {
    let (mut spaced, mut previous) = (String::new(), ' ');
    for letter in name.chars() {
        if letter.is_uppercase() && previous.is_lowercase() {
            spaced.push(' ');
        }
        spaced.push(letter);
        previous = letter;
    }
    // Scripts such as Devanagari have marks that are not alphanumeric.
    let words = spaced.split(|it: char| it.is_whitespace() || it.is_ascii_punctuation());
    words
        .filter(|it| !it.is_empty())
        .map(str::to_lowercase)
        .collect()
}

/// Whether the name is that of a code, such as `zip`, `loyaltyId` or `phone_2`.
fn is_identifier(name: &str) -> bool {
    let name = name.trim_end_matches(|it: char| it.is_ascii_digit() || it == '_');
    words(name).last().is_some_and(|word| {
        TEXT_WORDS.contains(&word.as_str()) || TEXT_SUFFIXES.iter().any(|it| word.ends_with(it))
    })
}
