//! An `email:` profile joins the customer who has its address, without an `identity` document.

use journey_types::{Value, WorkspaceId};

use super::all;
use super::people::{KEY, People};
use crate::insight::Learned;
use crate::kernel::{Command, RelayBody, RelayMessage};
use crate::messaging::{Address, AddressChange, AddressRequest};
use crate::profile::IngestMode;
use crate::tests::script::texts::queued_texts;

pub(super) const LETTER: &str = r#"
policy: topics
purposes: { letter: { default: denied } }
---
journey: letter
policy: { purpose: letter }
entry: [ { event: issue } ]
steps: { send: { message: { content: greeting, channels: [email] } } }
---
journey: alert
policy: { purpose: service }
entry: [ { event: alert } ]
steps: { send: { message: { content: greeting, channels: [push] } } }
---
journey: welcome
policy: { purpose: letter }
entry: [ { event: identify, where: "has(event.properties.is_new)" } ]
steps: { send: { message: { content: greeting, channels: [email] } } }
---
content: greeting
variants:
  - { channel: email, subject: Hello, body: "Hello {{ customer.traits.name | default('you') }}" }
  - { channel: push, body: "Hello {{ customer.traits.name | default('you') }}" }
"#;

const SUBSCRIBER: &str = "email:ann@x.org identify email=ann@x.org name=Annika; \
                          email:ann@x.org consent purpose=letter granted=true";

impl People {
    /// Each person's id, followed by the merged identifiers.
    pub(super) fn profiles(&self) -> String {
        let people = self.states.iter().filter(|(_, state)| state.is_person());
        let people = people.map(|(id, state)| {
            let members = state.identifiers().map(|member| format!(" +{member}"));
            format!("{id}{}", members.collect::<String>())
        });
        people.collect::<Vec<_>>().join(", ")
    }

    /// The texts of a customer's unsent messages.
    pub(super) fn texts(&self, id: &str) -> Vec<String> {
        let learned = Learned::default();
        let texts = queued_texts(&self.states[id], &self.catalog, &learned, self.now);
        texts.iter().map(|text| text["body"].clone()).collect()
    }

    pub(super) fn import(&mut self, line: &str) {
        let words: Vec<&str> = line.split_whitespace().collect();
        let command = Command::ingest(self.event(&words), IngestMode::History);
        // The rows of an erased id are rejected.
        drop(self.command(words[0], &command));
        self.settle();
    }

    /// Reports the erasure of an address's owner to its record, as a node does.
    pub(super) fn erase_owner(&mut self, address: &str) {
        let workspace = WorkspaceId::default_workspace();
        let id = Address::new(address).unwrap().id(&KEY, &workspace);
        let request = AddressRequest {
            id,
            workspace,
            address: None,
            change: AddressChange::EraseOwner,
        };
        let key = id.record_key();
        let message = RelayMessage::request(&key.customer, RelayBody::ToAddress(Box::new(request)));
        let name = key.customer.to_string();
        let record = self.records.states.remove(&key).unwrap();
        self.states.insert(name.clone(), record);
        self.command(&name, &message.into()).unwrap();
        let record = self.states.remove(&name).unwrap();
        self.records.states.insert(key, record);
    }
}

fn after(script: &str) -> People {
    People::after(LETTER, &script.replace("SUBSCRIBER", SUBSCRIBER))
}

#[test]
fn a_subscriber_and_an_account_are_one_person_in_either_order_and_any_case() {
    for script in [
        "SUBSCRIBER; u1 identify email=Ann@X.org; u1 issue",
        "u1 identify email=Ann@X.org; SUBSCRIBER; u1 issue",
    ] {
        let people = after(script);
        assert_eq!(people.profiles(), "u1 +email:ann@x.org", "{script}");
        assert_eq!(people.texts("u1"), ["Hello Annika"], "{script}");
    }
}

#[test]
fn the_first_event_for_an_address_meets_the_data_of_its_person() {
    let mut people =
        after("u1 identify email=ann@x.org name=Ann; u1 consent purpose=letter granted=true");
    people.script("email:ANN@x.org issue");
    assert_eq!(people.profiles(), "u1 +email:ANN@x.org");
    assert_eq!(people.texts("u1"), ["Hello Ann"]);
}

#[test]
fn held_events_keep_their_order() {
    let people = People::after(LETTER, "u1 identify email=ann@x.org");
    let producer = [
        "email:ann@x.org identify n=1",
        "email:ann@x.org identify n=2",
    ];
    assert_eq!(
        people.endings(&[&producer]),
        all(&["u1 +email:ann@x.org email=ann@x.org n=2"])
    );
}

#[test]
fn concurrent_registrations_end_in_one_person() {
    let people = People::after(LETTER, "x seen");
    let endings = people.endings(&[
        &["email:ann@x.org identify a=1"],
        &["u1 identify email=ann@x.org"],
    ]);
    assert_eq!(
        endings,
        all(&["u1 +email:ann@x.org a=1 email=ann@x.org, x"])
    );
}

