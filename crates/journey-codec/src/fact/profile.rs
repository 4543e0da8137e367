//! Customer profile facts.

use journey_customer::profile::ProfileFact;

use crate::wire::message::kinds;

kinds! {
    ProfileFact as "Fact" {
        structs {
            10 => TraitChanged as "TraitChanged" {
                1 => name,
                2 => value,
                4 => set_at,
            },
            39 => TraitsSetAgain as "TraitsSetAgain" {
                1 => names,
                2 => set_at,
            },
            85 => TraitsSourceSet as "TraitsToldBy" {
                1 => names,
                2 => source,
            },
            52 => InterestUpdated as "InterestTold" {
                1 => name,
                2 => weight,
            },
            17 => LifecycleChanged as "LifecycleChanged" {
                1 => stage,
            },
        }
    }
}
