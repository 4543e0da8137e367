//! Klaviyo's condition groups. All groups must match, each with any of its conditions.

use journey_types::imported_trait_name;
use serde_json::Value as Json;

use crate::campaign::conditions::{
    ENTRY, EVENT, TRAITS, all, any, count, exists, is_set, items, negated_if, number, test, text,
    unknown,
};
use crate::template::{field, klaviyo_column, quoted};

/// Where a condition is evaluated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Site {
    Trigger,
    Step,
}

/// The flows, templates and metrics of all files.
pub(super) struct Resources<'j>(pub(super) Vec<&'j Json>);

impl Resources<'_> {
    /// The attributes of a resource.
    pub(super) fn find(&self, kind: &str, id: &Json) -> Option<&Json> {
        let resource = self
            .0
            .iter()
            .find(|it| it["type"] == kind && it["id"] == *id);
        resource.map(|it| &it["attributes"])
    }

    /// The event name of a metric.
    pub(super) fn metric(&self, id: &Json) -> Option<&str> {
        self.find("metric", id)?["name"].as_str()
    }

    /// `None` if the filter is empty.
    pub(super) fn filter(&self, filter: &Json, site: Site) -> Option<String> {
        let Some(groups) = filter["condition_groups"].as_array() else {
            return is_set(filter).then(|| unknown(filter));
        };
        let or_unknown = |found: Option<String>, it: &Json| found.or_else(|| Some(unknown(it)));
        let condition = |it: &Json| or_unknown(self.condition(it, site), it);
        let group = |it: &Json| any(items(&it["conditions"]).iter().map(condition));
        all(groups.iter().map(|it| or_unknown(group(it), it)))
    }

    fn condition(&self, condition: &Json, site: Site) -> Option<String> {
        let trigger = if site == Site::Trigger { EVENT } else { ENTRY };
        match condition["type"].as_str()? {
            "profile-property" => comparison(
                TRAITS,
                &property_name(&condition["property"])?,
                &condition["filter"],
            ),
            "metric-property" => {
                comparison(trigger, condition["field"].as_str()?, &condition["filter"])
            }
            "profile-metric"
                if condition["measurement"] == "count" && !is_set(&condition["metric_filters"]) =>
            {
                self.event_count(condition, site)
            }
            _ => None,
        }
    }

    fn event_count(&self, condition: &Json, site: Site) -> Option<String> {
        let event = quoted(self.metric(&condition["metric_id"])?);
        let (filter, period) = (
            &condition["measurement_filter"],
            &condition["timeframe_filter"],
        );
        let (sign, limit) = (
            sign(filter["operator"].as_str()?)?,
            count(&filter["value"])?,
        );
        let window = match period["operator"].as_str()? {
            "alltime" => String::new(),
            "in-the-last" => format!(
                ", \"{}{}\"",
                count(&period["quantity"])?,
                period["unit"].as_str()?.get(..1)?
            ),
            "flow-start" => {
                let is_none = match (sign, limit) {
                    ("==", 0) | ("<", 1) => true,
                    (">" | "!=", 0) | (">=", 1) => false,
                    _ => return None,
                };
                let has_happened = test(&format!("history.last({event}) > entry.occurred_at"));
                return Some(match site {
                    Site::Trigger => is_none.to_string(),
                    Site::Step => negated_if(is_none, has_happened),
                });
            }
            _ => return None,
        };
        Some(format!("history.count({event}{window}) {sign} {limit}"))
    }
}

/// The trait of `first_name`, `location['city']` or `properties['Favorite Color']`.
pub(super) fn property_name(property: &Json) -> Option<String> {
    let name = property.as_str()?;
    let custom = name.strip_circumfix("properties['", "']");
    let location = name.strip_circumfix("location['", "']");
    let location = location.map(|field| format!("${field}"));
    let name = custom.or(location.as_deref()).unwrap_or(name);
    let is_nested = name.contains('[') || (custom.is_none() && name.contains('.'));
    let name = imported_trait_name(klaviyo_column(name));
    (!is_nested && !name.is_empty()).then_some(name)
}

fn sign(operator: &str) -> Option<&'static str> {
    Some(match operator {
        "equals" => "==",
        "not-equals" => "!=",
        "greater-than" => ">",
        "greater-than-or-equal" => ">=",
        "less-than" => "<",
        "less-than-or-equal" => "<=",
        _ => return None,
    })
}

fn comparison(map: &str, name: &str, filter: &Json) -> Option<String> {
    let (path, value) = (field(map, name), &filter["value"]);
    let operator = filter["operator"].as_str()?;
    let positive = operator.trim_start_matches("not-");
    // An import stores a column of digits as numbers, which have no methods of text.
    let as_text = if number(value).is_some() {
        format!("string({path})")
    } else {
        path.clone()
    };
    let condition = match (text(&filter["type"]).as_str(), positive) {
        ("existence", "is-set" | "set") => exists(map, name),
        _ if value.is_null() => return None,
        ("numeric", _) => test(&format!("{path} {} {}", sign(positive)?, number(value)?)),
        // An import stores `True` and `FALSE` as booleans.
        ("string", "equals") if let Ok(flag) = text(value).to_lowercase().parse::<bool>() => {
            test(&format!("{path} in [{value}, {flag}]"))
        }
        ("string" | "boolean", "equals") => test(&format!("{path} == {value}")),
        ("string", "in") => test(&format!("{path} in {value}")),
        ("string", "contains") => test(&format!("{as_text}.contains({value})")),
        ("string", "starts-with") => test(&format!("{as_text}.startsWith({value})")),
        ("string", "ends-with") => test(&format!("{as_text}.endsWith({value})")),
        ("list", "contains") => test(&format!("{value} in {path}")),
        _ => return None,
    };
    Some(negated_if(positive != operator, condition))
}
