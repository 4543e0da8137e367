//! The layout of `journeyctl --help`. clap lists all subcommands under one heading, so a help
//! template lists them in groups instead.

use clap::Command;

/// The heading of the flags that every command accepts.
pub(super) const GLOBAL_OPTIONS: &str = "Global options";

/// The headings of the top-level help, each with its commands. Tests that walk the help find the
/// commands under the headings that end in "commands".
const GROUPS: &[(&str, &[&str])] = &[
    (
        "Journey commands",
        &[
            "journey",
            "broadcast",
            "simulate",
            "forecast",
            "op",
            "segment",
            "context",
            "document",
            "image",
            "migrate",
            "console",
            "mcp",
        ],
    ),
    (
        "Customer and event commands",
        &[
            "customer",
            "ingest",
            "event",
            "schema",
            "source",
            "stream",
            "retention",
        ],
    ),
    (
        "Delivery commands",
        &[
            "worker",
            "queue",
            "connector",
            "message",
            "mail",
            "contact",
            "suppression",
            "deadletter",
        ],
    ),
    (
        "Analytics commands",
        &["overview", "report", "atlas", "discover", "decision"],
    ),
    (
        "Cluster commands",
        &[
            "cluster",
            "node",
            "partition",
            "job",
            "backup",
            "restore",
            "upgrade",
        ],
    ),
    (
        "Troubleshooting commands",
        &["doctor", "top", "debug", "log-level", "quarantine"],
    ),
    (
        "Access commands",
        &[
            "user",
            "token",
            "write-key",
            "link-key",
            "workspace",
            "audit",
        ],
    ),
    ("Settings commands", &["config", "completion"]),
];

/// The end of the top-level help.
pub(super) const FOOTER: &str = "Examples:
  journeyctl journey publish welcome.yaml
  journeyctl ingest events.jsonl
  journeyctl customer explain ann
  journeyctl cluster status --address http://10.0.0.1:7701

Exit codes:
  0   Success
  1   The command failed, found errors, or rejected lines (`ingest`, `simulate`)
  2   Invalid usage
  10  The cluster is not healthy (`cluster health`), a stop is not safe (`node restart-safe`),
      a contact is denied (`contact`), or the result is partial because a partition is unavailable
  75  Temporary failure (`mail bounce`)

Run `journeyctl <COMMAND> --help` for details about a command.";

/// Makes the help of `root` list its subcommands by [`GROUPS`].
pub(super) fn with_groups(root: Command) -> Command {
    let header = *root.get_styles().get_header();
    let literal = *root.get_styles().get_literal();
    let names = root.get_subcommands().map(Command::get_name);
    let width = names.map(str::len).max().unwrap_or_default();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n\n".to_owned();
    for (heading, names) in GROUPS {
        template.push_str(&format!("{header}{heading}:{header:#}\n"));
        for name in *names {
            let about = root.find_subcommand(name).and_then(Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            template.push_str(&format!("  {literal}{name:width$}{literal:#}  {about}\n"));
        }
        template.push('\n');
    }
    template.push_str(&format!("{header}{GLOBAL_OPTIONS}:{header:#}\n"));
    template.push_str("{options}{after-help}");
    root.help_template(template)
}

#[cfg(test)]
mod tests;
