//! Recovers comprehension macros from the folds that the parser expands them to.

use cel::common::ast::{ComprehensionExpr, Expr, IdedExpr, LiteralValue, operators};

use super::{Lowering, Variable};
use crate::limits::COMPREHENSION_DEPTH_MAX;
use crate::node::{Each, EachKind, Node};
use crate::optional;

/// The parts of a macro, recovered from its expansion.
struct Shape<'e> {
    kind: EachKind,
    condition: Option<&'e IdedExpr>,
    mapped: Option<&'e IdedExpr>,
}

impl Lowering<'_> {
    pub(super) fn each(&mut self, id: u64, comprehension: &ComprehensionExpr) -> Option<Node> {
        let range = self.lower(&comprehension.iter_range);
        let at = self.parsed.function_range(id);
        let Some(shape) = shape_of(comprehension) else {
            return self.reject(at, "this kind of comprehension is not available");
        };
        if self.variables.len() >= COMPREHENSION_DEPTH_MAX {
            return self.reject(
                at,
                format!("comprehensions nest at most {COMPREHENSION_DEPTH_MAX} deep"),
            );
        }
        let variable = self.variables.len();
        self.variables.push(Variable {
            name: comprehension.iter_var.clone(),
            is_given: range.as_ref().is_some_and(Node::is_given),
        });
        let condition = optional(shape.condition, |condition| self.lower(condition));
        let mapped = optional(shape.mapped, |mapped| self.lower(mapped));
        self.variables.pop();
        let (condition, mapped) = (condition?, mapped?);
        Some(Node::Each(Box::new(Each {
            kind: shape.kind,
            range: range?,
            variable,
            condition,
            mapped,
        })))
    }
}

fn shape_of(comprehension: &ComprehensionExpr) -> Option<Shape<'_>> {
    let (function, args) = call_of(&comprehension.loop_step)?;
    match (&comprehension.accu_init.expr, function, args) {
        // @result && p, @result || p
        (Expr::Literal(LiteralValue::Boolean(_)), operators::LOGICAL_AND, [_, condition]) => {
            Some(Shape {
                kind: EachKind::All,
                condition: Some(condition),
                mapped: None,
            })
        }
        (Expr::Literal(LiteralValue::Boolean(_)), operators::LOGICAL_OR, [_, condition]) => {
            Some(Shape {
                kind: EachKind::Exists,
                condition: Some(condition),
                mapped: None,
            })
        }
        // p ? @result + 1 : @result
        (Expr::Literal(LiteralValue::Int(_)), operators::CONDITIONAL, [condition, _, _]) => {
            Some(Shape {
                kind: EachKind::ExistsOne,
                condition: Some(condition),
                mapped: None,
            })
        }
        // p ? @result + [f] : @result
        (Expr::List(_), operators::CONDITIONAL, [condition, step, _]) => Some(Shape {
            kind: EachKind::Collect,
            condition: Some(condition),
            mapped: Some(appended(step)?),
        }),
        // @result + [f]
        (Expr::List(_), operators::ADD, _) => Some(Shape {
            kind: EachKind::Collect,
            condition: None,
            mapped: Some(appended(&comprehension.loop_step)?),
        }),
        _ => None,
    }
}

fn call_of(expr: &IdedExpr) -> Option<(&str, &[IdedExpr])> {
    if let Expr::Call(call) = &expr.expr {
        Some((call.func_name.as_str(), call.args.as_slice()))
    } else {
        None
    }
}

/// The `f` of `@result + [f]`.
fn appended(step: &IdedExpr) -> Option<&IdedExpr> {
    let (operators::ADD, [_, list]) = call_of(step)? else {
        return None;
    };
    if let Expr::List(list) = &list.expr
        && let [item] = list.elements.as_slice()
    {
        Some(item)
    } else {
        None
    }
}