#[test]
fn a_message_at_the_sign_up_waits_for_the_opt_in_of_the_subscriber() {
    let people = after("SUBSCRIBER; u1 identify email=ann@x.org is_new=true");
    assert_eq!(people.texts("u1"), ["Hello Annika"]);

    let people = after("u1 identify email=ann@x.org is_new=true");
    assert!(people.texts("u1").is_empty());
    assert!(people.states["u1"].instances.is_empty());
}

#[test]
fn spellings_of_an_address_are_one_profile_that_needs_no_proof() {
    for script in [
        "email:BOTH@x.org identify a=1; email:both@x.org identify b=2",
        "email:both@x.org identify a=1; email:BOTH@x.org identify b=2",
    ] {
        let people = after(script);
        assert_eq!(
            people.summary(),
            "email:both@x.org +email:BOTH@x.org a=1 b=2"
        );
        assert!(
            people.states["email:both@x.org"]
                .without_unproved()
                .is_none()
        );
    }
}

#[test]
fn an_address_of_two_customers_joins_neither_until_one_gives_it_up() {
    let mut people = after("u1 identify email=ann@x.org; u2 identify email=ann@x.org; SUBSCRIBER");
    assert_eq!(people.profiles(), "email:ann@x.org, u1, u2");
    people.script("u2 identify email=ben@x.org");
    assert_eq!(people.profiles(), "u1 +email:ann@x.org, u2");
}

#[test]
fn a_second_customer_cannot_take_a_joined_profile_away() {
    let people = after("SUBSCRIBER; u1 identify email=ann@x.org; u2 identify email=ann@x.org");
    assert_eq!(people.profiles(), "u1 +email:ann@x.org, u2");
}

#[test]
fn an_address_from_a_browser_key_joins_only_after_another_source_repeats_it() {
    let by_browser =
        "u1 identify email=ann@x.org email_verified=true @source=journeyd.browser:shop";
    for script in [
        format!("SUBSCRIBER; {by_browser}"),
        format!("{by_browser}; SUBSCRIBER"),
    ] {
        let mut people = after(&script);
        assert_eq!(people.profiles(), "email:ann@x.org, u1", "{script}");
        people.script("u1 identify email=ann@x.org");
        assert_eq!(people.profiles(), "u1 +email:ann@x.org", "{script}");
        assert!(people.states["u1"].without_unproved().is_some());
    }
}

#[test]
fn a_filler_address_joins_nobody() {
    let people = after("email:none@none.com seen; u1 identify email=none@none.com");
    assert_eq!(people.profiles(), "email:none@none.com, u1");
}

#[test]
fn unproved_data_appears_only_in_messages_to_the_address() {
    let mut people = after("SUBSCRIBER; dan identify email=ann@x.org; dan alert; dan issue");
    assert_eq!(people.texts("dan"), ["Hello you", "Hello Annika"]);
    let visible = people.states["dan"].without_unproved().unwrap();
    assert!(!visible.profile.traits.contains_key("name"));
    assert!(visible.contact.consents.is_empty());

    people.script("dan identify email_verified=true; dan alert");
    assert_eq!(people.texts("dan")[2], "Hello Annika");
    assert!(people.states["dan"].without_unproved().is_none());
}

#[test]
fn only_the_customer_can_prove_the_address() {
    let joined = after("SUBSCRIBER; dan identify email=ann@x.org");
    for (line, is_proof) in [
        (
            "dan consent purpose=letter granted=true form=f @source=customer",
            true,
        ),
        ("dan identify email=ann@x.org email_verified=true", true),
        ("dan identify email_verified=false", false),
        ("dan identify email_verified=true @source=customer", false),
        (
            "dan consent purpose=letter granted=true @source=customer",
            false,
        ),
        (
            "dan consent purpose=letter granted=false form=f @source=customer",
            false,
        ),
        ("email:ann@x.org identify email_verified=true", false),
    ] {
        let mut people = joined.clone();
        people.script(line);
        let is_proved = people.states["dan"].without_unproved().is_none();
        assert_eq!(is_proved, is_proof, "{line}");
    }

    let people = after(
        "SUBSCRIBER; dan identify email=dan@x.org email_verified=true; dan identify email=ann@x.org",
    );
    assert!(people.states["dan"].without_unproved().is_some());
}

#[test]
fn a_change_of_address_undoes_an_unproved_join_at_any_time() {
    let mut people = after("SUBSCRIBER; dan identify email=ann@x.org; dan after 90d; dan seen");
    people.script("dan identify email=dan@x.org; dan issue; email:ann@x.org issue");
    assert_eq!(people.profiles(), "dan, email:ann@x.org");
    assert!(people.texts("dan").is_empty());
    assert_eq!(people.texts("email:ann@x.org"), ["Hello Annika"]);
    assert_eq!(people.states["dan"].profile.traits.get("name"), None);

    people.script("dan identify email=ann@x.org");
    assert_eq!(people.profiles(), "dan +email:ann@x.org");
}

