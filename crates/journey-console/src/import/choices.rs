//! Reads the mapping form.

use journey_model::{ImportKind, ImportMapping, ImportOptions, ImportRole, ImportScope, read_time};
use journey_types::{IdentifierKind, Timestamp, Value, WorkspaceId};

use super::tally::Reading;
use super::uploads::Choices;
use crate::fault::Fault;
use crate::visit::Sent;

fn read_role(sent: &Sent, idx: usize, header: &str) -> Result<ImportRole, Fault> {
    let field = |name: &str| sent.field(&format!("{name}.{idx}")).trim();
    let mut parts = field("role").split('|');
    let word = parts.next().unwrap_or_default();
    let mut part = || parts.next().filter(|it| !it.is_empty()).map(str::to_owned);
    let (purpose, channel) = (part(), part());
    Ok(match (word, field("name")) {
        ("email", _) => ImportRole::Trait("email".to_owned(), Some(ImportKind::Text)),
        ("trait", "") => {
            return Err(Fault::unusable(format!(
                "Enter a trait name for the column “{header}”."
            )));
        }
        ("trait", name) => ImportRole::Trait(name.to_owned(), ImportKind::named(field("kind"))),
        ("consent", _) if purpose.is_some() => {
            ImportRole::Consent(ImportScope { purpose, channel })
        }
        ("unsubscribed", _) => ImportRole::Unsubscribed(ImportScope { purpose, channel }),
        ("opted_in_at", _) => ImportRole::OptedInAt,
        _ => ImportRole::Ignored,
    })
}

/// Returns the position of the id column, and the prefix that its values get if they are addresses.
fn read_id(sent: &Sent, roles: &mut [ImportRole]) -> Result<(usize, &'static str), Fault> {
    let id_idx = sent
        .field("id_column")
        .parse()
        .ok()
        .filter(|it| *it < roles.len());
    let id_idx: usize =
        id_idx.ok_or_else(|| Fault::unusable("Choose the column that identifies customers."))?;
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
    let (id_idx, id_prefix) = read_id(sent, &mut roles)?;
    let list_name = sent.field("list_name").trim();
    let choices = Choices {
        has_plain_ids: Some(has_plain_ids),
        list_name: list_name.to_owned(),
        list_trait: list_trait(list_name),
        purpose: sent.field("purpose").to_owned(),
        exported_on: sent.field("exported_on").trim().to_owned(),
    };
    let scope = ImportScope {
        purpose: Some(choices.purpose.clone()),
        channel: None,
    };
    let tag = ImportRole::Trait(choices.list_trait.clone(), Some(ImportKind::Bool));
    let constants = [
        (&choices.purpose, ImportRole::Consent(scope)),
        (&choices.list_trait, tag),
    ];
    let constants = constants
        .into_iter()
        .filter(|(choice, _)| !choice.is_empty());
    let workspace = WorkspaceId::new(sent.field("workspace").trim());
    let options = ImportOptions {
        workspace: workspace
            .map_err(|it| Fault::unusable(format!("The workspace is invalid: {it}.")))?,
        as_of: as_of(&choices.exported_on, sent.visit.time_zone(), uploaded_at)?,
        id_prefix: if has_plain_ids { "" } else { id_prefix }.to_owned(),
        has_decimal_comma: sent.field("comma").parse().ok(),
        is_day_first: sent.field("day_first").parse().ok(),
        mapping: ImportMapping::Chosen { id_idx, roles },
        constants: constants
            .map(|(_, role)| (role, "yes".to_owned()))
            .collect(),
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
    let unix_ms = read_time(&Value::text(date), zone);
    let unix_ms = unix_ms.filter(|it| (1..=uploaded_at.unix_ms()).contains(it));
    let invalid = || Fault::unusable("Enter the day of the export, which cannot be in the future.");
    unix_ms.map(Timestamp::from_unix_ms).ok_or_else(invalid)
}
