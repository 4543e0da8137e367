//! Reads a `request` into templates and their shape, and checks the parts that are constant.

use std::collections::BTreeMap;

use journey_content::{
    Body, JSON, Json, Parameter, REQUEST_TEMPLATES_MAX, RequestShape, Variant, checked_method,
    is_one_expression, rooted, token_in, without_tags,
};
use journey_types::Value;
use journey_types::http_request::{BODY, METHOD, PATH, check_path, is_reserved_header};

use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// The node of each template, by field.
type Nodes<'n> = Vec<(String, &'n Node)>;

/// Returns a variant that holds only the request.
pub(crate) fn read_request<'n>(
    reader: &mut Reader<'_, '_>,
    node: &'n Node,
) -> Option<(Variant, Nodes<'n>)> {
    let n_errors = reader.problems.n_errors();
    let mut fields = Fields::of(node, "a `request`", reader.problems)?;
    let [method, path, query, headers] =
        ["method", "path", "query", "headers"].map(|name| fields.take(name));
    let bodies = ["json", "form", "body"].map(|name| fields.take(name));
    let escape = fields.take("escape");
    if let Some(entry) = fields.take_misplaced("url") {
        let message = "a `request` has no `url`: its connector sets the base URL";
        let advice = "write the rest of the URL as `path`";
        reader
            .problems
            .error(entry.key.span.clone(), message, advice);
    }
    fields.finish(reader.problems);
    let escapes_markup = escape.and_then(|node| reader.word(node, &[("slack", true)]));
    let mut request = RequestReader {
        reader: &mut *reader,
        sources: BTreeMap::new(),
        nodes: Vec::new(),
    };
    if let Some(node) = method {
        request.method(node);
    }
    if let Some(node) = path {
        request.path(node);
    }
    let shape = RequestShape {
        escapes_markup: escapes_markup.unwrap_or_default(),
        query: request.parameters(query, "query"),
        headers: request.parameters(headers, "headers"),
        body: request.body(bodies),
    };
    let RequestReader { sources, nodes, .. } = request;
    if nodes.len() > REQUEST_TEMPLATES_MAX {
        let n_texts = nodes.len();
        let message = format!(
            "a `request` has at most {REQUEST_TEMPLATES_MAX} texts, this one has {n_texts}"
        );
        let advice = "write a large document as one `body`";
        reader.problems.error(node.span.clone(), message, advice);
    }
    let variant = Variant {
        locale: None,
        tone: None,
        stage: None,
        fields: sources,
        request: Some(shape),
    };
    (reader.problems.n_errors() == n_errors).then_some((variant, nodes))
}

/// Collects the templates of one request.
struct RequestReader<'r, 'a, 's, 'n> {
    reader: &'r mut Reader<'a, 's>,
    sources: BTreeMap<String, String>,
    nodes: Nodes<'n>,
}

