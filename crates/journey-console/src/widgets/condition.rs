//! The condition builder: a fieldset with rows and groups of which all or any must match.
//!
//! The form always ends in a blank row, and a checkbox removes a row, so it works without
//! JavaScript. `condition.js` hides the controls and operators that do not fit a row.

pub(crate) mod field_cache;
mod suggestions;
pub(crate) mod tracking;
mod warnings;

use journey_edit::condition::{
    Condition, Group, OPERATORS, Operand, Operator, Row, Subject, message_name,
};
use maud::{Html, html};

pub(crate) use self::suggestions::{Suggestions, datalists, suggestions};
pub(crate) use self::warnings::{Warning, warnings};
use crate::shell::fault::Fault;
use crate::shell::visit::Sent;
use crate::widgets::duration::{duration_input, duration_of};
use crate::widgets::ui::{Icon, icon, select};

/// Where a condition is evaluated, which determines what it can read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The customer's data, except for the membership in other segments.
    Segment,
    /// The customer's data.
    Customer,
    /// Also the event that started the journey.
    Journey,
    /// Also the incoming event.
    Event,
}

impl Scope {
    fn offers(self, subject: Subject) -> bool {
        match subject {
            Subject::Segment => self != Self::Segment,
            Subject::EntryProperty => self == Self::Journey,
            Subject::EventProperty | Subject::EventChannel | Subject::EventSource => {
                self == Self::Event
            }
            Subject::Trait
            | Subject::Event
            | Subject::Total
            | Subject::Message
            | Subject::Journey
            | Subject::Consent
            | Subject::Lifecycle
            | Subject::Expression => true,
        }
    }
}

/// The value of `subject` that marks a group in a form.
const GROUP: &str = "group";

/// The controls for an expression. The page also needs [`datalists`].
pub(crate) fn builder(
    name: &str,
    legend: &str,
    expression: &str,
    scope: Scope,
    suggestions: &Suggestions,
) -> Html {
    let list = List {
        scope,
        suggestions,
        is_group: false,
    };
    html! { fieldset.condition { legend { (legend) } (list.render(name, expression)) } }
}

/// The rows of the builder or of one group. A group inside a group is shown as an expression.
#[derive(Clone, Copy)]
struct List<'s> {
    scope: Scope,
    suggestions: &'s Suggestions,
    is_group: bool,
}

impl List<'_> {
    fn render(self, name: &str, expression: &str) -> Html {
        let Condition { is_any, mut rows } = Condition::parse(expression);
        let blank = Row {
            subject: match self.scope {
                Scope::Event => Subject::EventProperty,
                Scope::Segment | Scope::Customer | Scope::Journey => Subject::Trait,
            },
            ..Row::default()
        };
        let n_rows_min = if self.is_group { 2 } else { 1 };
        rows.resize(rows.len().max(n_rows_min) + 1, blank);
        let Suggestions {
            segments, messages, ..
        } = self.suggestions;
        let is_offered = |it: &Subject| {
            let is_empty = (*it == Subject::Segment && segments.is_empty())
                || (*it == Subject::Message && messages.is_empty());
            (self.scope.offers(*it) && !is_empty) || rows.iter().any(|row| row.subject == *it)
        };
        let subjects: Vec<Subject> = Subject::ALL.into_iter().filter(is_offered).collect();
        let joints = [("all", "all conditions"), ("any", "any condition")];
        html! {
            input type="hidden" name={ (name) ".source" } value=(expression);
            label.condition-match {
                span { "Match" }
                (select(&format!("{name}.match"), &joints, if is_any { "any" } else { "all" }))
            }
            div.condition-rows {
                @for (idx, row) in rows.iter().enumerate() {
                    @if !self.is_group && row.group().is_some() { (self.group(name, idx, &row.name)) }
                    @else {
                        div.condition-row.spare[idx + 1 == rows.len()] role="group"
                            aria-label={ "Condition " (idx + 1) } {
                            (controls(&format!("{name}.{idx}"), row, &subjects, self.suggestions))
                        }
                    }
                }
                @if !self.is_group { (self.group(name, rows.len(), "")) }
            }
            div.condition-actions.needs-script {
                button type="button" data-add=".condition-row" {
                    (icon(Icon::Plus)) @if self.is_group { "Add to group" } @else { "Add condition" }
                }
                @if !self.is_group {
                    button type="button" data-add=".condition-group" { (icon(Icon::Plus)) "Add group" }
                }
            }
            @if !self.is_group {
                small.hint.no-script { "To add a condition, fill in the empty row. Empty rows are ignored." }
            }
        }
    }

    /// An empty `expression` gives the hidden group that the script copies.
    fn group(self, name: &str, idx: usize, expression: &str) -> Html {
        let (prefix, is_spare) = (format!("{name}.{idx}"), expression.is_empty());
        let inner = Self {
            is_group: true,
            ..self
        };
        html! { div.condition.condition-group.spare[is_spare] role="group" aria-label={ "Group " (idx + 1) } {
            input type="hidden" name={ (prefix) ".subject" } value=(GROUP);
            (inner.render(&prefix, expression))
            (remove_box(&prefix, "Remove group"))
        } }
    }
}

