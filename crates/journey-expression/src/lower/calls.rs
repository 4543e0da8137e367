//! The available functions and methods, their signatures, and their validation at publish time.

use cel::common::ast::{CallExpr, Expr};
use journey_types::{TimeSpan, Timestamp, nfc};
use regex_automata::meta::Regex;

use super::Lowering;
use super::names::node_text;
use crate::limits::PATTERN_SIZE_BYTES_MAX;
use crate::node::{Function, Node, TimePart};
use crate::parse::{HAS_USAGE, literal_text};
use crate::site::Root;
use crate::suggestions::nearest;
use crate::time_value::{TIME_FORMS, TimeValue};

/// The memory of a compiled pattern that its own measurement leaves out.
const PATTERN_OVERHEAD_BYTES: usize = 8 * 1024;
/// How many times its size limit a published pattern may take. It must still load when a later
/// release of the library shares less between its alternatives.
const PUBLISHED_PATTERN_FACTOR: usize = 128;

/// Whether a function is called globally, as a method, or both.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Global,
    Method,
    Both,
}

struct Signature {
    name: &'static str,
    function: Function,
    style: Style,
    /// Minimum and maximum number of arguments, including the receiver.
    n_arguments: (usize, usize),
}

const fn global(name: &'static str, function: Function) -> Signature {
    Signature {
        name,
        function,
        style: Style::Global,
        n_arguments: (1, 1),
    }
}

const fn method(name: &'static str, function: Function, n_arguments: usize) -> Signature {
    Signature {
        name,
        function,
        style: Style::Method,
        n_arguments: (n_arguments, n_arguments),
    }
}

const fn part(name: &'static str, part: TimePart) -> Signature {
    Signature {
        name,
        function: Function::TimePart(part),
        style: Style::Method,
        n_arguments: (1, 2),
    }
}

const SIGNATURES: [Signature; 32] = [
    Signature {
        name: "size",
        function: Function::Size,
        style: Style::Both,
        n_arguments: (1, 1),
    },
    method("contains", Function::Contains, 2),
    method("startsWith", Function::StartsWith, 2),
    method("endsWith", Function::EndsWith, 2),
    method("lowerAscii", Function::LowerAscii, 1),
    method("upperAscii", Function::UpperAscii, 1),
    method("trim", Function::Trim, 1),
    method("split", Function::Split, 2),
    method("sum", Function::Sum, 1),
    method("sort", Function::Sort, 1),
    method("slice", Function::Slice, 3),
    global("int", Function::Int),
    global("double", Function::Double),
    global("string", Function::Text),
    global("bool", Function::Bool),
    global("isTrue", Function::IsTrue),
    global("timestamp", Function::Timestamp),
    global("span", Function::Span),
    method("hasValue", Function::HasValue, 1),
    method("value", Function::Value, 1),
    method("or", Function::Or, 2),
    method("orValue", Function::OrValue, 2),
    part("getFullYear", TimePart::FullYear),
    part("getMonth", TimePart::Month),
    part("getDate", TimePart::Date),
    part("getDayOfMonth", TimePart::DayOfMonth),
    part("getDayOfWeek", TimePart::DayOfWeek),
    part("getDayOfYear", TimePart::DayOfYear),
    part("getHours", TimePart::Hours),
    part("getMinutes", TimePart::Minutes),
    part("getSeconds", TimePart::Seconds),
    part("getMilliseconds", TimePart::Milliseconds),
];

/// Macros, for suggestions only.
const MACROS: [&str; 5] = ["all", "exists", "exists_one", "map", "filter"];

