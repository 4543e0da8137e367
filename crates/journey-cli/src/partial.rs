//! Marks partial results: with a warning, an exit code, a JSON field and a CSV column.

use std::process::ExitCode;

use journey_client::partial_result_text;
use serde::Serialize;
use serde_json::Value;

use crate::cluster::UNHEALTHY;
use crate::output::remark;

/// Warns if partitions are missing, and returns the exit code. A script that does not know partial
/// results sees a failure.
pub(crate) fn warn(missing: &[u32]) -> ExitCode {
    let Some(text) = partial_result_text(missing) else {
        return ExitCode::SUCCESS;
    };
    remark(format_args!(
        "warning: partial result: {text}; run `journeyctl cluster health` for the cause"
    ));
    ExitCode::from(UNHEALTHY)
}

/// Adds `partitionsMissing` to a partial result, or to each element of a list.
pub(crate) fn json(document: &impl Serialize, missing: &[u32]) -> serde_json::Result<Value> {
    let mut document = serde_json::to_value(document)?;
    if !missing.is_empty() {
        let objects = if let Value::Array(elements) = &mut document {
            elements.as_mut_slice()
        } else {
            std::slice::from_mut(&mut document)
        };
        for object in objects.iter_mut().filter_map(Value::as_object_mut) {
            object.insert("partitionsMissing".to_owned(), missing.into());
        }
    }
    Ok(document)
}

/// Adds the column `partitions_missing` to a partial result.
pub(crate) fn csv(text: String, missing: &[u32]) -> String {
    if missing.is_empty() {
        return text;
    }
    let numbers: Vec<String> = missing.iter().map(u32::to_string).collect();
    let numbers = numbers.join(" ");
    let (mut marked, mut cell, mut is_quoted) = (String::new(), "partitions_missing", false);
    for character in text.chars() {
        is_quoted ^= character == '"';
        if character == '\n' && !is_quoted {
            marked.push(',');
            marked.push_str(cell);
            cell = &numbers;
        }
        marked.push(character);
    }
    marked
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn only_a_partial_result_is_marked() {
        let table = || "step,entered\n\"a \"\"b\"\"\nc\",1\n".to_owned();
        assert_eq!(super::csv(table(), &[]), table());
        let marked = "step,entered,partitions_missing\n\"a \"\"b\"\"\nc\",1,0 7\n";
        assert_eq!(super::csv(table(), &[0, 7]), marked);

        let list = json!([{ "id": "a" }]);
        assert_eq!(super::json(&list, &[]).unwrap(), list);
        let marked = json!([{ "id": "a", "partitionsMissing": [0] }]);
        assert_eq!(super::json(&list, &[0]).unwrap(), marked);
        assert_eq!(super::json(&list[0], &[0]).unwrap(), marked[0]);
    }
}
