//! Who said which cluster and workspace are meant.

use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory as _, FromArgMatches as _};

use super::{Arguments, help};

/// Who says something, from the farthest to the closest to the command: the closest is heard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Said {
    /// Nobody: it is the default.
    Nowhere,
    /// The context in use.
    InUse,
    /// A variable of the environment.
    Environment,
    /// A flag.
    Flag,
}

/// Who said each of what says where a command goes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Given {
    pub(crate) address: Said,
    pub(crate) workspace: Said,
    pub(crate) context: Said,
    pub(crate) ca_file: Said,
    /// The token or its file.
    pub(crate) token: Said,
}

impl Given {
    fn of(matches: &ArgMatches) -> Self {
        let said = |argument: &str| match matches.value_source(argument) {
            Some(ValueSource::CommandLine) => Said::Flag,
            Some(ValueSource::EnvVariable) => Said::Environment,
            _ => Said::Nowhere,
        };
        Self {
            address: said("address"),
            workspace: said("workspace"),
            context: said("context"),
            ca_file: said("ca_file"),
            token: said("token").max(said("token_file")),
        }
    }
}

impl Arguments {
    /// Reads what was typed (the first is the program's name), and who said it.
    pub(crate) fn read(
        typed: impl IntoIterator<Item = std::ffi::OsString>,
    ) -> Result<(Self, Given), clap::Error> {
        let mut command = help::with_groups(Self::command());
        let matches = command.try_get_matches_from_mut(typed)?;
        let arguments = Self::from_arg_matches(&matches);
        let arguments = arguments.map_err(|error| error.format(&mut command))?;
        Ok((arguments, Given::of(&matches)))
    }
}
