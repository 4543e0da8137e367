//! Renders a request. Each template yields the author's text and marked values, and each value is then
//! encoded for its place.

use journey_expression::Scope;
use journey_types::http_request::{BODY, HEADERS, METHOD, PATH, check_path};
use journey_types::{Channel, Value, read_json};
use minijinja::value::Value as TemplateValue;

use super::encoding::{
    CONTENT_TYPE, Encoding, checked_method, encode_path_literal, escape_markup, rooted,
};
use super::shape::{Body, Json, Parameter, RequestShape};
use crate::limits::VALUE_SIZE_BYTES_MAX;
use crate::marks::{ADDRESS, ESCAPED_ADDRESS, HTML_START, JSON_START, TEXT_START, VALUE_END};
use crate::tags::is_one_expression;
use crate::values::{Reads, context};
use crate::{Rendered, Templates, Variant, VariantField};

/// Renders the request of a variant. The result is empty if the variant has none.
pub(crate) fn render_request(
    templates: &Templates,
    channel: &Channel,
    position: usize,
    variant: &Variant,
    scope: &Scope<'_>,
) -> Result<Rendered, String> {
    let reads = templates.reads.get(&(channel.clone(), position));
    let Some((shape, reads)) = variant.request.as_ref().zip(reads) else {
        return Ok(Rendered::new());
    };
    let context_of =
        |reads: &Reads| context(reads, scope, false, Vec::new()).map_err(|error| error.reason);
    let without_joins = || Reads {
        joins: false,
        ..reads.clone()
    };
    let exact = reads.joins.then(|| context_of(&without_joins()));
    let mut renderer = Renderer {
        templates,
        variant,
        shape,
        escapes_markup: shape.escapes_markup || goes_to_slack(channel, variant),
        field: VariantField::new(channel, position, "", false),
        context: context_of(reads)?,
        exact_context: exact.transpose()?,
        bytes_left: VALUE_SIZE_BYTES_MAX,
    };
    let rendered = renderer.request()?;
    if rendered.values().map(String::len).sum::<usize>() > VALUE_SIZE_BYTES_MAX {
        Err(format!("`request`: more than {VALUE_SIZE_BYTES_MAX} bytes"))
    } else {
        Ok(rendered)
    }
}

/// Whether the name of a channel or a connector contains the word `slack`.
pub(super) fn names_slack(name: &str) -> bool {
    let mut words = name.split(|letter: char| !letter.is_ascii_alphabetic());
    words.any(|word| word.eq_ignore_ascii_case("slack"))
}

/// A turn does not know the connector's URL, so it recognizes Slack by the channel's name, or by the
/// path of a `chat.*` method or an incoming webhook.
fn goes_to_slack(channel: &Channel, variant: &Variant) -> bool {
    let path = variant.fields.get(PATH).map_or("", String::as_str);
    let path = path.trim_start_matches('/').trim_start_matches("api/");
    let is_webhook = path.starts_with("services/T") && path.contains("/B");
    names_slack(channel.as_str()) || path.starts_with("chat.") || is_webhook
}

/// A part of a rendered template.
enum Piece {
    /// The author's text.
    Literal(String),
    /// A text value.
    Text(String),
    /// A text value that has passed the filter `safe` or `escape`.
    Safe(String),
    /// Any other value, as JSON.
    Json(String),
}

impl Piece {
    fn split(marked: &str) -> Vec<Self> {
        let mut pieces = Vec::new();
        for part in marked.split_inclusive(VALUE_END) {
            let start = part.find([TEXT_START, HTML_START, JSON_START]);
            let (literal, value) = part.split_at(start.unwrap_or(part.len()));
            if !literal.is_empty() {
                pieces.push(Self::Literal(literal.to_owned()));
            }
            let mut letters = value.trim_end_matches(VALUE_END).chars();
            let (mark, text) = (letters.next(), letters.as_str().to_owned());
            pieces.extend(mark.map(|mark| match mark {
                JSON_START => Self::Json(text),
                HTML_START => Self::Safe(text),
                _ => Self::Text(text),
            }));
        }
        pieces
    }

    /// The piece as a part of a text, where null is nothing.
    fn text(&self) -> &str {
        match self {
            Self::Json(json) if json == "null" => "",
            Self::Literal(text) | Self::Text(text) | Self::Safe(text) | Self::Json(text) => text,
        }
    }
}

/// The value of a template that can keep its type.
enum Typed {
    /// The template is one `{{ … if … }}` whose condition is false.
    Omitted,
    Text(String),
    Json(String),
}

