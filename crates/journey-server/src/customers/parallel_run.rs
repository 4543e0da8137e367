//! `CompareParallelRun`: scans the customers twice in slot order, within the background budget.
//!
//! The first pass finds the periods that the send log and the run cover. The second compares each
//! customer. The page token carries the periods, so no node stores anything between two pages.

use std::ops::RangeInclusive;
use std::sync::Arc;

use journey_analysis::requests::{admitted_workspace, no_journey};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::parallel_run::{
    Comparison, FindingKind, RunRecordKind, TOLERANCE_DEFAULT,
};
use journey_model::{Catalog, ParallelRun, Plan};
use journey_node::catalogs;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::paging::not_of_this_list;
use journey_node::router::route::Routed;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::work_budget::WorkKind;
use journey_proto::v1::customer_service_client::CustomerServiceClient;
use journey_proto::v1::{
    CompareParallelRunRequest, CompareParallelRunResponse, ParallelRunFinding,
};
use journey_types::{JourneyId, N_SLOTS, Slot, TimeSpan, Timestamp, WorkspaceId};
use journey_wire::{add_comparison, timestamp_from_wire, timestamp_to_wire};
use tokio::time::Instant;
use tonic::Status;

use crate::limits::COMPARISON_PAGE_MAX;
use crate::slot_scan::SlotScan;

/// The first and the last of some instants. It is empty while `first` is later than `last`.
#[derive(Clone, Copy)]
struct Span {
    first: Timestamp,
    last: Timestamp,
}

impl Span {
    fn add(&mut self, at: Timestamp) {
        (self.first, self.last) = (self.first.min(at), self.last.max(at));
    }
}

/// The content of a page token.
#[derive(Clone, Copy)]
struct Cursor {
    /// The number of scanned slots, of both passes together.
    n_scanned: u16,
    rows: Span,
    decisions: Span,
}

impl Cursor {
    fn of(token: &str) -> Option<Self> {
        let (first, last) = (Timestamp::MAX, Timestamp::EPOCH);
        let numbers: Option<Vec<i64>> = token.split('/').map(|it| it.parse().ok()).collect();
        let span = |first, last| Span {
            first: Timestamp::from_unix_ms(first),
            last: Timestamp::from_unix_ms(last),
        };
        let (n_scanned, rows, decisions) = match numbers.as_deref() {
            Some(&[n_scanned, first_row, last_row, first, last]) => {
                (n_scanned, span(first_row, last_row), span(first, last))
            }
            None if token.is_empty() => (0, Span { first, last }, Span { first, last }),
            Some(_) | None => return None,
        };
        let n_scanned = u16::try_from(n_scanned).ok();
        Some(Self {
            n_scanned: n_scanned.filter(|it| *it < 2 * N_SLOTS)?,
            rows,
            decisions,
        })
    }

    /// Writes the position and the log's period into a page.
    fn write_to(self, page: &mut CompareParallelRunResponse) {
        let (rows, decisions) = (self.rows, self.decisions);
        let times = [rows.first, rows.last, decisions.first, decisions.last];
        if self.n_scanned < 2 * N_SLOTS {
            let times = times.map(|it| it.unix_ms().to_string()).join("/");
            page.next_page_token = format!("{}/{times}", self.n_scanned);
        }
        page.progress = f64::from(self.n_scanned) / f64::from(2 * N_SLOTS);
        if rows.first <= rows.last {
            page.log_first_at = Some(timestamp_to_wire(rows.first));
            page.log_last_at = Some(timestamp_to_wire(rows.last));
        }
    }
}

/// A valid request.
struct Call<'c> {
    node: &'c Node,
    scope: &'c RequestScope,
    request: &'c CompareParallelRunRequest,
    catalog: &'c Catalog,
    workspace: WorkspaceId,
    plan: &'c Plan,
    run: &'c ParallelRun,
    /// `since` and `until` of the request.
    selected: [Option<Timestamp>; 2],
}

/// The time of the send log's last row, or of any row from `wanted_since` on.
pub(crate) async fn log_end(
    node: &Node,
    mut request: CompareParallelRunRequest,
    wanted_since: Timestamp,
) -> Result<Option<Timestamp>, Status> {
    loop {
        let page = page(node, &RequestScope::default(), &request).await?;
        let last_at = page.log_last_at.as_ref().map(timestamp_from_wire);
        // The first pass is half of the work.
        if last_at >= Some(wanted_since) || page.progress >= 0.5 {
            return Ok(last_at);
        }
        request.page_token = page.next_page_token;
    }
}

pub(super) async fn page(
    node: &Node,
    scope: &RequestScope,
    request: &CompareParallelRunRequest,
) -> Result<CompareParallelRunResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    let catalog = catalogs::current(node).await?.1;
    let own = catalog.within(&workspace).serving(&workspace);
    let id = JourneyId::new(&request.journey).ok();
    let plan = id.and_then(|id| own.newest_plan(&id).map(Arc::clone));
    let plan = plan.ok_or_else(|| no_journey(&request.journey))?;
    let run = plan.parallel_run.as_ref().ok_or_else(|| {
        let journey = &plan.journey;
        let reason = format!("journey `{journey}` has no `parallel_run`; add it and publish");
        ServerError::Precondition { reason }
    })?;
    let selected = [&request.since, &request.until].map(|it| it.as_ref().map(timestamp_from_wire));
    if matches!(selected, [Some(since), Some(until)] if since > until) {
        return Err(ServerError::invalid("since", "is later than `until`").into());
    }
    let call = Call {
        node,
        scope,
        request,
        catalog: &catalog,
        workspace,
        plan: &plan,
        run,
        selected,
    };
    let deadline = Instant::now() + COMPARISON_PAGE_MAX;
    let mut total = CompareParallelRunResponse::default();
    let mut token = request.page_token.clone();
    loop {
        let page = Box::pin(node.read(scope, || call.scan(&token, deadline))).await?;
        token.clone_from(&page.next_page_token);
        add_comparison(&mut total, page);
        if token.is_empty() || scope.is_forwarded || Instant::now() > deadline {
            return Ok(total);
        }
    }
}

