//! The forms that edit one brand, policy or sign-up form.

use journey_edit::Document;
use journey_model::Catalog;
use maud::{Html, html};

use super::form::{Form, Surroundings};
use super::{brand, others, policy, signup_form};
use crate::shell::fault::Fault;
use crate::shell::visit::Sent;
use crate::widgets::condition::Suggestions;

/// A document in a text, with the facts that its form depends on.
pub(crate) struct DocumentForm<'d> {
    pub(crate) text: &'d str,
    pub(crate) kind: &'d str,
    pub(crate) id: &'d str,
    /// The public URL in the node's configuration.
    pub(crate) configured_url: Option<&'d str>,
    /// The published documents of the document's workspace.
    pub(crate) published: &'d Catalog,
    pub(crate) has_safe_defaults: bool,
}

impl DocumentForm<'_> {
    /// The controls, without the form around them.
    pub(crate) fn fields(&self, is_editable: bool) -> Result<Html, Fault> {
        let suggestions = Suggestions::default();
        let surroundings = Surroundings::of(self.text, self.kind, self.id, &suggestions)?;
        let form = self.describe(&surroundings, is_editable);
        Ok(html! {
            fieldset.fields.settings disabled[!is_editable] { (form.markup()) (others(&form)) }
        })
    }

    /// The text after a submitted form. Controls that the user did not change have no effect.
    pub(crate) fn apply(&self, sent: &Sent) -> Result<String, Fault> {
        let suggestions = Suggestions::default();
        let mut surroundings = Surroundings::of(self.text, self.kind, self.id, &suggestions)?;
        surroundings.sent = Some(sent);
        let value = self.describe(&surroundings, true).into_value()?;
        Ok(journey_edit::replace(
            self.text, self.kind, self.id, &value,
        )?)
    }

    fn describe<'a>(&self, surroundings: &'a Surroundings<'a>, is_editable: bool) -> Form<'a> {
        let Document { value, .. } = &surroundings.journey;
        Form::describe(surroundings, value.clone(), |form| {
            form.cover(&[self.kind, "workspace"]);
            match self.kind {
                "brand" => brand::controls(form, self.configured_url, is_editable),
                "form" => signup_form::controls(form),
                _ => policy::controls(form, self.published, self.has_safe_defaults),
            }
        })
    }
}

#[cfg(test)]
mod tests;
