//! Translates the tags and blocks of Liquid, and those that Django has in common with it.

use std::collections::BTreeSet;

use super::dialect::Dialect;
use super::expression::{Parser, compared};
use super::operand::{Operand, Type, is_identifier};
use super::scope::{OUTER, Scope, own_name};
use super::tokens::{BLOCKS, Kind, Token, tokens};
use super::writer::{Outcome, Writer};
use super::{braze, customer_io, klaviyo};
use crate::limits::{DEPTH_MAX, VARIABLES_MAX};

/// An open `if`, `unless`, `case`, `for` or `capture`.
#[derive(Default)]
struct Block<'s> {
    name: &'s str,
    source: &'s str,
    /// The variables that were certain before the block, and at the end of all its closed branches.
    before: BTreeSet<String>,
    common: Option<BTreeSet<String>>,
    has_else: bool,
    /// The subject of a `case`, and the values of its branches so far.
    subject: Operand,
    values: Vec<Operand>,
    /// The variable of a `capture`, and whether its text has a tag.
    variable: &'s str,
    has_markup: bool,
}

struct Translator<'s, 'v> {
    scope: &'v mut Scope,
    blocks: Vec<Block<'s>>,
}

pub(super) fn translate(source: &str, dialect: Dialect, is_html: bool, writer: &mut Writer) {
    let tokens = tokens(source, dialect == Dialect::Klaviyo);
    let has_html = |it: &Token<'_>| {
        it.kind == Kind::Text && ["</", "<br"].iter().any(|tag| it.source.contains(tag))
    };
    let mut scope = Scope::new(dialect, is_html || tokens.iter().any(has_html));
    write(source, &tokens, &mut scope, &mut Writer::default());
    writer.move_to(0);
    writer.tag("", Ok(scope.restart()));
    write(source, &tokens, &mut scope, writer);
}

fn write<'s>(source: &'s str, tokens: &[Token<'s>], scope: &mut Scope, writer: &mut Writer) {
    let mut translator = Translator {
        scope,
        blocks: Vec::new(),
    };
    let offset = |part: &str| part.as_ptr().addr() - source.as_ptr().addr();
    for &token in tokens {
        writer.move_to(offset(token.source));
        // Liquid ignores the text between `case` and its first branch.
        let is_ignored = translator
            .blocks
            .last()
            .is_some_and(|it| it.name == "case" && it.values.is_empty() && !it.has_else);
        match token.kind {
            Kind::Trimmed => writer.trimmed(token.source),
            Kind::Text | Kind::Output if is_ignored => {}
            Kind::Text | Kind::Tag("raw") => {
                let has_markup = token.source.contains('<');
                translator
                    .blocks
                    .iter_mut()
                    .for_each(|it| it.has_markup |= has_markup);
                writer.text(token.source);
            }
            Kind::Output => writer.tag(token.source, translator.output(token.markup)),
            Kind::Tag(name) => writer.tag(token.source, translator.tag(name, token)),
            Kind::Invalid(reason) => writer.tag(token.source, Err(reason.to_owned())),
        }
        translator
            .scope
            .notes
            .drain(..)
            .for_each(|it| writer.note(it));
    }
    for block in translator.blocks {
        writer.move_to(offset(block.source));
        writer.tag(block.source, Err(format!("`end{}` is missing", block.name)));
    }
}

