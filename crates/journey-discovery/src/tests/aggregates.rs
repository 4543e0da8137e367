//! Zones, attribution, topics and preferences.

use journey_types::TimeSpan;

use super::{analysis, customer_events, scripted_events};
use crate::{
    AttributionRule, AttributionStudy, PreferenceStudy, Selection, TopicStudy, ZoneCell, ZoneStudy,
};

#[test]
fn zones_are_counted_by_page_and_device() {
    let (hero, foot) = (
        "page=/,zone=hero,device=phone",
        "page=/,zone=foot,device=desk",
    );
    let events = scripted_events(&[
        (
            3,
            &format!("zoneShown,{hero} clicked,{hero} clicked,{hero}"),
        ),
        (5, &format!("impression,{hero} exposure,{foot}")),
        (
            2,
            "page_viewed,name=/,device=phone identify,zone=Europe/Paris",
        ),
    ]);
    let [map] = &analysis(ZoneStudy::default(), &events)[..] else {
        panic!("not one page");
    };
    assert_eq!(map.devices, ["phone", "desk"]);
    assert_eq!(map.visitors, [10, 5]);
    let expected = ZoneCell {
        exposures: 8,
        clicks: 6,
        saw: 8,
        clicked: 3,
    };
    assert_eq!(
        (&*map.zones[0].name, map.zones[0].cells[0]),
        ("hero", expected)
    );
    assert_eq!(
        [&expected, &map.zones[1].cells[1]].map(|it| map.heat(it)),
        [4, 0]
    );
}

#[test]
fn each_goal_is_attributed_once_by_its_rule() {
    let script = "x,feature=old x x x,feature=a x,feature=b x,feature=b buy,total=10 buy,total=4";
    for (rule, expected) in [
        (AttributionRule::Last, "- 1 4, b 1 10, a 0 0, old 0 0"),
        (AttributionRule::First, "- 1 4, a 1 10, b 0 0, old 0 0"),
        (AttributionRule::Even, "- 1 4, a 0.5 5, b 0.5 5, old 0 0"),
    ] {
        let study = AttributionStudy::new(
            "buy".to_owned(),
            Some("total".to_owned()),
            vec!["feature".to_owned()],
            rule,
            TimeSpan::from_secs(300),
        );
        let attribution = analysis(study, &customer_events("ann", script));
        let rows = attribution.rows.iter();
        let rows = rows.map(|it| {
            format!(
                "{} {} {}",
                it.name.as_deref().unwrap_or("-"),
                it.goals,
                it.value
            )
        });
        assert_eq!(rows.collect::<Vec<_>>().join(", "), expected);
        assert_eq!((attribution.goals, attribution.value), (2.0, 14.0));
    }
}

#[test]
fn topics_of_mentions_are_counted() {
    let events = scripted_events(&[
        (
            2,
            "mention,topic=price,sentiment=-0.5 chat,topic=price,text=hm",
        ),
        (
            1,
            "mention,topic=price,sentiment=1 mention message_opened,topic=news",
        ),
    ]);
    let topics = analysis(TopicStudy::new(None), &events);
    let rows = topics.iter();
    let rows = rows.map(|it| {
        (
            it.topic.as_deref(),
            it.mentions,
            it.people,
            it.negative,
            it.sentiment,
        )
    });
    let expected = [(Some("price"), 5, 3, 2, Some(0.0)), (None, 1, 1, 0, None)];
    assert_eq!(rows.collect::<Vec<_>>(), expected);
}

#[test]
fn no_row_or_difference_reveals_a_group_below_the_minimum() {
    // With exact counts, subtracting sizes from colours would reveal the one XXL customer.
    let events = scripted_events(&[
        (23, "buy,colour=blue,size=M buy,colour=blue buy,colour=red"),
        (1, "buy,colour=blue,size=XXL"),
        (6, "buy,colour=red,size=M"),
        (6, "buy,colour=red,size=M buy,colour=teal"),
        (1, &["buy,fuel=coal"; 30].join(" ")),
    ]);
    let attributes = ["colour", "size", "fuel"].map(str::to_owned).to_vec();
    let study = PreferenceStudy::new(attributes, None, 10.try_into().unwrap());
    let rows = analysis(study, &events);
    let rows = rows
        .iter()
        .map(|it| (&*it.attribute, it.value.as_deref(), it.people));
    let expected = [
        ("colour", Some("blue"), 20),
        ("colour", None, 10),
        ("size", Some("M"), 30),
    ];
    assert_eq!(rows.collect::<Vec<_>>(), expected);
}

#[test]
fn conditions_on_one_field_are_alternatives() {
    let mut selection = Selection::default();
    for condition in ["name=a", "name = b", "lifecycle!=START"] {
        selection.require(condition.parse().unwrap());
    }
    let events = customer_events("ann", "a b,lifecycle=DONE b,lifecycle=START c");
    let taken: Vec<bool> = events.iter().map(|it| selection.matches(it)).collect();
    assert_eq!(taken, [true, true, false, false]);
    assert!("a==b".parse::<crate::Condition>().is_err());
}
