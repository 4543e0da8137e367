//! The pages for marketers and support agents.

pub(crate) mod archive;
pub(crate) mod broadcasts;
pub(crate) mod customers;
pub(crate) mod discovery;
pub(crate) mod forecast;
pub(crate) mod forms;
pub(crate) mod home;
pub(crate) mod import;
pub(crate) mod journeys;
pub(crate) mod messages;
pub(crate) mod privacy_page;
pub(crate) mod queues;
pub(crate) mod reviewed_addresses;
pub(crate) mod segments;
pub(crate) mod settings;
pub(crate) mod trends;
