//! Who founds, and with which list a member may start.

use super::{Seed, Seeds};

const OWN: u64 = 7;

fn seeds(seeds: &[Seed]) -> Seeds {
    let named = seeds.iter().enumerate();
    Seeds(
        named
            .map(|(at, seed)| (format!("node-{at}:7703"), seed.clone()))
            .collect(),
    )
}

fn silent() -> Seed {
    Seed::Silent("connection refused".to_owned())
}

#[test]
fn only_the_first_of_a_list_founds_and_only_when_all_others_say_that_they_wait() {
    let founds = |list: &[Seed]| seeds(list).is_first_of_waiting();
    assert!(founds(&[Seed::Own, Seed::Waiting, Seed::Waiting]));
    assert!(founds(&[Seed::Own]), "a list of itself alone");
    assert!(!founds(&[Seed::Waiting, Seed::Own, Seed::Waiting]));
    assert!(!founds(&[Seed::Waiting, Seed::Waiting]), "not in the list");
    for doubt in [silent(), Seed::Member(OWN)] {
        assert!(!founds(&[Seed::Own, Seed::Waiting, doubt]));
    }
}

#[test]
fn member_starts_unless_its_list_leads_only_to_another_cluster() {
    let starts = |list: &[Seed]| seeds(list).check_cluster(OWN).is_ok();
    assert!(starts(&[]));
    assert!(starts(&[silent(), silent()]));
    assert!(starts(&[Seed::Own, Seed::Member(OWN), silent()]));
    assert!(starts(&[Seed::Waiting]));
    assert!(starts(&[Seed::Member(8), Seed::Member(OWN)]));
    assert!(!starts(&[Seed::Own, Seed::Member(8), silent()]));
    let refused = seeds(&[silent(), Seed::Member(8)]).check_cluster(OWN);
    let refused = refused.unwrap_err().to_string();
    assert!(refused.starts_with("node-1:7703 of --join belongs to cluster 0000000000000008"));
}

#[test]
fn wait_names_what_each_node_of_the_list_says() {
    let list = seeds(&[Seed::Own, Seed::Waiting, silent(), Seed::Member(8)]);
    let text = list.to_string();
    assert!(
        text.ends_with(
            ": node-0:7703 is this node, node-1:7703 is in no cluster, node-2:7703 has not reported (connection refused), \
             node-3:7703 is in cluster 0000000000000008"
        ),
        "{text}"
    );
}
