//! What a crash may leave is mended, and what is damaged is refused: each kind of damage is made in
//! a real node's directory, and the node that is started on it says one clear thing and ends, or
//! serves.

mod cases;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use journey_client::wire;
use journey_client::wire::event_result::Status;
use journey_storage::keys::prefix_bounds;
use journey_storage::{Put, Table};
use tests::{NodeProcess, Refusals, http_get, wait_until};

use self::cases::{MENDED, REFUSED, open};
use crate::world::{World, accept, event, programs};

const JOURNEY: &str = "\
journey: rests
entry: [ { event: started } ]
key: event.id
steps:
  rest: { delay: 1d, next: end }
";
const N_EVENTS: u32 = 40;
/// So many that each of two partitions has some.
const N_CUSTOMERS: u32 = 20;

/// Which directory the damage is made in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Left {
    /// By a killed process: rows are behind the log.
    Killed,
    /// By one that was told to stop: everything is in the state.
    Stopped,
}

/// A node's directory after each way to end.
struct Directories {
    root: tempfile::TempDir,
}

impl Directories {
    async fn make() -> anyhow::Result<Self> {
        let root = tempfile::tempdir()?;
        let mut world = World::with_journeys(JOURNEY).await?;
        let data = world.directory.path().join("data");
        for number in 0..N_EVENTS {
            accept(&world.client, started(number)).await?;
        }
        world.node.kill()?;
        copy(&data, &root.path().join("Killed"))?;
        world.node.restart()?;
        anyhow::ensure!(world.node.terminate()?.success(), "the node did not stop");
        copy(&data, &root.path().join("Stopped"))?;
        Ok(Self { root })
    }

    /// A copy to make damage in.
    fn copy_of(&self, left: Left, name: &str) -> anyhow::Result<PathBuf> {
        let to = self.root.path().join(format!("case-{name}"));
        copy(&self.root.path().join(format!("{left:?}")), &to)?;
        Ok(to)
    }
}

fn started(number: u32) -> wire::CustomerEvent {
    event(
        &format!("c{}", number % N_CUSTOMERS),
        &format!("e{number}"),
        "started",
    )
}

fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let to = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy(&entry.path(), &to)?;
        } else {
            fs::copy(entry.path(), to)?;
        }
    }
    Ok(())
}

/// Starts a node that is expected to exit. A node that keeps running fails the test.
async fn start_and_end(directory: &Path) -> Output {
    const EXIT_MAX: Duration = Duration::from_secs(120);
    let output = tokio::process::Command::from(programs().command("journeyd"))
        .args(["start", "--http-listen", "", "--listen", "127.0.0.1:0"])
        .arg("--data-dir")
        .arg(directory)
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output();
    let output = tokio::time::timeout(EXIT_MAX, output).await;
    output.expect("the node exits").unwrap()
}

/// One line that begins with the program's name, and nothing that looks like a crash.
fn refusal_of(name: &str, output: &Output) -> String {
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(1), "{name}: {text}");
    for unwanted in ["panicked", "RUST_BACKTRACE"] {
        assert!(!text.contains(unwanted), "{name}: {text}");
    }
    let errors: Vec<&str> = text
        .lines()
        .filter(|line| line.starts_with("journeyd: "))
        .collect();
    assert_eq!(errors.len(), 1, "{name}: {text}");
    errors[0].to_owned()
}

/// Numbers behind such words differ from run to run.
fn numberless(text: &str) -> String {
    const WORDS: [&str; 10] = [
        "index", "entry", "at", "after", "term", "byte", "position", "node", "replica", "cluster",
    ];
    let mut before = "";
    let mut words = Vec::new();
    for word in text.split(' ') {
        let digits = |c: char| c.is_ascii_hexdigit();
        if let Some((head, tail)) = word.split_once("snap.0") {
            words.push(format!("{head}snap.N{}", tail.trim_start_matches(digits)));
            continue;
        }
        if word.starts_with("index=") {
            words.push("index=N".to_owned());
            continue;
        }
        // The id of a cluster is hexadecimal, and may begin with a letter.
        let is_number = before == "cluster" || word.starts_with(|c: char| c.is_ascii_digit());
        let bare = word.trim_end_matches([',', ';', ':', '.']);
        let is_hidden =
            is_number && WORDS.contains(&before) && bare.chars().all(|c| c.is_ascii_hexdigit());
        words.push(if is_hidden {
            word.replace(bare, "N")
        } else {
            word.to_owned()
        });
        before = word;
    }
    words.join(" ")
}

