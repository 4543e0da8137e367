//! Reads the arrays in PostgreSQL's CSV, such as `{vip,"key account"}`.

/// The items of an array with one dimension, without its nulls. `None` for any other text.
pub(super) fn items(text: &str) -> Option<Vec<String>> {
    let mut rest = text
        .strip_circumfix('{', '}')
        .filter(|inner| !is_guid(inner))?;
    let mut items = Vec::new();
    while !rest.is_empty() {
        let (item, after) = match rest.strip_prefix('"') {
            Some(quoted) => quoted_item(quoted)?,
            None => plain_item(rest)?,
        };
        items.extend(item);
        rest = match after {
            "" => after,
            _ => after.strip_prefix(',')?,
        };
    }
    Some(items)
}

/// Windows writes a GUID in capitals and in braces.
fn is_guid(text: &str) -> bool {
    let is_guid_letter = |letter: char| matches!(letter, '0'..='9' | 'A'..='F' | '-');
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && text.chars().all(is_guid_letter)
}

/// The item up to the closing quote, and the text after that quote.
fn quoted_item(text: &str) -> Option<(Option<String>, &str)> {
    let (mut item, mut letters) = (String::new(), text.chars());
    loop {
        match letters.next()? {
            '"' => return Some((Some(item), letters.as_str())),
            '\\' => item.push(letters.next()?),
            letter => item.push(letter),
        }
    }
}

/// The item up to the next comma, and the text from that comma. PostgreSQL quotes every item that
/// is empty or contains a space, a quote or a brace.
fn plain_item(text: &str) -> Option<(Option<String>, &str)> {
    let (item, after) = text.split_at(text.find(',').unwrap_or(text.len()));
    let is_valid = !item.is_empty() && !item.contains([' ', '"', '{', '}']);
    is_valid.then(|| ((item != "NULL").then(|| item.to_owned()), after))
}
