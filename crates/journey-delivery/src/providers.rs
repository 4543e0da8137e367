//! The registry of connector kinds. Each module defines its `KIND`.

use crate::kind::Kind;

macro_rules! providers {
    ($($module:ident,)*) => {
        $(pub(crate) mod $module;)*

        /// Every kind of connector.
        pub const KINDS: &[&Kind] = &[$(&self::$module::KIND),*];
    };
}

providers! {
    webhook,
    smtp,
    ses,
    http,
    twilio,
    fcm,
    web_push,
    openai,
}
