//! The generated customers. A customer's number determines the profile, so a restart needs no list.

use serde_json::{Value, json};

const ID_PREFIX: &str = "shopper-";

#[rustfmt::skip]
const FIRST_NAMES: [&str; 41] = [
    "Aisha", "Alex", "Amelia", "Ana", "Ben", "Camille", "Carlos", "Chloe", "Daniel", "Elena", "Ella",
    "Emil", "Emma", "Fatima", "Felix", "Finn", "Grace", "Hana", "Hugo", "Ines", "Isaac", "Jonas",
    "Julia", "Kenji", "Lara", "Leo", "Liam", "Lucia", "Mateo", "Maya", "Mei", "Nina", "Noah",
    "Olivia", "Omar", "Paul", "Ravi", "Sara", "Sofia", "Yusuf", "Zoe",
];
/// The two lengths have no common divisor, so consecutive numbers go through all pairs.
#[rustfmt::skip]
const LAST_NAMES: [&str; 43] = [
    "Kim", "Weber", "Silva", "Brown", "Dubois", "Patel", "Novak", "Garcia", "Evans", "Rossi",
    "Nguyen", "Fischer", "Clark", "Haddad", "Martin", "Sato", "Jensen", "Walker", "Costa", "Khan",
    "Meyer", "Turner", "Moreau", "Chen", "Larsen", "Reed", "Kowalski", "Diaz", "Hughes", "Okafor",
    "Schmidt", "Bennett", "Laurent", "Singh", "Berg", "Cooper", "Santos", "Wagner", "Murphy",
    "Tanaka", "Foster", "Petit", "Yilmaz",
];

/// Where a customer lives.
#[derive(Debug, Clone, Copy)]
pub(super) struct Home {
    city: &'static str,
    country: &'static str,
    locale: &'static str,
    zone: &'static str,
    /// The zone's offset in winter.
    pub(super) utc_offset_hours: i64,
}

const fn home(names: [&'static str; 4], utc_offset_hours: i64) -> Home {
    let [city, country, locale, zone] = names;
    Home {
        city,
        country,
        locale,
        zone,
        utc_offset_hours,
    }
}

/// Spread around the globe, so that some customers are outside quiet hours at any time.
#[rustfmt::skip]
pub(super) const HOMES: [Home; 10] = [
    home(["London", "United Kingdom", "en", "Europe/London"], 0),
    home(["Berlin", "Germany", "de", "Europe/Berlin"], 1),
    home(["New York", "United States", "en", "America/New_York"], -5),
    home(["Paris", "France", "fr", "Europe/Paris"], 1),
    home(["Dublin", "Ireland", "en", "Europe/Dublin"], 0),
    home(["Seattle", "United States", "en", "America/Los_Angeles"], -8),
    home(["Munich", "Germany", "de", "Europe/Berlin"], 1),
    home(["Toronto", "Canada", "en", "America/Toronto"], -5),
    home(["Singapore", "Singapore", "en", "Asia/Singapore"], 8),
    home(["Sydney", "Australia", "en", "Australia/Sydney"], 11),
];

pub(in crate::demo) fn customer_id(number: u32) -> String {
    format!("{ID_PREFIX}{number}")
}

/// The number of a generated customer. Customers that the user has added have none.
pub(super) fn number_of(customer_id: &str) -> Option<u32> {
    customer_id.strip_prefix(ID_PREFIX)?.parse().ok()
}

/// Whether emails to this customer bounce.
pub(super) const fn has_dead_address(number: u32) -> bool {
    number % 67 == 30
}

/// The traits of a generated customer. No two have the same email address.
pub(super) fn traits_of(number: u32) -> Value {
    let idx = number as usize;
    let first_name = FIRST_NAMES[idx * 17 % FIRST_NAMES.len()];
    let last_name = LAST_NAMES[idx % LAST_NAMES.len()];
    let suffix = match idx / (FIRST_NAMES.len() * LAST_NAMES.len()) {
        0 => String::new(),
        round => (round + 1).to_string(),
    };
    let domain = if idx % 3 == 1 { "org" } else { "com" };
    let mut traits = profile(
        first_name,
        last_name,
        &format!("{suffix}@example.{domain}"),
        HOMES[idx % HOMES.len()],
    );
    traits["birthday"] = format!("{:02}-{:02}", 1 + idx * 5 % 12, 1 + idx * 11 % 29 % 28).into();
    traits
}

/// The traits of a customer whose email address is the name followed by `ending`.
pub(super) fn profile(first_name: &str, last_name: &str, ending: &str, home: Home) -> Value {
    json!({
        "first_name": first_name,
        "last_name": last_name,
        "email": format!("{first_name}.{last_name}{ending}").to_lowercase(),
        "city": home.city,
        "country": home.country,
        "locale": home.locale,
        "zone": home.zone,
    })
}