struct Renderer<'r> {
    templates: &'r Templates,
    variant: &'r Variant,
    shape: &'r RequestShape,
    /// Whether Slack's markup is escaped, by `escape` or by default.
    escapes_markup: bool,
    /// Identifies the variant. The name is set for each template.
    field: VariantField<'r>,
    context: TemplateValue,
    /// A context that keeps null, if `context` has empty text in its place for the sake of `~`.
    exact_context: Option<TemplateValue>,
    bytes_left: usize,
}

impl Renderer<'_> {
    fn request(&mut self) -> Result<Rendered, String> {
        let (shape, variant) = (self.shape, self.variant);
        let method = match (variant.fields.contains_key(METHOD), &shape.body) {
            (true, _) => checked_method(&text_of(&self.pieces(METHOD, false)?))
                .map_err(|reason| format!("`{METHOD}`: {reason}"))?,
            (false, Body::None) => "GET".to_owned(),
            (false, Body::Json(_) | Body::Form(_) | Body::Text) => "POST".to_owned(),
        };
        let path = self.path()?;
        let headers = self.headers()?;
        let body = match &shape.body {
            Body::None => None,
            Body::Json(json) => self.json(json)?,
            Body::Form(form) => Some(self.url_encoded(form)?),
            Body::Text => Some(self.text_body(Encoding::of_body(&headers))?),
        };
        // At dispatch, only the content type shows how the address must be encoded.
        let is_mislabeled = match shape.body {
            Body::Json(_) => Encoding::of_body(&headers) != Encoding::Json,
            Body::Form(_) => Encoding::of_body(&headers) != Encoding::Percent,
            Body::None | Body::Text => false,
        };
        if is_mislabeled
            && body
                .iter()
                .any(|it| it.contains([ADDRESS, ESCAPED_ADDRESS]))
        {
            let reason = "a body with `address` needs the content type of its format";
            return Err(format!("`{HEADERS}`: {reason}"));
        }
        let fields = [
            (METHOD, Some(method)),
            (PATH, Some(path).filter(|it| !it.is_empty())),
            (HEADERS, Some(headers).filter(|it| !it.is_empty())),
            (BODY, body),
        ];
        let fields = fields.into_iter();
        let fields = fields.filter_map(|(name, text)| Some((name.to_owned(), text?)));
        Ok(fields.collect())
    }

    /// Renders one template. An absent template has no pieces.
    fn pieces(&mut self, name: &str, escapes_markup: bool) -> Result<Vec<Piece>, String> {
        let Some(source) = self.variant.fields.get(name) else {
            return Ok(Vec::new());
        };
        let joins = source.contains('~') || source.contains("include");
        let context = self.exact_context.as_ref().filter(|_| !joins);
        let field = VariantField { name, ..self.field };
        let context = context.unwrap_or(&self.context);
        let (marked, _) = self.templates.render(field, context, self.bytes_left)?;
        self.bytes_left = self.bytes_left.saturating_sub(marked.len());
        let mut pieces = Piece::split(&marked);
        for piece in pieces.iter_mut().filter(|_| escapes_markup) {
            if let Piece::Text(text) | Piece::Json(text) = piece {
                *text = escape_markup(text);
            }
        }
        Ok(pieces)
    }

    /// Renders a template. One that consists of a single `{{ … }}` keeps the type of its value.
    fn typed(&mut self, name: &str, escapes_markup: bool) -> Result<Typed, String> {
        let pieces = self.pieces(name, escapes_markup)?;
        let source = self.variant.fields.get(name);
        let is_typed = source.is_some_and(|it| is_one_expression(it));
        Ok(match &pieces[..] {
            [] if is_typed => Typed::Omitted,
            [Piece::Json(json)] if is_typed => Typed::Json(json.clone()),
            _ => Typed::Text(text_of(&pieces)),
        })
    }

    fn path(&mut self) -> Result<String, String> {
        let mut path = String::new();
        let mut empty_values = Vec::new();
        for piece in self.pieces(PATH, false)? {
            if let Piece::Literal(text) = &piece {
                path.push_str(&encode_path_literal(text));
            } else if piece.text().is_empty() && !path.contains('?') {
                empty_values.push(path.len());
            } else {
                path.push_str(&Encoding::Percent.encode(piece.text()));
            }
        }
        // Without its id, `DELETE /contacts/{{ id }}` would address the whole collection.
        let is_segment = |at: usize| {
            let (before, after) = path.split_at(at);
            (before.is_empty() || before.ends_with('/'))
                && (after.is_empty() || after.starts_with(['/', '?']))
        };
        if empty_values.into_iter().any(is_segment) {
            return Err(format!("`{PATH}`: a value is empty"));
        }
        let mut path = rooted(path);
        check_path(&path).map_err(|error| format!("`{PATH}`: {error}"))?;
        let shape = self.shape;
        let query = self.url_encoded(&shape.query)?;
        if !query.is_empty() {
            path.push(if path.contains('?') { '&' } else { '?' });
            path.push_str(&query);
        }
        Ok(path)
    }

    /// The values of a parameter: none if it is omitted, and one for each item of a list.
    fn values(&mut self, name: &str, escapes_markup: bool) -> Result<Vec<String>, String> {
        let json = match self.typed(name, escapes_markup)? {
            Typed::Omitted => return Ok(Vec::new()),
            Typed::Text(text) => return Ok(vec![text]),
            Typed::Json(json) => json,
        };
        let Ok(Value::List(items)) = read_json(&json) else {
            return Ok(vec![Piece::Json(json).text().to_owned()]);
        };
        let text = |item: &Value| {
            item.as_text()
                .map_or_else(|| item.to_string(), str::to_owned)
        };
        let items = items.iter().filter(|it| **it != Value::Null);
        Ok(items.map(text).collect())
    }

    fn url_encoded(&mut self, parameters: &[Parameter]) -> Result<String, String> {
        let mut pairs = Vec::new();
        for Parameter { name, field } in parameters {
            for value in self.values(field, self.escapes_markup)? {
                let [name, value] = [name, &value].map(|it| Encoding::Percent.encode(it));
                pairs.push(format!("{name}={value}"));
            }
        }
        Ok(pairs.join("&"))
    }

    fn headers(&mut self) -> Result<String, String> {
        let shape = self.shape;
        let mut lines = Vec::new();
        let mut content_type = match shape.body {
            Body::None => None,
            Body::Json(_) => Some("application/json"),
            Body::Form(_) => Some("application/x-www-form-urlencoded"),
            Body::Text => Some("text/plain; charset=utf-8"),
        };
        for Parameter { name, field } in &shape.headers {
            let values = self.values(field, false)?;
            if !values.is_empty() {
                let value = Encoding::Header.encode(&values.join(", "));
                lines.push(format!("{name}: {value}"));
                content_type = content_type.filter(|_| name != CONTENT_TYPE);
            }
        }
        lines.extend(content_type.map(|it| format!("{CONTENT_TYPE}: {it}")));
        Ok(lines.join("\n"))
    }

    /// Returns JSON text, or `None` for an omitted value.
    fn json(&mut self, json: &Json) -> Result<Option<String>, String> {
        let quoted = |text: &str| Value::text(text).to_string();
        let mut parts = Vec::new();
        Ok(match json {
            Json::Literal(text) => Some(text.clone()),
            Json::Template(field) => match self.typed(field, self.escapes_markup)? {
                Typed::Omitted => None,
                Typed::Text(text) => Some(quoted(&text)),
                Typed::Json(json) => Some(json),
            },
            Json::List(items) => {
                for item in items {
                    parts.extend(self.json(item)?);
                }
                Some(format!("[{}]", parts.join(",")))
            }
            Json::Map(entries) => {
                for (name, value) in entries {
                    parts.extend(self.json(value)?.map(|it| format!("{}:{it}", quoted(name))));
                }
                Some(format!("{{{}}}", parts.join(",")))
            }
        })
    }

    /// The author writes the whole document, and only the values are encoded.
    fn text_body(&mut self, encoding: Encoding) -> Result<String, String> {
        let mut body = String::new();
        let mut is_in_string = false;
        for piece in self.pieces(BODY, self.escapes_markup)? {
            match (&piece, encoding) {
                (Piece::Literal(text), _) => {
                    let unescaped = text.replace("\\\\", "").replace("\\\"", "");
                    is_in_string ^= unescaped.matches('"').count() % 2 == 1;
                    body.push_str(text);
                }
                (Piece::Safe(text), Encoding::Xml) => body.push_str(text),
                (Piece::Json(json), Encoding::Json) if !is_in_string => body.push_str(json),
                (Piece::Text(text) | Piece::Safe(text), Encoding::Json) if !is_in_string => {
                    body.push_str(&Value::text(text.as_str()).to_string());
                }
                _ => body.push_str(&encoding.encode(piece.text())),
            }
        }
        Ok(body)
    }
}

fn text_of(pieces: &[Piece]) -> String {
    pieces.iter().map(Piece::text).collect()
}
