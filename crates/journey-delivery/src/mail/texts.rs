//! Converts rendered content for use in an email.

/// One line: line breaks and other control characters become a space, for a header ends where a
/// line does. In non-ASCII text, repeated spaces become one, because the header encoding would
/// lose them between two encoded words.
pub(crate) fn one_line(text: &str) -> String {
    let is_break = |letter: char| letter.is_control() || matches!(letter, '\u{2028}' | '\u{2029}');
    let is_encoded = !text.is_ascii();
    let parts = text.split(|letter| is_break(letter) || (is_encoded && letter == ' '));
    let parts = parts.map(|part| part.trim_matches(' '));
    let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
    parts.join(" ")
}

/// Encodes a whole header value as RFC 2047 describes, with one word on each line.
pub(super) fn encoded_words(mut text: &str) -> String {
    /// As Base64 and with its delimiters, a word then fits a line beside the header's name.
    const WORD_SIZE_BYTES_MAX: usize = 39;
    let mut words = Vec::new();
    while !text.is_empty() {
        let (word, rest) = text.split_at(text.floor_char_boundary(WORD_SIZE_BYTES_MAX));
        let word = data_encoding::BASE64.encode(word.as_bytes());
        words.push(format!("=?utf-8?b?{word}?="));
        text = rest;
    }
    words.join("\r\n ")
}

/// Converts line endings to CRLF and removes other control characters except tabs.
pub(super) fn mail_lines(text: &str) -> String {
    // The control characters U+0080 to U+009F start with the byte 0xC2.
    let may_be_control = |byte: u8| byte.is_ascii_control() || byte == 0xC2;
    let mut lines = String::with_capacity(text.len() + text.len() / 8);
    let mut rest = text;
    while let Some(at) = rest.bytes().position(may_be_control) {
        lines.push_str(&rest[..at]);
        let mut letters = rest[at..].chars();
        match letters.next() {
            Some('\r') if letters.as_str().starts_with('\n') => {}
            Some('\r' | '\n') => lines.push_str("\r\n"),
            letter => lines.extend(letter.filter(|it| *it == '\t' || !it.is_control())),
        }
        rest = letters.as_str();
    }
    lines + rest
}

/// Reverses a template's HTML escaping for plain text.
pub(super) fn unescaped(text: &str) -> String {
    const SIGNS: [(&str, &str); 7] = [
        ("&lt;", "<"),
        ("&gt;", ">"),
        ("&quot;", "\""),
        ("&#x27;", "'"),
        ("&#39;", "'"),
        ("&#x2f;", "/"),
        // Must be last, or the resulting `&` could be unescaped again.
        ("&amp;", "&"),
    ];
    let found = SIGNS.iter().filter(|(escaped, _)| text.contains(escaped));
    found.fold(text.to_owned(), |text, (escaped, sign)| {
        text.replace(escaped, sign)
    })
}

/// Whether a `body` was written as HTML: it begins and ends with a tag.
pub(super) fn is_markup(body: &str) -> bool {
    let inner = body.trim().strip_prefix('<');
    let inner = inner.and_then(|inner| inner.strip_suffix('>'));
    inner.is_some_and(|inner| inner.starts_with(|c: char| c.is_ascii_alphabetic() || c == '!'))
}

/// Adds a hidden preheader, which inbox lists show after the subject.
pub(super) fn with_preheader(html: &str, preheader: &str) -> String {
    let text = preheader
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;");
    let hidden = format!("<div style=\"display:none;max-height:0;overflow:hidden\">{text}</div>");
    let lower_case = html.to_ascii_lowercase();
    let after_body = lower_case.find("<body").and_then(|tag| {
        let end = lower_case[tag..].find('>')?;
        Some(tag + end + 1)
    });
    match after_body {
        Some(at) => format!("{}{hidden}{}", &html[..at], &html[at..]),
        // Nothing may precede the head of a complete HTML document.
        None if lower_case.contains("<html") => html.to_owned(),
        None => format!("{hidden}{html}"),
    }
}

#[cfg(test)]
mod tests;