#[tokio::test]
async fn damaged_directories_are_refused_and_crashed_ones_mended() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directories = Directories::make().await?;
    let mut table = Refusals::new(
        "damage",
        "Damaged data directories",
        "The errors of `journeyd start` for a data directory that is corrupt, incomplete or from a later release. The node exits\n\
         with code 1 and changes nothing. Entry counts, terms and sizes are shown as N.",
    );
    table.section("The node does not start");
    for (name, left, damage, expected) in REFUSED {
        let directory = directories.copy_of(*left, name)?;
        table.replace(&directory.display().to_string(), "FOLDER");
        damage(&directory);
        let refusal = refusal_of(name, &start_and_end(&directory).await);
        table.row(&name.replace('-', " "), &numberless(&refusal))?;
        for part in *expected {
            assert!(refusal.contains(part), "{name}: no {part:?} in: {refusal}");
        }
        // A refusal changes nothing: the second start says the same.
        let again = refusal_of(name, &start_and_end(&directory).await);
        assert_eq!(again, refusal, "{name}");
    }
    table.section("Damage from a crash is repaired, and logged in one line");
    for (name, left, damage, expected) in MENDED {
        let directory = directories.copy_of(*left, name)?;
        table.replace(&directory.display().to_string(), "FOLDER");
        damage(&directory);
        let node = NodeProcess::start(&programs(), &directory, &[])?;
        let log = node.log();
        let is_told = |line: &&String| expected.iter().all(|part| line.contains(part));
        let n_told = log.iter().filter(is_told).count();
        assert_eq!(n_told, 1, "{name}: {log:#?}");
        let told = log.iter().find(is_told).cloned().unwrap_or_default();
        let (_, told) = told.split_once(" INFO ").unwrap_or_default();
        table.row(&name.replace('-', " "), &numberless(told))?;
        let client = journey_client::Client::connect(node.address()).await?;
        for number in 0..N_EVENTS {
            let result = crate::world::send(&client, started(number)).await?;
            let status = result.status();
            let is_known = status == Status::Duplicate;
            assert!(is_known, "{name}: event {number} is {status:?}");
        }
    }
    table.hold()
}

#[tokio::test]
async fn directory_in_use_is_refused_with_the_process_that_uses_it() -> anyhow::Result<()> {
    let world = World::start().await?;
    let directory = world.directory.path().join("data");
    let refusal = refusal_of("in use", &start_and_end(&directory).await);
    let user = format!(
        "is in use by another process (process id {})",
        world.node.id()
    );
    assert!(refusal.contains(&user), "{refusal}");
    assert!(
        refusal.contains("stop that process or use another data directory"),
        "{refusal}"
    );
    Ok(())
}

#[tokio::test]
async fn of_processes_that_race_for_a_new_directory_one_gets_it() -> anyhow::Result<()> {
    let root = tempfile::tempdir()?;
    let directory = root.path().join("data");
    let race = |number: u32| {
        let directory = directory.clone();
        tokio::task::spawn_blocking(move || {
            let started = NodeProcess::start(&programs(), &directory, &["--partitions", "1"]);
            (number, started)
        })
    };
    let (first, second) = tokio::join!(race(1), race(2));
    let (mut winners, mut refusals) = (BTreeSet::new(), Vec::new());
    // Both are kept until both have ended their start: a winner that stops at once would let the
    // other in.
    let ended = [first?, second?];
    for (number, started) in &ended {
        match started {
            Ok(_) => {
                winners.insert(*number);
            }
            Err(error) => refusals.push(error.to_string()),
        }
    }
    assert_eq!(winners.len(), 1, "{refusals:?}");
    assert!(
        refusals[0].contains("is in use by another process"),
        "{refusals:?}"
    );
    Ok(())
}

/// One damaged row stops its partition where it is read, for good and with its reason; the other
/// partition serves on.
#[tokio::test]
async fn a_partition_that_stops_lets_the_others_go_on() -> anyhow::Result<()> {
    let directories = Directories::make().await?;
    let directory = directories.copy_of(Left::Stopped, "one-partition")?;
    damage_customers(&directory)?;
    let mut node = NodeProcess::start(&programs(), &directory, &[])?;
    for _ in 0..2 {
        let client = journey_client::Client::connect(node.address()).await?;
        let (mut stopped, mut served) = (BTreeSet::new(), BTreeSet::new());
        for round in 0..2 {
            for customer in 0..N_CUSTOMERS {
                let number = N_EVENTS + round * N_CUSTOMERS + customer;
                let result = crate::world::send(&client, started(number)).await?;
                match (result.status(), result.reason.as_str()) {
                    (Status::Rejected, "PARTITION_STOPPED") => {
                        let told = &result.message;
                        assert!(told.contains("format 7") && !result.retry, "{result:?}");
                        stopped.insert(customer);
                    }
                    // The one that finds the row has no answer: what became of it is not known.
                    (Status::Rejected, "OUTCOME_UNKNOWN") if round == 0 => {}
                    (Status::Accepted | Status::Duplicate, _) => {
                        served.insert(customer);
                    }
                    _ => panic!("{result:?}"),
                }
            }
        }
        assert!(
            !stopped.is_empty() && !served.is_empty(),
            "{stopped:?} {served:?}"
        );
        assert!(stopped.is_disjoint(&served), "{stopped:?} {served:?}");
        assert_eq!(stopped.len() + served.len(), 20);
        let http = node.http().to_owned();
        let told = wait_until("the stopped partition in /readyz", async || {
            let ready = http_get(&http, "/readyz").ok()?;
            ready.body.contains("partition 0 stopped").then_some(ready)
        });
        let told = told.await?;
        assert_eq!(told.code, 503);
        assert!(told.body.contains("format 7"), "{told:?}");
        // What only the other one has is read as ever.
        let request = wire::GetCustomerRequest {
            customer_id: format!("c{}", served.first().unwrap()),
            ..Default::default()
        };
        client.get_customer(request).await?;
        // A start does not mend it, and keeps nobody else from being served.
        node.kill()?;
        node.restart()?;
    }
    Ok(())
}

