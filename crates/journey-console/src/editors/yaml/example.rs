//! The customer of a message preview: a real one, or a sample with typed traits.

use std::collections::BTreeMap;

use journey_client::{Client, read_map, wire};
use journey_dry_run::PreviewReader;
use journey_types::{CustomerId, Timestamp, Value, WorkspaceId, read_json};
use maud::{Html, html};

use crate::shell::fault::Fault;

/// The typed description of the customer.
#[derive(Debug, Clone, Default)]
pub(crate) struct Example {
    /// Empty means the default workspace.
    pub(super) workspace: String,
    /// The id of a real customer. Empty means a sample customer.
    pub(super) customer: String,
    /// Lines such as `first_name: Ada`. They override the stored traits.
    pub(super) traits: String,
}

/// The destination of a line by the prefix of its name, as in templates. The last prefix matches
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
    pub(crate) fn fields(&self, may_read_customers: bool) -> Html {
        html! {
            @if may_read_customers { p { label { "Customer id "
                input name="customer" value=(self.customer) autocomplete="off" placeholder="sample customer";
            } } }
            p { label { "Workspace " input name="workspace" value=(self.workspace) placeholder="default"; } }
            p { label for="traits" { "Test data (one value per line)" } }
            textarea #traits name="traits" rows="4" spellcheck="false"
                placeholder="first_name: Ada\nlocale: de\nentry.properties.order: 17" {
                "\n" (self.traits)
            }
            p.hint { "For the data of a transactional message, write " code { "input.total: 5" } "." }
        }
    }

    /// Returns the customer, and the error if the named customer cannot be read.
    pub(crate) async fn reader(&self, client: &Client) -> (PreviewReader, Option<String>) {
        let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
        let mut reader = PreviewReader::unknown(now);
        let error = self.load(client, &mut reader).await.err();
        self.add_typed(&mut reader);
        (reader, error)
    }

    /// Reads the workspace and the customer. The node decides whether the caller may see them.
    async fn load(&self, client: &Client, reader: &mut PreviewReader) -> Result<(), String> {
        if !self.workspace.is_empty() {
            reader.workspace = WorkspaceId::new(&self.workspace).map_err(|it| it.to_string())?;
        }
        match self.customer.as_str() {
            "" => Ok(()),
            id => load_customer(client, id, reader).await,
        }
    }

    /// Adds the typed values.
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

/// Reads the traits and the lifecycle stage of a customer.
async fn load_customer(
    client: &Client,
    id: &str,
    reader: &mut PreviewReader,
) -> Result<(), String> {
    reader.id = CustomerId::new(id)
        .map_err(|fault| format!("`{id}` is not a valid customer id: {fault}"))?;
    let request = wire::GetCustomerRequest {
        workspace: reader.workspace.to_string(),
        customer_id: id.to_owned(),
        ..wire::GetCustomerRequest::default()
    };
    let response = client.get_customer(request).await;
    let response = response.map_err(|error| Fault::from(error).text().to_owned())?;
    let customer = response.customer.unwrap_or_default();
    let traits = read_map(customer.traits, &customer.traits_json);
    reader.traits = traits.unwrap_or_else(|_| BTreeMap::new());
    reader.lifecycle = Some(customer.lifecycle).filter(|stage| !stage.is_empty());
    Ok(())
}

/// Valid JSON, such as `42`, `true` or a quoted string, has its JSON type. Anything else is text.
fn typed(text: &str) -> Value {
    read_json(text).unwrap_or_else(|_| Value::text(text))
}
