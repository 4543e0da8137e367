//! Locale formats for the number, date, time and money filters.
//!
//! Follows Unicode CLDR 48, but with ASCII spaces, hyphens and apostrophes. CLDR's characters
//! double the cost of an SMS and are hard to type in a test.

use crate::locale::same;

/// The formats of one language or regional variant.
#[derive(Debug)]
pub(crate) struct Format {
    /// The locales that use this format. A language covers all regions without their own entry.
    locales: &'static [&'static str],
    pub(crate) decimal_mark: char,
    /// Between groups of three digits.
    pub(crate) group_mark: Option<char>,
    /// The minimum number of integer digits for grouping.
    pub(crate) grouped_from: usize,
    /// A strftime pattern; `{month}` is the name of the month.
    pub(crate) date: &'static str,
    pub(crate) months: &'static [&'static str; 12],
    /// A strftime pattern.
    pub(crate) time: &'static str,
    /// `-` marks the position of the minus sign.
    pub(crate) money: &'static str,
    /// The code and symbol of the local currency.
    home_sign: Option<(&'static str, &'static str)>,
}

impl Format {
    /// The format of the closest locale: `de-AT` falls back to `de`. No locale means English. An
    /// unsupported locale gets neutral formats, such as `2026-01-07`.
    pub(crate) fn of(locale: Option<&str>) -> &'static Self {
        let Some(locale) = locale else {
            return &ENGLISH;
        };
        let mut wanted = Some(locale);
        while let Some(tag) = wanted {
            let is_it = |format: &&Self| format.locales.iter().any(|known| same(known, tag));
            if let Some(format) = FORMATS.iter().find(is_it) {
                return format;
            }
            wanted = tag.rfind(['-', '_']).map(|end| &tag[..end]);
        }
        &EVERYWHERE
    }

    /// The name of a weekday, or `None` if the format has English names.
    pub(crate) fn weekday(&self, weekday: jiff::civil::Weekday) -> Option<&'static str> {
        let language = self.locales.first()?.split('-').next()?;
        let (_, names) = WEEKDAYS.iter().find(|(it, _)| *it == language)?;
        names
            .split(' ')
            .nth(weekday.to_monday_zero_offset().unsigned_abs().into())
    }

    /// The symbol of a currency, or its code if the symbol is ambiguous.
    pub(crate) fn sign_of<'c>(&self, currency: &'c str) -> &'c str {
        match (self.home_sign, currency) {
            (Some((code, sign)), _) if code == currency => sign,
            (_, "EUR") => "€",
            (_, "GBP") => "£",
            (_, "USD") => "US$",
            _ => currency,
        }
    }
}

/// The weekdays of each language, from Monday.
const WEEKDAYS: [(&str, &str); 12] = [
    ("cs", "pondělí úterý středa čtvrtek pátek sobota neděle"),
    ("da", "mandag tirsdag onsdag torsdag fredag lørdag søndag"),
    (
        "de",
        "Montag Dienstag Mittwoch Donnerstag Freitag Samstag Sonntag",
    ),
    ("es", "lunes martes miércoles jueves viernes sábado domingo"),
    (
        "fi",
        "maanantai tiistai keskiviikko torstai perjantai lauantai sunnuntai",
    ),
    ("fr", "lundi mardi mercredi jeudi vendredi samedi dimanche"),
    (
        "it",
        "lunedì martedì mercoledì giovedì venerdì sabato domenica",
    ),
    ("nb", "mandag tirsdag onsdag torsdag fredag lørdag søndag"),
    (
        "nl",
        "maandag dinsdag woensdag donderdag vrijdag zaterdag zondag",
    ),
    (
        "pl",
        "poniedziałek wtorek środa czwartek piątek sobota niedziela",
    ),
    (
        "pt",
        "segunda-feira terça-feira quarta-feira quinta-feira sexta-feira sábado domingo",
    ),
    ("sv", "måndag tisdag onsdag torsdag fredag lördag söndag"),
];

const EVERYWHERE: Format = Format {
    locales: &[],
    decimal_mark: '.',
    group_mark: None,
    grouped_from: 4,
    date: "%Y-%m-%d",
    months: ENGLISH.months,
    time: "%H:%M",
    money: "{sign} -{amount}",
    home_sign: None,
};
const ENGLISH: Format = Format {
    locales: &["en"],
    decimal_mark: '.',
    group_mark: Some(','),
    grouped_from: 4,
    date: "{month} %-d, %Y",
    months: &[
        "January",
        "February",
        "March",
        "April",
        "May",
        "June",
        "July",
        "August",
        "September",
        "October",
        "November",
        "December",
    ],
    time: "%-I:%M %p",
    money: "-{sign}{amount}",
    home_sign: Some(("USD", "$")),
};
const GERMAN: Format = Format {
    locales: &["de"],
    decimal_mark: ',',
    group_mark: Some('.'),
    grouped_from: 4,
    date: "%-d. {month} %Y",
    months: &[
        "Januar",
        "Februar",
        "März",
        "April",
        "Mai",
        "Juni",
        "Juli",
        "August",
        "September",
        "Oktober",
        "November",
        "Dezember",
    ],
    time: "%H:%M",
    money: "-{amount} {sign}",
    home_sign: None,
};
const SPANISH: Format = Format {
    locales: &["es"],
    grouped_from: 5,
    date: "%-d de {month} de %Y",
    months: &[
        "enero",
        "febrero",
        "marzo",
        "abril",
        "mayo",
        "junio",
        "julio",
        "agosto",
        "septiembre",
        "octubre",
        "noviembre",
        "diciembre",
    ],
    time: "%-H:%M",
    ..GERMAN
};
const ITALIAN: Format = Format {
    locales: &["it"],
    grouped_from: 5,
    date: "%-d {month} %Y",
    months: &[
        "gennaio",
        "febbraio",
        "marzo",
        "aprile",
        "maggio",
        "giugno",
        "luglio",
        "agosto",
        "settembre",
        "ottobre",
        "novembre",
        "dicembre",
    ],
    ..GERMAN
};
const PORTUGUESE: Format = Format {
    locales: &["pt"],
    date: "%-d de {month} de %Y",
    months: &[
        "janeiro",
        "fevereiro",
        "março",
        "abril",
        "maio",
        "junho",
        "julho",
        "agosto",
        "setembro",
        "outubro",
        "novembro",
        "dezembro",
    ],
    money: "{sign} -{amount}",
    home_sign: Some(("BRL", "R$")),
    ..GERMAN
};

