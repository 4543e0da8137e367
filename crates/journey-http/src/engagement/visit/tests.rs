//! The detection of machines.

use axum::body::Body;

use super::*;

const FIREFOX: &str = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

fn visit(method: &str, headers: &[(&str, &str)], target: Option<&str>) -> Visit {
    let mut request = Request::builder().method(method);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let request = request.body(Body::empty()).unwrap();
    Visit::of(&request, target.map(str::to_owned))
}

#[test]
fn user_agents_tell_people_from_machines() {
    let gmail =
        "Mozilla/5.0 (Windows NT 5.1; rv:11.0) Gecko Firefox/11.0 (via ggpht.com GoogleImageProxy)";
    let prefetch = "Mozilla/5.0 (Windows NT 10.0) Chrome/42.0.2311.135 Safari/537.36 Edge/12.246";
    let phone = "Mozilla/5.0 (Linux; Android 13; CUBOT P80) Chrome/120.0 Mobile Safari/537.36";
    for (agent, is_machine_open, is_machine_click) in [
        (FIREFOX, false, false),
        (gmail, false, false),
        (phone, false, false),
        (
            "Microsoft Office/16.0 (Microsoft Outlook 16.0)",
            false,
            true,
        ),
        ("Mozilla/5.0", true, true),
        (prefetch, true, true),
        ("Mozilla/5.0 (compatible; bingbot/2.0)", true, true),
        ("python-requests/2.32", true, true),
        ("", true, true),
    ] {
        let found = [None, Some("a")].map(|it| visit("GET", &[("user-agent", agent)], it).machine);
        let expected = [is_machine_open, is_machine_click];
        let expected = expected.map(|it| it.then_some(MachineReason::UserAgent));
        assert_eq!(found, expected, "{agent}");
    }
}

#[test]
fn head_requests_and_prefetches_are_machines() {
    let headers = [
        ("user-agent", FIREFOX),
        ("sec-purpose", "prefetch;prerender"),
    ];
    for visit in [
        visit("HEAD", &headers[..1], None),
        visit("GET", &headers, None),
    ] {
        assert_eq!(visit.machine, Some(MachineReason::Prefetch));
    }
}

#[test]
fn only_clicks_on_different_links_are_a_burst() {
    let machines = |targets: [Option<&str>; 3]| {
        let mut visits = targets.map(|it| visit("GET", &[("user-agent", FIREFOX)], it));
        mark_burst(&mut visits);
        visits.map(|it| it.machine)
    };
    assert_eq!(machines([None, Some("a"), Some("a")]), [None; 3]);
    assert_eq!(
        machines([None, Some("a"), Some("b")]),
        [Some(MachineReason::Burst); 3]
    );
}
