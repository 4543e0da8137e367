//! A model of a disk: the synced state of a directory tree, and the states that a power cut can
//! leave.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use crate::crash_tests::power_cut::mix;

const SECTOR_SIZE_BYTES: usize = 4_096;

/// An open file keeps its contents and its inode number after its name is removed.
type Names = BTreeMap<PathBuf, Rc<File>>;

/// Which unsynced changes survive a cut.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kept {
    Nothing,
    /// Every created, renamed and removed name, but no contents.
    Names,
    /// About half of the names and half of the sectors.
    Half,
}

pub(super) struct Disk {
    root: PathBuf,
    synced_names: Names,
    /// By inode number. The file stays open, so that the number is not reused.
    synced_contents: BTreeMap<u64, (File, Vec<u8>)>,
}

impl Disk {
    pub(super) fn new(root: &Path) -> Self {
        Self {
            root: root.to_owned(),
            synced_names: Names::new(),
            synced_contents: BTreeMap::new(),
        }
    }

    /// Applies an fsync of a file or directory.
    pub(super) fn sync(&mut self, path: &Path) {
        if path.is_dir() {
            let is_inside = |name: &Path| name.parent() == Some(path);
            self.synced_names.retain(|name, _| !is_inside(name));
            let names = list(&self.root).into_iter();
            self.synced_names
                .extend(names.filter(|(name, _)| is_inside(name)));
            return;
        }
        let file = File::open(path).unwrap();
        // The assumption that `customer_database::column` documents.
        if path.parent().unwrap().ends_with("blobs") {
            let file = Rc::new(file.try_clone().unwrap());
            self.synced_names.insert(path.to_owned(), file);
        }
        let (inode, contents) = (file.metadata().unwrap().ino(), read(&file));
        self.synced_contents.insert(inode, (file, contents));
    }

    /// Writes the files that a cut leaves into the directory `to`.
    pub(super) fn cut(&self, to: &Path, kept: Kept, seed: u64) {
        let mut number = 0;
        let mut toss = || {
            number += 1;
            matches!(kept, Kept::Half) && mix(seed, number).is_multiple_of(2)
        };
        let current_names = list(&self.root);
        let names: BTreeSet<_> = (current_names.keys().chain(self.synced_names.keys())).collect();
        for name in names {
            let is_current = matches!(kept, Kept::Names) || toss();
            let names = [&self.synced_names, &current_names][usize::from(is_current)];
            let Some(file) = names.get(name) else {
                continue;
            };
            let synced = self.synced_contents.get(&file.metadata().unwrap().ino());
            let mut contents = synced.map(|it| it.1.clone()).unwrap_or_default();
            let current = read(file);
            let starts = (0..).step_by(SECTOR_SIZE_BYTES);
            for (start, sector) in starts.zip(current.chunks(SECTOR_SIZE_BYTES)) {
                if toss() {
                    let end = start + sector.len();
                    contents.resize(contents.len().max(end), 0);
                    contents[start..end].copy_from_slice(sector);
                }
            }
            let path = to.join(name.strip_prefix(&self.root).unwrap());
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, contents).unwrap();
        }
    }
}

fn list(directory: &Path) -> Names {
    let mut names = Names::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            names.extend(list(&path));
        } else {
            let file = Rc::new(File::open(&path).unwrap());
            names.insert(path, file);
        }
    }
    names
}

fn read(file: &File) -> Vec<u8> {
    let mut contents = vec![0; file.metadata().unwrap().len().try_into().unwrap()];
    file.read_exact_at(&mut contents, 0).unwrap();
    contents
}
