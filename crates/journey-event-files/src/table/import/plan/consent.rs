//! Turns the consent cells of a row into events. A cell that cannot be read is an opt-out.

use std::collections::BTreeMap;

use journey_expression::read_time;
use journey_model::LineProblem;
use journey_types::{ChannelKind, CustomerEvent, CustomerId, Timestamp, Value};

use super::{Addresses, Cells, EMAIL, ImportPlan, Outcome, id_of_address, problem};
use crate::table::import::answers::{self, Answer};
use crate::table::import::column::ImportColumn;
use crate::table::import::json;
use crate::table::import::parts::{ContactStatus, ImportFiles, first_email};
use crate::table::import::role::{ImportRole, ImportScope};
use crate::table::import::values::{is_email, unguarded};
use crate::table::import::vendors::Vendor;

const UNREADABLE: &str =
    "it is neither yes nor no, so it counts as an opt-out; write `yes`, `no` or nothing";

/// Reads a cell of a consent column. Returns `None` if its meaning is unknown.
fn read(column: &ImportColumn, text: &str, vendor: Option<&Vendor>) -> Option<Answer> {
    let defaults = vendor.map_or(&[][..], |it| it.defaults);
    let is_default = matches!(column.role, ImportRole::Subscription(_))
        && defaults.iter().any(|it| it.eq_ignore_ascii_case(text));
    if text.is_empty() || is_default || (column.has_nested_answers && json::is_object(text)) {
        Some(Answer::Silent)
    } else if column.answers.statuses.opts_out(text) {
        Some(Answer::OptOut)
    } else {
        answers::read(&column.role, text)
    }
}

/// Adds a cell to the counts of its column.
pub(super) fn count(column: &mut ImportColumn, text: &str, vendor: Option<&Vendor>) {
    if column.role.scope().is_none() || text.is_empty() {
        return;
    }
    let answer = read(column, text, vendor);
    let counts = &mut column.answers;
    if matches!(column.role, ImportRole::Status(_)) {
        counts.statuses.add(text);
    }
    counts.n_cells += 1;
    counts.n_unreadable += usize::from(answer.is_none());
    counts.n_opt_ins += usize::from(answer == Some(Answer::OptIn));
    counts.n_opt_outs += usize::from(answer.is_some_and(Answer::is_opt_out));
}

/// The opt-in of an export that holds only subscribers. The user's own consent mapping replaces it.
pub(super) fn implied_opt_in(
    vendor: Option<&Vendor>,
    columns: &[ImportColumn],
    constants: &[ImportColumn],
    files: &ImportFiles,
) -> Option<ImportColumn> {
    let vendor = vendor?;
    // In a joined table, the tool's opt-out columns belong to the other files.
    let has_subscribers = (files.0.iter()).any(|it| it.status == ContactStatus::Subscribed);
    let states_consent = |column: &ImportColumn| {
        let of_vendor = vendor.role_of(&column.header, "");
        matches!(column.role, ImportRole::Consent(_))
            || (!has_subscribers && of_vendor.is_some_and(|role| role.scope().is_some()))
    };
    let is_stated = columns.iter().any(states_consent)
        || constants.iter().any(|column| column.role.scope().is_some());
    let is_implied = !is_stated && (has_subscribers || files.0.is_empty());
    let role = vendor.implied_opt_in().filter(|_| is_implied)?;
    Some(ImportColumn::new("yes", role))
}

