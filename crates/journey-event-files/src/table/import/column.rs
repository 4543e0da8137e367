//! The role of each column of a customer list, from its name.

use journey_expression::{one_of, shortened};
use journey_types::{Channel, imported_trait_name};

use super::ImportOptions;
use super::answers::{self, Statuses, channel_of, lists};
use super::role::{ImportRole, ImportScope, words};
use super::standard::StandardTrait;
use super::values::{self, ImportKind, Observed};
use super::vendors::Vendor;
use crate::table::Refusal;
use crate::table::layout::loose;

/// The trait whose values are lists by default.
const TAGS: &str = "tags";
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

/// The names of the column with a row's last change, without their separators.
const CHANGED_AT_NAMES: &str = "changedat,datemodified,dateupdated,geändertam,hslastmodifieddate,\
    lastchanged,lastmodified,lastmodifiedat,lastmodifieddate,lastupdate,lastupdated,lastupdatedat,\
    letzteänderung,modified,modifiedat,modifiedon,profileupdatedon,updated,updatedat,updatedon,\
    updatetime,zuletztgeändert";
/// The name that maps any column to the row's last change.
pub(super) const UPDATED_AT: &str = "updated_at";
/// Traits in which `f` is a letter, and not PostgreSQL's false.
const LETTER_WORDS: &str = "gender,geschlecht,grade,initial,sex,sexe,sexo";

/// One column of a list, and how it is read.
#[derive(Debug, Clone)]
pub struct ImportColumn {
    /// The name in the header.
    pub header: String,
    /// What the values mean.
    pub role: ImportRole,
    /// The trait that a recognized consent column also sets, because conditions may read it.
    pub(super) kept_trait: Option<String>,
    /// Whether further columns read the answers in this column's JSON objects.
    pub(super) has_nested_answers: bool,
    /// Whether the column holds the email addresses, although it has another name.
    pub(super) is_found_by_content: bool,
    /// The standard trait that the column sets, whatever its own name is.
    pub(super) standard: Option<StandardTrait>,
    /// The first value that is not valid for the standard trait.
    first_unknown: Option<String>,
    /// The line of the example.
    example_line: u64,
    pub(super) observed: Observed,
    pub(super) answers: AnswerCounts,
}

