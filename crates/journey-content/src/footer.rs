//! The wording of the unsubscribe footer, and the footer for emails that have no such link.

use crate::html::last_position;
use crate::marks::LINKS;

/// The link labels in one language.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Labels {
    pub(crate) language: &'static str,
    pub(crate) unsubscribe: &'static str,
    pub(crate) preferences: &'static str,
}

const fn labels(
    language: &'static str,
    unsubscribe: &'static str,
    preferences: &'static str,
) -> Labels {
    Labels {
        language,
        unsubscribe,
        preferences,
    }
}

const ENGLISH: Labels = labels("en", "Unsubscribe", "Email preferences");
/// The languages of [`TRANSLATIONS`] that are written from right to left.
const RIGHT_TO_LEFT: [&str; 4] = ["ar", "fa", "he", "ur"];
/// The other languages of the date and number filters, and those that are written from right to left.
const TRANSLATIONS: [Labels; 18] = [
    labels("ar", "إلغاء الاشتراك", "تفضيلات البريد الإلكتروني"),
    labels("fa", "لغو اشتراک", "تنظیمات ایمیل"),
    labels("he", "הסרה מרשימת התפוצה", "העדפות דוא״ל"),
    labels("ur", "ان سبسکرائب کریں", "ای میل کی ترجیحات"),
    labels("cs", "Odhlásit odběr", "Nastavení e-mailů"),
    labels("da", "Afmeld", "E-mailindstillinger"),
    labels("de", "Abmelden", "E-Mail-Einstellungen"),
    labels("es", "Darse de baja", "Preferencias de correo"),
    labels("fi", "Peru tilaus", "Sähköpostiasetukset"),
    labels("fr", "Se désabonner", "Préférences d’e-mail"),
    labels("it", "Annulla l’iscrizione", "Preferenze email"),
    labels("nb", "Meld deg av", "E-postinnstillinger"),
    labels("nl", "Afmelden", "E-mailvoorkeuren"),
    labels("nn", "Meld deg av", "E-postinnstillingar"),
    labels("no", "Meld deg av", "E-postinnstillinger"),
    labels("pl", "Wypisz się", "Ustawienia e-maili"),
    labels("pt", "Cancelar inscrição", "Preferências de e-mail"),
    labels("sv", "Avsluta prenumerationen", "E-postinställningar"),
];

/// The translated labels of the unsubscribe link.
pub(crate) fn unsubscribe_labels() -> impl Iterator<Item = &'static str> {
    TRANSLATIONS.into_iter().map(|labels| labels.unsubscribe)
}

impl Labels {
    /// The translation for a locale such as `de-CH`, if there is one.
    pub(crate) fn translated(locale: &str) -> Option<&'static Self> {
        let language = locale.split(['-', '_']).next()?;
        let mut all = TRANSLATIONS.iter();
        all.find(|it| it.language.eq_ignore_ascii_case(language))
    }

    /// The translation for a locale, or English.
    pub(crate) fn of(locale: Option<&str>) -> &'static Self {
        locale.and_then(Self::translated).unwrap_or(&ENGLISH)
    }

    /// The labels for a text. `script` is the language that its right-to-left script suggests. A
    /// footer in the other direction than its email would be hard to read.
    pub(crate) fn for_text(locale: Option<&str>, script: Option<&str>) -> &'static Self {
        let labels = Self::of(locale);
        let is_same_direction = RIGHT_TO_LEFT.contains(&labels.language) == script.is_some();
        if is_same_direction && (labels.language == "he") == (script == Some("he")) {
            labels
        } else {
            Self::of(script)
        }
    }

    /// Appends an unsubscribe link to a text that has none.
    pub(crate) fn add_to_text(&self, text: &mut String) {
        if !text.contains(LINKS[0]) {
            text.truncate(text.trim_end().len());
            text.push_str(&format!("\n\n{}: {}", self.unsubscribe, LINKS[0]));
        }
    }

    /// Adds an unsubscribe link to the end of the body of HTML that has none.
    pub(crate) fn add_to_html(&self, html: &mut String) {
        if html.contains(LINKS[0]) {
            return;
        }
        let footer = format!(
            "<p style=\"margin:24px 0;text-align:center;font:13px sans-serif\">\
             <a href=\"{}\" style=\"color:#767676\">{}</a></p>",
            LINKS[0], self.unsubscribe
        );
        let end = last_position(html, "</body").or_else(|| last_position(html, "</html"));
        html.insert_str(end.unwrap_or(html.len()), &footer);
    }
}
