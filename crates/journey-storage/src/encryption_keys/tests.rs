//! Keys over restarts, and the file that holds them.

use super::*;

fn encrypted(keys: &EncryptionKeys, index: u64) -> Option<Vec<u8>> {
    let key = keys.log_entry(3, index)?;
    Some(key.encrypt(b"place", b"what she said"))
}

fn opens(keys: &EncryptionKeys, index: u64, encrypted: &[u8]) -> bool {
    let key = keys.log_entry(3, index);
    let opened = key.and_then(|key| key.decrypt(b"place", encrypted.to_vec()));
    opened.is_some_and(|opened| opened == b"what she said")
}

#[test]
fn what_is_forgotten_is_forgotten_by_the_file_too() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("KEYS");
    let keys = EncryptionKeys::open_or_create(&path).unwrap();
    let (early, late) = (encrypted(&keys, 7).unwrap(), encrypted(&keys, 8).unwrap());
    let before = fs::read(&path).unwrap();
    keys.forget_log(3, 7).unwrap();
    let again = EncryptionKeys::open_or_create(&path).unwrap();
    for keys in [&keys, &again] {
        assert!(!opens(keys, 7, &early) && opens(keys, 8, &late));
        assert!(keys.log_entry(2, 7).is_some() && keys.log_entry(4, 0).is_some());
    }
    assert_ne!(fs::read(&path).unwrap(), before);
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
    // Another log of the group begins where the one before was purged.
    again.begin_log(3).unwrap();
    assert!(again.log_entry(3, 0).is_some() && !opens(&again, 8, &late));
}

#[test]
fn nobody_else_may_read_the_file() {
    use std::os::unix::fs::PermissionsExt as _;
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("KEYS");
    let keys = EncryptionKeys::open_or_create(&path).unwrap();
    keys.forget_log(0, 0).unwrap();
    assert_eq!(
        fs::metadata(&path).unwrap().permissions().mode() & 0o777,
        0o600
    );
}

#[test]
fn damaged_file_is_refused_with_what_to_do() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("KEYS");
    drop(EncryptionKeys::open_or_create(&path).unwrap());
    let whole = fs::read(&path).unwrap();
    for (at, byte) in [
        (0, b'J'),
        (40, whole[40] ^ 1),
        (whole.len() - 1, !whole[whole.len() - 1]),
    ] {
        let mut damaged = whole.clone();
        damaged[at] = byte;
        fs::write(&path, damaged).unwrap();
        let message = EncryptionKeys::open_or_create(&path)
            .unwrap_err()
            .to_string();
        assert!(message.contains("KEYS is damaged"), "{message}");
    }
    fs::write(&path, &whole[..whole.len() - 5]).unwrap();
    assert!(EncryptionKeys::open_or_create(&path).is_err());
}
