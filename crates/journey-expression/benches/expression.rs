//! How long a condition takes, by what it reads. `cargo bench -p journey-expression` runs these benchmarks.

#![expect(
    clippy::unwrap_used,
    reason = "a bench stops where its fixture is wrong"
)]

use divan::{Bencher, black_box};
use journey_expression::fixture::Fixture;
use journey_expression::{Expression, Position, Site};
use journey_types::Value;

const CONDITIONS: [&str; 6] = [
    "event.properties.value > 1",
    "event.properties.value * 2 + 1 < vars.n",
    "has(event.properties.missing) || customer.traits.plan == 'gold'",
    "history.count('purchase', '30d') >= 3 && history.sum('purchase', 'value') > 90.0",
    "local.hour >= 9 && local.hour < 18 && local.weekday <= 5",
    "[1, 2, 3, 4, 5, 6, 7, 8].exists(n, n == vars.n)",
];

fn main() {
    divan::main();
}

#[divan::bench(args = CONDITIONS)]
fn evaluate(bencher: Bencher<'_, '_>, condition: &str) {
    let expression = compile(condition);
    let mut fixture = Fixture::new();
    fixture.event.properties = [("value".to_owned(), Value::Double(2.5))].into();
    fixture.vars = [("n".to_owned(), Value::Int(8))].into();
    fixture.traits = [("plan".to_owned(), Value::text("gold"))].into();
    let scope = fixture.scope();
    assert!(expression.holds(&scope).unwrap(), "{condition}");
    bencher.bench_local(|| black_box(expression.holds(black_box(&scope))));
}

#[divan::bench(args = CONDITIONS)]
fn compile(condition: &str) -> Expression {
    Expression::compile(condition, &Site::at(Position::EventWhere)).unwrap()
}
