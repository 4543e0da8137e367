//! The traits that journeys and templates read under a fixed name, and the columns that give them.

use journey_expression::{ZONE_TRAITS, is_zone};

use super::answers::lists;
use super::role::words;
use super::{languages, zones};

/// Word lists in this file are separated by commas.
const LANGUAGE_WORDS: &str =
    "culture,idioma,język,kieli,lang,language,langue,lingua,locale,sprache,sprog,språk,taal";
const ZONE_WORDS: &str = "fuseau,fuso,horaria,tidszon,tijdzone,timezone,tz,zeitzone,zone";
/// Words that leave a language or a zone the customer's own, unlike `course` or `store`.
const QUALIFIERS: &str = "account,app,bevorzugte,browser,code,communication,contact,customer,\
    default,device,display,email,horaire,horário,hs,iana,id,interface,ip,iso,local,mail,main,mc,\
    member,name,orario,pref,preference,preferida,preferido,preferred,primary,profile,préférée,\
    subscriber,time,ui,user,zona";
/// The labels that other tools give the name fields in other languages, without their spaces.
const FIRST_NAMES: &str =
    "etunimi,fname,fornavn,förnamn,imię,nombre,nome,prenom,prénom,voornaam,vorname";
const LAST_NAMES: &str = "achternaam,apellido,apellidos,cognome,efternamn,efternavn,etternavn,\
    familienname,lname,nachname,nazwisko,nom,nomdefamille,sobrenome,sukunimi";

/// A trait that a column sets, whatever its own name is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum StandardTrait {
    Locale,
    Zone,
    /// The trait with this name, which gets the cell unchanged.
    Text(String),
}

impl StandardTrait {
    /// The standard trait that a column gives, by its name as a trait and its first value.
    pub(super) fn of(name: &str, example: &str, is_vendor_export: bool) -> Option<Self> {
        let words = words(name);
        let mentions = |list: &str| words.iter().any(|word| lists(list, word));
        let is_own = |list: &str| {
            mentions(list)
                && words
                    .iter()
                    .all(|word| lists(list, word) || lists(QUALIFIERS, word))
        };
        let is_label = |list: &str| is_vendor_export && lists(list, &words.concat());
        let holds_zones = !mentions(ZONE_WORDS) && example.contains('/') && is_zone(example);
        // A `zone` such as `London` or `West` can be a sales area.
        let may_be_area = mentions("zone") && !mentions("time") && !example.contains(['/', '(']);
        if is_own(LANGUAGE_WORDS) {
            Some(Self::Locale)
        } else if (is_own(ZONE_WORDS) && !may_be_area) || holds_zones {
            Some(Self::Zone)
        } else if is_label(FIRST_NAMES) {
            Some(Self::Text("first_name".to_owned()))
        } else {
            is_label(LAST_NAMES).then(|| Self::Text("last_name".to_owned()))
        }
    }

    /// The name of the trait, for a column whose own trait is named `own`.
    pub(super) fn name<'n>(&'n self, own: &'n str) -> &'n str {
        match self {
            Self::Locale => "locale",
            Self::Zone if ZONE_TRAITS.contains(&own) => own,
            Self::Zone => "timezone",
            Self::Text(name) => name,
        }
    }

    /// What a value is, for messages.
    pub(super) const fn noun(&self) -> &'static str {
        match self {
            Self::Locale => "language",
            Self::Zone => "time zone",
            Self::Text(_) => "text",
        }
    }

    /// The value of the trait for a cell. `None` if the cell has no valid value.
    pub(super) fn read(&self, text: &str) -> Option<String> {
        match self {
            Self::Locale => languages::read(text),
            Self::Zone => zones::read(text),
            Self::Text(_) => Some(text.to_owned()),
        }
    }
}
