//! A history is in place completely or not at all, and other data is never touched.

use std::fs;

use super::DemoDirectory;

#[test]
fn an_interrupted_history_is_deleted() -> anyhow::Result<()> {
    let path = tempfile::tempdir()?;
    let unfinished = DemoDirectory::open(path.path())?.begin_history()?;
    fs::write(unfinished.join("FORMAT"), "")?;
    let directory = DemoDirectory::open(path.path())?;
    assert!(!unfinished.exists());
    assert!(directory.is_empty()? && !directory.is_generated());
    Ok(())
}

#[test]
fn a_finished_history_is_moved_into_place_even_if_the_move_is_interrupted() -> anyhow::Result<()> {
    let path = tempfile::tempdir()?;
    let path = path.path();
    let directory = DemoDirectory::open(path)?;
    fs::write(directory.begin_history()?.join("FORMAT"), "history")?;
    directory.finish_history(&[], "")?;
    drop(directory);
    fs::rename(path.join("generated/demo"), path.join("demo"))?;
    let directory = DemoDirectory::open(path)?;
    assert_eq!(fs::read_to_string(path.join("FORMAT"))?, "history");
    assert!(!directory.is_empty()? && directory.is_generated());
    assert_eq!(directory.take_agenda()?, Some(Vec::new()));
    assert_eq!(directory.take_agenda()?, None);
    Ok(())
}

#[test]
fn the_data_of_another_node_is_kept() -> anyhow::Result<()> {
    let path = tempfile::tempdir()?;
    let path = path.path();
    let directory = DemoDirectory::open(path)?;
    fs::write(directory.begin_history()?.join("FORMAT"), "history")?;
    directory.finish_history(&[], "")?;
    drop(directory);
    fs::write(path.join("FORMAT"), "other")?;
    let error = DemoDirectory::open(path).unwrap_err().to_string();
    assert!(error.contains("has data of another node"), "{error}");

    fs::remove_dir_all(path.join("generated"))?;
    let directory = DemoDirectory::open(path)?;
    assert_eq!(fs::read_to_string(path.join("FORMAT"))?, "other");
    assert!(!directory.is_empty()? && !directory.is_generated());
    Ok(())
}

#[test]
fn a_second_demo_does_not_delete_a_history_in_progress() -> anyhow::Result<()> {
    let path = tempfile::tempdir()?;
    let first = DemoDirectory::open(path.path())?;
    let unfinished = first.begin_history()?;
    let error = DemoDirectory::open(path.path()).unwrap_err().to_string();
    assert!(error.contains("another demo is using"), "{error}");
    assert!(unfinished.exists());
    Ok(())
}
