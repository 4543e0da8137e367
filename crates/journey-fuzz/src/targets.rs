//! All targets.

mod cel;
mod chains;
mod event_line;
mod log_recovery;
mod mail_report;
mod products;
mod protobuf;
mod table;
mod template;
mod yaml;

use crate::target::Target;

/// Every target there is.
pub(crate) fn all() -> Vec<Box<dyn Target>> {
    vec![
        Box::new(yaml::Yaml),
        Box::new(cel::Cel),
        Box::new(event_line::EventLine),
        Box::new(table::Table::new()),
        Box::new(template::Template),
        Box::new(protobuf::Protobuf),
        Box::new(log_recovery::LogRecovery),
        Box::new(mail_report::MailReport),
        Box::new(chains::Chains),
        Box::new(products::Products),
    ]
}
