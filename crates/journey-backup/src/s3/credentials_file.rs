//! Reads an access key from an AWS shared credentials file.

use std::collections::BTreeMap;

use object_store::aws::AwsCredential;

/// Returns the key of a profile. Without a name, that is `[default]` or the only profile. Lines
/// before the first section count as `[default]`, and a file without sections fits every name.
///
/// The error completes a sentence that starts with the file's name.
pub(super) fn parse(text: &str, profile: Option<&str>) -> Result<AwsCredential, String> {
    let mut profiles: BTreeMap<&str, BTreeMap<&str, &str>> = BTreeMap::new();
    let mut section = None;
    for line in text.lines().map(str::trim) {
        if let Some((name, _)) = line.strip_prefix('[').and_then(|it| it.split_once(']')) {
            section = Some(name.trim().trim_start_matches("profile "));
        } else if let Some((key, value)) = line.split_once('=')
            && !line.starts_with(['#', ';'])
        {
            let values = profiles.entry(section.unwrap_or("default")).or_default();
            values.entry(key.trim()).or_insert_with(|| value.trim());
        }
    }
    let names: Vec<&str> = profiles.keys().copied().collect();
    let name = match (profile.filter(|_| section.is_some()), names.as_slice()) {
        (Some(name), _) | (None, &[name]) => name,
        (None, _) => "default",
    };
    if !names.is_empty() && !names.contains(&name) {
        let names = names.join(", ");
        return Err(format!(
            "has no profile `{name}`; set the key `profile` or AWS_PROFILE to one of: {names}"
        ));
    }
    let value = |key: &str| Some((*profiles.get(name)?.get(key)?).to_owned());
    let required = |key: &str| value(key).ok_or_else(|| format!("lacks {key} in profile `{name}`"));
    Ok(AwsCredential {
        key_id: required("aws_access_key_id")?,
        secret_key: required("aws_secret_access_key")?,
        token: value("aws_session_token"),
    })
}
