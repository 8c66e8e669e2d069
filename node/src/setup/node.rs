//! An installed node, and how its files follow its addresses and names.
//!
//! The machine's files count, because the operator may have edited them there, and the folder may be an older copy.

use std::time::SystemTime;

use holdfast_api::Time;
use holdfast_node_cli::failure::Failure;
use holdfast_node_server::config::Member;
use rcgen::KeyPair;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::machine::Machine;
use crate::init::authority::{self, Authority, Life, Pair};
use crate::init::folder::{CERTIFICATE, KEY, PUBLIC, SECRET, replace};
use crate::init::install::senders::Sender;
use crate::init::install::step::{Installed, Step};
use crate::init::top::Top;
use crate::init::{edit, founded, host, sync};
use crate::limits::{CERTIFICATE_BACKDATED, SETUP_RENEW_BELOW};

pub(super) struct Node<'a> {
    pub(super) machine: Machine<'a>,
    pub(super) installed: Installed,
    /// Its entry as it shall be.
    pub(super) member: Member,
    /// Whether its certificate is of the folder's authority. Any other stays, because callers may trust only that.
    pub(super) is_renewable: bool,
    /// The end of the certificate that this run has made.
    pub(super) renewed: Option<Time>,
}

impl<'a> Node<'a> {
    /// The node on the machine with the addresses of `at`, if it belongs to the folder.
    pub(super) fn find(top: &Top<'_>, at: &Member, user: &'a str) -> Result<Option<Self>, Failure> {
        let machine = Machine::new(at, user);
        let Some(installed) = machine.inspect()? else { return Ok(None) };
        if let Some(cluster) = &installed.cluster
            && founded::is_replaced(top.dir, cluster)?
        {
            return Err(Failure::Failed(format!(
                "{}: its node is of cluster {cluster}, which a restore has replaced, and would sell the same units again: run `systemctl \
                 disable --now holdfast@{}` there, and move its data out of /var/lib/holdfast",
                machine.host, installed.member.id
            )));
        }
        let all = |pem: &[u8]| -> Vec<CertificateDer<'static>> { CertificateDer::pem_slice_iter(pem).map_while(Result::ok).collect() };
        let (trusted, is_renewable) = (all(&top.authorities()?), Authority::open(top.dir)?.has_issued(&installed.certificate));
        let is_ours = is_renewable || all(&installed.authorities).iter().any(|one| trusted.contains(one));
        // An entry that the operator has edited may have three different hosts.
        let own = &installed.member;
        let member = if own.peer == at.peer { own.clone() } else { Member { id: own.id, weight: own.weight, ..at.clone() } };
        Ok((is_ours && !top.gone.contains(&member.id)).then_some(Self { machine, installed, member, is_renewable, renewed: None }))
    }

    pub(super) fn senders(&self) -> &[Sender] {
        self.installed.services.as_ref().map_or(&[], |services| &services.senders)
    }

    pub(super) fn moves(&self) -> bool {
        !host::is_same(&self.member, &self.installed.member)
    }

    /// Gives it a certificate that lasts, and with `lists_members` a configuration with `members`. Then the folder gets what the machine has.
    pub(super) fn update(&mut self, top: &Top<'_>, members: &[Member], lists_members: bool, life: Life) -> Result<(), Failure> {
        let (node, pair) = (self.member.id, self.next_certificate(top, life)?);
        let config = lists_members.then(|| edit::with_members(&self.installed.config, members)).transpose()?;
        let authorities = self.installed.authorities.is_empty().then_some(top.authorities()?);
        let certificate = pair.as_ref().map(|pair| pair.certificate.clone());
        let key = pair.as_ref().map(|pair| pair.key.clone());
        if config.is_some() || certificate.is_some() || authorities.is_some() {
            self.machine.take(&Step::Update { node, config: config.clone(), key, certificate, authorities })?;
        }
        if let Some(config) = config {
            self.installed.config = config;
        }
        if let Some(pair) = pair {
            self.machine.say(&format!("node {node} has a new certificate, valid until {}", pair.ends_at))?;
            (self.installed.certificate, self.renewed) = (pair.certificate.into(), Some(pair.ends_at));
            self.installed.key = pair.key.into();
        }
        sync::follow_node(top, &self.member, members, life)?;
        if !self.is_renewable {
            return self.machine.say("its certificate is of another authority, and stays: docs/operating/tls.md#change-the-authority");
        }
        replace(&top.folder(node).join(KEY), &self.installed.key, SECRET)?;
        replace(&top.folder(node).join(CERTIFICATE), &self.installed.certificate, PUBLIC)
    }

    fn next_certificate(&self, top: &Top<'_>, life: Life) -> Result<Option<Pair>, Failure> {
        let (authority, old, now) = (Authority::open(top.dir)?, &self.installed.certificate, SystemTime::now());
        let names = [edit::parse(&self.installed.config)?.http.admin_names, top.config.http.admin_names.clone()].concat();
        let hosts = [&self.member.api, &self.member.admin].map(|address| host::of_address(address));
        let has_names = names.iter().map(String::as_str).chain(hosts).all(|name| authority::is_for(old, name));
        let wanted = authority.life.end.min(now + life.length().mul_f64(SETUP_RENEW_BELOW));
        if !self.is_renewable {
            return Ok(None);
        }
        let key = str::from_utf8(&self.installed.key).ok().and_then(|text| KeyPair::from_pem(text).ok());
        let key = if self.installed.takes_key { key.map(authority::next_key).transpose()? } else { key };
        let has_key = key.as_ref().is_none_or(|key| authority::certifies(old, key));
        // One that a wrong clock has made may not be valid yet.
        if has_names && has_key && authority::life_of(old).is_some_and(|has| has.start - CERTIFICATE_BACKDATED <= now && has.end >= wanted)
        {
            return Ok(None);
        }
        let key = key.ok_or_else(|| Failure::Failed(format!("{}: its {KEY} cannot be read", self.machine.host)))?;
        authority.sign(&key, &self.member, &names, life.end(now), now).map(Some)
    }
}
