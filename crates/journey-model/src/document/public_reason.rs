//! `public_reason`: explains to a customer in plain words why a message or an offer was shown.
//!
//! A reason is the author's fixed text or a built-in sentence. It is never a template, so it cannot
//! contain an id, an expression, a score or an inference that the author did not write.

pub(crate) mod read;

use journey_content::PUBLIC_REASON;
use journey_types::Value;

use crate::document::localized_text::LocalizedText;
use crate::document::purpose::SERVICE_PURPOSE;

/// A reason must fit in one timeline entry of 240 bytes, together with the entry's own fields.
pub const PUBLIC_REASON_SIZE_BYTES_MAX: usize = 220;

/// The canonical field of an optional reason.
pub(crate) fn canonical_field(reason: Option<&LocalizedText>) -> Option<(String, Value)> {
    reason.map(|it| (PUBLIC_REASON.to_owned(), it.canonical()))
}

/// The built-in reasons in one of the languages of the privacy page.
#[derive(Debug)]
pub struct DefaultReasons {
    language: &'static str,
    /// The text before and after the `public_title` of a journey.
    part_of: [&'static str; 2],
    service: &'static str,
    subscribed: &'static str,
    /// The reason for an offer.
    pub offer: &'static str,
}

static DEFAULT_REASONS: [DefaultReasons; 4] = [
    DefaultReasons {
        language: "en",
        part_of: ["This message is part of “", "”."],
        service: "This is a service message about your account or your activity with us.",
        subscribed: "Your message preferences allowed this kind of message. You can change them at any time.",
        offer: "We chose this offer for you. The choice can depend on your profile and your activity with us.",
    },
    DefaultReasons {
        language: "de",
        part_of: ["Diese Nachricht gehört zu „", "“."],
        service: "Dies ist eine Servicenachricht zu Ihrem Konto oder Ihrer Aktivität bei uns.",
        subscribed: "Ihre Einstellungen haben diese Art von Nachricht erlaubt. Sie können sie jederzeit ändern.",
        offer: "Wir haben dieses Angebot für Sie ausgewählt. Die Auswahl kann von Ihrem Profil und Ihrer Aktivität bei uns abhängen.",
    },
    DefaultReasons {
        language: "fr",
        part_of: ["Ce message fait partie de « ", " »."],
        service: "Il s’agit d’un message de service concernant votre compte ou votre activité chez nous.",
        subscribed: "Vos préférences autorisaient ce type de message. Vous pouvez les modifier à tout moment.",
        offer: "Nous avons choisi cette offre pour vous. Ce choix peut dépendre de votre profil et de votre activité chez nous.",
    },
    DefaultReasons {
        language: "es",
        part_of: ["Este mensaje forma parte de «", "»."],
        service: "Es un mensaje de servicio sobre su cuenta o su actividad con nosotros.",
        subscribed: "Sus preferencias permitían este tipo de mensaje. Puede cambiarlas en cualquier momento.",
        offer: "Hemos elegido esta oferta para usted. La elección puede depender de su perfil y de su actividad con nosotros.",
    },
];

impl DefaultReasons {
    /// The reasons in the first of these locales that has a translation, or else in English.
    #[must_use]
    pub fn of<'l>(locales: impl IntoIterator<Item = &'l str>) -> &'static Self {
        let translated = |locale: &str| {
            let language = locale.split(['-', '_']).next()?;
            let mut all = DEFAULT_REASONS.iter();
            all.find(|it| it.language.eq_ignore_ascii_case(language))
        };
        let found = locales.into_iter().find_map(translated);
        found.unwrap_or(&DEFAULT_REASONS[0])
    }

    /// The reason for a message, from its purpose and the `public_title` of its journey.
    #[must_use]
    pub fn message(&self, purpose: &str, public_title: Option<&str>) -> String {
        let basis = if purpose == SERVICE_PURPOSE {
            self.service
        } else {
            self.subscribed
        };
        let [before, after] = self.part_of;
        match public_title {
            Some(title) => format!("{before}{title}{after} {basis}"),
            None => basis.to_owned(),
        }
    }
}

#[cfg(test)]
mod tests;
