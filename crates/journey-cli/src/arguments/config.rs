//! `journeyctl config`: connection contexts.

use clap::Subcommand;

/// `journeyctl config …`
#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// List the contexts; a star marks the current one.
    #[command(after_help = "Examples:
  journeyctl config get-contexts")]
    GetContexts,
    /// Print the name of the current context.
    ///
    /// The exit code is 1 if there is no current context.
    #[command(after_help = "Examples:
  journeyctl config current-context")]
    CurrentContext,
    /// Set the current context, which commands use by default.
    #[command(after_help = "Examples:
  journeyctl config use-context shop")]
    UseContext {
        /// Context name.
        name: String,
    },
    /// Create or update a context.
    ///
    /// A new context needs --address. The flags --workspace, --ca-file and --token-file are
    /// optional. An update changes only the values that you pass.
    #[command(after_help = "Examples:
  journeyctl config set-context shop --address http://10.0.0.1:7701 --workspace shop
  journeyctl config set-context prod --address https://n1.example:7701 --token-file my.token")]
    SetContext {
        /// Context name.
        #[arg(value_parser = name)]
        name: String,
    },
    /// Delete a context; the cluster is not affected.
    #[command(after_help = "Examples:
  journeyctl config delete-context shop")]
    DeleteContext {
        /// Context name.
        name: String,
    },
}

fn name(text: &str) -> Result<String, String> {
    if text.trim().is_empty() || text.chars().any(char::is_control) {
        return Err("write a name such as production".to_owned());
    }
    Ok(text.to_owned())
}
