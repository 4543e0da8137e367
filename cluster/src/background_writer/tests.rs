//! Output that stalls, is full, or accepts only part of a line.

use std::io::{self, Write};
use std::sync::Arc;

use parking_lot::{Condvar, Mutex};

use super::{BackgroundWriter, WAITING_SIZE_BYTES_MAX};

/// How the mock output handles writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mood {
    Takes,
    StandsStill,
    IsFull,
    /// Accepts this many bytes, and is then full.
    TakesOnly(usize),
}

/// The mock's behavior and the bytes that it has received.
type Taken = Mutex<(Mood, Vec<u8>)>;

#[derive(Clone)]
struct Reader(Arc<(Taken, Condvar)>);

impl Reader {
    fn that(mood: Mood) -> Self {
        Self(Arc::new((Mutex::new((mood, Vec::new())), Condvar::new())))
    }

    fn becomes(&self, mood: Mood) {
        self.0.0.lock().0 = mood;
        self.0.1.notify_all();
    }

    /// Waits until `wanted` has been written, and returns the whole output.
    fn has_read(&self, wanted: &str) -> String {
        let mut state = self.0.0.lock();
        loop {
            let text = String::from_utf8(state.1.clone()).unwrap();
            if text.contains(wanted) {
                return text;
            }
            self.0.1.wait(&mut state);
        }
    }
}

impl Write for Reader {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let (state, changed) = &*self.0;
        let mut state = state.lock();
        while state.0 == Mood::StandsStill {
            changed.wait(&mut state);
        }
        let n_taken = match state.0 {
            Mood::TakesOnly(n) if n > 0 => {
                let n_taken = n.min(bytes.len());
                state.0 = Mood::TakesOnly(n - n_taken);
                n_taken
            }
            Mood::IsFull | Mood::TakesOnly(_) => return Err(io::ErrorKind::StorageFull.into()),
            Mood::Takes | Mood::StandsStill => bytes.len(),
        };
        state.1.extend_from_slice(&bytes[..n_taken]);
        changed.notify_all();
        Ok(n_taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn writer_to(reader: &Reader) -> BackgroundWriter {
    let tell_lost = Box::new(|n_lines| format!("{n_lines} lost\n").into_bytes());
    BackgroundWriter::spawn("test", reader.clone(), tell_lost)
}

#[test]
fn a_reader_that_stands_still_holds_nobody_up_and_what_it_missed_is_told() {
    let reader = Reader::that(Mood::StandsStill);
    let writer = writer_to(&reader);
    let line = vec![b'x'; WAITING_SIZE_BYTES_MAX / 4];
    for _ in 0..10 {
        writer.say(line.clone());
    }
    // Four lines are queued, and the thread may hold a fifth.
    let n_lost = writer.n_lost();
    assert!((5..=6).contains(&n_lost), "{n_lost}");
    writer.flush();
    reader.becomes(Mood::Takes);
    reader.has_read(&format!("{n_lost} lost\n"));
    writer.flush();
    assert_eq!(writer.n_lost(), n_lost);
}

#[test]
fn a_full_disk_loses_lines_and_tells_so_when_there_is_room_though_nobody_speaks() {
    let reader = Reader::that(Mood::IsFull);
    let writer = writer_to(&reader);
    writer.say(b"one\n".to_vec());
    writer.say(b"two\n".to_vec());
    writer.flush();
    assert_eq!(writer.n_lost(), 2);
    reader.becomes(Mood::Takes);
    assert_eq!(reader.has_read("lost"), "2 lost\n");
    writer.say(b"three\n".to_vec());
    assert_eq!(reader.has_read("three"), "2 lost\nthree\n");
}

#[test]
fn nothing_goes_on_in_a_line_that_was_written_in_part() {
    let reader = Reader::that(Mood::TakesOnly(3));
    let writer = writer_to(&reader);
    writer.say(b"torn line\n".to_vec());
    writer.flush();
    reader.becomes(Mood::Takes);
    assert_eq!(reader.has_read("lost"), "tor\n1 lost\n");
}