impl ImportPlan {
    /// The events of a row's answers. A row that is not imported records only its opt-outs.
    pub(super) fn read_answers(
        &self,
        customer: &CustomerId,
        cells: &Cells<'_>,
        addresses: &Addresses,
        may_opt_in: bool,
    ) -> Vec<Outcome> {
        let mut outcomes: Vec<Outcome> = Vec::new();
        let is_dated = cells
            .iter()
            .any(|(column, _)| column.role == ImportRole::OptedInAt);
        let implied = self.implied_opt_in.iter().filter(|_| is_dated);
        let implied = implied.map(|column| (column, column.header.as_str()));
        for (column, text) in cells.iter().copied().chain(implied) {
            let Some(scope) = column.role.scope() else {
                continue;
            };
            let answer = read(column, text, self.vendor).unwrap_or_else(|| {
                outcomes.push(Err(problem("bad_consent", column, text, UNREADABLE)));
                Answer::OptOut
            });
            let mut new = Vec::new();
            if answer.is_opt_out() {
                // Within a row, an opt-out overrides every opt-in.
                let opt_in_times = cells
                    .chunks(1)
                    .flat_map(|cell| self.opted_in_at(cell, scope));
                let at = opt_in_times.fold(self.opt_out_time(cells, column, text), Timestamp::max);
                let events = self.opt_out(customer, &column.role, answer, addresses, at);
                new.extend(events.into_iter().map(Ok));
            } else if answer == Answer::OptIn && may_opt_in && scope.purpose.is_some() {
                let opt_in = |at| self.event(customer, "consent", at, properties(scope, true));
                new.push(self.opted_in_at(cells, scope).map(opt_in));
            }
            // Several columns can give the same answer.
            new.retain(|it| !outcomes.contains(it));
            outcomes.extend(new);
        }
        outcomes
    }

    /// The opt-out that the status of a row's file implies, unless a cell has it with its own time.
    pub(super) fn opt_out_of_file(&self, line: u64, cells: &Cells<'_>) -> Option<ImportColumn> {
        let on = |channel| ImportScope::on(Some(channel));
        let role = match self.parts.files.at(line)?.status {
            ContactStatus::Unsubscribed => ImportRole::Unsubscribed(on(EMAIL)),
            ContactStatus::UnsubscribedFromSms => ImportRole::Unsubscribed(on("sms")),
            ContactStatus::Cleaned => ImportRole::Bounced(on(EMAIL)),
            ContactStatus::NonSubscribed | ContactStatus::Subscribed => return None,
        };
        let is_stated = cells.iter().any(|(column, text)| {
            column.role == role && read(column, text, self.vendor).is_some_and(Answer::is_opt_out)
        });
        (!is_stated).then(|| ImportColumn::new("yes", role))
    }

    /// The error of a row that does not fit the header of its file, and that file's opt-out.
    pub(super) fn read_broken_row_of_part(
        &self,
        line: u64,
        row: &str,
        message: &str,
    ) -> Vec<Outcome> {
        let mut outcomes = vec![Err(LineProblem::new("bad_columns", message.to_owned()))];
        let email = first_email(&self.delimiter.columns(row).unwrap_or_default());
        let addresses: Addresses = email.map(|it| (EMAIL, it)).into_iter().collect();
        if let Some(customer) = id_of_address(&addresses) {
            let of_file = self.opt_out_of_file(line, &[]);
            let columns = self.constants.iter().chain(&of_file);
            let answers: Vec<_> = columns.map(|it| (it, it.header.as_str())).collect();
            outcomes.extend(self.read_answers(&customer, &answers, &addresses, false));
        }
        outcomes
    }

    /// The error of a row whose cells may have shifted, and the opt-outs that the row may hold.
    pub(super) fn read_broken_row(&self, row: &str, message: String) -> Vec<Outcome> {
        let cells = self.delimiter.columns(row);
        let cells = cells.or_else(|_| self.delimiter.columns(&row.replace('"', "")));
        let cells = cells.unwrap_or_default();
        let cells: Vec<&str> = cells.iter().map(|it| unguarded(it)).collect();
        let email = cells.iter().find(|it| is_email(it));
        let addresses: Addresses = email
            .map(|it| (EMAIL, (*it).to_owned()))
            .into_iter()
            .collect();
        let id = cells.first().filter(|_| self.id_idx == 0);
        let customer = id.and_then(|it| self.customer_id(it).ok());
        let mut outcomes = vec![Err(LineProblem::new("bad_columns", message))];
        let Some(customer) = customer.or_else(|| id_of_address(&addresses)) else {
            return outcomes;
        };
        let n_in_file = self.columns.len() - self.nested.len();
        let n_places = 1 + cells.len().saturating_sub(n_in_file);
        let may_opt_out = |(idx, column): &(usize, &ImportColumn)| {
            let places = cells.iter().skip(*idx).take(n_places);
            let answers: Vec<_> = places.map(|it| read(column, it, self.vendor)).collect();
            let is_unknown = column.has_nested_answers || answers.iter().all(Option::is_none);
            is_unknown || answers.into_iter().flatten().any(Answer::is_opt_out)
        };
        let columns = self.columns[..n_in_file].iter().enumerate();
        let columns = columns.filter(|(_, it)| it.role.scope().is_some());
        let opt_outs = columns
            .filter(may_opt_out)
            .map(|(_, it)| (it, "unsubscribed"));
        let constants = self.constants.iter().map(|it| (it, it.header.as_str()));
        let answers: Vec<_> = opt_outs.chain(constants).collect();
        outcomes.extend(self.read_answers(&customer, &answers, &addresses, false));
        outcomes
    }

