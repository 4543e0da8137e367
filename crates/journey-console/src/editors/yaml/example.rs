//! The customer of a message preview: a real one, or a sample with typed traits.

use std::collections::BTreeMap;

use journey_client::{Client, read_map, wire};
use journey_dry_run::PreviewReader;
use journey_types::{CustomerId, Timestamp, Value, WorkspaceId, read_json};
use maud::{Html, html};

use crate::shell::fault::Fault;

/// What is said of the customer, as it was typed.
#[derive(Debug, Clone, Default)]
pub(crate) struct Example {
    /// Empty means the default workspace.
    pub(super) workspace: String,
    /// An id; empty: nobody of the house.
    pub(super) customer: String,
    /// `first_name: Ada` on lines of their own. They count before what the house knows.
    pub(super) traits: String,
}

/// Where a line belongs by what its name begins with, as contents write it; the last one fits
/// every name.
const PLACES: [(&str, Place); 6] = [
    ("entry.properties.", Place::Properties),
    ("input.", Place::Input),
    ("vars.", Place::Vars),
    ("customer.traits.", Place::Traits),
    ("traits.", Place::Traits),
    ("", Place::Traits),
];

#[derive(Debug, Clone, Copy)]
enum Place {
    Traits,
    Properties,
    Input,
    Vars,
}

impl Example {
    /// Reads the fields of a query or a form.
    pub(crate) fn read<'v>(value: impl Fn(&str) -> &'v str) -> Self {
        Self {
            workspace: value("workspace").trim().to_owned(),
            customer: value("customer").trim().to_owned(),
            traits: value("traits").to_owned(),
        }
    }

    /// The fields by their names in a query.
    pub(crate) fn pairs(&self) -> [(&'static str, &str); 3] {
        [
            ("workspace", &self.workspace),
            ("customer", &self.customer),
            ("traits", &self.traits),
        ]
    }

    /// The form's inputs.
    pub(crate) fn fields(&self) -> Html {
        html! {
            p { label { "Customer id "
                input name="customer" value=(self.customer) autocomplete="off" placeholder="sample customer";
            } }
            p { label { "Workspace " input name="workspace" value=(self.workspace) placeholder="default"; } }
            p { label for="traits" { "Test data (one value per line)" } }
            textarea #traits name="traits" rows="4" spellcheck="false"
                placeholder="first_name: Ada\nlocale: de\nentry.properties.order: 17" {
                "\n" (self.traits)
            }
            p.hint { "For the data of a transactional message, write " code { "input.total: 5" } "." }
        }
    }

    /// The customer, and why it is not the one who is named, where there is a reason.
    pub(crate) async fn reader(&self, client: &Client) -> (PreviewReader, Option<String>) {
        let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
        let mut reader = PreviewReader::unknown(now);
        let told = self.look_up(client, &mut reader).await.err();
        self.add_typed(&mut reader);
        (reader, told)
    }

    /// Reads the workspace and the customer. The node decides whether the caller may see them.
    async fn look_up(&self, client: &Client, reader: &mut PreviewReader) -> Result<(), String> {
        if !self.workspace.is_empty() {
            reader.workspace = WorkspaceId::new(&self.workspace).map_err(|it| it.to_string())?;
        }
        match self.customer.as_str() {
            "" => Ok(()),
            id => look_up(client, id, reader).await,
        }
    }

    /// Adds what was typed.
    pub(super) fn add_typed(&self, reader: &mut PreviewReader) {
        let lines = self.traits.lines();
        for (name, value) in lines.filter_map(|line| line.split_once(':')) {
            let name = name.trim();
            let mut places = PLACES.iter();
            let found = places.find_map(|(start, place)| Some((*place, name.strip_prefix(start)?)));
            let Some((place, name)) = found.filter(|(_, name)| !name.is_empty()) else {
                continue;
            };
            let fields = match place {
                Place::Traits => &mut reader.traits,
                Place::Properties => &mut reader.properties,
                Place::Input => &mut reader.input,
                Place::Vars => &mut reader.vars,
            };
            fields.insert(name.to_owned(), typed(value.trim()));
        }
    }
}

/// Finds out what is known of a customer.
async fn look_up(client: &Client, id: &str, reader: &mut PreviewReader) -> Result<(), String> {
    reader.id = CustomerId::new(id)
        .map_err(|fault| format!("`{id}` is not a valid customer id: {fault}"))?;
    let request = wire::GetCustomerRequest {
        workspace: reader.workspace.to_string(),
        customer_id: id.to_owned(),
        ..wire::GetCustomerRequest::default()
    };
    let answer = client.get_customer(request).await;
    let answer = answer.map_err(|error| Fault::from(error).text().to_owned())?;
    let customer = answer.customer.unwrap_or_default();
    let traits = read_map(customer.traits, &customer.traits_json);
    reader.traits = traits.unwrap_or_else(|_| BTreeMap::new());
    reader.lifecycle = Some(customer.lifecycle).filter(|stage| !stage.is_empty());
    Ok(())
}

/// `42`, `true` and what stands in quotes is what JSON says, anything else is text.
fn typed(text: &str) -> Value {
    read_json(text).unwrap_or_else(|_| Value::text(text))
}