impl Call<'_> {
    /// Scans adjacent slots of one partition until the deadline.
    async fn scan(
        &self,
        token: &str,
        deadline: Instant,
    ) -> Result<CompareParallelRunResponse, Status> {
        let mut cursor = Cursor::of(token).ok_or_else(not_of_this_list)?;
        let first = Slot::new(cursor.n_scanned % N_SLOTS).ok_or_else(not_of_this_list)?;
        let (node, partition) = (self.node, self.node.partition_of_slot(first));
        let call = |channel| {
            let mut request = peer_request(self.request.clone(), &[partition]);
            token.clone_into(&mut request.get_mut().page_token);
            self.scope.workspaces.mark(&mut request);
            let mut service = CustomerServiceClient::new(channel);
            async move { service.compare_parallel_run(request).await }
        };
        let handle = match node.route_with(self.scope, partition, call).await? {
            Routed::Local(handle) => handle,
            Routed::Forwarded(page) => return Ok(page),
        };
        let comparison = (cursor.n_scanned >= N_SLOTS).then(|| self.comparison(cursor));
        let mut scan = SlotScan::new(node, &handle, first, Some(deadline));
        let mut total = CompareParallelRunResponse::default();
        let work = async {
            while let Some(batch) = scan.next_batch().await? {
                let mut page = CompareParallelRunResponse::default();
                for customer in &batch {
                    if customer.key().workspace == self.workspace
                        && let Some(state) = customer.state().map_err(internal)?
                        && state.is_person()
                    {
                        match &comparison {
                            Some(comparison) => self.compare(comparison, &state, &mut page),
                            None => self.measure(&state, &mut cursor),
                        }
                    }
                }
                add_comparison(&mut total, page);
            }
            Ok::<_, ServerError>(())
        };
        node.work_budget().pace(WorkKind::Simulation, work).await?;
        cursor.n_scanned += scan.next_slot()?.map_or(N_SLOTS, Slot::get) - first.get();
        cursor.write_to(&mut total);
        Ok(total)
    }

    fn measure(&self, state: &CustomerState, cursor: &mut Cursor) {
        let records = state.contact.run_records.iter();
        for record in records.filter(|it| it.journey == self.plan.journey) {
            if record.is_external() {
                cursor.rows.add(record.at);
            } else if record.kind != RunRecordKind::AlreadySent {
                cursor.decisions.add(record.at);
            }
        }
    }

    /// Near the ends of a period, the counterpart of a message can be outside of it.
    fn comparison(&self, cursor: Cursor) -> Comparison<'_> {
        let tolerance = match self.request.tolerance_seconds {
            0 => TOLERANCE_DEFAULT,
            seconds => TimeSpan::from_secs(seconds.into()),
        };
        let (
            Cursor {
                rows, decisions, ..
            },
            [since, until],
        ) = (cursor, self.selected);
        let published_at = self.catalog.parallel_run_since(&self.plan.journey);
        let started_at = published_at.map_or(decisions.first, |it| it.min(decisions.first));
        let ended_at = if self.run.is_live {
            decisions.last
        } else {
            let now = self.node.now();
            until.map_or(now.minus(tolerance), |it| it.min(now))
        };
        let logged_since = since.unwrap_or(rows.first.plus(tolerance));
        Comparison {
            plan: self.plan,
            run: self.run,
            tolerance,
            logged: logged_since..=until.unwrap_or(rows.last.minus(tolerance)),
            running: started_at..=ended_at,
        }
    }

    fn selected(&self) -> RangeInclusive<Timestamp> {
        let [since, until] = self.selected;
        since.unwrap_or(Timestamp::EPOCH)..=until.unwrap_or(Timestamp::MAX)
    }

    fn compare(
        &self,
        comparison: &Comparison<'_>,
        state: &CustomerState,
        page: &mut CompareParallelRunResponse,
    ) {
        let day = |at: Timestamp| at.to_string().chars().take_while(|it| *it != 'T').collect();
        let rows = state.contact.run_records.iter();
        for row in rows.filter(|it| it.is_external() && it.journey == self.plan.journey) {
            *page.log_rows_by_day.entry(day(row.at)).or_default() += 1;
        }
        for finding in state.compare_run(comparison, self.catalog, self.node.cluster_key()) {
            let (kind, at) = (finding.kind, finding.here_at.or(finding.there_at));
            let Some(at) = at.filter(|it| self.selected().contains(it)) else {
                continue;
            };
            *page.counts.entry(kind.code().to_owned()).or_default() += 1;
            if kind == FindingKind::OnlyHere {
                page.log_rows_by_day.entry(day(at)).or_default();
            }
            if kind.is_listed() {
                page.findings.push(ParallelRunFinding {
                    kind: kind.code().to_owned(),
                    customer_id: state.key.customer.to_string(),
                    step: finding.step,
                    here_at: finding.here_at.map(timestamp_to_wire),
                    there_at: finding.there_at.map(timestamp_to_wire),
                    reason: finding.reason,
                });
            }
        }
    }
}
