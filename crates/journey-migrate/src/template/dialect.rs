//! The template languages that can be translated.

/// The template language of another tool.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// Liquid, also with the variables and tags of Customer.io.
    Liquid,
    /// Liquid with `${…}` attributes.
    Braze,
    /// Liquid with the variables and filters of Shopify's notifications.
    Shopify,
    /// Merge tags between `*|` and `|*`.
    Mailchimp,
    /// Django templates.
    Klaviyo,
    /// Go templates.
    Listmonk,
}

impl Dialect {
    /// The name for people.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Liquid => "Liquid",
            Self::Braze => "Braze",
            Self::Shopify => "Shopify",
            Self::Mailchimp => "Mailchimp",
            Self::Klaviyo => "Klaviyo",
            Self::Listmonk => "listmonk",
        }
    }
}

impl std::str::FromStr for Dialect {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        use Dialect::{Braze, Klaviyo, Liquid, Listmonk, Mailchimp, Shopify};
        let mut all = [Liquid, Braze, Shopify, Mailchimp, Klaviyo, Listmonk].into_iter();
        let found = all.find(|it| it.name().eq_ignore_ascii_case(name));
        found.ok_or("expected liquid, braze, shopify, mailchimp, klaviyo or listmonk")
    }
}