impl<'n> RequestReader<'_, '_, '_, 'n> {
    fn add(&mut self, field: &str, node: &'n Node, source: &str) {
        self.sources.insert(field.to_owned(), source.to_owned());
        self.nodes.push((field.to_owned(), node));
    }

    fn template(&mut self, field: &str, node: &'n Node) -> Option<&'n str> {
        if self.is_unquoted_template(node) {
            return None;
        }
        let source = self.reader.text(node, "a template, as text,")?;
        self.add(field, node, source);
        Some(source)
    }

    /// YAML reads a `{{ … }}` without quotes as a map inside a map.
    fn is_unquoted_template(&mut self, node: &Node) -> bool {
        let written = self.reader.problems.text().get(node.span.start..);
        let is_unquoted = matches!(node.value, NodeValue::Map(_))
            && written.is_some_and(|it| it.starts_with("{{"));
        if is_unquoted {
            let message = "YAML reads a template without quotes as a map";
            let problems = &mut self.reader.problems;
            problems.error(node.span.clone(), message, "put it in quotes");
        }
        is_unquoted
    }

    fn method(&mut self, node: &'n Node) {
        let constant = self.template(METHOD, node).filter(|it| !it.contains('{'));
        if let Some(Err(message)) = constant.map(checked_method) {
            self.reader.problems.error_only(node.span.clone(), message);
        }
    }

    fn path(&mut self, node: &'n Node) {
        let Some(source) = self.template(PATH, node) else {
            return;
        };
        let literal = without_tags(source);
        let span = node.span.clone();
        if literal.starts_with("http://") || literal.starts_with("https://") {
            let message = "`path` cannot be a whole URL: the connector sets the base URL";
            let advice = "keep only the part after the connector's `url`";
            self.reader.problems.error(span, message, advice);
        } else if let Err(error) = check_path(&rooted(literal)) {
            self.reader.problems.error_only(span, error.to_string());
        }
        self.warn_of_double_encoding(node, source);
    }

    fn warn_of_double_encoding(&mut self, node: &Node, source: &str) {
        if let Some(filter) = token_in(source, "urlencode") {
            let span = self.reader.place_of(node, source, filter);
            let message = "this value is encoded automatically, so `urlencode` encodes it twice";
            let problems = &mut self.reader.problems;
            problems.warning(span, message, "remove the filter");
        }
    }

    /// Reads `query`, `headers` or `form`.
    fn parameters(&mut self, node: Option<&'n Node>, part: &str) -> Vec<Parameter> {
        let what = format!("`{part}` of a `request`");
        let fields = node.and_then(|node| Fields::of(node, what, self.reader.problems));
        let mut parameters: Vec<Parameter> = Vec::new();
        for entry in fields.map(Fields::rest).unwrap_or_default() {
            let name = match part {
                "headers" => self.header_name(entry, &parameters),
                _ => entry.key.text.clone(),
            };
            let (field, node) = (format!("request.{part}.{name}"), &entry.value);
            let forms = [Form::Text, Form::Number, Form::Flag];
            self.reader.problems.note_as(node, || forms);
            let is_scalar = matches!(
                node.value,
                NodeValue::Bool(_) | NodeValue::Int(_) | NodeValue::Double(_)
            );
            // The spelling counts here: the version `1.10` is not `1.1`.
            let written = self.reader.problems.text().get(node.span.clone());
            if let Some(written) = written.filter(|_| is_scalar).map(str::to_owned) {
                self.add(&field, node, &written);
            } else if let Some(source) = self.template(&field, node)
                && part != "headers"
                && is_one_expression(source)
            {
                self.warn_of_double_encoding(node, source);
            }
            parameters.push(Parameter { name, field });
        }
        parameters
    }

    fn header_name(&mut self, entry: &Entry, earlier: &[Parameter]) -> String {
        let name = entry.key.text.to_ascii_lowercase();
        let is_token = |it: char| it.is_ascii_alphanumeric() || "!#$%&'*+-.^_`|~".contains(it);
        let (span, problems) = (entry.key.span.clone(), &mut self.reader.problems);
        if name.is_empty() || !name.chars().all(is_token) {
            let message = format!("`{}` is not a header name", entry.key.text);
            problems.error(span, message, "use letters, digits and `-`");
        } else if is_reserved_header(&name) {
            let message = format!("a `request` cannot set the header `{name}`");
            let advice = "the connector sets it; credentials belong in the node's configuration";
            problems.error(span, message, advice);
        } else if earlier.iter().any(|it| it.name == name) {
            problems.error_only(span, format!("the header `{name}` is listed twice"));
        }
        name
    }

    fn body(&mut self, bodies: [Option<&'n Node>; 3]) -> Body {
        if let Some(second) = bodies.into_iter().flatten().nth(1) {
            let message = "a `request` can have only one of `json`, `form` and `body`";
            self.reader
                .problems
                .error_only(second.span.clone(), message);
        }
        match bodies {
            [Some(node), ..] => Body::Json(self.json(JSON, node)),
            [_, form @ Some(_), _] => Body::Form(self.parameters(form, "form")),
            [.., Some(node)] => {
                self.template(BODY, node);
                Body::Text
            }
            [None, None, None] => Body::None,
        }
    }

    fn json(&mut self, field: &str, node: &'n Node) -> Json {
        self.reader.problems.note_as(node, || [Form::Anything]);
        let literal = |value: Value| Json::Literal(value.to_string());
        if self.is_unquoted_template(node) {
            return literal(Value::Null);
        }
        match &node.value {
            NodeValue::Null | NodeValue::Refused => literal(Value::Null),
            NodeValue::Bool(flag) => literal(Value::Bool(*flag)),
            NodeValue::Int(number) => literal(Value::Int(*number)),
            NodeValue::Double(number) => literal(Value::Double(*number)),
            NodeValue::Text(source) => {
                self.add(field, node, source);
                Json::Template(field.to_owned())
            }
            NodeValue::List(items) => {
                let items = items.iter().enumerate();
                let items = items.map(|(idx, item)| self.json(&format!("{field}[{idx}]"), item));
                Json::List(items.collect())
            }
            NodeValue::Map(entries) => {
                let entries = entries.iter().map(|Entry { key, value }| {
                    // Quotes keep the key `a.b` apart from `b` inside `a`.
                    let field = if key.text.contains(['.', '[']) {
                        format!("{field}[{:?}]", key.text)
                    } else {
                        format!("{field}.{}", key.text)
                    };
                    (key.text.clone(), self.json(&field, value))
                });
                Json::Map(entries.collect())
            }
        }
    }
}
