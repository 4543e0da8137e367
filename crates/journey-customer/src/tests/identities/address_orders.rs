//! One person goes through an import, a form, `identify`, an opt-out, a change of address and an
//! erasure, in every order.

use std::collections::BTreeSet;

use journey_types::{TimeSpan, WorkspaceId};

use super::address_joins::LETTER;
use super::people::{KEY, People};
use crate::kernel::CustomerState;
use crate::messaging::Address;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Import,
    Form,
    Identify,
    OptOut,
    ChangeAddress,
    Erase,
}

const STEPS: [Step; 6] = [
    Step::Import,
    Step::Form,
    Step::Identify,
    Step::OptOut,
    Step::ChangeAddress,
    Step::Erase,
];

/// The world, and what the person expects of it.
#[derive(Clone)]
struct Person {
    people: People,
    address: &'static str,
    /// The id of the account, which is another one after an erasure.
    account: &'static str,
    has_account: bool,
    erased_address: Option<&'static str>,
    is_subscribed: bool,
    has_refused: bool,
}

impl Person {
    fn take(&mut self, step: Step) {
        self.people.now = self.people.now.plus(TimeSpan::from_secs(1));
        let (address, account) = (self.address, self.account);
        match step {
            Step::Import => {
                // A list with an erased person is older than the erasure.
                let address = self.erased_address.unwrap_or(address);
                let row = format!("email:{address}");
                self.people
                    .import(&format!("{row} identify email={address} @ago=30d"));
                self.people.import(&format!(
                    "{row} consent purpose=letter granted=true @ago=30d"
                ));
                self.is_subscribed |= !self.has_refused && self.erased_address.is_none();
            }
            Step::Form => {
                let id = self.owner();
                self.people.script(&format!(
                    "{id} readmit; {id} identify email={address} @source=customer; \
                     {id} consent purpose=letter granted=true form=f @source=customer"
                ));
                (self.is_subscribed, self.has_refused) = (true, false);
            }
            Step::Identify => {
                let line = format!("{account} identify email={address} email_verified=true");
                self.people.script(&line);
                self.has_account = true;
            }
            Step::OptOut => {
                // The id of an erased person rejects events.
                drop(self.people.line(&format!("email:{address} unsubscribed")));
                self.people.settle();
                (self.is_subscribed, self.has_refused) = (false, true);
            }
            // Only an account can change its address.
            Step::ChangeAddress if !self.has_account => {}
            Step::ChangeAddress => {
                self.address = "new@x.org";
                let line = format!("{account} identify email=new@x.org email_verified=true");
                self.people.script(&line);
            }
            Step::Erase => self.erase(),
        }
    }

    /// The customer that a form subscribes.
    fn owner(&self) -> String {
        let workspace = WorkspaceId::default_workspace();
        let id = Address::new(self.address).unwrap().id(&KEY, &workspace);
        let record = self.people.records.states.get(&id.record_key());
        let owner = record.and_then(|record| record.addresses.owner());
        owner.map_or_else(|| format!("email:{}", self.address), ToString::to_string)
    }

    fn erase(&mut self) {
        let Some(id) = self
            .profiles()
            .next()
            .map(|state| state.key.customer.clone())
        else {
            return;
        };
        self.people.erase_owner(self.address);
        let script = format!("email:{} erase; {id} erase", self.address);
        self.people.script(&script);
        assert_eq!(self.profiles().count(), 0);
        (self.account, self.has_account) = ("u2", false);
        (self.erased_address, self.is_subscribed) = (Some(self.address), false);
    }

    fn profiles(&self) -> impl Iterator<Item = &CustomerState> {
        let states = self.people.states.values();
        states.filter(|state| state.is_person() && state.key.customer.as_str() != "other")
    }

    /// Sends a newsletter to every profile, and checks who gets it.
    fn check(&self, order: &[Step]) {
        let ids: BTreeSet<String> = self
            .profiles()
            .map(|state| state.key.customer.to_string())
            .collect();
        assert!(ids.len() <= 1, "{order:?}: {ids:?}");
        let mut people = self.people.clone();
        let n_emails = ids.iter().map(|id| {
            people.script(&format!("{id} issue"));
            people.texts(id).len()
        });
        let n_emails: usize = n_emails.sum();
        assert_eq!(n_emails, usize::from(self.is_subscribed), "{order:?}");
    }
}

fn explore(person: &Person, order: &mut Vec<Step>) {
    for step in STEPS {
        if !order.contains(&step) {
            order.push(step);
            let mut next = person.clone();
            next.take(step);
            next.check(order);
            explore(&next, order);
            order.pop();
        }
    }
}

#[test]
fn a_person_has_one_profile_and_gets_one_email_or_none_after_a_refusal() {
    let person = Person {
        people: People::after(LETTER, "other after 60d; other seen"),
        address: "ann@x.org",
        account: "u1",
        has_account: false,
        erased_address: None,
        is_subscribed: false,
        has_refused: false,
    };
    explore(&person, &mut Vec::new());
}
