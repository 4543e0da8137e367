//! Decodes the cause of a stored skip reason.
//!
//! Stored formats 1 to 5 record the cause only as text, so that text never changes. The node decodes
//! it here, and clients receive the result as a field of the API.

/// Returns the path of the absent value that a stored cause reports, such as
/// `customer.traits.plan`. `None` if the cause is another error, or if the value has no path.
#[must_use]
pub fn absent_path(cause: &str) -> Option<String> {
    // Written by MiniJinja, for a template.
    if let Some((before, _)) = cause.split_once("` is undefined") {
        return before.rsplit('`').next().map(str::to_owned);
    }
    // Written by `journey-expression`. A map without a path, such as "the item", has no backticks.
    let (name, rest) = cause.split_once("no field `")?.1.split_once("` in ")?;
    let map = rest.strip_prefix('`')?.split('`').next()?;
    Some(format!("{map}.{name}"))
}

#[cfg(test)]
mod tests {
    use super::absent_path;

    #[test]
    fn the_stored_texts_are_decoded() {
        for (error, path) in [
            (
                "no field `a` in `customer.traits`",
                Some("customer.traits.a"),
            ),
            ("no field `a` in the item", None),
            ("`entry.a` is undefined", Some("entry.a")),
            ("`a` is int and has no field `b`", None),
        ] {
            let cause = format!("content `note`, line 1: {error}");
            assert_eq!(absent_path(&cause).as_deref(), path, "{cause}");
        }
    }
}
