//! Source files: a display name and the text.

/// One file or other text input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// The name in diagnostics, such as a path or `<stdin>`.
    pub name: String,
    /// Its text: one or more YAML documents.
    pub text: String,
}

impl Source {
    /// A source of that name and text.
    #[must_use]
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            text: text.into(),
        }
    }
}
