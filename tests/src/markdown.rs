//! The fenced blocks of a Markdown page.

/// A fenced block of a page.
#[derive(Debug)]
pub struct Block {
    /// The page and line, such as `docs/tutorial.md:12`.
    pub place: String,
    /// The line of the opening fence, from 1.
    pub line: usize,
    /// The words after the fence, without the title.
    pub words: String,
    /// The file name in `title="NAME"`.
    pub file: Option<String>,
    /// The lines between the fences.
    pub text: String,
}

/// The text after the backticks, if the line opens or closes a block.
#[must_use]
pub fn fence(line: &str) -> Option<&str> {
    line.trim_start().strip_prefix("```")
}

/// The blocks of the page `name`.
///
/// # Panics
/// When the last block is not closed.
#[must_use]
pub fn blocks(name: &str, page: &str) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut open: Option<Block> = None;
    for (number, line) in (1..).zip(page.lines()) {
        match (fence(line), &mut open) {
            (Some(info), None) => {
                let titled = info.split_once(" title=");
                open = Some(Block {
                    place: format!("{name}:{number}"),
                    line: number,
                    words: titled.map_or(info, |(words, _)| words).to_owned(),
                    file: titled.map(|(_, file)| file.trim_matches('"').to_owned()),
                    text: String::new(),
                });
            }
            (Some(_), Some(_)) => blocks.extend(open.take()),
            (None, Some(block)) => block.text.extend([line, "\n"]),
            (None, None) => {}
        }
    }
    assert!(open.is_none(), "{name} ends inside of a block");
    blocks
}
