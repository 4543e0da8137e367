//! The structure of a request template: which field of the variant goes where.

use std::collections::BTreeMap;

use journey_types::http_request::{BODY, METHOD, PATH};
use journey_types::{Value, read_json};

/// The field name of a JSON body.
pub const JSON: &str = "request.json";

/// The structure of a request. Its templates are fields of the same variant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestShape {
    /// Whether `&`, `<` and `>` are escaped in the values of the query and the body.
    pub escapes_markup: bool,
    /// The query parameters.
    pub query: Vec<Parameter>,
    /// Names are in lower case.
    pub headers: Vec<Parameter>,
    /// The body.
    pub body: Body,
}

/// A query parameter, a header or a form field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parameter {
    /// The name in the request.
    pub name: String,
    /// The field that holds the template of its value.
    pub field: String,
}

/// The body of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Body {
    /// No body.
    None,
    /// A JSON value.
    Json(Json),
    /// URL-encoded fields.
    Form(Vec<Parameter>),
    /// One template, in the field [`BODY`].
    Text,
}

/// A JSON body in the author's order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Json {
    /// A number, a boolean or null, as JSON text.
    Literal(String),
    /// The field that holds the template.
    Template(String),
    /// An array.
    List(Vec<Self>),
    /// An object.
    Map(Vec<(String, Self)>),
}

/// Whether a field of a variant belongs to its request.
pub fn is_request_field(name: &str) -> bool {
    name.starts_with("request.")
}

impl RequestShape {
    /// The request as the author wrote it.
    pub fn canonical(&self, sources: &BTreeMap<String, String>) -> Value {
        let source = |field: &str| sources.get(field).map(|it| Value::text(it.as_str()));
        let parameters = |parameters: &[Parameter]| {
            let named = |it: &Parameter| Some((it.name.clone(), source(&it.field)?));
            let named: BTreeMap<String, Value> = parameters.iter().filter_map(named).collect();
            (!named.is_empty()).then_some(Value::Map(named))
        };
        let body = match &self.body {
            Body::None | Body::Text => ("body", source(BODY)),
            Body::Json(json) => ("json", Some(json.canonical(sources))),
            Body::Form(form) => ("form", parameters(form)),
        };
        let parts = [
            ("method", source(METHOD)),
            ("path", source(PATH)),
            ("query", parameters(&self.query)),
            ("headers", parameters(&self.headers)),
            ("escape", self.escapes_markup.then(|| Value::text("slack"))),
            body,
        ];
        let parts = parts.into_iter();
        let parts = parts.filter_map(|(name, part)| Some((name.to_owned(), part?)));
        Value::Map(parts.collect())
    }
}

impl Json {
    fn canonical(&self, sources: &BTreeMap<String, String>) -> Value {
        match self {
            Self::Literal(text) => read_json(text).unwrap_or_default(),
            Self::Template(field) => Value::text(sources.get(field).map_or("", String::as_str)),
            Self::List(items) => {
                Value::List(items.iter().map(|it| it.canonical(sources)).collect())
            }
            Self::Map(entries) => {
                let entries = entries.iter();
                let entries = entries.map(|(name, it)| (name.clone(), it.canonical(sources)));
                Value::Map(entries.collect())
            }
        }
    }
}
