//! Messages about a list as a whole: its tool, its ids, its time, and consent that it may lack.

use std::collections::BTreeMap;

use super::{EMAIL, ImportPlan};
use crate::table::import::ImportMapping;
use crate::table::import::column::ImportColumn;
use crate::table::import::parts::ContactStatus;
use crate::table::import::role::ImportRole;
use crate::table::import::values::is_email;

/// Parts of the name of a file in which nobody may be contacted.
const OPT_OUT_FILE_NAMES: [&str; 12] = [
    "archived",
    "blacklist",
    "blocklist",
    "bounce",
    "cleaned",
    "complain",
    "donot",
    "nonsubscribed",
    "optout",
    "suppress",
    "unconfirmed",
    "unsub",
];

impl ImportPlan {
    /// The messages for the user, each without its final period.
    #[must_use]
    pub fn notices(&self) -> Vec<String> {
        let notices = [
            self.parts_notice().or_else(|| self.vendor_notice()),
            self.opt_in_notice(),
            self.file_name_notice(),
            self.address_notice(),
            self.time_notice(),
        ];
        notices.into_iter().flatten().collect()
    }

    pub(super) fn is_named_like_opt_outs(&self) -> bool {
        let name = self
            .file_name
            .rsplit(['/', '\\'])
            .next()
            .unwrap_or_default();
        let name = name.to_lowercase().replace([' ', '_', '-'], "");
        OPT_OUT_FILE_NAMES.iter().any(|part| name.contains(part))
    }

    fn column_with(&self, role: &ImportRole) -> Option<&ImportColumn> {
        let mut columns = self.columns.iter();
        columns.find(|column| column.role == *role && !column.example().is_empty())
    }

    /// The number of contacts of each status in a Mailchimp export.
    fn parts_notice(&self) -> Option<String> {
        let mut counts = BTreeMap::<ContactStatus, usize>::new();
        for (line, _) in &self.rows {
            *counts
                .entry(self.parts.files.at(*line)?.status)
                .or_default() += 1;
        }
        let counts = counts.iter().rev();
        let counts: Vec<_> = counts
            .map(|(it, n)| format!("{n} {}", it.label()))
            .collect();
        let has = |status| self.parts.files.0.iter().any(|part| part.status == status);
        let gap = if has(ContactStatus::Unsubscribed) {
            ""
        } else {
            ". It has no file of unsubscribed contacts; import all opt-outs before you send"
        };
        let (file, list) = (&self.file_name, counts.join(", "));
        (!counts.is_empty())
            .then(|| format!("{file} is a Mailchimp export with these contacts: {list}{gap}"))
    }

    fn vendor_notice(&self) -> Option<String> {
        let vendor = self.vendor?;
        let gap = vendor
            .gap
            .map(|gap| format!(". Import all opt-outs before you send: {gap}"));
        let (file, gap) = (&self.file_name, gap.unwrap_or_default());
        Some(format!("{file} is a {} export{gap}", vendor.name))
    }

    fn opt_in_notice(&self) -> Option<String> {
        let scope = self.implied_opt_in.as_ref()?.role.scope()?.words();
        let remedy = self.remedy(
            "add `--everyone consent.PURPOSE.email`",
            "set “Everyone in this file”",
        );
        let mut parts = self.parts.files.0.iter();
        let subscribers = parts.find(|part| part.status == ContactStatus::Subscribed);
        let file = subscribers.map_or(self.file_name.as_str(), |part| &part.name);
        Some(match self.column_with(&ImportRole::OptedInAt) {
            Some(_) => format!(
                "{file} lists subscribers, so its rows with an opt-in time opt in to {scope}; for \
                 all rows or another purpose, {remedy}"
            ),
            None => format!(
                "{file} has no opt-in times, so nobody opts in; if all have subscribed, {remedy}"
            ),
        })
    }

    fn file_name_notice(&self) -> Option<String> {
        let n_opt_outs: usize = self
            .columns
            .iter()
            .map(|column| column.answers.n_opt_outs)
            .sum();
        let is_suspect = self.is_named_like_opt_outs()
            && self.parts.files.0.is_empty()
            && n_opt_outs < self.rows.len()
            && self
                .constants
                .iter()
                .all(|column| column.role.scope().is_none());
        let remedy = self.remedy(
            "add `--everyone unsubscribed`",
            "set “Everyone in this file”",
        );
        let file = &self.file_name;
        is_suspect.then(|| {
            format!(
                "{file} is named like a list of opt-outs; if everyone in it has opted out, {remedy}"
            )
        })
    }

    /// A form shows the id and the address column itself.
    fn address_notice(&self) -> Option<String> {
        if self.options.mapping != ImportMapping::ByName {
            return None;
        }
        let is_address =
            |column: &ImportColumn| column.as_trait().is_some_and(|(name, _)| name == EMAIL);
        let is_default_id = self.options.id_column.is_none() && self.vendor.is_none();
        if is_default_id && is_address(&self.columns[self.id_idx]) {
            return Some(format!(
                "{} has no id column, so customers are identified by their email addresses; to use \
                 another column, add --id-column",
                self.file_name
            ));
        }
        let mut columns = self
            .columns
            .iter()
            .filter(|column| column.as_trait().is_some());
        let header = &columns.find(|column| is_email(column.example()))?.header;
        (!self.columns.iter().any(is_address)).then(|| {
            format!(
                "no column is imported as the trait `email`; if `{header}` holds the customers' \
                 addresses, add --column '{header}=email'"
            )
        })
    }

    fn time_notice(&self) -> Option<String> {
        let file = &self.file_name;
        if let Some(column) = self.column_with(&ImportRole::ChangedAt) {
            let header = &column.header;
            return self.options.starts_journeys.then(|| {
                format!(
                    "{file} dates its rows by `{header}`, so a row that is more than 72 hours old \
                     starts no journey that sends"
                )
            });
        }
        let remedy = self.remedy("add `--as-of`", "set “Exported on”");
        self.is_undated_export().then(|| {
            format!(
                "{file} has no time of export, so traits from other sources are kept; to \
                 replace those that are older than the export, {remedy}"
            )
        })
    }
}
