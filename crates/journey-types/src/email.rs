//! The shape of email addresses, for checks that run long before an email is written.

/// The domain, if the text is one email address, with or without a display name.
#[must_use]
pub fn domain_of(text: &str) -> Option<&str> {
    let text = text.trim();
    let named = text.strip_suffix('>').and_then(|it| it.rsplit_once('<'));
    let address = named.map_or(text, |(_, address)| address.trim());
    let is_foreign = |it: char| it.is_whitespace() || it.is_control() || "<>,;\"()".contains(it);
    let (user, domain) = address.split_once('@')?;
    let has_labels = |part: &str| part.split('.').all(|it| !it.is_empty());
    let is_valid = !user.is_empty() && has_labels(domain) && !domain.contains('@');
    (is_valid && !address.contains(is_foreign)).then_some(domain)
}

/// Whether a sender is meant as an address. Otherwise it is only a display name, such as
/// `Ann @ Corner shop`.
#[must_use]
pub fn names_address(sender: &str) -> bool {
    let is_one_word = !sender.trim().contains(char::is_whitespace);
    sender.split_whitespace().any(|word| {
        word.split_once('@').is_some_and(|(user, domain)| {
            !user.is_empty() && (is_one_word || domain.contains(['.', '>']))
        })
    })
}

/// The large mailbox providers, with the names of their consumer domains.
const MAILBOX_PROVIDERS: [(&str, &[&str]); 8] = [
    ("Gmail", &["gmail", "googlemail"]),
    ("Microsoft", &["outlook", "hotmail", "live", "msn"]),
    ("Yahoo", &["yahoo", "ymail", "rocketmail", "aol"]),
    ("Apple", &["icloud", "me", "mac", "privaterelay.appleid"]),
    ("GMX", &["gmx", "web"]),
    ("Proton", &["proton", "protonmail", "pm"]),
    ("Comcast", &["comcast"]),
    ("Orange", &["orange", "wanadoo"]),
];

/// The mailbox provider of an address, as far as its domain shows it.
#[must_use]
pub fn mailbox_provider(address: &str) -> &'static str {
    let domain = address.rsplit('@').next().unwrap_or_default();
    let domain = domain.trim_end_matches('>').to_ascii_lowercase();
    // A suffix such as `.com` or `.co.uk`.
    let is_suffix = |rest: &str| rest.split('.').all(|label| label.len() <= 3);
    let has_name = |name: &&str| {
        let rest = domain
            .strip_prefix(name)
            .and_then(|rest| rest.strip_prefix('.'));
        rest.is_some_and(is_suffix)
    };
    let mut providers = MAILBOX_PROVIDERS.into_iter();
    let found = providers.find(|(_, names)| names.iter().any(has_name));
    found.map_or("Other", |(provider, _)| provider)
}
