//! Lints for expressions that compile but may not do what the author intends. They run on checked
//! documents, never on published ones.

use std::collections::BTreeSet;
use std::ops::Range;

use cel::common::ast::{CallExpr, Expr, IdedExpr, LiteralValue, operators};

use crate::ExpressionProblem;
use crate::calendar::{find_zone, nearest_zone};
use crate::parse::{Parsed, literal_text, parse};
use crate::path::{DynamicMap, Path, parts_of, tested_paths};
use crate::property_type::PropertyType;
use crate::site::{Position, Site};
use crate::suggestions::nearest;

/// A warning about a probable mistake.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lint {
    /// The bytes of the source to underline.
    pub range: Range<usize>,
    /// The probable mistake.
    pub message: String,
    /// The suggested fix.
    pub advice: String,
    /// The path that may be missing. The warning is dropped if the journey tests for it anywhere.
    pub path: Option<String>,
}

/// The lint results of an expression.
#[derive(Debug, Default)]
pub struct Lints {
    /// Definite errors.
    pub problems: Vec<ExpressionProblem>,
    /// Warnings.
    pub doubts: Vec<Lint>,
    /// The paths that the expression tests for presence.
    pub asked: BTreeSet<String>,
}

/// The effect of a missing value on an expression.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Absence {
    /// The condition evaluates to false.
    CountsAsFalse,
    /// The step that needs the value fails.
    Fails,
    /// The author has specified a fallback.
    IsCaught,
}

/// How a subexpression is used.
#[derive(Debug, Clone, Copy)]
struct Use {
    /// Whether a possibly missing value is reported.
    reports: bool,
    /// The default to suggest; `None` if no default fits.
    instead: Option<&'static str>,
}

/// The names that the journey and the schemas define.
#[derive(Clone, Copy)]
#[expect(missing_debug_implementations, reason = "it holds a function")]
pub struct Names<'d> {
    /// Variables that some step writes.
    pub variables: &'d BTreeSet<String>,
    /// Returns the declared type of a trait.
    pub trait_type: &'d dyn Fn(&str) -> Option<PropertyType>,
    /// Returns whether a schema declares this property of an event in scope as `double`.
    pub is_double_property: &'d dyn Fn(&str) -> bool,
}

struct Linter<'d> {
    parsed: &'d Parsed<'d>,
    site: &'d Site<'d>,
    absence: Absence,
    known: Names<'d>,
    found: Lints,
}

/// Lints an expression that has compiled.
pub fn lint(
    source: &str,
    site: &Site<'_>,
    absence: Absence,
    instead: Option<&'static str>,
    known: Names<'_>,
) -> Lints {
    let Ok(parsed) = parse(source) else {
        return Lints::default();
    };
    let mut doubting = Linter {
        parsed: &parsed,
        site,
        absence,
        known,
        found: Lints::default(),
    };
    let reports = absence == Absence::Fails;
    doubting.visit(&parsed.root, Use { reports, instead });
    tested_paths(&parsed.root, &mut doubting.found.asked);
    doubting.found
}

