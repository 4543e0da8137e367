//! What it costs to encrypt a value and to open it again: its key made from the first secret, and
//! the value encrypted.

use divan::Bencher;
use divan::counter::BytesCount;
use journey_storage::EncryptionKeys;

/// A short customer, a usual one, a full row, a full batch of the journal.
const SIZES: [usize; 4] = [300, 1_500, 4_096, 48 * 1_024];

fn main() {
    divan::main();
}

#[divan::bench(args = SIZES)]
fn encrypt(bencher: Bencher<'_, '_>, size_bytes: usize) {
    let (keys, value) = (EncryptionKeys::for_memory(), vec![7; size_bytes]);
    let mut index = 0;
    bencher
        .counter(BytesCount::new(size_bytes))
        .bench_local(|| {
            index += 1;
            keys.log_entry(1, index)
                .map(|key| key.encrypt(b"place", &value))
        });
}

#[divan::bench(args = SIZES)]
fn open(bencher: Bencher<'_, '_>, size_bytes: usize) {
    let keys = EncryptionKeys::for_memory();
    let encrypted = keys.log_entry(1, 1).expect("nothing is forgotten");
    let encrypted = encrypted.encrypt(b"place", &vec![7; size_bytes]);
    bencher
        .counter(BytesCount::new(size_bytes))
        .with_inputs(|| encrypted.clone())
        .bench_local_values(|encrypted| {
            keys.log_entry(1, 1)
                .and_then(|key| key.decrypt(b"place", encrypted))
        });
}
