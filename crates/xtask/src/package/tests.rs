//! The tag check and the checksums of a release.

use super::{RELEASE, check_tag, checksums};

#[test]
fn only_the_tag_of_this_version_is_accepted() {
    check_tag(None).unwrap();
    check_tag(Some(&format!("v{RELEASE}"))).unwrap();
    for tag in ["", "v0.0.1", RELEASE, &format!("v{RELEASE}-rc1")] {
        let error = check_tag(Some(tag)).unwrap_err().to_string();
        assert!(error.contains(&format!("`v{RELEASE}`")), "{error}");
    }
}

#[test]
fn checksums_list_only_files_and_detect_a_change() {
    let directory = &std::env::temp_dir().join(format!("xtask-checksums-{}", std::process::id()));
    std::fs::create_dir_all(directory.join("kubernetes")).unwrap();
    std::fs::write(directory.join("b.deb"), "abc").unwrap();
    std::fs::write(directory.join("a.tgz"), "").unwrap();
    // The second run must not list the result of the first.
    checksums::create(directory).unwrap();
    checksums::create(directory).unwrap();
    assert_eq!(
        std::fs::read_to_string(directory.join("SHA256SUMS")).unwrap(),
        "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855  a.tgz\n\
         ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad  b.deb\n"
    );
    checksums::verify(directory).unwrap();
    std::fs::write(directory.join("b.deb"), "abd").unwrap();
    checksums::verify(directory).unwrap_err();
    std::fs::remove_dir_all(directory).unwrap();
}