impl Linter<'_> {
    fn visit(&mut self, expr: &IdedExpr, usage: Use) {
        if let Some(path) = Path::of(expr) {
            self.visit_path(expr, &path, usage);
            return;
        }
        match &expr.expr {
            Expr::Call(call) => self.visit_call(call, usage),
            // `has(…)` is a presence test and needs only its own operand.
            Expr::Select(select) if select.test => {}
            Expr::Comprehension(each) => {
                let instead = Some("[]");
                self.visit(&each.iter_range, Use { instead, ..usage });
                self.visit(&each.loop_step, usage);
            }
            _ => {
                for part in parts_of(expr) {
                    let instead = Some("null");
                    self.visit(part, Use { instead, ..usage });
                }
            }
        }
    }

    fn visit_call(&mut self, call: &CallExpr, usage: Use) {
        let name = call.func_name.as_str();
        if let [left, right] = call.args.as_slice()
            && let Some(instead) = replacement_in(name)
        {
            if name != operators::EQUALS && name != operators::NOT_EQUALS {
                self.warn_text_order(name, left, right);
            }
            self.warn_level_range(name, left, right);
            // With a missing operand, `!=` does not hold although the sides differ.
            let reports = usage.reports || name == operators::NOT_EQUALS;
            for (side, other) in [(left, right), (right, left)] {
                self.warn_integer_division(side, other);
                // Times have no neutral default.
                let instead = (!is_time(other)).then(|| like(other).unwrap_or(instead));
                self.visit(side, Use { reports, instead });
            }
            return;
        }
        match (name, call.args.as_slice()) {
            (operators::LOGICAL_NOT, [operand]) => self.visit(
                operand,
                Use {
                    reports: true,
                    instead: Some("false"),
                },
            ),
            (operators::LOGICAL_AND | operators::LOGICAL_OR, operands) => {
                for operand in operands {
                    let instead = Some("false");
                    self.visit(operand, Use { instead, ..usage });
                }
            }
            (operators::IN, [item, list]) => {
                let items = parts_of(list);
                let first = items.first().filter(|_| matches!(list.expr, Expr::List(_)));
                let instead = first.and_then(|it| like(it)).or(Some("\"\""));
                self.visit(item, Use { instead, ..usage });
                let instead = Some("[]");
                self.visit(list, Use { instead, ..usage });
            }
            ("isTrue", [condition]) => {
                let outer = std::mem::replace(&mut self.absence, Absence::IsCaught);
                self.visit(condition, usage);
                self.absence = outer;
            }
            (operators::CONDITIONAL, [condition, yes, no]) => {
                let instead = Some("false");
                self.visit(condition, Use { instead, ..usage });
                self.visit(yes, usage);
                self.visit(no, usage);
            }
            (_, arguments) => {
                if name.starts_with("get") {
                    self.visit_zone(arguments);
                }
                if matches!(&call.target.as_deref().map(|it| &it.expr), Some(Expr::Ident(root)) if root == "history")
                {
                    self.visit_filter(arguments);
                }
                let instead = match name {
                    "timestamp" | "span" | operators::INDEX => None,
                    _ if name.starts_with("get") => None,
                    "size" => Some("[]"),
                    "int" | "double" | operators::NEGATE => Some("0"),
                    "bool" => Some("false"),
                    _ => Some("\"\""),
                };
                for part in call.target.as_deref().into_iter().chain(arguments) {
                    self.visit(part, Use { instead, ..usage });
                }
            }
        }
    }

    fn visit_path(&mut self, expr: &IdedExpr, path: &Path<'_>, usage: Use) {
        let written = path.written();
        if path.place == DynamicMap::Vars {
            if !self.known.variables.contains(path.name) {
                let near = nearest(path.name, self.known.variables.iter().map(String::as_str));
                // Very short names all resemble each other, so suggest none.
                let near = near.filter(|_| path.name.len() > 2);
                let advice = match near {
                    Some(near) => format!("did you mean `vars.{near}`?"),
                    None => format!("write it first: `update: {{ {written}: … }}`"),
                };
                self.warn(expr, format!("no step writes `{written}`"), advice, None);
            }
            return;
        }
        let is_promised = match path.place {
            DynamicMap::Event => is_among(path.name, self.site.event_properties),
            DynamicMap::Entry => is_among(path.name, self.site.entry_properties),
            // The caller that enrolls customers controls the input.
            DynamicMap::Input => true,
            DynamicMap::Traits | DynamicMap::Vars => false,
        };
        let is_caught = self.absence == Absence::IsCaught;
        if is_promised || is_caught || path.is_optional || !usage.reports {
            return;
        }
        let consequence = match self.absence {
            Absence::Fails => "the step would fail",
            Absence::CountsAsFalse | Absence::IsCaught => "the condition would be false",
        };
        let declared = (path.place == DynamicMap::Traits && path.is_whole()).then_some(path.name);
        let instead = match declared.and_then(self.known.trait_type) {
            Some(kind) if usage.instead != Some("null") => usage.instead.and(empty_value(kind)),
            _ => usage.instead,
        };
        let advice = match (instead, path.place, self.absence) {
            (Some(instead), ..) => {
                format!("provide a default: `{}`", path.with_default(instead))
            }
            (None, _, Absence::CountsAsFalse) => format!("test for it first: `has({written})`"),
            (None, DynamicMap::Entry, _) => {
                let asked = written.replacen("entry", "event", 1);
                format!("require it on entry: `where: has({asked})`")
            }
            (None, ..) => format!("skip the step in that case: `only_if: has({written})`"),
        };
        let message = may_be_absent(&written, consequence);
        self.warn(expr, message, advice, Some(written));
    }

    /// Warns that two texts are compared alphabetically or concatenated, even if both are numeric.
    fn warn_text_order(&mut self, operator: &str, left: &IdedExpr, right: &IdedExpr) {
        let example = match operator {
            operators::ADD => "concatenated: `\"2\" + \"3\"` is `\"23\"`",
            operators::LESS
            | operators::LESS_EQUALS
            | operators::GREATER
            | operators::GREATER_EQUALS => "compared alphabetically: `\"9\"` comes after `\"10\"`",
            _ => return,
        };
        let (left, right) = (without_default(left), without_default(right));
        let Some((left_path, right_path)) = self.undeclared(left).zip(self.undeclared(right))
        else {
            return;
        };
        let message =
            format!("if `{left_path}` and `{right_path}` are both text, they are {example}");
        let advice =
            "declare them in a schema, or convert them: `double(…)`, `timestamp(…)`, `string(…)`";
        self.warn(left, message, advice.to_owned(), None);
    }

    /// Warns about `used / quota >= 0.8`, where the quotient of two integers has no fraction.
    fn warn_integer_division(&mut self, quotient: &IdedExpr, other: &IdedExpr) {
        let (Expr::Call(call), Expr::Literal(LiteralValue::Double(limit))) =
            (&quotient.expr, &other.expr)
        else {
            return;
        };
        let is_suspect = call.func_name == operators::DIVIDE
            && limit.inner().fract() != 0.0
            && call.args.iter().all(|operand| self.may_be_integer(operand));
        if is_suspect {
            let message = "a quotient of two integers has no fraction: `850 / 1000` is 0";
            let advice =
                "convert one operand with `double(…)`, or declare it as `double` in a schema";
            self.warn(quotient, message.to_owned(), advice.to_owned(), None);
        }
    }

    /// Whether an operand is an integer, or data that a producer can send as one.
    fn may_be_integer(&self, expr: &IdedExpr) -> bool {
        if let Some(path) = Path::of(without_default(expr)) {
            return match path.place {
                DynamicMap::Traits => {
                    (self.known.trait_type)(path.name) != Some(PropertyType::Double)
                }
                DynamicMap::Event | DynamicMap::Entry => {
                    !(self.known.is_double_property)(path.name)
                }
                DynamicMap::Input => true,
                DynamicMap::Vars => false,
            };
        }
        match &expr.expr {
            Expr::Literal(literal) => matches!(literal, LiteralValue::Int(_)),
            Expr::Call(call) => match call.func_name.as_str() {
                "count" | "size" | "int" => true,
                operators::ADD | operators::SUBSTRACT | operators::MULTIPLY => {
                    call.args.iter().all(|operand| self.may_be_integer(operand))
                }
                _ => false,
            },
            _ => false,
        }
    }

    /// Emotions and scores range from −1 to 1, so comparing them with integers is rarely useful.
    fn warn_level_range(&mut self, operator: &str, left: &IdedExpr, right: &IdedExpr) {
        let Expr::Literal(literal) = &right.expr else {
            return;
        };
        let number = match literal {
            LiteralValue::Int(number) => *number.inner() as f64,
            LiteralValue::Double(number) => *number.inner(),
            _ => return,
        };
        let is_whole = matches!(literal, LiteralValue::Int(_));
        if operator == operators::DIVIDE && is_whole && self.site.position == Position::Signal {
            let message = "integer division discards the remainder: `1 / 2` is 0".to_owned();
            self.warn(right, message, format!("write `{number}.0`"), None);
        }
        let orders = [
            operators::LESS,
            operators::LESS_EQUALS,
            operators::GREATER,
            operators::GREATER_EQUALS,
        ];
        if let Expr::Select(select) = &left.expr
            && let Expr::Select(parent) = &select.operand.expr
            && matches!(&parent.operand.expr, Expr::Ident(root) if root == "struggle")
            && parent.field == "risk"
            && orders.contains(&operator)
            && number > 1.0
        {
            let message = format!("`struggle.risk.{}` is never above 1", select.field);
            self.warn(
                right,
                message,
                "write a share, such as `0.7`".to_owned(),
                None,
            );
        }
        if let Expr::Select(select) = &left.expr
            && let Expr::Ident(root) = &select.operand.expr
            && (root == "emotion"
                || root == "intent"
                || (root == "struggle" && select.field == "score"))
            && orders.contains(&operator)
            && number > 1.0
        {
            let message = format!("`{root}.{}` is never above 1", select.field);
            self.warn(
                right,
                message,
                "write a share, such as `0.7`".to_owned(),
                None,
            );
        }
    }

    /// The path of an external value without a declared type.
    fn undeclared(&self, expr: &IdedExpr) -> Option<String> {
        let path = Path::of(expr)?;
        let is_declared = match path.place {
            DynamicMap::Event => is_among(path.name, self.site.event_properties),
            DynamicMap::Entry => is_among(path.name, self.site.entry_properties),
            DynamicMap::Traits => is_among(path.name, self.site.traits),
            DynamicMap::Input => false,
            // Most are computed by the journey itself.
            DynamicMap::Vars => true,
        };
        (!is_declared).then(|| path.written())
    }

    /// `now.getHours('Europe/Lodnon')`.
    fn visit_zone(&mut self, arguments: &[IdedExpr]) {
        let [argument] = arguments else { return };
        let Some(zone) = literal_text(argument) else {
            return;
        };
        if find_zone(zone).is_none() {
            self.found.problems.push(ExpressionProblem {
                range: self.parsed.range(argument.id),
                message: format!("`{zone}` is not a time zone"),
                suggestion: nearest_zone(zone),
            });
        }
    }

    /// The filter of a `history` call is an expression inside a string literal.
    fn visit_filter(&mut self, arguments: &[IdedExpr]) {
        let Some(argument) = arguments.last() else {
            return;
        };
        let Some(source) = literal_text(argument) else {
            return;
        };
        let site = Site {
            event_properties: None,
            ..*self.site
        };
        let absence = Absence::CountsAsFalse;
        let within = lint(source, &site, absence, Some("false"), self.known);
        let range = self.parsed.range(argument.id);
        let problems = within.problems.into_iter();
        self.found
            .problems
            .extend(problems.map(|problem| ExpressionProblem {
                range: range.clone(),
                ..problem
            }));
        let asked = within.asked;
        let doubts = within.doubts.into_iter();
        let doubts = doubts.filter(|doubt| !doubt.path.iter().any(|path| asked.contains(path)));
        self.found.doubts.extend(doubts.map(|doubt| Lint {
            range: range.clone(),
            ..doubt
        }));
    }

    /// The source range of an expression, including all its parts.
    fn whole(&self, expr: &IdedExpr) -> Range<usize> {
        let own = self.parsed.extent(expr);
        let parts = parts_of(expr).into_iter().map(|part| self.whole(part));
        parts.fold(own, |all, part| {
            all.start.min(part.start)..all.end.max(part.end)
        })
    }

    fn warn(&mut self, expr: &IdedExpr, message: String, advice: String, path: Option<String>) {
        let reports = |known: &Lint| known.message == message;
        if !self.found.doubts.iter().any(reports) {
            self.found.doubts.push(Lint {
                range: self.whole(expr),
                message,
                advice,
                path,
            });
        }
    }
}