#[test]
fn a_queued_email_does_not_carry_unproved_data_to_the_next_address() {
    let mut people = after("SUBSCRIBER; dan identify email=ann@x.org");
    people.script("dan consent purpose=letter granted=true; dan issue");
    assert_eq!(people.texts("dan"), ["Hello Annika"]);
    people.line("dan identify email=dan@x.org").unwrap();
    assert_eq!(people.texts("dan"), ["Hello you"]);
}

#[test]
fn the_customer_cannot_read_the_subject_of_a_message_to_an_unproved_address() {
    let mut people = after("SUBSCRIBER; dan identify email=ann@x.org; dan issue");
    let claim = Command::Claim {
        effect: *people.states["dan"].outbox.keys().next().unwrap(),
        until: people.now.plus(journey_types::TimeSpan::from_secs(60)),
        worker: String::new(),
    };
    people.command("dan", &claim).unwrap();
    let visible = people.states["dan"].without_unproved().unwrap();
    let subjects = [&people.states["dan"], &visible].map(|state| {
        let messages = state.contact.messages.values();
        messages
            .map(|message| message.subject())
            .collect::<String>()
    });
    assert_eq!(subjects, ["Hello", ""]);
}

#[test]
fn a_refusal_follows_the_customer_only_from_the_first_address() {
    let refusal = "email:ann@x.org unsubscribed";
    let people = after(&format!(
        "{refusal}; u1 identify email=ann@x.org; u1 identify email=new@x.org"
    ));
    assert_eq!(people.profiles(), "email:ann@x.org, u1");
    for id in ["u1", "email:ann@x.org"] {
        let answer = people.states[id].contact.answer("letter", None);
        assert!(!answer.unwrap().is_granted, "{id}");
    }

    let people = after(&format!(
        "{refusal}; dan identify email=dan@x.org; dan identify email=ann@x.org; \
         dan identify email=dan@x.org"
    ));
    assert!(people.states["dan"].contact.consents.is_empty());
}

#[test]
fn an_opt_out_under_a_typed_address_does_not_stay_with_its_subscriber() {
    let people = after(
        "SUBSCRIBER; dan identify email=dan@x.org; dan identify email=ann@x.org; \
         dan unsubscribed; dan identify email=dan@x.org; email:ann@x.org issue",
    );
    assert_eq!(people.texts("email:ann@x.org"), ["Hello Annika"]);
}

#[test]
fn a_proved_join_outlasts_a_change_of_address() {
    let mut people = after(
        "SUBSCRIBER; u1 identify email=ann@x.org email_verified=true; u1 identify email=new@x.org",
    );
    people.script("email:ann@x.org identify email=ann@x.org");
    let traits = &people.states["u1"].profile.traits;
    assert_eq!(traits["email"], Value::text("new@x.org"));
    assert_eq!(people.profiles(), "u1 +email:ann@x.org");
    assert_eq!(
        people.states["u1"].profile.traits["name"],
        Value::text("Annika")
    );
}

#[test]
fn profiles_that_an_operator_has_split_stay_apart() {
    let mut people = after("SUBSCRIBER; u1 identify email=ann@x.org; email:ann@x.org split");
    people.script("u1 identify email=other@x.org; u1 identify email=ann@x.org");
    assert_eq!(people.profiles(), "email:ann@x.org, u1");
}

#[test]
fn data_from_before_an_erasure_does_not_return_under_another_id() {
    let mut people = after("old identify email=old@x.org; u1 identify email=ann@x.org");
    people.erase_owner("ann@x.org");
    people.script("u1 erase; x seen");
    people.import("crm-7 identify email=ann@x.org name=Annika @ago=1h");
    people.import("email:ANN@x.org external_send @ago=1h");
    people.import("crm-8 consent purpose=letter granted=true @ago=1h");
    people.import("crm-8 identify email=ann@x.org");
    assert_eq!(people.profiles(), "old, x");

    // A customer with other data is never erased by a row.
    people.import("old identify email=ann@x.org @ago=3s");
    assert!(people.states["old"].is_person());
}

#[test]
fn the_address_reaches_an_erased_person_who_signs_up_again() {
    let mut people = after("SUBSCRIBER; u1 identify email=ann@x.org");
    people.erase_owner("ann@x.org");
    people.script("u1 erase; u2 identify email=ann@x.org; email:ann@x.org identify plan=pro");
    assert_eq!(people.profiles(), "u2 +email:ann@x.org");
    assert_eq!(people.states["u2"].profile.traits.get("name"), None);
    assert_eq!(
        people.states["u2"].profile.traits["plan"],
        Value::text("pro")
    );
}
