//! What `deadletter` and `quarantine` have in common: asking before everything is meant, and saying
//! what was done.

use std::future::Future;
use std::io::IsTerminal as _;
use std::process::ExitCode;

use journey_client::{ClientError, wire};

use crate::arguments::IncidentArguments;
use crate::output::{Output, must_confirm};

/// Things of one page of a list.
const PAGE_SIZE: u32 = 500;

/// The request for the first page of a list.
pub(crate) const fn list_request(filter: wire::SetAsideFilter) -> wire::ListSetAsideRequest {
    wire::ListSetAsideRequest {
        filter: Some(filter),
        page_size: PAGE_SIZE,
        page_token: String::new(),
    }
}

/// Calls until everything that is meant is done, and prints what was; the exit code is 1 when
/// something was not.
pub(crate) async fn carry_out<F>(
    what: &IncidentArguments,
    filter: Option<wire::SetAsideFilter>,
    done: &str,
    output: Output,
    call: impl Fn(wire::SetAsideRequest) -> F,
) -> anyhow::Result<ExitCode>
where
    F: Future<Output = Result<wire::SetAsideReport, ClientError>>,
{
    let mut sum = wire::SetAsideReport::default();
    loop {
        let request = wire::SetAsideRequest {
            ids: what.ids.clone(),
            filter: filter.clone(),
            dry_run: what.dry_run,
            even_withdrawn: false,
        };
        let report = call(request).await?;
        sum.matched += report.matched;
        sum.done += report.done;
        sum.results.extend(report.results);
        sum.more = report.more;
        // A call that did nothing would do nothing again.
        if !report.more || report.done == 0 {
            return show_report(&sum, what.dry_run, done, output);
        }
    }
}

/// Answers whether a filter is meant rather than ids. Everything at once takes `--yes`,
/// `--dry-run`, or a yes typed.
pub(crate) fn confirm(
    what: &IncidentArguments,
    is_everything: bool,
    verb: &str,
) -> anyhow::Result<bool> {
    if !what.ids.is_empty() {
        anyhow::ensure!(is_everything, "give either ids or a filter");
        return Ok(false);
    }
    if !is_everything || what.dry_run || what.yes {
        return Ok(true);
    }
    anyhow::ensure!(
        std::io::stdin().is_terminal(),
        "this would {verb} everything in the workspace; add --yes to confirm, or --dry-run to \
         preview"
    );
    must_confirm(&format!("{verb} everything in the workspace?"))?;
    Ok(true)
}

fn show_report(
    sum: &wire::SetAsideReport,
    is_dry: bool,
    done: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    output.print_with(sum, || {
        let told = sum.results.iter();
        for result in told.filter(|result| is_dry || !result.note.is_empty()) {
            let note = if result.note.is_empty() { "" } else { ": " };
            output.text(&format!("{}{note}{}", result.id, result.note))?;
        }
        let more = if sum.more { ", and there are more" } else { "" };
        output.text(&if is_dry {
            format!("{} would be {done}{more}", sum.matched)
        } else {
            format!("{} of {} {done}{more}", sum.done, sum.matched)
        })
    })?;
    Ok(if is_dry || sum.done == sum.matched {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// The totals of all partitions and workspaces, in one line.
pub(crate) fn held_text(what: &str, held: wire::SetAsideSum) -> String {
    let what = match held.count {
        1 => what.trim_end_matches('s'),
        _ => what,
    };
    format!(
        "{} {what} in the cluster, {} of {} KiB",
        held.count,
        held.size_bytes.div_ceil(1_024),
        held.size_bytes_max / 1_024
    )
}
