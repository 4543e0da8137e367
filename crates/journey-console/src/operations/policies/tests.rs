//! The rules, the skip reasons and the global variables of the policies page.

use journey_client::wire::{ContextFact, Document, Instruction, JourneyObstacle, ObstacleCount};

use super::{global_variables, rules, skip_reasons};
use crate::operations::parts::{assert_contains, read_only};
use crate::routes;
use crate::shell::visit::Sent;
use crate::widgets::download::Row;

const USER_INPUT: &str = "<script>=1+1</script>";

const HOUSE: &str = r#"
policy: house
purposes: { marketing: { default: denied, channels: [email] } }
channels: { email: { address: customer.traits.email, rate: 500/s, suppress_on: [bounced] } }
caps:
  news: { max: 2, per: 7d, purposes: [marketing], then: defer }
  all: { max: 9, per: 1d, scope: channel, then: skip }
quiet_hours: { zone: customer, from: "21:00", to: "08:00", then: defer, except: [service] }
exclusive: { offers: { journeys: ["promo/*"], then: skip } }
"#;

fn document(source: &str) -> Document {
    Document {
        kind: "policy".to_owned(),
        id: "house".to_owned(),
        version: 1,
        source: source.to_owned(),
        ..Default::default()
    }
}

fn rules_section(documents: Vec<Document>) -> String {
    rules::section(&rules::compile(documents), &Sent::of(Vec::new()).visit).into_string()
}

#[test]
fn rules_read_as_sentences() {
    let html = rules_section(vec![document(HOUSE)]);
    for sentence in [
        "<b>news</b>: at most 2 messages in 1w, counting messages for marketing. A message over \
         the cap is deferred",
        "<b>all</b>: at most 9 messages in 1d, per channel. A message over the cap is skipped.",
        "from 21:00 to 08:00 in the customer's time zone, except for service. A message is \
         deferred",
        "<b>marketing</b>: sent only if the customer opts in; separate consent for email",
        "<code>customer.traits.email</code>, at most 500/s; an address is suppressed after",
        "a hard bounce or 8 consecutive soft bounces",
        "a complaint rate above 0.08%",
        "among promo/*, only the running journey with the highest priority sends",
        "/console/write?document=policy%3Ahouse",
    ] {
        assert!(html.contains(sentence), "{sentence} in {html}");
    }
}

#[test]
fn a_cluster_without_a_policy_shows_its_defaults() {
    let page = rules_section(Vec::new());
    assert!(page.contains("Email: an address is suppressed after a hard bounce"));
}

#[test]
fn rules_that_cannot_be_read_are_shown_as_written() {
    let source = "policy: house\nnobody: knows <script>";
    let html = rules_section(vec![document(source)]);
    assert!(html.contains("class=\"trouble\""), "{html}");
    assert!(html.contains("nobody: knows &lt;script&gt;"), "{html}");
}

fn skip_reason(code: &str, today: u64) -> JourneyObstacle {
    JourneyObstacle {
        journey: "promo/spring".to_owned(),
        absent_path: String::new(),
        obstacle: Some(ObstacleCount {
            place: "step".to_owned(),
            name: "offer".to_owned(),
            code: code.to_owned(),
            text: format!("the message was deferred: {code}"),
            detail: code.to_owned(),
            count: 1_000,
            workspace: "default".to_owned(),
            customer_id: USER_INPUT.to_owned(),
            last_at: None,
            today,
        }),
    }
}

#[test]
fn a_skip_reason_links_to_its_step() {
    let rows = [
        skip_reason("message_deferred", 20),
        skip_reason("message_refused", 0),
    ];
    let html = skip_reasons::section(&rows).into_string();
    assert!(html.contains("<b>20</b>deferred today"), "{html}");
    assert_contains(&html, &["/console/journeys/promo%2Fspring/steps/offer"]);
    let (today, earlier) = html.split_once("Before today").unwrap();
    assert!(today.contains("message_deferred") && !today.contains("message_refused"));
    assert!(earlier.contains("message_refused"));
    assert!(!html.contains("<script"), "{html}");
    let cells = rows[0].cells();
    assert!(cells.contains(&("last customer".to_owned(), USER_INPUT.into())));
}

#[test]
fn a_global_variable_shows_the_user_who_set_it() {
    let variable = ContextFact {
        name: "call_centre_wait".to_owned(),
        r#type: "text".to_owned(),
        value_json: "\"long\"".to_owned(),
        default_json: "\"short\"".to_owned(),
        until: None,
        said: Some(Instruction {
            reason: String::new(),
            at: None,
            by: USER_INPUT.to_owned(),
        }),
    };
    let html = global_variables::section(&[variable], &Sent::of(Vec::new()).visit).into_string();
    assert_contains(&html, &["&lt;script&gt;=1+1", "method=\"post\""]);
    assert!(!html.contains("<script"), "{html}");
    assert!(!read_only(routes::POLICIES, html).contains("method=\"post\""));
    let text = global_variables::json("text", "007 \"x\"");
    assert_eq!(text, r#""007 \"x\"""#);
    assert_eq!(global_variables::json("int", " 7 "), "7");
}
