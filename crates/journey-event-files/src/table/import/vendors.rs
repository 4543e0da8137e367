//! The customer exports of other tools: how each is recognized, and what its columns mean.
//!
//! The table lists only the columns that their names alone would misread.

use super::role::{ImportRole, ImportScope, words};
use super::values::ImportKind;

/// The purpose of an opt-in from a tool that has no purposes.
const PURPOSE: &str = "marketing";
const EMAIL: Option<&str> = Some("email");
const MAILCHIMP: &str = "Mailchimp";

/// A tool whose export is recognized. Column names are in lower case, with `_` between their words.
#[derive(Debug)]
pub(super) struct Vendor {
    pub(super) name: &'static str,
    /// The header has all columns of one of these sets, whose names are separated by spaces.
    markers: &'static [&'static str],
    /// Column names, separated by spaces, with their meaning.
    columns: &'static [(&'static str, Meaning)],
    /// Values of a subscription column that are the tool's default, and not the customer's answer.
    pub(super) defaults: &'static [&'static str],
    /// The opt-outs that the export can lack.
    pub(super) gap: Option<&'static str>,
}

#[derive(Debug, Clone, Copy)]
enum Meaning {
    /// An opt-in to [`PURPOSE`] on the channel, or an opt-out of the channel.
    Subscription(&'static str),
    /// No is an opt-out of the channel, and yes is not an opt-in.
    Allowed(Option<&'static str>),
    Unsubscribed(Option<&'static str>),
    Bounced,
    OptedInAt,
    Trait(ImportKind),
    Summaries(Option<&'static str>),
    Ignored,
}

static VENDORS: [Vendor; 7] = [
    Vendor {
        name: MAILCHIMP,
        markers: &[
            "member_rating",
            "leid euid",
            "email_address optin_time",
            "email_address unsub_time",
            "email_address clean_time",
        ],
        columns: &[
            ("unsub_time", Meaning::Unsubscribed(EMAIL)),
            ("clean_time", Meaning::Bounced),
            ("optin_time confirm_time", Meaning::OptedInAt),
            ("optin_ip", Meaning::Trait(ImportKind::Text)),
        ],
        defaults: &[],
        gap: Some("Mailchimp exports unsubscribed and cleaned contacts in separate files"),
    },
    Vendor {
        name: "Customer.io",
        markers: &["cio_id", "cio_subscription_preferences"],
        columns: &[("cio_subscription_preferences", Meaning::Allowed(None))],
        defaults: &[],
        gap: Some("Customer.io exports bounces and complaints in a separate suppression list"),
    },
    Vendor {
        name: "Braze",
        markers: &[
            "braze_id",
            "appboy_id",
            "email_subscribe",
            "push_subscribe",
            "custom_events",
        ],
        columns: &[
            ("email_subscribe", Meaning::Subscription("email")),
            ("push_subscribe", Meaning::Subscription("push")),
            ("email_opted_in_at push_opted_in_at", Meaning::OptedInAt),
            ("custom_events", Meaning::Summaries(None)),
            // Braze names a purchase by its product.
            ("purchases", Meaning::Summaries(Some("purchase"))),
            (
                "apps campaigns_received canvases_received cards_clicked devices push_tokens",
                Meaning::Ignored,
            ),
        ],
        defaults: &["subscribed"],
        gap: Some("Braze exports hard bounces and SMS subscription groups separately"),
    },
    Vendor {
        name: "Klaviyo",
        markers: &[
            "klaviyo_id",
            "email_marketing_consent",
            "email_suppressions",
        ],
        columns: &[
            ("email_marketing_consent", Meaning::Subscription("email")),
            ("sms_marketing_consent", Meaning::Subscription("sms")),
            (
                "email_marketing_consent_timestamp sms_marketing_consent_timestamp",
                Meaning::OptedInAt,
            ),
        ],
        defaults: &[],
        gap: Some("the export of a Klaviyo list omits suppressed profiles that are not in it"),
    },
    Vendor {
        name: "listmonk",
        markers: &["uuid email attributes status"],
        columns: &[("status", Meaning::Allowed(None))],
        defaults: &["enabled"],
        gap: Some("listmonk does not mark subscribers who have unsubscribed from one list"),
    },
    Vendor {
        name: "HubSpot",
        markers: &[
            "unsubscribed_from_all_email",
            "marketing_contact_status",
            "email_hard_bounce_reason",
            "hs_email_optout",
            "record_id contact_owner",
            "record_id lifecycle_stage",
        ],
        columns: &[
            (
                "marketing_contact_status hs_marketable_status",
                Meaning::Allowed(EMAIL),
            ),
            (
                "email_address_quarantined hs_email_optout hs_email_quarantined",
                Meaning::Unsubscribed(EMAIL),
            ),
            (
                "invalid_email_address hs_email_bad_address hs_email_hard_bounce_reason_enum",
                Meaning::Bounced,
            ),
            // This count includes soft bounces.
            (
                "marketing_emails_bounced",
                Meaning::Trait(ImportKind::Number),
            ),
        ],
        defaults: &["marketing contact"],
        gap: Some("HubSpot exports opt-outs and bounces only if their properties are selected"),
    },
    Vendor {
        name: "Shopify",
        markers: &[
            "accepts_email_marketing",
            "accepts_sms_marketing",
            "accepts_marketing total_spent",
        ],
        columns: &[
            (
                "accepts_email_marketing accepts_marketing",
                Meaning::Subscription("email"),
            ),
            ("accepts_sms_marketing", Meaning::Subscription("sms")),
            ("tax_exempt", Meaning::Trait(ImportKind::Bool)),
        ],
        defaults: &[],
        gap: None,
    },
];

impl Vendor {
    /// The tool that writes this header.
    pub(super) fn of(header: &[String]) -> Option<&'static Self> {
        let names: Vec<String> = header.iter().map(|it| words(it).join("_")).collect();
        let has = |name: &str| names.iter().any(|it| it == name);
        let is_marked = |it: &&Self| it.markers.iter().any(|set| set.split(' ').all(has));
        VENDORS.iter().find(is_marked)
    }

    /// The opt-in of the rows, if the tool exports its subscribers in a file of their own. That
    /// file has no consent column.
    pub(super) fn implied_opt_in(&self) -> Option<ImportRole> {
        let scope = ImportScope {
            purpose: Some(PURPOSE.to_owned()),
            channel: EMAIL.map(str::to_owned),
        };
        (self.name == MAILCHIMP).then_some(ImportRole::Consent(scope))
    }

    /// The role of a column that the table lists. `trait_name` is its name as a trait.
    pub(super) fn role_of(&self, header: &str, trait_name: &str) -> Option<ImportRole> {
        let name = words(header).join("_");
        let mut columns = self.columns.iter();
        let (_, meaning) = columns.find(|(names, _)| names.split(' ').any(|it| it == name))?;
        Some(match *meaning {
            Meaning::Subscription(channel) => ImportRole::Subscription(ImportScope {
                purpose: Some(PURPOSE.to_owned()),
                channel: Some(channel.to_owned()),
            }),
            Meaning::Allowed(channel) => ImportRole::Subscription(ImportScope::on(channel)),
            Meaning::Unsubscribed(channel) => ImportRole::Unsubscribed(ImportScope::on(channel)),
            Meaning::Bounced => ImportRole::Bounced(ImportScope::on(EMAIL)),
            Meaning::OptedInAt => ImportRole::OptedInAt,
            Meaning::Trait(kind) => ImportRole::Trait(trait_name.to_owned(), Some(kind)),
            Meaning::Summaries(event) => ImportRole::Summaries(event.map(str::to_owned)),
            Meaning::Ignored => ImportRole::Ignored,
        })
    }
}