/// How the cells of a consent column were read.
#[derive(Debug, Clone, Default)]
pub(super) struct AnswerCounts {
    pub(super) n_cells: usize,
    pub(super) n_unreadable: usize,
    pub(super) n_opt_ins: usize,
    pub(super) n_opt_outs: usize,
    pub(super) statuses: Statuses,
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
    /// The column has opt-ins, which are not recorded without a purpose.
    NoPurpose,
    /// The name mentions this channel, and the column opts in on all channels.
    AllChannels(&'static str),
    /// This status may be an opt-out, and is not read as one.
    Status(String),
    /// The column holds languages or time zones, as the noun says, and this value is none.
    Unknown(&'static str, String),
}

impl ImportColumn {
    pub(super) fn new(header: &str, role: ImportRole) -> Self {
        Self {
            header: header.to_owned(),
            role,
            kept_trait: None,
            has_nested_answers: false,
            is_found_by_content: false,
            standard: None,
            first_unknown: None,
            example_line: 0,
            observed: Observed::default(),
            answers: AnswerCounts::default(),
        }
    }

    /// The consent purpose that the column is about.
    #[must_use]
    pub fn purpose(&self) -> Option<&str> {
        self.role.scope()?.purpose.as_deref()
    }

    /// Whether the column has a meaning that neither its name nor an option states exactly.
    #[must_use]
    pub fn is_recognized(&self) -> bool {
        let is_answer = self.kept_trait.is_some() && self.role.scope().is_some();
        is_answer
            || self.role == ImportRole::ChangedAt
            || self.is_found_by_content
            || self.second_trait().is_some()
    }

    /// The standard trait that the column sets beside its own.
    pub(super) fn second_trait(&self) -> Option<&str> {
        let ((own, _), standard) = self.as_trait().zip(self.standard.as_ref())?;
        Some(standard.name(own)).filter(|name| *name != own)
    }

    /// Adds a cell to the statistics that determine the column's type and meaning.
    pub(super) fn observe(&mut self, line: u64, text: &str, is_vendor_export: bool) {
        if text.is_empty() {
            return;
        }
        if self.example().is_empty() {
            self.example_line = line;
            if let (ImportRole::Trait(name, None), None) = (&self.role, &self.standard) {
                self.standard = StandardTrait::of(name, text, is_vendor_export);
            }
        }
        self.observed.add(text);
        if let (Some(standard), None) = (&self.standard, &self.first_unknown) {
            self.first_unknown = standard.read(text).is_none().then(|| text.to_owned());
        }
    }

    /// The name and the chosen type of the trait that the column sets.
    pub(super) fn as_trait(&self) -> Option<(&str, Option<ImportKind>)> {
        if let ImportRole::Trait(name, kind) = &self.role {
            return Some((name.as_str(), *kind));
        }
        Some((self.kept_trait.as_deref()?, None))
    }

    /// Makes a recognized column a plain trait if its values contradict its name.
    pub(super) fn review_role(&mut self, vendor: Option<&Vendor>) {
        let counts = &self.answers;
        let is_idle = matches!(self.role, ImportRole::Status(_)) && counts.n_opt_outs == 0;
        let of_vendor = vendor.and_then(|vendor| vendor.role_of(&self.header, ""));
        let is_misread = matches!(self.role, ImportRole::Subscription(_))
            && of_vendor.is_none()
            && counts.n_cells > 0
            && counts.n_unreadable == counts.n_cells;
        let is_no_time = self.role == ImportRole::ChangedAt && !values::is_time(self.example());
        if let Some(name) = self
            .kept_trait
            .take_if(|_| is_idle || is_misread || is_no_time)
        {
            self.role = ImportRole::Trait(name, None);
        }
    }

    /// The first value that is not empty.
    #[must_use]
    pub fn example(&self) -> &str {
        &self.observed.example
    }

    /// The line of [`Self::example`], or 0 if the column is empty.
    #[must_use]
    pub const fn example_line(&self) -> u64 {
        self.example_line
    }

    /// How the column is read, such as `trait orders (number)`.
    #[must_use]
    pub fn description(&self) -> String {
        match &self.role {
            ImportRole::Id => "customer id".to_owned(),
            ImportRole::Trait(name, _) => {
                let second = self.second_trait().map(|name| format!(" and trait {name}"));
                let (kind, second) = (self.kind().word(), second.unwrap_or_default());
                format!("trait {name} ({kind}){second}")
            }
            ImportRole::Consent(scope) => format!("consent to {}", scope.words()),
            ImportRole::Subscription(scope) if scope.purpose.is_some() => {
                let all = ImportScope::on(scope.channel.as_deref());
                format!("opt-in to {}, or opt-out of {}", scope.words(), all.words())
            }
            ImportRole::Unsubscribed(scope)
            | ImportRole::Subscription(scope)
            | ImportRole::Status(scope) => format!("opt-out of {}", scope.words()),
            ImportRole::Bounced(_) => "hard bounce".to_owned(),
            ImportRole::OptedInAt => "time of the opt-ins".to_owned(),
            ImportRole::ChangedAt => "time of the traits and opt-outs".to_owned(),
            ImportRole::Summaries(None) => "event summaries".to_owned(),
            ImportRole::Summaries(Some(event)) => format!("summary of `{event}` events"),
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
        let (name, channel) = (self.as_trait().map_or("", |(it, _)| it), channel_of(header));
        let on_channel = channel.map(|it| format!(".{it}")).unwrap_or_default();
        let as_consent = format!("--column '{header}=consent.PURPOSE{on_channel}'");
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
                "column `{header}` is imported as a trait and stops no messages; if yes is an opt-out, \
                 add --column '{header}=unsubscribed.all{on_channel}'; if yes is an opt-in, add {as_consent}"
            ),
            ImportDoubt::NoPurpose => format!(
                "column `{header}` records only its opt-outs; to record its opt-ins too, add {as_consent}"
            ),
            ImportDoubt::AllChannels(channel) => format!(
                "column `{header}` opts in on all channels; to opt in only on {channel}, use {as_consent}"
            ),
            ImportDoubt::Status(text) => format!(
                "column `{header}` has the value `{text}`, which stops no messages; if it is an opt-out, add {as_consent}"
            ),
            ImportDoubt::Unknown(noun, text) => format!(
                "column `{header}` has the value `{text}`, which is not a known {noun}; such customers get the default one"
            ),
        })
    }