    /// The opt-out, and the report of a bounce or a complaint, which the policy turns into a
    /// suppression. Both name the address, which a new customer does not have yet.
    fn opt_out(
        &self,
        customer: &CustomerId,
        role: &ImportRole,
        answer: Answer,
        addresses: &Addresses,
        at: Timestamp,
    ) -> Vec<CustomerEvent> {
        let mut scope = role
            .scope()
            .cloned()
            .unwrap_or_else(|| ImportScope::on(None));
        if matches!(role, ImportRole::Subscription(_)) {
            scope.purpose = None;
        }
        if answer == Answer::Bounce {
            scope.channel.get_or_insert_with(|| EMAIL.to_owned());
        }
        let channel = scope.channel.as_deref().unwrap_or(EMAIL);
        let name = ChannelKind::stated_by(channel).and_then(ChannelKind::address_trait);
        let address = name.and_then(|it| addresses.get(it));
        let field = |name: &str, text: &str| (name.to_owned(), Value::text(text));
        let mut opt_out = properties(&scope, false);
        // An opt-out already covers the address in an id such as `email:ann@example.org`.
        let is_new = |it: &&String| {
            customer
                .as_str()
                .split_once(':')
                .is_none_or(|(_, id)| !id.eq_ignore_ascii_case(it))
        };
        opt_out.extend(address.filter(is_new).map(|it| field("address", it)));
        let name = if matches!(role, ImportRole::Consent(_)) {
            "consent"
        } else {
            "unsubscribed"
        };
        let report = match answer {
            Answer::Bounce => Some("message_bounced"),
            Answer::Complaint => Some("message_complained"),
            Answer::Silent | Answer::OptIn | Answer::OptOut => None,
        };
        let mut events = vec![self.event(customer, name, at, opt_out)];
        events.extend(report.zip(address).map(|(name, address)| {
            let properties = [field("address", address), field("channel", channel)];
            self.event(customer, name, self.options.as_of, properties.into())
        }));
        events
    }

    /// The time of an opt-in. A column whose name mentions another channel does not date it.
    fn opted_in_at(
        &self,
        cells: &Cells<'_>,
        scope: &ImportScope,
    ) -> Result<Timestamp, LineProblem> {
        let dates_it = |column: &ImportColumn| {
            let channels = || answers::channel_of(&column.header).zip(scope.channel.as_deref());
            column.role == ImportRole::OptedInAt
                && channels().is_none_or(|(one, other)| one == other)
        };
        let Some(&(column, text)) = cells.iter().find(|(it, _)| dates_it(it)) else {
            return Ok(Self::UNDATED);
        };
        let at = self.date(column, text).and_then(|iso| {
            let unix_ms = read_time(&Value::Text(iso), "UTC");
            let possible = Self::UNDATED.unix_ms()..=self.options.as_of.unix_ms();
            let unix_ms = unix_ms.filter(|it| possible.contains(it));
            unix_ms.map(Timestamp::from_unix_ms).ok_or_else(|| {
                let as_of = self.options.as_of;
                format!("it must be after 1970 and not after the time of the list, {as_of}")
            })
        });
        at.map_err(|reason| problem("bad_time", column, text, &reason))
    }
}

fn properties(scope: &ImportScope, is_granted: bool) -> BTreeMap<String, Value> {
    let names = [("purpose", &scope.purpose), ("channel", &scope.channel)];
    let names = names
        .into_iter()
        .filter_map(|(key, name)| Some((key, Value::text(name.as_deref()?))));
    let properties = names.chain([("granted", Value::Bool(is_granted))]);
    properties
        .map(|(key, value)| (key.to_owned(), value))
        .collect()
}
