//! Pins the bytes that clusters write from [`Level::L3_ACCESS`] on: the policy, commands with an author, and the digests of a fixed
//! sequence of entries that continues `members::run`.

use holdfast_inventory::*;

use super::Line as Written;
use super::members;
use super::run::{self, Run};
use super::values::{SKU, encoded, written_events};

pub(crate) fn all() -> Vec<Written> {
    let governed = run();
    [commands(), outcomes(), events(), run::parts("governed ", &governed.state), run::digests("governed ", governed)].concat()
}

fn anna(command: Command<'static>) -> Command<'static> {
    command.by(Some(Who::new("anna.1")))
}

fn create(name: &str) -> Command<'static> {
    let settings = SettingsPatch { hold_ttl: Some(Millis(70_000)), ..SettingsPatch::default() };
    Command::CreateSku(CreateSku { name: SkuName::of_text(name).expect("a name"), stock: 300, settings })
}

fn change(sku: SkuId, if_version: u64) -> Command<'static> {
    let settings = SettingsPatch {
        closes_at: Some(Some(Stamp(1 << 42))),
        title: Some(None),
        late_confirm: Some(LateConfirm::Reacquire),
        ..SettingsPatch::default()
    };
    let patch = PatchSku { sku, if_version: Version(if_version), settings };
    Command::patch_sku(patch, MoreSettings { max_hold_ttl: Some(Some(Millis(150_000))) })
}

fn adjust(sku: SkuId, delta: i64) -> Command<'static> {
    Command::AdjustStock(AdjustStock { sku, delta, reason: "broken".into(), reference: Some("note 7".into()), key: "k-9".into() })
}

fn set_policy(if_version: u64, bytes: &[u8]) -> Command<'static> {
    SetPolicy { if_version, bytes: bytes.to_vec(), action: AuditAction::new("key create", "shop.1", "role=shop") }.by(Who::anyone())
}

fn commands() -> Vec<Written> {
    let drain = MemberCommand::Set { node: NodeId(300), change: RecordChange::Drained(true) };
    encoded(
        "command",
        vec![
            ("create sku by", anna(create("Tee, größer"))),
            ("patch sku by", anna(change(SKU, 300))),
            ("adjust stock by", anna(adjust(SKU, -5))),
            ("set sale by", anna(Command::SetSale { sku: SKU, open: true })),
            ("remove sku by", anna(Command::RemoveSku { sku: SKU, if_version: Some(Version(300)) })),
            ("raise level by", anna(Command::RaiseLevel { to: Level::L3_ACCESS })),
            ("drain by", anna(Command::Member(drain))),
            ("set policy by", set_policy(300, b"{}")),
        ],
    )
}

fn outcomes() -> Vec<Written> {
    let refusals = vec![PolicyRefusal::Level, PolicyRefusal::OutOfBounds, PolicyRefusal::VersionStale { version: 300 }];
    let done = Ok::<_, PolicyRefusal>(PolicySet { version: 300 });
    [encoded("policy", vec![("set", done)]), encoded("refusals", vec![("of policies", refusals)])].concat()
}

fn events() -> Vec<Written> {
    let act = |result| {
        let action = AuditAction::new("sku adjust", "Tee, größer", "-5, broken");
        EventKind::Acted(Box::new(AuditEntry { who: Who::new("anna.1"), action, result }))
    };
    written_events(vec![
        ("act done", act(AuditResult::Done)),
        ("act unchanged", act(AuditResult::Unchanged)),
        ("act on a sku refused", act(AuditResult::Refused(AuditRefusal::Sku(SkuRefusal::AdjustmentRefused { takeable: 300 })))),
        ("act on a member refused", act(AuditResult::Refused(AuditRefusal::Member(MemberRefusal::LastVoter { node: NodeId(2) })))),
        ("act on the policy refused", act(AuditResult::Refused(AuditRefusal::Policy(PolicyRefusal::VersionStale { version: 300 })))),
    ])
}

/// Continues `members::run` with audited commands. The resulting digests cover the text of each audit entry, so they pin those texts.
pub(crate) fn run() -> Run {
    let mut run = members::run();
    run.digests.clear();
    run.command(Command::RaiseLevel { to: Level::L3_ACCESS });
    run.command(Command::Tick);
    let new = SkuId(run.state.sku_numbers());
    let record = |node, change| Command::Member(MemberCommand::Set { node: NodeId(node), change });
    let acts = [
        create("mug"),
        change(new, 1),
        adjust(new, 300),
        Command::SetSale { sku: new, open: false },
        Command::SetSale { sku: new, open: true },
        Command::RemoveSku { sku: new, if_version: None },
        Command::RaiseLevel { to: Level::L3_ACCESS },
        record(4, RecordChange::Drained(true)),
        record(4, RecordChange::Drained(false)),
        record(4, RecordChange::Vote(true)),
        record(4, RecordChange::Vote(false)),
        record(4, RecordChange::Weight(7)),
        record(4, RecordChange::Addresses(Addresses { peer: "far:3".into(), api: "far:1".into(), admin: "far:2".into() })),
        Command::Member(MemberCommand::Remove { node: NodeId(5) }),
    ];
    for act in acts {
        run.command(anna(act));
    }
    run.command(set_policy(0, b"{}"));
    run.command(set_policy(0, b"{\"late\":1}"));
    run.command(set_policy(1, b"{\"mode\":\"keys\"}"));
    (0..4).for_each(|_| run.command(Command::Tick));
    assert_eq!(run.state.policy().version, 2);
    run
}
