//! Tests which stored format can be activated, given the formats that the nodes support.

use super::*;

fn nodes(formats: &[u32]) -> Vec<wire::NodeRelease> {
    let numbered = (1..).zip(formats);
    let node = |(node, format): (u64, &u32)| wire::NodeRelease {
        node,
        release: "0.4.0".to_owned(),
        newest_format: *format,
        holds_unsealed: false,
    };
    numbered.map(node).collect()
}

fn next_of(formats: &[u32]) -> Next {
    next(&nodes(formats), StoredFormat::new(5))
}

#[test]
fn a_format_is_ready_once_every_node_reads_it() {
    assert_eq!(next_of(&[5, 5]), Next::Nothing);
    assert_eq!(next_of(&[6, 6]), Next::Ready(StoredFormat::new(6)));
}

#[test]
fn nodes_that_hold_it_up_are_named_with_the_remedy() {
    let next = next_of(&[6, 5, 0]);
    let told = note(&next, StoredFormat::new(5));
    assert_eq!(
        told,
        "format 6 cannot be activated yet: node 2 (release 0.4.0) reads up to 5, node 3 does not answer; upgrade every node \
         to the newest release first"
    );
}