/// `a.?b` of `a.?b.orValue(0)`.
fn without_default(expr: &IdedExpr) -> &IdedExpr {
    match &expr.expr {
        Expr::Call(call) if call.func_name == "orValue" => call.target.as_deref().unwrap_or(expr),
        _ => expr,
    }
}

fn is_among(name: &str, declared: Option<&BTreeSet<String>>) -> bool {
    declared.is_some_and(|declared| declared.contains(name))
}

/// The default to suggest for a missing operand if the other operand implies no type.
fn replacement_in(operator: &str) -> Option<&'static str> {
    match operator {
        operators::EQUALS | operators::NOT_EQUALS => Some("null"),
        operators::LESS
        | operators::LESS_EQUALS
        | operators::GREATER
        | operators::GREATER_EQUALS
        | operators::ADD
        | operators::SUBSTRACT
        | operators::MULTIPLY
        | operators::DIVIDE
        | operators::MODULO => Some("0"),
        _ => None,
    }
}

/// The empty value of a literal's type.
const fn like(expr: &IdedExpr) -> Option<&'static str> {
    match &expr.expr {
        Expr::Literal(LiteralValue::String(_)) => Some("\"\""),
        Expr::Literal(LiteralValue::Int(_) | LiteralValue::Double(_)) => Some("0"),
        Expr::Literal(LiteralValue::Boolean(_)) => Some("false"),
        Expr::List(_) => Some("[]"),
        Expr::Map(_) => Some("{}"),
        _ => None,
    }
}

/// The default for a missing trait of a declared type.
const fn empty_value(kind: PropertyType) -> Option<&'static str> {
    match kind {
        PropertyType::Int | PropertyType::Double => Some("0"),
        PropertyType::Text => Some("\"\""),
        PropertyType::Bool => Some("false"),
        PropertyType::List => Some("[]"),
        PropertyType::Map => Some("{}"),
        PropertyType::Time => None,
    }
}

/// Whether an operand is visibly a time or a span, so that the other operand is a time.
fn is_time(expr: &IdedExpr) -> bool {
    match &expr.expr {
        Expr::Ident(name) => name == "now",
        Expr::Select(select) => ["occurred_at", "entered_at"].contains(&select.field.as_str()),
        Expr::Call(call) => match call.func_name.as_str() {
            "timestamp" | "span" => true,
            operators::ADD | operators::SUBSTRACT => call.args.iter().any(is_time),
            _ => false,
        },
        _ => false,
    }
}

/// The message for a possibly absent path and its consequence.
pub fn may_be_absent(path: &str, consequence: &str) -> String {
    format!("`{path}` may be absent: {consequence}")
}