fn remove_box(prefix: &str, label: &str) -> Html {
    html! { label.condition-remove title=(label) {
        input type="checkbox" name={ (prefix) ".remove" } aria-label=(label);
        span.needs-script { (icon(Icon::Close)) }
        span.no-script { "Remove" }
    } }
}

fn controls(prefix: &str, row: &Row, subjects: &[Subject], suggestions: &Suggestions) -> Html {
    let name = |part: &str| format!("{prefix}.{part}");
    let is_expression = row.subject == Subject::Expression;
    let (field, expression) = if is_expression {
        ("", row.name.as_str())
    } else {
        (row.name.as_str(), "")
    };
    let (field, message) = if row.subject == Subject::Message {
        ("", field)
    } else {
        (field, "")
    };
    let mut groups: Vec<Group> = OPERATORS.iter().map(|it| it.group).collect();
    groups.dedup();
    html! {
        select data-part="subject" name=(name("subject")) aria-label="Condition type" {
            @for subject in subjects {
                @let labels: Vec<&str> = subject.groups().iter().map(|it| it.label()).collect();
                option value=(subject.id()) selected[*subject == row.subject]
                    data-groups=(labels.join(",")) data-list=[suggestions::list_of(*subject)] {
                    (subject.label())
                }
            }
        }
        input data-part="name" name=(name("name")) value=(field) aria-label="Condition field"
            placeholder="Name" list=[suggestions::list_of(row.subject)] autocomplete="off";
        select data-part="message" name=(name("message")) aria-label="Message" {
            option value="" { "Choose a message" }
            @for (id, label) in &suggestions.messages { option value=(id) selected[id == message] { (label) } }
            @if !message.is_empty() && !suggestions.messages.contains_key(message) {
                option value=(message) selected { (message_name(message)) }
            }
        }
        input data-part="property" name=(name("property")) value=(row.property)
            aria-label="Property to add up" placeholder="Property to add up"
            list=[suggestions::list_of(Subject::EventProperty)] autocomplete="off";
        select data-part="operator" name=(name("operator")) aria-label="Operator" {
            @for group in groups { optgroup label=(group.label()) {
                @for operator in OPERATORS.iter().filter(|it| it.group == group) {
                    option value=(operator.id) selected[operator.id == row.operator]
                        data-operand=[operand_name(operator)] data-period[operator.has_period()] {
                        (operator.label)
                    }
                }
            } }
        }
        input data-part="value" name=(name("value")) value=(row.value) aria-label="Condition value"
            placeholder="Value" autocomplete="off";
        span.needs-script data-part="times" { "times" }
        div data-part="period" {
            span { "in the last" }
            (duration_input(&name("period"), "Period", &row.period))
        }
        textarea.needs-script[!is_expression] data-part="expression" name=(name("expression"))
            aria-label="Expression" rows="2" spellcheck="false" { (expression) }
        small.hint.needs-script data-part="hint" {}
        (remove_box(prefix, "Remove condition"))
    }
}

fn operand_name(operator: &Operator) -> Option<&'static str> {
    operator.operand().map(|operand| match operand {
        Operand::Text => "text",
        Operand::Number => "number",
        Operand::Count => "count",
        Operand::Date => "date",
    })
}

