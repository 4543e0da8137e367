//! Translates the names of languages to language tags.

use journey_content::canonical_locale;

use super::answers::lists;

/// Each tag with its three-letter codes, its English and native names, and other usual names.
const LANGUAGES: [(&str, &str); 36] = [
    ("ar", "ara,arabic,العربية"),
    ("bg", "bul,bulgarian,български"),
    ("ca", "cat,catalan,català"),
    ("cs", "ces,cze,czech,čeština"),
    ("da", "dan,danish,dansk"),
    ("de", "deu,ger,german,deutsch,allemand,alemán,duits,tedesco"),
    ("el", "ell,gre,greek,ελληνικά"),
    (
        "en",
        "eng,english,englisch,anglais,engels,inglés,inglese,inglês",
    ),
    ("es", "spa,spanish,español,espanol,spanisch,espagnol"),
    ("fi", "fin,finnish,suomi"),
    ("fil", "fil,filipino"),
    (
        "fr",
        "fra,fre,french,français,francais,französisch,francés,francese,frans",
    ),
    ("he", "heb,hebrew,עברית"),
    ("hi", "hin,hindi,हिन्दी"),
    ("hr", "hrv,croatian,hrvatski"),
    ("hu", "hun,hungarian,magyar"),
    ("id", "ind,indonesian,bahasa indonesia"),
    ("it", "ita,italian,italiano,italienisch,italien"),
    ("ja", "jpn,japanese,日本語"),
    ("ko", "kor,korean,한국어"),
    ("nl", "nld,dut,dutch,nederlands,niederländisch,néerlandais"),
    ("no", "nor,norwegian,norsk"),
    ("pl", "pol,polish,polski,polnisch"),
    ("pt", "por,portuguese,português,portugues,portugiesisch"),
    (
        "pt-BR",
        "brazilian portuguese,portuguese (brazil),português (brasil)",
    ),
    ("ro", "ron,rum,romanian,română"),
    ("ru", "rus,russian,русский,russisch"),
    ("sk", "slk,slo,slovak,slovenčina"),
    ("sv", "swe,swedish,svenska"),
    ("th", "tha,thai,ไทย"),
    ("tr", "tur,turkish,türkçe,türkisch"),
    ("uk", "ukr,ukrainian,українська"),
    ("vi", "vie,vietnamese,tiếng việt"),
    ("zh", "zho,chi,chinese,中文"),
    (
        "zh-Hans",
        "simplified chinese,chinese (simplified),简体中文",
    ),
    (
        "zh-Hant",
        "traditional chinese,chinese (traditional),繁體中文",
    ),
];

/// The language tag for a value such as `de_DE.UTF-8`, `German` or `English (US)`. Of several
/// languages, the first counts.
pub(super) fn read(text: &str) -> Option<String> {
    let first = text.split([',', ';', '.']).next()?.trim();
    let named = |name: &str| {
        // Most values are tags of two letters, which are shorter than any name.
        let name = Some(name.trim()).filter(|it| it.len() > 2)?.to_lowercase();
        let found = LANGUAGES.iter().find(|(_, names)| lists(names, &name));
        found.map(|(tag, _)| (*tag).to_owned())
    };
    let with_region = || {
        let (name, region) = first.strip_suffix(')')?.split_once('(')?;
        let tag = named(name)?;
        let regional = canonical_locale(&format!("{tag}-{region}")).filter(|_| region.len() == 2);
        regional.or(Some(tag))
    };
    // Any word of three letters has the form of a tag.
    let tag = || canonical_locale(first).filter(|tag| tag.len() != 3);
    named(first).or_else(with_region).or_else(tag)
}