impl Lowering<'_> {
    /// Lowers any call that is not an operator.
    pub(super) fn function(&mut self, id: u64, call: &CallExpr) -> Option<Node> {
        let name = call.func_name.as_str();
        if let Some(target) = &call.target
            && let Expr::Ident(target_name) = &target.expr
        {
            match Root::of(target_name) {
                Some(root @ (Root::History | Root::Journeys)) => {
                    return self.root_call(root, target.id, id, call);
                }
                _ if target_name == "optional" => return self.optional(id, call),
                _ => {}
            }
        }
        let range = self.parsed.function_range(id);
        if name == "matches" {
            return self.matches(id, call);
        }
        if name == "has" {
            return self.reject(range, HAS_USAGE);
        }
        if name == "duration" && call.target.is_none() {
            return self.duration(id, call);
        }
        // `journeyctl migrate` writes this call in place of a condition that it cannot translate.
        if let ("untranslated", [reason]) = (name, call.args.as_slice()) {
            let reason = literal_text(reason).unwrap_or_default();
            let message = format!("not translated: {reason}; replace or delete this condition");
            return self.reject(range, message);
        }
        // All values are dynamically typed here, so CEL's `dyn` is a no-op.
        if let ("dyn", None, [value]) = (name, &call.target, call.args.as_slice()) {
            return self.lower(value);
        }
        let Some(signature) = SIGNATURES.iter().find(|signature| signature.name == name) else {
            // Lower the receiver and arguments anyway, to report all problems at once.
            if !MACROS.contains(&name) {
                for part in call.target.iter().map(AsRef::as_ref).chain(&call.args) {
                    self.lower(part);
                }
            }
            return self.unknown_function(id, name);
        };
        let fits_style = match signature.style {
            Style::Global => call.target.is_none(),
            Style::Method => call.target.is_some(),
            Style::Both => true,
        };
        let n_arguments = call.args.len() + usize::from(call.target.is_some());
        let (n_min, n_max) = signature.n_arguments;
        if !fits_style || !(n_min..=n_max).contains(&n_arguments) {
            return self.reject(range, usage(signature));
        }
        let arguments: Vec<Option<Node>> = call
            .target
            .iter()
            .map(AsRef::as_ref)
            .chain(&call.args)
            .map(|argument| self.lower(argument))
            .collect();
        let arguments = arguments.into_iter().collect::<Option<Vec<Node>>>()?;
        let literal_range = call
            .args
            .first()
            .map_or(range, |argument| self.parsed.extent(argument));
        match signature.function {
            Function::Timestamp => self.timestamp(literal_range, arguments),
            Function::Span => self.span(literal_range, arguments),
            function => Some(Node::Call {
                function,
                arguments,
            }),
        }
    }

    fn timestamp(&mut self, range: std::ops::Range<usize>, arguments: Vec<Node>) -> Option<Node> {
        if let Some(text) = arguments.first().and_then(node_text) {
            if let Some(unix_ms) = Timestamp::parse_unix_ms(text) {
                return Some(Node::Time(unix_ms));
            }
            if TimeValue::parse(text).is_none() {
                return self.reject(range, format!("`{text}` is not {TIME_FORMS}"));
            }
        }
        Some(Node::Call {
            function: Function::Timestamp,
            arguments,
        })
    }

    fn span(&mut self, range: std::ops::Range<usize>, arguments: Vec<Node>) -> Option<Node> {
        if let Some(text) = arguments.first().and_then(node_text) {
            return match TimeSpan::parse(text) {
                Ok(span) => Some(Node::Span(span.ms())),
                Err(error) => self.reject(range, error.to_string()),
            };
        }
        Some(Node::Call {
            function: Function::Span,
            arguments,
        })
    }

    /// Rejects `duration` in favor of `span`, because CEL durations have no days or weeks.
    fn duration(&mut self, id: u64, call: &CallExpr) -> Option<Node> {
        let range = self.parsed.function_range(id);
        let as_written = call.args.first().and_then(literal_text);
        let example = match as_written {
            Some(text) if TimeSpan::parse(text).is_ok() => format!("span(\"{text}\")"),
            _ => "span(\"2d\")".to_owned(),
        };
        self.report(
            range,
            format!("`duration` is not available: write a duration as `{example}`"),
            Some("span".to_owned()),
        );
        None
    }

    /// `matches` takes a literal pattern: it is compiled once and its size is bounded.
    fn matches(&mut self, id: u64, call: &CallExpr) -> Option<Node> {
        let range = self.parsed.function_range(id);
        let (text, pattern) = match (&call.target, call.args.as_slice()) {
            (Some(target), [pattern]) => (target.as_ref(), pattern),
            (None, [text, pattern]) => (text, pattern),
            _ => return self.reject(range, "call it as `text.matches('pattern')`"),
        };
        let text = self.lower(text);
        let Some(source) = literal_text(pattern) else {
            return self.reject(
                self.parsed.range(pattern.id),
                "the pattern of `matches` must be literal text",
            );
        };
        // The size of a pattern is known only after it is compiled.
        self.spend(PATTERN_OVERHEAD_BYTES)?;
        let size_bytes_max = match self.site.budget {
            Some(budget) if !budget.is_limited() => {
                PATTERN_SIZE_BYTES_MAX * PUBLISHED_PATTERN_FACTOR
            }
            _ => PATTERN_SIZE_BYTES_MAX,
        };
        let config = Regex::config().nfa_size_limit(Some(size_bytes_max));
        match Regex::builder().configure(config).build(&nfc(source)) {
            Ok(pattern) => {
                self.spend(pattern.memory_usage())?;
                Some(Node::Matches {
                    text: Box::new(text?),
                    pattern,
                })
            }
            Err(error) => {
                let words = match (error.syntax_error(), error.size_limit()) {
                    (Some(syntax), _) => syntax.to_string(),
                    (None, Some(limit)) => format!("it needs more than {limit} bytes"),
                    (None, None) => error.to_string(),
                };
                let last = words
                    .lines()
                    .last()
                    .unwrap_or_default()
                    .trim_start_matches("error: ")
                    .to_owned();
                self.reject(
                    self.parsed.range(pattern.id),
                    format!("the pattern does not compile: {last}"),
                )
            }
        }
    }

    /// `optional.of(x)`, `optional.none()`.
    fn optional(&mut self, id: u64, call: &CallExpr) -> Option<Node> {
        match (call.func_name.as_str(), call.args.as_slice()) {
            ("of", [value]) => {
                let value = self.lower(value)?;
                Some(Node::Call {
                    function: Function::OptionalOf,
                    arguments: vec![value],
                })
            }
            ("none", []) => Some(Node::Call {
                function: Function::OptionalNone,
                arguments: Vec::new(),
            }),
            _ => {
                let range = self.parsed.function_range(id);
                self.reject(range, "expected `optional.of(value)` or `optional.none()`")
            }
        }
    }

    fn unknown_function(&mut self, id: u64, name: &str) -> Option<Node> {
        // Function names of other languages, with their CEL equivalents.
        const FOREIGN: [(&str, &str); 14] = [
            ("len", "size"),
            ("length", "size"),
            ("count", "size"),
            ("lower", "lowerAscii"),
            ("toLower", "lowerAscii"),
            ("upper", "upperAscii"),
            ("toUpper", "upperAscii"),
            ("any", "exists"),
            ("str", "string"),
            ("float", "double"),
            ("time", "timestamp"),
            ("date", "timestamp"),
            ("includes", "contains"),
            ("days", "span"),
        ];
        let range = self.parsed.function_range(id);
        let name = name.trim_start_matches('.');
        let foreign = FOREIGN
            .iter()
            .find(|(word, _)| *word == name)
            .map(|(_, ours)| *ours);
        let known = SIGNATURES
            .iter()
            .map(|signature| signature.name)
            .chain(MACROS)
            .chain(["matches"]);
        let suggestion = foreign.or_else(|| nearest(name, known)).map(str::to_owned);
        let message = if MACROS.contains(&name) {
            format!(
                "`{name}` is called on a list with a name and an expression, such as `items.{name}(item, item > 1)`"
            )
        } else {
            format!("unknown function `{name}`")
        };
        let suggestion = if MACROS.contains(&name) {
            None
        } else {
            suggestion
        };
        self.report(range, message, suggestion);
        None
    }
}

fn usage(signature: &Signature) -> String {
    let name = signature.name;
    match (signature.style, signature.n_arguments) {
        (Style::Global | Style::Both, _) => format!("call it as `{name}(value)`"),
        (Style::Method, (1, 1)) => format!("call it as `value.{name}()`"),
        (Style::Method, (3, _)) => format!("call it as `list.{name}(start, end)`"),
        (Style::Method, (1, _)) => {
            format!("call it as `time.{name}()` or `time.{name}('Europe/London')`")
        }
        (Style::Method, _) => format!("call it as `value.{name}(other)`"),
    }
}
