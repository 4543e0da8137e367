//! The dates and the footer of a message are in the language of its text.

use journey_expression::fixture::Fixture;
use journey_types::Value;

use crate::ContentSite;
use crate::compose::FOOTER_LANGUAGE;
use crate::fixture::{channel, compile};

#[test]
fn a_message_has_one_language() {
    let email = channel("email");
    // The variant's locale, its text, the customer's locale, the date and the footer's language.
    for (own, text, customer, date, footer) in [
        (Some("en"), "", "fr-FR", "January 8, 2027", None),
        (Some("en"), "", "ja", "January 8, 2027", None),
        (Some("en"), "", "en_GB", "8 January 2027", None),
        (Some("en-GB"), "", "en", "8 January 2027", None),
        (Some("de"), "See you", "fr", "8. Januar 2027", Some("de")),
        (None, "The sale ends on", "fr-FR", "January 8, 2027", None),
        (None, "The sale ends on", "en-GB", "8 January 2027", None),
        (
            None,
            "Die Aktion endet am",
            "en",
            "8. Januar 2027",
            Some("de"),
        ),
        (
            None,
            "La vente se termine le",
            "fr",
            "8 janvier 2027",
            Some("fr"),
        ),
        (
            None,
            "Thank you. Merci à vous.",
            "fr",
            "8 janvier 2027",
            Some("fr"),
        ),
        (
            None,
            "Oferta de la noi este pentru tine",
            "en",
            "2027-01-08",
            None,
        ),
        (None, "Oferta de", "en", "January 8, 2027", None),
        (None, "セールの終了日", "fr", "2027-01-08", None),
        (None, "", "fr", "8 janvier 2027", Some("fr")),
    ] {
        let fields = [("subject", "{{ '2027-01-08' | date }}"), ("body", text)];
        let mut content = compile("email", &fields, &ContentSite::default()).unwrap();
        content.variants.get_mut(&email).unwrap()[0].locale = own.map(str::to_owned);
        let mut fixture = Fixture::new();
        (fixture.traits).insert("locale".to_owned(), Value::text(customer));
        let rendered = content.render(&email, &fixture.scope()).unwrap();
        let language = rendered.get(FOOTER_LANGUAGE).map(String::as_str);
        assert_eq!(
            (&*rendered["subject"], language),
            (date, footer),
            "{text} {customer}"
        );
    }
}