/// The expression in the controls of [`builder`]; empty if there are no rows.
pub(crate) fn read(sent: &Sent, name: &str) -> Result<String, Fault> {
    read_list(sent, name, false)
}

fn read_list(sent: &Sent, name: &str, is_group: bool) -> Result<String, Fault> {
    let mut condition = Condition {
        is_any: sent.field(&format!("{name}.match")) == "any",
        rows: Vec::new(),
    };
    for idx in 0_usize.. {
        let field = |part: &str| sent.field(&format!("{name}.{idx}.{part}")).to_owned();
        let id = field("subject");
        if id == GROUP && !is_group {
            if field("remove").is_empty() {
                let inner = read_list(sent, &format!("{name}.{idx}"), true);
                let inner = inner.map_err(|it| {
                    Fault::bad_request(format!("Group {}: {}", idx + 1, it.text()))
                })?;
                condition.rows.extend((!inner.is_empty()).then(|| Row {
                    subject: Subject::Expression,
                    name: inner,
                    ..Row::default()
                }));
            }
            continue;
        }
        let Some(subject) = Subject::ALL.into_iter().find(|it| it.id() == id) else {
            break;
        };
        let expression = field("expression");
        let mut row = Row {
            subject,
            name: if subject == Subject::Expression && !expression.trim().is_empty() {
                expression
            } else if subject == Subject::Message {
                field("message")
            } else {
                field("name")
            },
            operator: field("operator"),
            value: field("value"),
            period: String::new(),
            property: field("property"),
        };
        if row.is_blank() || !field("remove").is_empty() {
            continue;
        }
        if Operator::of(&row.operator).is_some_and(Operator::has_period) {
            row.period = duration_of(sent, &format!("{name}.{idx}.period"))?.unwrap_or_default();
        }
        condition.rows.push(row);
    }
    Ok(condition.write(sent.field(&format!("{name}.source")))?)
}

/// An expression in words, as far as the builder can represent it.
pub(crate) fn describe(expression: &str) -> String {
    Condition::parse(expression).describe()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_without_script_adds_and_removes_rows() {
        let fields = [
            ("source", "customer.traits.vip"),
            ("match", "any"),
            ("0.subject", "trait"),
            ("0.name", "vip"),
            ("0.operator", "true"),
            ("0.remove", "on"),
            ("1.subject", "event"),
            ("1.name", "order placed"),
            ("1.operator", "did_not"),
            ("1.period", "30"),
            ("1.period.unit", "d"),
            ("2.subject", "expression"),
            ("2.name", "intent.leave > 0.5"),
            ("3.subject", "trait"),
            ("3.operator", "is"),
        ];
        let fields = fields.map(|(name, value)| (format!("c.{name}"), value.to_owned()));
        assert_eq!(
            read(&Sent::of(fields.to_vec()), "c").unwrap(),
            r#"history.absent("order placed", "30d") || intent.leave > 0.5"#
        );
    }

    #[test]
    fn a_group_has_its_own_joint_and_keeps_its_text() {
        let source = "customer.traits.a&&(customer.traits.b||customer.traits.c)";
        let read_with = |last: &str| {
            let mut fields = vec![
                ("c.source".to_owned(), source),
                ("c.1.subject".to_owned(), "group"),
                (
                    "c.1.source".to_owned(),
                    "customer.traits.b||customer.traits.c",
                ),
                ("c.1.match".to_owned(), "any"),
                ("c.2.subject".to_owned(), "group"),
            ];
            for (row, name, operator) in
                [("0", "a", "true"), ("1.0", "b", "true"), ("1.1", "c", last)]
            {
                let parts = [("subject", "trait"), ("name", name), ("operator", operator)];
                fields.extend(parts.map(|(part, value)| (format!("c.{row}.{part}"), value)));
            }
            let fields = fields
                .into_iter()
                .map(|(name, value)| (name, value.to_owned()));
            read(&Sent::of(fields.collect()), "c").map_err(|it| it.text().to_owned())
        };
        assert_eq!(read_with("true").unwrap(), source);
        assert_eq!(
            read_with("false").unwrap(),
            "customer.traits.a && (customer.traits.b || isTrue(customer.traits.c == false))"
        );
        assert_eq!(
            read_with("is").unwrap_err(),
            "Group 2: Condition 2: enter a value."
        );
    }
}
