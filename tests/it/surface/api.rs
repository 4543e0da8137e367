//! Lists the RPCs, message fields and enum values in the public `.proto` files.

use std::collections::BTreeSet;
use std::path::Path;

use super::Names;

/// How the comment of an RPC starts if only nodes may call it.
const INTERNAL_MARK: &str = "Internal";

/// One RPC, message field or enum value.
struct Declaration {
    /// The enclosing service, message or enum, followed by any nested types.
    scopes: Vec<String>,
    /// The statement, without options in braces, such as `uint32 partitions = 1`.
    text: String,
    is_internal: bool,
}

impl Declaration {
    /// The service, message or enum at the top level of the file.
    fn owner(&self) -> &str {
        &self.scopes[0]
    }

    /// The identifiers in the statement, which include the types that it refers to.
    fn identifiers(&self) -> impl Iterator<Item = &str> {
        self.text.split(|c: char| !c.is_alphanumeric() && c != '_')
    }

    fn name(&self) -> String {
        format!("{}: {}", self.scopes.join("."), self.text)
    }
}

/// The declarations of the package `journey.v1`.
#[derive(Default)]
pub(super) struct Api {
    declarations: Vec<Declaration>,
}

impl Api {
    pub(super) fn read(root: &Path) -> anyhow::Result<Self> {
        let mut api = Self::default();
        for entry in std::fs::read_dir(root.join("proto/journey/v1"))? {
            api.parse(&std::fs::read_to_string(entry?.path())?);
        }
        Ok(api)
    }

    fn parse(&mut self, source: &str) {
        // The open blocks. A block that adds nothing to a name, such as a `oneof`, is `None`.
        let mut blocks: Vec<Option<String>> = Vec::new();
        let mut statement = String::new();
        let mut comment = String::new();
        for line in source.lines() {
            let (code, line_comment) = line.split_once("//").unwrap_or((line, ""));
            comment.push_str(line_comment);
            for character in code.chars().chain([' ']) {
                if !matches!(character, '{' | '}' | ';') {
                    statement.push(character);
                    continue;
                }
                let words: Vec<&str> = statement.split_whitespace().collect();
                let keyword = words.first().copied().unwrap_or_default();
                let is_field = character == ';' && !["", "option", "reserved"].contains(&keyword);
                if !blocks.is_empty() && (keyword == "rpc" || is_field) {
                    let is_marked = comment.trim_start().starts_with(INTERNAL_MARK);
                    self.declarations.push(Declaration {
                        scopes: blocks.iter().flatten().cloned().collect(),
                        text: words.join(" "),
                        is_internal: keyword == "rpc" && is_marked,
                    });
                }
                if character == '{' {
                    let is_named = ["service", "message", "enum", "extend"].contains(&keyword);
                    blocks.push(is_named.then(|| words[1].to_owned()));
                } else if character == '}' {
                    blocks.pop();
                }
                statement.clear();
                comment.clear();
            }
        }
    }

    /// All declarations.
    pub(super) fn names(&self) -> Names {
        self.declarations.iter().map(Declaration::name).collect()
    }

    /// The declarations without the internal RPCs, and without the types that only they use.
    pub(super) fn public_names(&self) -> Names {
        let (internal, public): (Vec<_>, Vec<_>) = self
            .declarations
            .iter()
            .partition(|declaration| declaration.is_internal);
        let used_internally = self.types_used_by(internal);
        let mut entry_points = public.clone();
        entry_points.retain(|declaration| !used_internally.contains(declaration.owner()));
        let used_publicly = self.types_used_by(entry_points);
        let is_public =
            |owner: &str| used_publicly.contains(owner) || !used_internally.contains(owner);
        public
            .into_iter()
            .filter(|declaration| is_public(declaration.owner()))
            .map(Declaration::name)
            .collect()
    }

    /// The identifiers that these declarations use, directly or through other types.
    fn types_used_by<'a>(&'a self, mut pending: Vec<&'a Declaration>) -> BTreeSet<&'a str> {
        let mut used = BTreeSet::new();
        while let Some(declaration) = pending.pop() {
            for identifier in declaration.identifiers() {
                if used.insert(identifier) {
                    let all = self.declarations.iter();
                    pending.extend(all.filter(|member| member.owner() == identifier));
                }
            }
        }
        used
    }
}

#[test]
fn internal_rpcs_and_their_own_types_are_not_public() {
    let mut api = Api::default();
    api.parse(
        "service Shop {
           // Returns a page.
           rpc Get(Page) returns (Page) { option (permission) = { roles: [ADMIN] }; }
           // Internal. Only nodes call it.
           rpc Relay(Batch) returns (Page);
         }
         message Page { reserved 2; oneof body { string text = 1; } }
         message Batch { repeated Item items = 1; }
         message Item { Page page = 1; }",
    );
    assert_eq!(api.names().len(), 5);
    let public: Vec<String> = api.public_names().into_iter().collect();
    assert_eq!(
        public,
        [
            "Page: string text = 1",
            "Shop: rpc Get(Page) returns (Page)"
        ]
    );
}