/// Makes the customer rows of partition 0 unreadable.
fn damage_customers(directory: &Path) -> anyhow::Result<()> {
    let data = open(directory);
    let tree = data.state().tree("p0")?;
    let (from, to) = prefix_bounds(&Table::Customer.key().finish());
    let from = from.as_ref().map(Vec::as_slice);
    let rows = tree.range(from, to.as_ref().map(Vec::as_slice), 1_000)?;
    assert!(!rows.is_empty(), "no customer of partition 0 was written");
    for (key, mut row) in rows {
        row[0] = 7;
        tree.put_ordered(&[Put::set(key, row)])?;
    }
    data.state().flush_durable()?;
    Ok(())
}

/// The last log index that the rows of partition 0 may reflect.
fn rows_through(directory: &Path) -> anyhow::Result<u64> {
    let key = Table::Control.key().text("through").finish();
    let stored = open(directory).state().tree("p0")?.get(&key)?;
    let stored = stored.expect("a checkpoint was written");
    Ok(u64::from_be_bytes(stored.as_slice().try_into()?))
}

/// Marks the rows of partition 0 as reflecting more entries, as the start of a checkpoint does.
fn begin_checkpoint(directory: &Path, n_entries: u64) -> anyhow::Result<()> {
    let through = rows_through(directory)? + n_entries;
    let (data, key) = (open(directory), Table::Control.key().text("through"));
    let put = Put::set(key.finish(), through.to_be_bytes());
    data.state().tree("p0")?.put_ordered(&[put])?;
    Ok(data.state().flush_durable()?)
}

/// Returns the directory of a node that was killed with new events in its log only. It retries if
/// a periodic checkpoint ran before the kill.
async fn killed_before_checkpoint(directories: &Directories) -> anyhow::Result<PathBuf> {
    const ATTEMPTS_MAX: u32 = 10;
    for attempt in 0..ATTEMPTS_MAX {
        let directory = directories.copy_of(Left::Stopped, &format!("replay-{attempt}"))?;
        let through = rows_through(&directory)?;
        let mut node = NodeProcess::start(&programs(), &directory, &[])?;
        let client = journey_client::Client::connect(node.address()).await?;
        for number in N_EVENTS..3 * N_EVENTS {
            accept(&client, started(number)).await?;
        }
        node.kill()?;
        if rows_through(&directory)? == through {
            return Ok(directory);
        }
    }
    anyhow::bail!("a checkpoint ran before each of {ATTEMPTS_MAX} kills")
}

#[tokio::test]
async fn a_partition_that_stops_in_its_replay_is_not_mistaken_for_a_lost_log() -> anyhow::Result<()>
{
    let directories = Directories::make().await?;
    let directory = killed_before_checkpoint(&directories).await?;
    begin_checkpoint(&directory, 10)?;
    damage_customers(&directory)?;

    let error = refusal_of("replay", &start_and_end(&directory).await);
    assert!(error.contains("partition 0 stopped"), "{error}");
    assert!(error.contains("format 7"), "{error}");
    Ok(())
}

#[tokio::test]
async fn a_node_with_rows_ahead_of_its_log_does_not_start() -> anyhow::Result<()> {
    let directories = Directories::make().await?;
    let directory = directories.copy_of(Left::Stopped, "ahead")?;
    begin_checkpoint(&directory, 1_000)?;
    let Err(error) = NodeProcess::start(&programs(), &directory, &[]) else {
        panic!("the node started");
    };
    assert!(
        error.to_string().contains("durable entries are lost"),
        "{error}"
    );
    Ok(())
}
