//! `holdfast renew-certificate`, which the unit `holdfast-renew` runs: renews the certificate of a cluster's only node.
//!
//! That machine has a copy of the authority's key, which only root can read. It loses the copy when the cluster grows.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::SystemTime;

use holdfast_api::Time;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;

use super::files::replace_for;
use super::{ETC, service};
use crate::init::authority::{self, Authority};
use crate::init::folder::{CERTIFICATE, CONFIG, KEY, SECRET, read, replace};
use crate::init::host;
use crate::init::top::read_config;
use crate::limits::RENEWAL_LOOK;

const UNIT: &str = "holdfast-renew";
/// Not `ca.key`: the operator may keep the original there, and this file gets deleted.
const AUTHORITY_KEY: &str = "renewal.key";

pub(super) fn set(key: Option<Vec<u8>>) -> Result<(), Failure> {
    let file = Path::new(ETC).join(AUTHORITY_KEY);
    if let Some(key) = key {
        replace(&file, key, SECRET)?;
        service::enable(UNIT, true)?;
    } else if file.exists() {
        service::disable(UNIT)?;
        fs::remove_file(&file)?;
    }
    Ok(())
}

/// Runs until a failure, after which systemd starts it again.
pub(crate) async fn run() -> Result<(), Failure> {
    loop {
        if let Some(end) = renew(Path::new(ETC), SystemTime::now())? {
            output::line(&format!("the node's certificate is valid until {end}"))?;
        }
        tokio::time::sleep(RENEWAL_LOOK).await;
    }
}

/// The new certificate lasts as long as the old one did. Returns its end, or `None` if none was due.
fn renew(etc: &Path, now: SystemTime) -> Result<Option<Time>, Failure> {
    let file = etc.join(CERTIFICATE);
    if !authority::is_due(&file, now) {
        return Ok(None);
    }
    let (authority, old) = (Authority::open_with(etc, AUTHORITY_KEY)?, read(&file)?);
    let life = authority::life_of(&old).filter(|life| life.end < authority.life.end && authority.life.contains(&now));
    let Some(life) = life.filter(|_| authority.has_issued(&old)) else { return Ok(None) };
    let (_, config) = read_config(&etc.join(CONFIG))?;
    let member = config.members.iter().rfind(|member| authority::is_for(&old, host::of_address(&member.admin)));
    let member = member.ok_or_else(|| Failure::Failed(format!("{} is for no member: run `holdfast setup`", file.display())))?;
    let key = authority::next_key(authority::read_key(&etc.join(KEY))?)?;
    let pair = authority.sign(&key, member, &config.http.admin_names, now + authority::length(&life), now)?;
    let group = etc.join(KEY).metadata()?.gid();
    if !authority::certifies(&old, &key) {
        replace_for(group, &etc.join(KEY), pair.key.as_bytes())?;
    }
    replace_for(group, &file, pair.certificate.as_bytes())?;
    Ok(Some(pair.ends_at))
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;
    use crate::init::tests::{give_short_key, has_long_pair, written};

    #[test]
    fn only_an_own_certificate_is_renewed_from_half_of_its_life_on() {
        let ((_room, top), (_other_room, other)) = (written("init a --days 10 --also shop"), written("init a --days 10"));
        let (etc, now, day) = (top.join("node-1"), SystemTime::now(), Duration::from_hours(24));
        fs::copy(top.join(authority::KEY), etc.join(AUTHORITY_KEY)).unwrap();
        let is_renewed = |days: u32| renew(&etc, now + days * day).unwrap().is_some();
        // In the end the machine was off for long, and then its clock is set back.
        assert_eq!([4, 6, 10, 12, 500, 13].map(is_renewed), [false, true, false, true, true, true]);
        assert!(renew(&etc, UNIX_EPOCH).unwrap().is_none());
        let pem = read(&etc.join(CERTIFICATE)).unwrap();
        assert_eq!(authority::length(&authority::life_of(&pem).unwrap()), 10 * day);
        assert!(authority::is_for(&pem, "a") && authority::is_for(&pem, "shop"));
        fs::copy(other.join("node-1").join(CERTIFICATE), etc.join(CERTIFICATE)).unwrap();
        assert!(!is_renewed(9));
    }

    #[test]
    fn a_renewal_replaces_a_short_key_also_after_a_crash_between_the_two_files() {
        let (_room, top) = written("init a --days 10");
        let etc = top.join("node-1");
        fs::copy(top.join(authority::KEY), etc.join(AUTHORITY_KEY)).unwrap();
        give_short_key(&top, 1, "a");
        let old = read(&etc.join(CERTIFICATE)).unwrap();
        let later = SystemTime::now() + Duration::from_hours(6 * 24);
        let keys = [(); 2].map(|()| {
            fs::write(etc.join(CERTIFICATE), &old).unwrap();
            assert!(!has_long_pair(&etc) && renew(&etc, later).unwrap().is_some() && has_long_pair(&etc));
            read(&etc.join(KEY)).unwrap()
        });
        assert!(keys[0] == keys[1], "a P-384 key stays");
    }
}
