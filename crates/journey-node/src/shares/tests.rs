//! How long a request waits for partitions that do not answer.

use journey_partition::{Answer, Refusal};
use journey_types::PartitionId;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::{SubmittedShare, answers_of};
use crate::limits::ANSWER_MAX;
use crate::node::Submitted;

/// Far more than what is ready takes, and over in a moment.
const ROUNDS: usize = 10_000;

#[tokio::test]
async fn a_request_whose_time_is_over_waits_for_no_partition_and_takes_what_is_there() {
    let (ready, answer) = oneshot::channel();
    let refused = Answer::Refused(Refusal::RetryInOrder);
    ready.send(vec![refused]).unwrap();
    let silent: Vec<_> = (0..5).map(|_| oneshot::channel()).collect();
    let (_open, silent): (Vec<_>, Vec<_>) = silent.into_iter().unzip();
    let shares = silent.into_iter().chain([answer]).enumerate();
    let here = shares.map(|(at, answer)| SubmittedShare {
        partition: PartitionId::new(u32::try_from(at).unwrap()),
        positions: vec![at],
        submitted: Submitted::Waiting(answer),
        _guard: None,
    });
    let begun = Instant::now().checked_sub(ANSWER_MAX).unwrap();
    let waiting = tokio::spawn(answers_of(here.collect(), begun, Some(ANSWER_MAX)));
    for _ in 0..ROUNDS {
        if waiting.is_finished() {
            break;
        }
        tokio::task::yield_now().await;
    }
    assert!(waiting.is_finished(), "one partition after another");
    let all = waiting.await.unwrap();
    let is_unknown = |answer: &Answer| matches!(answer, Answer::Refused(Refusal::OutcomeUnknown));
    let unknown = all.iter().filter(|(_, _, answers)| is_unknown(&answers[0]));
    assert_eq!(unknown.count(), 5);
}
