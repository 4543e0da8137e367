//! Selects the one language of a message's dates, numbers and footer: the language of its text.
//!
//! A variant names its language with `locale`. Without one, its most common words show it. The
//! customer's locale adds the region, and decides alone if the text gives no evidence.

use crate::Variant;
use crate::edits::Edits;
use crate::field_names::{HTML, MARKDOWN, MJML};
use crate::limits::LETTERS_PER_COMMON_WORD_MAX;
use crate::plain_text::plain_text;
use crate::tags::scan;

/// The fields that a recipient reads.
const TEXT_FIELDS: [&str; 7] = [
    "subject",
    "preheader",
    "title",
    "body",
    HTML,
    MARKDOWN,
    MJML,
];
/// The locale of a text in a script that no format uses. It selects the neutral formats.
const UNDETERMINED: &str = "und";
/// Frequent words of messages in each language that has formats, and in some that would be mistaken
/// for those. A word that is frequent in two of these languages is listed for both or for neither.
const COMMON_WORDS: [(&str, &str); 17] = [
    (
        "en",
        "the and you your our with this that from have has are is of for will be at on we it \
        see please thanks thank hello hi dear welcome ends until today order here now",
    ),
    (
        "de",
        "der die das und ist sie ihr ihre ihren du dein deine deinen wir mit für von nicht auf \
        den dem ein eine zu zum im am bis uns dich dir hallo danke vielen willkommen bestellung",
    ),
    (
        "fr",
        "le la les des du de et est vous votre vos nous notre pour avec une un au aux dans sur \
        que ce en on bonjour merci bienvenue commande",
    ),
    (
        "es",
        "el la los las de del y es en un una que para por con tu tus su sus te nuestro está \
        hasta hola gracias bienvenido pedido",
    ),
    (
        "it",
        "il la le gli di del della è un una che per con non tuo tua ti sono nostro alla ciao \
        grazie benvenuto ordine",
    ),
    (
        "pt",
        "os de da dos das em um uma que para por com não você seu sua nosso está até é olá \
        obrigado obrigada pedido",
    ),
    (
        "nl",
        "de het een en van je jouw uw wij we is op voor met niet dat te ons onze naar tot hallo \
        bedankt welkom bestelling",
    ),
    (
        "pl",
        "się nie jest na w z że dla od twoje twój twoja oraz jak cześć witaj dziękujemy \
        zamówienie",
    ),
    (
        "cs",
        "se je na v z že pro od váš vaše vám jsme jako dobrý ahoj děkujeme objednávka",
    ),
    (
        "sv",
        "och att är det den en ett på för med som du din ditt dina vi har till inte av hej \
        tack välkommen",
    ),
    (
        "da",
        "og at er det den en et på for med som du din dit dine vi har til ikke af dig hej tak \
        velkommen",
    ),
    (
        "nb",
        "og å er det den en et på for med som du din ditt dine vi har til ikke av deg hei takk \
        velkommen",
    ),
    (
        "fi",
        "on ei että sinun sinulle olet olemme kanssa tämä myös hei kiitos tervetuloa \
        tilauksesi",
    ),
    (
        "ro",
        "de la un în și cu pe pentru este ta tău dumneavoastră bună mulțumim",
    ),
    ("tr", "de da en ve bir bu için ile merhaba teşekkürler"),
    ("hr", "se je na od za u su vaš vaša vam smo hvala"),
    (
        "sk",
        "sa je na v z že pre od váš vaše vám sme ako dobrý ahoj ďakujeme objednávka",
    ),
];

/// The evidence of a variant's language.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TextLanguages {
    /// The languages that the text may be in.
    possible: Vec<&'static str>,
    /// The language for customers who read none of those, unless the evidence is too weak.
    likeliest: Option<&'static str>,
}

impl TextLanguages {
    pub(crate) fn of(variant: &Variant) -> Self {
        let fields = TEXT_FIELDS
            .iter()
            .filter_map(|name| variant.fields.get(*name));
        let texts: Vec<String> = fields.map(|source| literal_text(source)).collect();
        let text = texts.join(" ").to_lowercase();
        let words = text
            .split_whitespace()
            .filter(|word| !word.contains(['/', '@']));
        let words: Vec<&str> = words
            .map(|word| word.trim_matches(|letter: char| !letter.is_alphabetic()))
            .collect();
        let letters = || words.iter().flat_map(|word| word.chars());
        let n_letters = letters().count();
        // The Latin script ends before the Greek block.
        let is_other_script = |letter: &char| letter.is_alphabetic() && *letter >= '\u{370}';
        if letters().filter(is_other_script).count() * 2 > n_letters {
            return Self {
                possible: Vec::new(),
                likeliest: Some(UNDETERMINED),
            };
        }
        let mut scores = COMMON_WORDS.map(|(language, common)| {
            let common: Vec<&str> = common.split(' ').collect();
            (
                words.iter().filter(|word| common.contains(word)).count(),
                language,
            )
        });
        scores.sort_by_key(|(n_hits, _)| std::cmp::Reverse(*n_hits));
        let [(n_most, first), (n_second, _), ..] = scores;
        if n_most * LETTERS_PER_COMMON_WORD_MAX < n_letters {
            return Self::default();
        }
        // A template can have a branch for each of several languages.
        let possible = scores.iter().filter(|(n_hits, _)| n_hits * 3 > n_most * 2);
        // English is the default of the formats, so it needs the least evidence.
        let is_clear = if first == "en" {
            n_most > 0
        } else {
            n_most > n_second.max(1)
        };
        Self {
            possible: possible.map(|(_, language)| *language).collect(),
            likeliest: is_clear.then_some(first),
        }
    }

    /// The locale of the message for a customer.
    pub(crate) fn locale_for<'l>(&self, customer: Option<&'l str>) -> Option<&'l str> {
        let is_in = |language: &str| customer.is_some_and(|own| is_same_language(own, language));
        let fits = match self.likeliest {
            // A customer whose language is not listed may well read that script.
            Some(UNDETERMINED) => !COMMON_WORDS.iter().any(|(listed, _)| is_in(listed)),
            _ => self.possible.iter().any(|language| is_in(language)),
        };
        self.likeliest.filter(|_| !fits).or(customer)
    }
}

/// Whether two locales have the same language, like `de` and `de-CH`.
pub(crate) fn is_same_language(left: &str, right: &str) -> bool {
    let language = |locale: &str| {
        let language = locale.split(['-', '_']).next().unwrap_or_default();
        match language.to_ascii_lowercase().as_str() {
            "no" | "nn" => "nb".to_owned(),
            other => other.to_owned(),
        }
    };
    language(left) == language(right)
}

/// The visible text of a template, without its tags and comments.
fn literal_text(source: &str) -> String {
    let (scan, mut edits) = (scan(source), Edits::default());
    for range in scan
        .tags
        .into_iter()
        .map(|tag| tag.range)
        .chain(scan.comments)
    {
        edits.replace(range, " ");
    }
    plain_text(&edits.apply(source))
}
