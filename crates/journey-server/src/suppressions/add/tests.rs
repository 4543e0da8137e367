//! Which addresses and channels an operator can add.

use super::{USUAL_CHANNELS, address_on, channel_named};

fn check(address: &str, channel: &str) -> Result<String, String> {
    let channel = channel_named(channel, &USUAL_CHANNELS.map(str::to_owned).into())?;
    let kind = channel.map(|it| journey_model::Policies::default().kind_of(it.as_str()));
    address_on(address, kind).map(|it| it.as_str().to_owned())
}

#[test]
fn usual_spellings_are_accepted() {
    for (address, channel, normalized) in [
        ("\"Lee, Ann\" <Ann@Example.COM>", "", "ann@example.com"),
        ("ann@example.com", "E-Mail", "ann@example.com"),
        ("+1 (415) 555-0123", "all", "+14155550123"),
        ("dGhl:APA91-b_x", "push", "dGhl:APA91-b_x"),
    ] {
        assert_eq!(check(address, channel).as_deref(), Ok(normalized));
    }
}

#[test]
fn a_suppression_that_would_block_nothing_is_rejected() {
    for (address, channel, cause) in [
        (" ", "", "is empty"),
        ("ann.example.com", "", "name its channel"),
        ("a@example.com, b@example.com", "", "not an e-mail address"),
        ("A <a@example.com>, B <b@example.com>", "", "not an e-mail"),
        ("ann@example.com;bounced", "", "not an e-mail address"),
        ("*@example.com", "email", "names a whole domain"),
        ("+14155550123", "email", "not an e-mail address"),
        ("ann@example.com", "sms", "not a phone number"),
        ("two words", "push", "without spaces"),
        ("ann@example.com", "emial", "use one of email, push"),
    ] {
        let message = check(address, channel).unwrap_err();
        assert!(message.contains(cause), "{address}: {message}");
    }
}
