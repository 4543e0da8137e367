//! Who is locked out by failed sign-ins, and who is not.

use std::net::Ipv4Addr;

use journey_types::Timestamp;

use super::{Attempt, Attempts};
use crate::limits::{ATTEMPT_COUNTERS_MAX, SIGN_IN_WINDOW};

fn from_client(number: u32) -> Attempt<'static> {
    Attempt {
        email: "ann",
        client: Some(Ipv4Addr::from_bits(number).into()),
        device: None,
        at: Timestamp::EPOCH,
    }
}

/// How many of 200 repetitions of the attempt are admitted.
fn n_admitted(attempts: &Attempts, attempt: &Attempt<'_>) -> usize {
    (0..200).filter(|_| attempts.count(attempt).is_ok()).count()
}

#[test]
fn one_client_locks_out_only_itself_and_only_for_the_window() {
    let (attempts, mut stranger) = (Attempts::new(), from_client(1));
    assert_eq!(n_admitted(&attempts, &stranger), 10);
    assert_eq!(attempts.count(&stranger), Err(SIGN_IN_WINDOW));
    assert_eq!(attempts.count(&from_client(2)), Ok(()));
    stranger.at = stranger.at.plus(SIGN_IN_WINDOW);
    assert_eq!(n_admitted(&attempts, &stranger), 10);
    attempts.unlock("ann", stranger.client);
    assert_eq!(n_admitted(&attempts, &stranger), 10);
}

#[test]
fn many_clients_share_one_limit_and_lock_out_no_known_device() {
    let attempts = Attempts::new();
    let guesses = (0..20).map(|number| n_admitted(&attempts, &from_client(number)));
    assert_eq!(guesses.sum::<usize>(), 30);
    let mut known = from_client(0);
    known.device = Some("laptop");
    assert_eq!(attempts.count(&known), Ok(()));
    attempts.succeed(&known);
    assert_eq!(n_admitted(&attempts, &from_client(99)), 0);
    assert_eq!(n_admitted(&attempts, &known), 10);
}

#[test]
fn many_device_tokens_share_one_limit() {
    let attempts = Attempts::new();
    let guesses = (0..20).map(|number| {
        let token = format!("token {number}");
        let attempt = Attempt {
            device: Some(&token),
            ..from_client(0)
        };
        n_admitted(&attempts, &attempt)
    });
    assert_eq!(guesses.sum::<usize>(), 50);
}

#[test]
fn one_client_cannot_try_any_number_of_email_addresses() {
    let attempts = Attempts::new();
    let guesses = (0..20).map(|number| {
        let email = format!("user {number}");
        let attempt = Attempt {
            email: &email,
            ..from_client(0)
        };
        n_admitted(&attempts, &attempt)
    });
    assert_eq!(guesses.sum::<usize>(), 100);
}

#[test]
fn successful_attempts_do_not_count() {
    let (attempts, attempt) = (Attempts::new(), from_client(1));
    for _ in 0..200 {
        assert_eq!(attempts.count(&attempt), Ok(()));
        attempts.succeed(&attempt);
    }
}

#[test]
fn a_flood_of_clients_ends_no_lockout() {
    let attempts = Attempts::new();
    let clients = 0..u32::try_from(ATTEMPT_COUNTERS_MAX).unwrap();
    let guesses = clients.filter(|number| attempts.count(&from_client(*number)).is_ok());
    assert_eq!(guesses.count(), 30);
}
