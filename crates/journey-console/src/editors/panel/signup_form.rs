//! The controls of a sign-up form.

use journey_edit::Value;

use super::controls::field;
use super::form::Form;
use super::rows::Rows;

/// The id of the `datalist` with the declared topics.
pub(crate) const TOPIC_LIST: &str = "topics";

/// The default text after a submission. It is the same for every address, and an address that is
/// already known must always be confirmed.
pub(crate) const fn success_message(has_double_opt_in: bool) -> &'static str {
    if has_double_opt_in {
        "Thank you. Please open the link in our email to confirm your subscription."
    } else {
        "Thank you for subscribing. If we already have your address, we will ask you to confirm by email."
    }
}

pub(super) fn controls(form: &mut Form<'_>) {
    form.cover(&["confirmation"]);
    let hint = "The form has the logo and the color of your brand.";
    form.section("Text", hint, |form| {
        form.text(field("title", "Heading").required());
        let hint = "Stored with each subscriber's consent.";
        form.textarea(field("consent_text", "Consent text").hint(hint).required());
        form.text(field("button", "Button").required());
        let hint = if has_double_opt_in(form) {
            "Shown after every submission, whatever the state of the address."
        } else {
            "Shown after every submission. Double opt-in is off, so new subscribers get no \
             confirmation email."
        };
        form.text(field("success", "Success message").hint(hint).required());
    });
    let hint = "Every form asks for the email address. Other fields set traits that the customer \
                does not have yet.";
    form.section("Fields", hint, |form| {
        let rows = Rows::new("fields", "Field", [("trait", "".into())]);
        form.list(&rows, |row| {
            row.row(|row| {
                row.text(field("label", "Label").required());
                row.text(field("trait", "Trait").required());
            });
            row.toggle(field("required", "Required"), Value::Bool(true));
        });
    });
    let hint = "With more than one topic, subscribers choose with checkboxes. A new topic is added \
                to Rules when you publish.";
    form.section("Topics", hint, |form| {
        let rows = Rows::new("topics", "Topic", [("purpose", "".into())]);
        form.list(&rows.required(), |row| {
            row.row(|row| {
                row.text(field("purpose", "Topic name").list(TOPIC_LIST).required());
                row.text(field("label", "Label").hint("Optional. Replaces the name on this form."));
            });
        });
    });
    let hint = "Sign-ups are always limited for each address and each visitor.";
    form.section("Protection", hint, |form| {
        double_opt_in(form);
        let hint = "Slows down bots with a short calculation in the browser. Needs JavaScript.";
        form.on_by_default(field("proof_of_work", "Proof of work").hint(hint));
    });
}

fn has_double_opt_in(form: &Form<'_>) -> bool {
    form.value.get("double_opt_in") != Some(&Value::Bool(false))
}

/// The success message follows the switch, unless the user has written another one.
fn double_opt_in(form: &mut Form<'_>) {
    let was_on = has_double_opt_in(form);
    let hint = "New subscribers confirm by email. Addresses that you already have always must.";
    form.on_by_default(field("double_opt_in", "Double opt-in").hint(hint).switch());
    if has_double_opt_in(form) != was_on && form.text_of("success") == success_message(was_on) {
        form.write("success", Some(success_message(!was_on).into()));
    }
}
