//! The record that an operator's folder has founded a cluster. A second, empty one with its secrets would sell the same units again.
//!
//! The file has the id of each cluster that the folder has seen, oldest first. A restore adds one.

use std::fs;
use std::path::Path;
use std::time::SystemTime;

use holdfast_node_cli::failure::Failure;

use super::authority::{self, Authority};
use super::folder::{CERTIFICATE, CONFIG, PUBLIC, read, replace};
use super::top::{Top, read_config};
use crate::limits::{SETUP_INIT_TAKES, SETUP_UNUSED_FOR};

const FILE: &str = "founded";
/// Release 0.6.0 wrote neither file, so any folder of it may have been used.
const UNUSED: &str = "unused";

/// Records that the folder's secrets are new.
pub(super) fn mark_unused(dir: &Path) -> Result<(), Failure> {
    replace(&dir.join(UNUSED), "", PUBLIC)
}

/// Records a cluster whose id is not known.
pub(crate) fn mark(dir: &Path) -> Result<(), Failure> {
    if dir.join(FILE).exists() { Ok(()) } else { begin_anew(dir) }
}

/// Forgets the ids, so that a founding which breaks off can be completed. The folder still counts as used.
pub(crate) fn begin_anew(dir: &Path) -> Result<(), Failure> {
    replace(&dir.join(FILE), "", PUBLIC)?;
    // The record counts even if this fails.
    _ = fs::remove_file(dir.join(UNUSED));
    Ok(())
}

/// Records `cluster` as the newest, unless it is known.
pub(crate) fn note(dir: &Path, cluster: &str) -> Result<(), Failure> {
    let mut all = clusters(dir)?;
    if all.iter().any(|known| known == cluster) {
        return Ok(());
    }
    all.push(cluster.to_owned());
    replace(&dir.join(FILE), all.join("\n") + "\n", PUBLIC)
}

/// Whether a restore has made a newer cluster.
pub(crate) fn is_replaced(dir: &Path, cluster: &str) -> Result<bool, Failure> {
    Ok(clusters(dir)?.iter().rev().skip(1).any(|earlier| earlier == cluster))
}

pub(crate) fn clusters(dir: &Path) -> Result<Vec<String>, Failure> {
    let text = if dir.join(FILE).exists() { read(&dir.join(FILE))? } else { Vec::new() };
    Ok(String::from_utf8_lossy(&text).split_whitespace().map(str::to_owned).collect())
}

/// What shows that the folder has been used. Release 0.6.0 kept no record, and neither does a start by hand.
pub(crate) fn sign(top: &Top<'_>, now: SystemTime) -> Result<Option<String>, Failure> {
    if top.dir.join(FILE).exists() {
        return Ok(Some("has founded a cluster".into()));
    }
    let is_of_cluster =
        |name: &String| name == "deploy" || (name != authority::KEY && matches!(name.rsplit_once('.'), Some((_, "key" | "gone"))));
    let file = fs::read_dir(top.dir)?.flatten().filter_map(|entry| entry.file_name().into_string().ok()).find(is_of_cluster);
    let written = Authority::open(top.dir)?.life.start;
    // Only the founders' first certificates are as old as the authority.
    let is_later = |id| {
        let life = read(&top.folder(id).join(CERTIFICATE)).ok().and_then(|pem| authority::life_of(&pem));
        top.config.member(id).is_none() || life.is_some_and(|life| life.start > written + SETUP_INIT_TAKES)
    };
    // A founder's configuration lists the founders, and that at the top follows the voters.
    let has_grown = |id| read_config(&top.folder(id).join(CONFIG)).is_ok_and(|(_, own)| own.members.len() != top.config.members.len());
    let reason = match file {
        Some(file) => format!("it has {file}"),
        None if top.folders.keys().any(|id| is_later(*id) || has_grown(*id)) => "it has added a node or renewed a certificate".into(),
        None if now > written + SETUP_UNUSED_FOR => "it is more than a week old".into(),
        None if !top.dir.join(UNUSED).exists() => return Ok(Some("may have founded a cluster (its release kept no record)".into())),
        None => return Ok(None),
    };
    Ok(Some(format!("seems to have founded a cluster ({reason})")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::tests::{seat, synced, written};

    #[test]
    fn a_used_folder_is_known_with_and_without_its_record() {
        let ((_room, top), now) = (written("init a"), SystemTime::now());
        let shown = |now| sign(&Top::read(&top).unwrap(), now).unwrap().unwrap_or_default();
        assert_eq!(shown(now), "");
        assert!(shown(now + 2 * SETUP_UNUSED_FOR).contains("a week old"));
        for name in ["shop-web.key", "deploy", "node-2.gone"] {
            fs::write(top.join(name), "").unwrap();
            assert!(shown(now).contains(name));
            fs::remove_file(top.join(name)).unwrap();
        }
        fs::remove_file(top.join(UNUSED)).unwrap();
        assert!(shown(now).contains("kept no record"));
        synced(&top, vec![seat(1, "a"), seat(2, "b")]).unwrap();
        assert_eq!(shown(now), "has founded a cluster");
        fs::remove_file(top.join(FILE)).unwrap();
        assert!(shown(now).contains("added a node"));
    }

    #[test]
    fn an_earlier_cluster_does_not_become_the_newest_again() {
        let (_room, top) = written("init a");
        for cluster in ["old", "new", "old"] {
            note(&top, cluster).and_then(|()| mark(&top)).unwrap();
        }
        assert_eq!(clusters(&top).unwrap(), ["old", "new"]);
    }
}
