//! Compares the HTTP requests of a journey with those that its test expects.

use journey_content::{Rendered, has_request};
use journey_customer::kernel::{Fact, FactBody};
use journey_customer::messaging::EffectFact;
use journey_model::ExpectedRequest;
use journey_types::http_request::{BODY, HEADERS, METHOD, PATH, header_lines};
use journey_types::{JourneyId, StepId, Value, read_json};

use crate::sent_message::SentMessage;

/// One line for each difference.
pub(super) fn differences(
    expected: &[ExpectedRequest],
    facts: &[Fact],
    journey: &JourneyId,
) -> Vec<String> {
    let found: Vec<_> = facts
        .iter()
        .filter_map(|it| request_of(it, journey))
        .collect();
    let expected_steps: Vec<&str> = expected.iter().map(|it| it.step.as_str()).collect();
    let found_steps: Vec<&str> = found.iter().map(|(step, _)| step.as_str()).collect();
    if expected_steps != found_steps {
        return vec![format!(
            "requests: expected {expected_steps:?}, found {found_steps:?}"
        )];
    }
    let pairs = expected.iter().zip(&found);
    let differences = pairs.flat_map(|(expected, (_, found))| compare(expected, found));
    differences.collect()
}

fn request_of<'f>(fact: &'f Fact, journey: &JourneyId) -> Option<(&'f StepId, Rendered)> {
    let FactBody::Effect(effect) = &fact.body else {
        return None;
    };
    let (of, step, fields): (_, _, Rendered) = if let EffectFact::WorkEmitted(work) = effect {
        let input = work.input.iter();
        let texts = input.filter_map(|(name, it)| Some((name.clone(), it.as_text()?.to_owned())));
        (&work.journey, &work.step, texts.collect())
    } else if let EffectFact::MessageGranted(message) = effect {
        let sent = SentMessage::of(fact)?;
        (&message.journey, &message.step, sent.rendered)
    } else {
        return None;
    };
    (of == journey && has_request(&fields)).then_some((step, fields))
}

fn compare(expected: &ExpectedRequest, found: &Rendered) -> Vec<String> {
    let field = |name: &str| found.get(name).map_or("", String::as_str);
    let mut differences = Vec::new();
    let mut compare = |part: &str, wanted: Option<&str>, found: &str| {
        if let Some(wanted) = wanted.filter(|it| *it != found) {
            let step = &expected.step;
            differences.push(format!(
                "request of {step}, {part}: expected `{wanted}`, found `{found}`"
            ));
        }
    };
    compare("method", expected.method.as_deref(), field(METHOD));
    compare("path", expected.path.as_deref(), field(PATH));
    for (name, value) in &expected.headers {
        let header = header_lines(field(HEADERS)).find(|(it, _)| *it == name.as_str());
        let found = header.map_or("", |(_, value)| value);
        compare(&format!("header {name}"), Some(value.as_str()), found);
    }
    compare("body", expected.body.as_deref(), field(BODY));
    let json = read_json(field(BODY))
        .map_or_else(|_| field(BODY).to_owned(), |json| json.simplified_json());
    let wanted = expected.json.as_ref().map(Value::simplified_json);
    compare("json", wanted.as_deref(), &json);
    differences
}
