//! Which panics leave flushes that never return.

use std::fs;

use super::{contained_open, is_engine_thread, panic_stops_flushes};
use crate::{Engine as _, Put, SledEngine, SledOptions};

/// What a thread of that name finds.
fn on_thread<T: Send + 'static>(name: &str, find: impl FnOnce() -> T + Send + 'static) -> T {
    let thread = std::thread::Builder::new().name(name.to_owned());
    thread.spawn(find).unwrap().join().unwrap()
}

#[test]
fn a_panic_of_a_writing_thread_does_and_that_of_an_opening_one_does_not() {
    let name = "sled-io-7";
    assert!(on_thread(name, panic_stops_flushes));
    assert!(!on_thread("journeyd", panic_stops_flushes));
    let opening =
        contained_open(|| on_thread(name, || (is_engine_thread(), panic_stops_flushes())));
    assert_eq!(opening, Ok((true, false)));
}

#[test]
fn sled_writes_on_threads_of_that_name() {
    let directory = tempfile::tempdir().unwrap();
    let engine = SledEngine::open(SledOptions {
        path: directory.path().to_owned(),
        segment_size_bytes: crate::limits::STATE_SEGMENT_SIZE_BYTES,
        value_size_bytes_max: crate::limits::LOG_VALUE_SIZE_BYTES_MAX,
        cache_capacity_bytes: 16 * 1_024 * 1_024,
    })
    .unwrap();
    let tree = engine.tree("some").unwrap();
    let put = Put {
        key: b"key".to_vec(),
        value: Some(b"value".to_vec()),
    };
    tree.put_ordered(&[put]).unwrap();
    engine.flush_durable().unwrap();
    let threads = fs::read_dir("/proc/self/task").unwrap();
    let names = threads.filter_map(|task| fs::read_to_string(task.ok()?.path().join("comm")).ok());
    let names: Vec<String> = names.collect();
    let writes = names.iter().any(|name| name.starts_with(super::WRITERS));
    assert!(writes, "{names:?}");
}