    /// The doubt about a consent column, or about a trait whose type was inferred.
    #[must_use]
    pub fn doubt(&self) -> Option<ImportDoubt> {
        if let Some(text) = self.answers.statuses.undecided() {
            return Some(ImportDoubt::Status(shortened(text)));
        }
        let has_opt_ins = self.answers.n_opt_ins > 0;
        if let Some(scope) = self.role.scope().filter(|_| has_opt_ins) {
            if scope.purpose.is_none() {
                return self.kept_trait.as_ref().map(|_| ImportDoubt::NoPurpose);
            }
            // The purpose in `consent.email_offers` names no channel.
            let channel = channel_of(&self.header).filter(|_| !self.header.contains('.'));
            let channel = channel.filter(|_| scope.channel.is_none());
            return channel.map(ImportDoubt::AllChannels);
        }
        let ImportRole::Trait(name, None) = &self.role else {
            return None;
        };
        if let (Some(standard), Some(text)) = (&self.standard, &self.first_unknown) {
            return Some(ImportDoubt::Unknown(standard.noun(), shortened(text)));
        }
        let words = words(name);
        if self.kind() == ImportKind::Number && is_date_name(name) && !self.observed.is_unix_times()
        {
            return Some(ImportDoubt::DayNumbers);
        }
        let is_flag = values::read_bool(self.example()).is_ok() || self.kind() == ImportKind::Date;
        if words.iter().any(|it| CONSENT_WORDS.contains(&it.as_str()))
            || (is_flag && Refusal::of_status(name).is_some())
            || self.answers.n_unreadable > 0
        {
            return Some(ImportDoubt::Consent);
        }
        let (kind, text) = self.observed.outlier().filter(|_| !is_identifier(name))?;
        Some(ImportDoubt::Outlier(kind, shortened(text)))
    }

    /// The name that the column gets as a trait, such as `first_name` for `First Name`.
    #[must_use]
    pub fn trait_name(&self) -> String {
        imported_trait_name(&self.header)
    }

    /// Whether the items of the column's arrays are numbers. Tags are always text.
    pub(super) fn has_number_items(&self) -> bool {
        !self.observed.has_text_items && self.as_trait().is_some_and(|(name, _)| name != TAGS)
    }

    /// The chosen or the inferred type of the values.
    #[must_use]
    pub fn kind(&self) -> ImportKind {
        match self.as_trait() {
            Some((_, Some(kind))) => kind,
            Some((name, None)) if name == TAGS => ImportKind::List,
            Some((name, None)) if self.example().len() == 1 && holds_letters(name) => {
                Some(self.observed.kind())
                    .filter(|kind| *kind != ImportKind::Bool)
                    .unwrap_or(ImportKind::Text)
            }
            // The APIs store a Unix time as a number too, and templates calculate with it.
            Some((name, None)) if self.observed.is_unix_times() && is_date_name(name) => {
                ImportKind::Number
            }
            // A spreadsheet's day numbers.
            Some(_)
                if self.role == ImportRole::ChangedAt
                    && self.observed.kind() == ImportKind::Number =>
            {
                ImportKind::Date
            }
            // Each cell needs the type, so the name is analyzed only where it matters.
            Some((name, None))
                if self.observed.kind() != ImportKind::Text && !is_identifier(name) =>
            {
                self.observed.kind()
            }
            Some(_) | None => ImportKind::Text,
        }
    }
}

