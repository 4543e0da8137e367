//! A proof of work that makes each submitted address cost the browser some hashing.
//!
//! A solution is a nonce with which the SHA-256 of `CHALLENGE ADDRESS NONCE` starts with zero bits.
//! It is valid for one address, and the challenge is signed and expires, so no node stores anything.

use data_encoding::HEXLOWER;
use journey_model::SignupForm;
use journey_types::{ClusterKey, Fingerprint, Timestamp};
use ring::digest::{SHA256, digest};
use subtle::ConstantTimeEq as _;

use super::Inputs;
use crate::limits::{FORM_CHALLENGE_LIFETIME, FORM_PROOF_BITS};

/// The input with the challenge.
pub(super) const CHALLENGE: &str = "challenge";
/// The input with the solution.
pub(super) const NONCE: &str = "nonce";
/// Solves the challenge when the form is submitted.
pub(super) const SCRIPT: &str = include_str!("proof_of_work.js");

/// The challenge for a version of a form: `TIME.SIGNATURE`.
pub(super) fn challenge(key: &ClusterKey, revision: &str, at: Timestamp) -> String {
    let at = at.unix_ms().to_string();
    let signature = Fingerprint::of_texts(key, &["", "form challenge", revision, &at]);
    format!("{at}.{}", HEXLOWER.encode(signature.bytes()))
}

pub(super) fn is_solved(key: &ClusterKey, revision: &str, inputs: &Inputs, now: Timestamp) -> bool {
    let parts = [CHALLENGE, SignupForm::EMAIL, NONCE].map(|it| inputs.get(it).map_or("", |it| it));
    let at = parts[0].split('.').next().and_then(|it| it.parse().ok());
    let is_current = at.map(Timestamp::from_unix_ms).is_some_and(|at| {
        let expected = challenge(key, revision, at);
        bool::from(expected.as_bytes().ct_eq(parts[0].as_bytes()))
            && now.since(at) < FORM_CHALLENGE_LIFETIME
    });
    is_current && has_zero_bits(&parts.join(" "))
}

pub(super) fn has_zero_bits(text: &str) -> bool {
    let hash = digest(&SHA256, text.as_bytes());
    let first = hash.as_ref().first_chunk();
    first.is_some_and(|it| u32::from_be_bytes(*it).leading_zeros() >= FORM_PROOF_BITS)
}