static FORMATS: [Format; 18] = [
    ENGLISH,
    Format {
        locales: &[
            "en-GB", "en-IE", "en-AU", "en-NZ", "en-CA", "en-IN", "en-ZA",
        ],
        date: "%-d {month} %Y",
        time: "%H:%M",
        home_sign: None,
        ..ENGLISH
    },
    GERMAN,
    Format {
        locales: &["de-CH", "de-LI"],
        decimal_mark: '.',
        group_mark: Some('\''),
        money: "{sign} -{amount}",
        ..GERMAN
    },
    Format {
        locales: &["fr"],
        group_mark: Some(' '),
        date: "%-d {month} %Y",
        months: &[
            "janvier",
            "février",
            "mars",
            "avril",
            "mai",
            "juin",
            "juillet",
            "août",
            "septembre",
            "octobre",
            "novembre",
            "décembre",
        ],
        ..GERMAN
    },
    SPANISH,
    Format {
        locales: &[
            "es-419", "es-MX", "es-US", "es-PR", "es-DO", "es-GT", "es-HN", "es-NI", "es-PA",
            "es-PE", "es-SV",
        ],
        decimal_mark: '.',
        group_mark: Some(','),
        grouped_from: 4,
        money: "{sign} -{amount}",
        ..SPANISH
    },
    ITALIAN,
    Format {
        locales: &["it-CH"],
        decimal_mark: '.',
        group_mark: Some('\''),
        money: "{sign} -{amount}",
        ..ITALIAN
    },
    Format {
        locales: &["nl"],
        date: "%-d {month} %Y",
        months: &[
            "januari",
            "februari",
            "maart",
            "april",
            "mei",
            "juni",
            "juli",
            "augustus",
            "september",
            "oktober",
            "november",
            "december",
        ],
        money: "{sign} -{amount}",
        ..GERMAN
    },
    PORTUGUESE,
    Format {
        locales: &["pt-PT"],
        group_mark: Some(' '),
        grouped_from: 5,
        money: "-{amount} {sign}",
        home_sign: None,
        ..PORTUGUESE
    },
    Format {
        locales: &["pl"],
        group_mark: Some(' '),
        grouped_from: 5,
        date: "%-d {month} %Y",
        months: &[
            "stycznia",
            "lutego",
            "marca",
            "kwietnia",
            "maja",
            "czerwca",
            "lipca",
            "sierpnia",
            "września",
            "października",
            "listopada",
            "grudnia",
        ],
        home_sign: Some(("PLN", "zł")),
        ..GERMAN
    },
    Format {
        locales: &["cs"],
        group_mark: Some(' '),
        months: &[
            "ledna",
            "února",
            "března",
            "dubna",
            "května",
            "června",
            "července",
            "srpna",
            "září",
            "října",
            "listopadu",
            "prosince",
        ],
        time: "%-H:%M",
        home_sign: Some(("CZK", "Kč")),
        ..GERMAN
    },
    Format {
        locales: &["sv"],
        group_mark: Some(' '),
        date: "%-d {month} %Y",
        months: &[
            "januari",
            "februari",
            "mars",
            "april",
            "maj",
            "juni",
            "juli",
            "augusti",
            "september",
            "oktober",
            "november",
            "december",
        ],
        home_sign: Some(("SEK", "kr")),
        ..GERMAN
    },
    Format {
        locales: &["da"],
        months: &[
            "januar",
            "februar",
            "marts",
            "april",
            "maj",
            "juni",
            "juli",
            "august",
            "september",
            "oktober",
            "november",
            "december",
        ],
        time: "%H.%M",
        home_sign: Some(("DKK", "kr.")),
        ..GERMAN
    },
    Format {
        locales: &["nb", "no", "nn"],
        group_mark: Some(' '),
        months: &[
            "januar",
            "februar",
            "mars",
            "april",
            "mai",
            "juni",
            "juli",
            "august",
            "september",
            "oktober",
            "november",
            "desember",
        ],
        home_sign: Some(("NOK", "kr")),
        ..GERMAN
    },
    Format {
        locales: &["fi"],
        group_mark: Some(' '),
        months: &[
            "tammikuuta",
            "helmikuuta",
            "maaliskuuta",
            "huhtikuuta",
            "toukokuuta",
            "kesäkuuta",
            "heinäkuuta",
            "elokuuta",
            "syyskuuta",
            "lokakuuta",
            "marraskuuta",
            "joulukuuta",
        ],
        time: "%-H.%M",
        ..GERMAN
    },
];