/// The role of a column that is named like a trait, but is known to have another meaning.
pub(super) fn recognize(header: &str, vendor: Option<&Vendor>) -> Option<ImportRole> {
    if lists(CHANGED_AT_NAMES, &words(header).concat()) {
        return Some(ImportRole::ChangedAt);
    }
    let Ok(ImportRole::Trait(name, None)) = role_of(header.trim()) else {
        return None;
    };
    let of_vendor = vendor.and_then(|it| it.role_of(header, &name));
    of_vendor.or_else(|| answers::role_of(header))
}

/// Gives each column of the header its role.
pub(super) fn read_header(
    header: &[String],
    recognized: &[Option<ImportRole>],
    id_idx: Option<usize>,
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
    let is_vendor_export = Vendor::of(header).is_some();
    let mut columns: Vec<ImportColumn> = Vec::new();
    for (idx, name) in header.iter().map(|it| it.trim()).enumerate() {
        let renamed = options
            .renames
            .iter()
            .find(|(it, _)| loose(it) == loose(name));
        let role = role_of(renamed.map_or(name, |(_, it)| it.trim()));
        let mut role = role.map_err(|reason| format!("column `{name}`: {reason}"))?;
        if let Some(known) = recognized[idx].as_ref().filter(|_| renamed.is_none()) {
            role = known.clone();
        }
        // An address that serves as the id is still needed for messages.
        if Some(idx) == id_idx
            && !matches!(&role, ImportRole::Trait(it, _) if it == "email" || it == "phone")
        {
            role = ImportRole::Id;
        }
        // HubSpot can give two properties one label.
        let is_repeated = header[..idx].iter().any(|it| it.trim() == name);
        if is_vendor_export && is_repeated && matches!(role, ImportRole::Trait(..)) {
            role = ImportRole::Ignored;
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
    if let Some(earlier) = columns.iter().find(|it| is_repeat(&it.role, &role)) {
        return Err(format!(
            "the columns `{}` and `{name}` have the same meaning; remove or rename one",
            earlier.header
        ));
    }
    let is_opt_out = matches!(
        answers::role_of(name),
        Some(ImportRole::Unsubscribed(_) | ImportRole::Bounced(_))
    );
    if is_opt_out && matches!(role, ImportRole::Consent(_)) {
        return Err(format!(
            "the column `{name}` holds opt-outs, which would become opt-ins as consent; import it \
             as `unsubscribed`"
        ));
    }
    columns.push(ImportColumn::new(name, role));
    Ok(())
}

/// Whether a list cannot have both columns. Several columns can hold answers or their times.
pub(super) fn is_repeat(one: &ImportRole, other: &ImportRole) -> bool {
    let is_time = matches!(one, ImportRole::OptedInAt | ImportRole::ChangedAt);
    one.scope().is_none() && !is_time && is_same_target(one, other)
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
    if first == "event_summaries" {
        let event = name.split_once('.').map(|(_, it)| it.trim().to_owned());
        return Ok(ImportRole::Summaries(event));
    }
    let typed = name.rsplit_once(':');
    let typed = typed.and_then(|(name, word)| Some((name, ImportKind::named(word.trim())?)));
    let (name, kind) = typed.map_or((name, None), |(name, kind)| (name, Some(kind)));
    let name = imported_trait_name(name);
    Ok(match name.as_str() {
        "" => ImportRole::Ignored,
        "opted_in_at" => ImportRole::OptedInAt,
        UPDATED_AT if kind.is_none() => ImportRole::ChangedAt,
        _ => ImportRole::Trait(name, kind),
    })
}

fn is_date_name(name: &str) -> bool {
    words(name)
        .last()
        .is_some_and(|word| DATE_WORDS.contains(&word.as_str()))
}

/// Whether the name is that of a code, such as `zip`, `loyaltyId` or `phone_2`.
fn is_identifier(name: &str) -> bool {
    let name = name.trim_end_matches(|it: char| it.is_ascii_digit() || it == '_');
    words(name).last().is_some_and(|word| {
        TEXT_WORDS.contains(&word.as_str()) || TEXT_SUFFIXES.iter().any(|it| word.ends_with(it))
    })
}

fn holds_letters(name: &str) -> bool {
    words(name).iter().any(|word| lists(LETTER_WORDS, word))
}
