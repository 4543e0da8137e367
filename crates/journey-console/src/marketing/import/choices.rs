//! Reads the mapping form.

use journey_client::wire::SuppressionReason;
use journey_event_files::{ImportKind, ImportMapping, ImportOptions, ImportRole, ImportScope};
use journey_types::phone::Country;
use journey_types::{IdentifierKind, Timestamp, WorkspaceId};

use super::tally::Reading;
use super::uploads::Choices;
use crate::shell::fault::Fault;
use crate::shell::visit::Sent;

/// The value of the option that adds all rows to the suppression list, before its reason.
pub(super) const SUPPRESS: &str = "suppress|";

/// Reads a value such as `consent|marketing|sms`.
fn consent_role(value: &str) -> Option<ImportRole> {
    let mut parts = value.split('|');
    let word = parts.next()?;
    let mut part = || parts.next().filter(|it| !it.is_empty()).map(str::to_owned);
    let (purpose, channel) = (part(), part());
    let scope = ImportScope { purpose, channel };
    match word {
        "consent" if scope.purpose.is_some() => Some(ImportRole::Consent(scope)),
        "unsubscribed" => Some(ImportRole::Unsubscribed(scope)),
        "subscription" => Some(ImportRole::Subscription(scope)),
        "status" => Some(ImportRole::Status(scope)),
        "bounced" => Some(ImportRole::Bounced(scope)),
        _ => None,
    }
}

fn read_role(sent: &Sent, idx: usize, header: &str) -> Result<ImportRole, Fault> {
    let field = |name: &str| sent.field(&format!("{name}.{idx}")).trim();
    Ok(match (field("role"), field("name")) {
        ("email", _) => ImportRole::Trait("email".to_owned(), None),
        ("trait", "") => {
            return Err(Fault::bad_request(format!(
                "Enter a trait name for the column “{header}”."
            )));
        }
        ("trait", name) => ImportRole::Trait(name.to_owned(), ImportKind::named(field("kind"))),
        ("opted_in_at", _) => ImportRole::OptedInAt,
        ("changed_at", _) => ImportRole::ChangedAt,
        ("summaries|", _) => ImportRole::Summaries(None),
        (value, _) if value.starts_with("summaries|") => {
            ImportRole::Summaries(value.split_once('|').map(|(_, it)| it.to_owned()))
        }
        (value, _) => consent_role(value).unwrap_or(ImportRole::Ignored),
    })
}

/// Reads only the addresses of a suppression list. Returns the position of their column.
fn keep_addresses(roles: &mut [ImportRole], id_idx: usize) -> usize {
    let position = |name: &str| {
        let is_it = |role: &ImportRole| matches!(role, ImportRole::Trait(it, _) if it == name);
        roles.iter().position(is_it)
    };
    let found = position("email").or_else(|| position("phone"));
    let (idx, role) = match found {
        Some(idx) => (idx, roles[idx].clone()),
        None => (id_idx, ImportRole::Id),
    };
    roles.fill(ImportRole::Ignored);
    roles[idx] = role;
    idx
}

fn phone_country(code: &str) -> Result<Option<Country>, Fault> {
    let unknown =
        || Fault::bad_request("Enter the phone country as two letters, such as US or DE.");
    let country = (!code.is_empty()).then(|| Country::new(code).ok_or_else(unknown));
    country.transpose()
}

/// Returns the position of the id column, and the prefix that its values get if they are addresses.
fn read_id(sent: &Sent, roles: &mut [ImportRole]) -> Result<(usize, &'static str), Fault> {
    let id_idx = sent
        .field("id_column")
        .parse()
        .ok()
        .filter(|it| *it < roles.len());
    let id_idx: usize =
        id_idx.ok_or_else(|| Fault::bad_request("Choose the column that identifies customers."))?;
    if roles[id_idx] == ImportRole::Ignored {
        roles[id_idx] = ImportRole::Id;
    }
    let kinds = [
        ("email", IdentifierKind::Email),
        ("phone", IdentifierKind::Phone),
    ];
    let is_id = |name: &str| matches!(&roles[id_idx], ImportRole::Trait(it, _) if it == name);
    let id_prefix = kinds
        .into_iter()
        .find(|(name, _)| is_id(name))
        .map_or("", |(_, it)| it.prefix());
    Ok((id_idx, id_prefix))
}

/// The options that the form has chosen.
pub(super) fn read(
    sent: &Sent,
    reading: &Reading,
    uploaded_at: Timestamp,
) -> Result<(ImportOptions, Choices), Fault> {
    let columns = reading.columns.iter().enumerate();
    let roles = columns.map(|(idx, it)| read_role(sent, idx, &it.header));
    let mut roles = roles.collect::<Result<Vec<_>, _>>()?;
    let has_plain_ids = sent.field("id_form") == "plain";
    let (mut id_idx, id_prefix) = read_id(sent, &mut roles)?;
    let everyone = sent.field("everyone");
    let reason = everyone.strip_prefix(SUPPRESS);
    let suppression = reason.and_then(SuppressionReason::from_str_name);
    let mut list_name = sent.field("list_name").trim();
    if suppression.is_some() {
        (id_idx, list_name) = (keep_addresses(&mut roles, id_idx), "");
    }
    let choices = Choices {
        has_plain_ids: Some(has_plain_ids),
        list_name: list_name.to_owned(),
        list_trait: list_trait(list_name),
        everyone: everyone.to_owned(),
        suppression,
        phone_country: sent.field("phone_country").trim().to_owned(),
        exported_on: sent.field("exported_on").trim().to_owned(),
    };
    let tag = ImportRole::Trait(choices.list_trait.clone(), Some(ImportKind::Bool));
    let tag = (!choices.list_trait.is_empty()).then_some(tag);
    let constants = consent_role(&choices.everyone).into_iter().chain(tag);
    let has_bare_ids = has_plain_ids || choices.suppression.is_some();
    let workspace = WorkspaceId::new(sent.field("workspace").trim());
    let options = ImportOptions {
        workspace: workspace
            .map_err(|it| Fault::bad_request(format!("The workspace is invalid: {it}.")))?,
        as_of: as_of(&choices.exported_on, sent.visit.time_zone(), uploaded_at)?,
        is_as_of_stated: !choices.exported_on.is_empty(),
        starts_journeys: !sent.field("start_journeys").is_empty(),
        clears_empty: !sent.field("clear_empty").is_empty(),
        id_prefix: if has_bare_ids { "" } else { id_prefix }.to_owned(),
        has_decimal_comma: sent.field("comma").parse().ok(),
        is_day_first: sent.field("day_first").parse().ok(),
        phone_country: phone_country(&choices.phone_country)?,
        mapping: ImportMapping::Chosen { id_idx, roles },
        constants: constants.map(|role| (role, "yes".to_owned())).collect(),
        ..reading.options.clone()
    };
    Ok((options, choices))
}

/// `list_spring_fair` for `Spring Fair`, in any script.
fn list_trait(name: &str) -> String {
    let words = name.split(|it: char| it.is_whitespace() || it.is_ascii_punctuation());
    let words: Vec<&str> = words.filter(|it| !it.is_empty()).collect();
    match name {
        "" => String::new(),
        _ => format!("list_{}", words.join("_").to_lowercase()),
    }
}

fn as_of(date: &str, zone: &str, uploaded_at: Timestamp) -> Result<Timestamp, Fault> {
    if date.is_empty() {
        return Ok(uploaded_at);
    }
    let invalid =
        || Fault::bad_request("Enter the day of the export, which cannot be in the future.");
    ImportOptions::read_as_of(date, zone, uploaded_at).ok_or_else(invalid)
}
