//! The events that record a sign-up: traits, proof of consent, consent and the trigger.

use data_encoding::HEXLOWER;
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::ConsentReader;
use journey_model::SignupForm;
use journey_types::{ChannelKind, DEFAULT_TRAITS, IDENTIFY, Timestamp};
use ring::digest::{SHA256, digest};
use serde_json::{Value, json};

use super::signup::Signup;
use super::view::View;

/// An event of the subscriber. A second event with the same id is a duplicate.
#[derive(Debug)]
pub(super) struct Event {
    pub(super) id: String,
    pub(super) name: &'static str,
    pub(super) properties: Value,
}

/// A sign-up that is about to be recorded.
pub(super) struct Subscription<'s> {
    pub(super) view: &'s View<'s>,
    pub(super) signup: &'s Signup,
    pub(super) state: &'s CustomerState,
    pub(super) consent: ConsentReader<'s>,
    /// `None` for a new address on a form without double opt-in.
    pub(super) confirmed_at: Option<Timestamp>,
}

impl Subscription<'_> {
    /// The trigger is the last event, so that its journeys find the address and the consent.
    pub(super) fn events(&self) -> Vec<Event> {
        let signup = self.signup;
        let email = ChannelKind::Email
            .main_channel()
            .expect("email has a main channel");
        let mut events = vec![self.event(IDENTIFY, self.traits())];
        let (mut new_topics, mut last_opt_out) = (Vec::new(), None);
        for purpose in &signup.purposes {
            let confirmed_since = self.consent.confirmed_since(self.state, purpose, &email);
            if confirmed_since.is_none() {
                let status = self.consent.status(self.state, purpose, Some(&email));
                last_opt_out = last_opt_out.max(status.since);
                new_topics.push(purpose);
            }
            // A sign-up after the last opt-in renews it. An older link adds nothing.
            if confirmed_since.is_none_or(|since| since < signup.at) {
                let grant = json!({ "purpose": purpose, "channel": email.as_str(), "granted": true, "form": signup.form });
                events.push(self.event("consent", grant));
            }
        }
        if !new_topics.is_empty() {
            // The id is the same for all links, so that concurrent confirmations trigger once.
            let occasion = json!([signup.purposes, last_opt_out.map(Timestamp::unix_ms)]);
            events.push(Event {
                id: HEXLOWER.encode(digest(&SHA256, occasion.to_string().as_bytes()).as_ref()),
                name: SignupForm::EVENT,
                properties: json!({ "form": signup.form, "topics": new_topics }),
            });
        }
        events
    }

    /// The owner of the address has not seen the submitted values, so they replace no trait.
    fn traits(&self) -> Value {
        let (form, signup) = (self.view.form, self.signup);
        let mut traits = json!({});
        let submitted = signup
            .traits
            .iter()
            .map(|(name, value)| (&**name, &**value));
        for (name, value) in submitted.chain([(SignupForm::EMAIL, signup.address.as_str())]) {
            if self.state.profile.traits.contains_key(name) {
                continue;
            }
            if name == SignupForm::EMAIL || form.fields.iter().any(|field| field.name == name) {
                traits[name] = json!(value);
            } else {
                // Any other source can replace what the browser reported.
                traits[DEFAULT_TRAITS][name] = json!(value);
            }
        }
        for topic in signup.topics(form) {
            traits[SignupForm::proof_trait(&topic.name)] = json!({
                "form": signup.form,
                "topic": self.view.label(topic),
                "text": form.consent_text,
                "submitted_at": signup.at.to_string(),
                "confirmed_at": self.confirmed_at.map(|at| at.to_string()),
            });
        }
        traits
    }

    /// An event that a repeated click on the link does not repeat. Without a link, concurrent
    /// sign-ups get the same ids, so that the second one overwrites nothing.
    fn event(&self, name: &'static str, properties: Value) -> Event {
        let occasion = self
            .confirmed_at
            .map_or_else(|| "first".to_owned(), |_| self.signup.at.to_string());
        let id = json!([occasion, name, properties["purpose"], properties["channel"]]);
        Event {
            id: id.to_string(),
            name,
            properties,
        }
    }
}