impl<'s> Translator<'s, '_> {
    fn output(&mut self, markup: &str) -> Outcome {
        if markup.is_empty() {
            return Ok(String::new());
        }
        let value = Parser::parse(markup, self.scope, Parser::filtered)?;
        self.blocks
            .iter_mut()
            .for_each(|it| it.has_markup |= value.has_markup);
        let value = self.with_markup(value)?;
        // Only `text` keeps Liquid's `.0` of a decimal without a fraction.
        let is_count = value.code.starts_with("loop.") || value.code.ends_with("length");
        let is_printable = value.kind == Type::Text
            || (value.kind == Type::Number && is_count)
            || ["unsubscribe_url", "preferences_url"].contains(&value.code.as_str());
        // `text` takes the fallback itself.
        let code = match value.code.split_once(" | or_else(") {
            _ if is_printable => value.code,
            Some((path, fallback))
                if !path.contains(['"', '(']) && !fallback.contains(['|', '[']) =>
            {
                format!("{path} | text({fallback}")
            }
            _ => value.text().code,
        };
        Ok(format!("{{{{ {code} }}}}"))
    }

    /// Liquid escapes nothing. The author's HTML must stay HTML, but customer data must not become it.
    fn with_markup(&self, value: Operand) -> Outcome<Operand> {
        // A variable and these filters keep HTML apart from data.
        let variable = value.code.trim_end_matches(" | text | trim");
        let is_intact = is_identifier(variable.trim_prefix(&format!("{OUTER}.")))
            || ["| nl2br", "| format_address"]
                .iter()
                .any(|end| value.code.ends_with(end));
        if !self.scope.is_html || !value.has_markup || is_intact {
            Ok(value)
        } else if value.has_data || value.kind != Type::Text {
            Err(
                "this mixes HTML with a value that is escaped; move the HTML out of the tag"
                    .to_owned(),
            )
        } else {
            Ok(value.pipe("safe", Type::Text))
        }
    }

    fn tag(&mut self, name: &'s str, token: Token<'s>) -> Outcome {
        let Token { source, markup, .. } = token;
        if BLOCKS.contains(&name) {
            if self.blocks.len() == DEPTH_MAX {
                return Err(format!("blocks can nest at most {DEPTH_MAX} deep"));
            }
            let before = self.scope.certain.clone();
            self.blocks.push(Block {
                name,
                source,
                before,
                ..Block::default()
            });
        }
        let condition = |scope: &mut Scope| Parser::parse(markup, scope, Parser::condition);
        let statement = match name {
            "if" => format!("if {}", condition(self.scope)?),
            "unless" => format!("if not ({})", condition(self.scope)?),
            "elsif" | "elif" => {
                self.branch(&["if", "unless"])?;
                format!("elif {}", condition(self.scope)?)
            }
            "else" | "empty" => self.otherwise()?,
            "case" => {
                let subject = Parser::parse(markup, self.scope, Parser::value)?;
                self.branch_block(&["case"])?.subject = subject;
                return Ok(String::new());
            }
            "when" => self.when(markup)?,
            "for" => self.for_loop(markup)?,
            "assign" => self.assign(markup)?,
            "include" => {
                let name = Parser::parse(markup, self.scope, Parser::value)?;
                format!("include {}", name.code)
            }
            "capture" => {
                let variable = markup.trim_matches(['"', '\'']);
                Parser::parse(variable, self.scope, Parser::name)?;
                self.branch_block(&["capture"])?.variable = variable;
                format!("set {}", self.scope.target(variable))
            }
            "endif" | "endunless" | "endcase" | "endfor" | "endcapture" => {
                return self.end(&name[3..]);
            }
            _ => {
                let own = match self.scope.dialect {
                    Dialect::Braze => braze::tag(name, markup),
                    Dialect::Klaviyo => klaviyo::tag(name, markup),
                    _ => customer_io::tag(name, markup),
                };
                return own.ok_or_else(|| format!("the tag `{name}` has no equivalent"));
            }
        };
        Ok(format!("{{% {statement} %}}"))
    }

    /// The innermost block, which must have one of these names.
    fn branch_block(&mut self, names: &[&str]) -> Outcome<&mut Block<'s>> {
        let block = self.blocks.last_mut().filter(|it| names.contains(&it.name));
        block.ok_or_else(|| format!("no `{}` is open here", names[0]))
    }

    /// Ends a branch of the innermost block, and starts the next one.
    fn branch(&mut self, names: &[&str]) -> Outcome<&mut Block<'s>> {
        let certain = self.scope.certain.clone();
        let block = self.branch_block(names)?;
        if block.has_else {
            return Err("a branch after `else` has no equivalent".to_owned());
        }
        if block.name != "case" || !block.values.is_empty() {
            block.common = Some(
                block
                    .common
                    .as_ref()
                    .map_or_else(|| certain.clone(), |it| it & &certain),
            );
        }
        self.scope.certain = self.branch_block(names)?.before.clone();
        self.branch_block(names)
    }

    fn otherwise(&mut self) -> Outcome {
        let block = self.branch(&["if", "unless", "case", "for"])?;
        block.has_else = true;
        let is_only = block.name == "case" && block.values.is_empty();
        if block.name == "for" {
            self.scope.loops.pop();
        }
        Ok(if is_only { "if true" } else { "else" }.to_owned())
    }

    fn when(&mut self, markup: &str) -> Outcome {
        let values = Parser::parse(markup, self.scope, |parser| {
            let mut values = vec![parser.value()?];
            while parser.take(",") || parser.take("or") {
                values.push(parser.value()?);
            }
            Ok(values)
        });
        let block = self.branch(&["case"])?;
        let keyword = if block.values.is_empty() {
            "if"
        } else {
            "elif"
        };
        let mut tests = Vec::new();
        for value in values.inspect_err(|_| block.values.push(Operand::default()))? {
            // Liquid renders every branch that matches, and not only the first.
            let may_repeat = |it: &Operand| {
                it.literal.is_none() || value.literal.is_none() || it.code == value.code
            };
            if block.values.len() == VARIABLES_MAX || block.values.iter().any(may_repeat) {
                return Err("several values may match; use `if`".to_owned());
            }
            tests.push(compared(&block.subject, "eq", &value));
            block.values.push(value);
        }
        Ok(format!("{keyword} {}", tests.join(" or ")))
    }

    fn for_loop(&mut self, markup: &str) -> Outcome {
        let variable = markup.split_whitespace().next().unwrap_or_default();
        let items = Parser::parse(markup, self.scope, |parser| {
            parser.name()?;
            parser.require("in")?;
            let mut items = parser.filtered()?;
            if items.kind != Type::List {
                items = items.pipe("each", Type::List);
            }
            let (is_reversed, mut bounds) = (parser.take("reversed"), [None, None]);
            loop {
                parser.take(",");
                let Some(idx) = ["offset", "limit"].iter().position(|it| parser.take(it)) else {
                    break;
                };
                parser.require(":")?;
                let bound = parser
                    .value()?
                    .as_integer()
                    .and_then(|it| u32::try_from(it).ok());
                bounds[idx] = Some(bound.ok_or("`limit` and `offset` must be literal numbers")?);
            }
            if let [offset, limit] = bounds
                && bounds != [None, None]
            {
                let end = limit.map(|it| (it + offset.unwrap_or(0)).to_string());
                items.code = items.sliced(&format!(
                    "{}:{}",
                    offset.unwrap_or(0),
                    end.unwrap_or_default()
                ));
            }
            Ok(if is_reversed {
                items.sliced("::-1")
            } else {
                items.code
            })
        });
        self.scope.loops.push(variable.to_owned());
        Ok(format!("for {} in {}", own_name(variable), items?))
    }

    fn assign(&mut self, markup: &str) -> Outcome {
        let (name, value) = markup.split_once('=').ok_or("`=` is missing")?;
        let name = Parser::parse(name, self.scope, |it| it.name().map(str::to_owned))?;
        let value = Parser::parse(value, self.scope, Parser::filtered);
        let value = value.and_then(|it| self.with_markup(it));
        // Later tags read the variable, even if its value needs a person.
        let name = self
            .scope
            .assign(&name, value.as_ref().is_ok_and(|it| it.has_markup))?;
        Ok(format!("set {name} = {}", value?.code))
    }

    fn end(&mut self, name: &str) -> Outcome {
        self.branch_block(&[name])?;
        let block = self.blocks.pop().unwrap_or_default();
        if name == "capture" {
            self.scope.assign(block.variable, block.has_markup)?;
            return Ok("{% endset %}".to_owned());
        }
        if name == "for" && !block.has_else {
            self.scope.loops.pop();
        }
        self.scope.certain = match block.common.filter(|_| block.has_else && name != "for") {
            Some(common) => &common & &self.scope.certain,
            None => block.before,
        };
        let code = match name {
            "for" => "{% endfor %}",
            "case" if block.values.is_empty() && !block.has_else => "",
            _ => "{% endif %}",
        };
        Ok(code.to_owned())
    }
}
