//! Sign-in links, sessions in cookies, and the checks of an ID token.

use axum::http::HeaderMap;
use axum::http::header::{COOKIE, HOST, ORIGIN, SET_COOKIE};
use cookie::time::Duration;
use cookie::{Cookie, SameSite};
use data_encoding::BASE64URL_NOPAD;
use serde_json::{Value, json};

use super::provider::{Renewal, session_of};
use super::{Access, Session, SignInOptions, now};

fn node(own_secret: &str, shared_secrets: &[&str]) -> Access {
    let options = SignInOptions {
        shared_secrets: shared_secrets.iter().map(|it| (*it).to_owned()).collect(),
        ..SignInOptions::default()
    };
    Access::new(own_secret.as_bytes(), &options)
}

fn of_ann() -> Session {
    Session::new(Some("jd_1_ann".to_owned())).named("Ann")
}

fn request(cookies: &[String]) -> HeaderMap {
    HeaderMap::from_iter([
        (HOST, "localhost:7702".parse().unwrap()),
        (COOKIE, cookies.join("; ").into_bytes().try_into().unwrap()),
    ])
}

/// The cookies that store a session, as a browser sends them.
fn cookies(access: &Access, session: &Session) -> Vec<String> {
    let response = access.store(&request(&[]), session).unwrap();
    let lines = response.get_all(SET_COOKIE).iter();
    let pairs = lines.map(|it| it.to_str().unwrap().split(';').next().unwrap().to_owned());
    pairs.collect()
}

#[test]
fn a_link_opens_one_session() {
    let access = node("key", &[]);
    let token = access.new_token(None);
    assert_eq!(access.open_session(&token).unwrap().caller, None);
    assert_eq!(access.open_session(&token), None);
    assert_eq!(access.open_session("guessed"), None);
}

#[test]
fn a_session_is_valid_on_the_nodes_that_have_its_secret() {
    let ann = of_ann();
    let own = request(&cookies(&node("key", &[]), &ann));
    assert_eq!(node("key", &[]).session(&own).as_ref(), Some(&ann));
    assert_eq!(node("other", &[]).session(&own), None);

    let shared = request(&cookies(&node("key", &["old"]), &ann));
    assert_eq!(node("other", &["new", "old"]).session(&shared), Some(ann));
    assert_eq!(node("key", &["new"]).session(&shared), None);
}

#[test]
fn a_session_ends_cannot_be_changed_and_hides_its_token() {
    let access = node("key", &[]);
    let ended = Session {
        until: now() - 1,
        ..of_ann()
    };
    assert_eq!(access.session(&request(&cookies(&access, &ended))), None);
    let text = access.encrypt("session", &of_ann());
    let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).unwrap();
    assert!(!String::from_utf8_lossy(&bytes).contains("jd_1_ann"));
    let mut changed = text.clone();
    changed.replace_range(30..31, if &text[30..31] == "0" { "1" } else { "0" });
    let other_purpose = access.encrypt("sign-in", &of_ann());
    for (text, is_valid) in [
        (text.as_str(), true),
        (&changed, false),
        (&other_purpose, false),
        ("", false),
        ("00", false),
    ] {
        let cookies = ["name=Zoë".to_owned(), format!("journeyd-7702={text}.")];
        assert_eq!(
            access.session(&request(&cookies)).is_some(),
            is_valid,
            "{text}"
        );
    }
}

#[test]
fn large_tokens_are_split_over_cookies() {
    let access = node("key", &[]);
    let with_tokens = |id_size: usize, refresh_size: usize| Session {
        renewal: Some(Renewal {
            refresh_token: Some("r".repeat(refresh_size)),
            due_at: 1,
            expires_at: 2,
        }),
        ..Session::new(Some("t".repeat(id_size)))
    };
    let large = with_tokens(8_000, 2_000);
    let mut jar = cookies(&access, &large);
    assert_eq!(jar.len(), 4);
    assert!(jar.iter().all(|it| it.len() <= 4_096));
    assert_eq!(access.session(&request(&jar)), Some(large));
    let removed = access.remove(&request(&jar));
    let removed = removed.get_all(SET_COOKIE).iter();
    let removed = removed
        .map(|line| Cookie::parse(line.to_str().unwrap()).unwrap())
        .filter(|cookie| cookie.max_age() == Some(Duration::ZERO));
    assert_eq!(removed.count(), 4);

    // A sign-in from another site cannot see the old cookies, so it leaves some of them behind.
    let ann = of_ann();
    jar[0] = cookies(&access, &ann).remove(0);
    assert_eq!(access.session(&request(&jar)), Some(ann));

    let jar = cookies(&access, &with_tokens(10_000, 3_000));
    let renewal = access.session(&request(&jar)).unwrap().renewal.unwrap();
    assert_eq!(renewal.refresh_token, None);
    assert_eq!(access.store(&request(&[]), &with_tokens(12_000, 0)), None);
}

#[test]
fn cookies_are_secure_under_https() {
    for (has_tls, origin, is_secure) in [
        (false, None, false),
        (true, None, true),
        (false, Some("https://localhost:7702"), true),
        (true, Some("http://localhost:7702"), false),
    ] {
        let options = SignInOptions {
            has_tls,
            ..SignInOptions::default()
        };
        let mut request = request(&[]);
        if let Some(origin) = origin {
            request.insert(ORIGIN, origin.parse().unwrap());
        }
        let response = Access::new(b"key", &options).store(&request, &of_ann());
        let line = response.unwrap()[SET_COOKIE].to_str().unwrap().to_owned();
        let cookie = Cookie::parse(&line).unwrap();
        assert_eq!(cookie.secure().unwrap_or(false), is_secure, "{line}");
        assert_eq!(cookie.http_only(), Some(true), "{line}");
        assert_eq!(cookie.same_site(), Some(SameSite::Strict), "{line}");
        assert_eq!(cookie.path(), Some("/console"), "{line}");
    }
}

#[test]
fn an_id_token_must_belong_to_this_sign_in_and_client() {
    let read = |name: &str, value: Value| {
        let mut claims = json!({
            "aud": "console", "nonce": "n1", "sub": "17", "email": "ann@shop.example", "iat": 1_000, "exp": 1_400,
        });
        claims[name] = value;
        let payload = BASE64URL_NOPAD.encode(claims.to_string().as_bytes());
        let tokens = json!({ "id_token": format!("e30.{payload}.c2ln") });
        session_of(&tokens, "console", Some("n1"))
    };
    let session = read("aud", json!(["api", "console"])).unwrap();
    assert_eq!(session.user.as_deref(), Some("ann@shop.example"));
    // The provider's clock is decades behind.
    assert!(!session.has_expired_token());
    for (name, value) in [
        ("nonce", json!("n2")),
        ("nonce", Value::Null),
        ("aud", json!("api")),
        ("azp", json!("api")),
    ] {
        assert!(read(name, value).is_err(), "{name}");
    }
    assert!(session_of(&json!({ "access_token": "a" }), "console", None).is_err());
}
