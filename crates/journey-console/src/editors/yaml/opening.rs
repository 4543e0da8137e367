//! The initial text of the editor: a published document, or a sample journey.

use journey_client::Client;

use super::draft::Draft;
use crate::editors::drafts::published::{joined, read, with_contents};
use crate::shell::fault::Fault;
use crate::shell::visit::Visit;

/// A working journey for an empty editor.
pub(super) const SAMPLE_JOURNEY: &str = include_str!("opening/beginning.yaml");

/// A sample of the document of global variables, which has no id.
const VARIABLES: &str = "context:\n  call_centre_wait: { type: text, default: short }\n";

/// The name and the text of the document that the URL requests.
pub(super) async fn open(client: &Client, visit: &Visit) -> Result<(String, Draft), Fault> {
    let mut draft = Draft::default();
    draft.example.customer = visit.query("customer").to_owned();
    let (journey, document) = (visit.query("journey"), visit.query("document"));
    let (name, documents) = match (journey, document.split_once(':')) {
        ("", None) if document.is_empty() => {
            draft.text = SAMPLE_JOURNEY.to_owned();
            return Ok((String::new(), draft));
        }
        ("", None) => {
            let text = "Specify a kind and an id, such as `?document=content:welcome`.";
            return Err(Fault::bad_request(text));
        }
        ("", Some((kind, id))) => match read(client, kind, id, 0).await {
            Err(error) if error.is_not_found() => {
                let body = match kind {
                    "context" => VARIABLES.to_owned(),
                    _ => format!("{kind}: {id}\n"),
                };
                draft.text = format!("# New document, not published yet.\n{body}");
                return Ok((document.to_owned(), draft));
            }
            read => (document.to_owned(), vec![read?]),
        },
        (id, _) => (
            format!("journey:{id}"),
            with_contents(client, "journey", id).await?,
        ),
    };
    draft.seen = documents.iter().collect();
    draft.text = joined(documents.iter().map(|document| &document.source));
    Ok((name, draft))
}
