//! Tests the access policy and the audit log: what naming an author adds to an operator's command, and what stays as it was.

use holdfast_inventory::*;

use crate::world::{World, bytes, through_bytes};

/// Creates a cluster with two nodes and one SKU, at the level that introduced member records.
fn with_members() -> (World, SkuId) {
    let mut world = World::new(Params { state_hash_every: 3, ..Params::default() });
    let sku = world.create("tee", 100, SettingsPatch::default());
    let first = |node: u64| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true };
    world.apply(Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: [1, 2].map(first).into() });
    (world, sku)
}

fn raised() -> (World, SkuId) {
    let (mut world, sku) = with_members();
    world.apply(Command::RaiseLevel { to: Level::L3_ACCESS });
    assert_eq!(world.state.level(), Level::L3_ACCESS);
    (world, sku)
}

fn anna() -> Who {
    Who::new("anna.1")
}

fn act(applied: &Applied) -> Option<&AuditEntry> {
    let acts: Vec<&AuditEntry> =
        applied.events.iter().filter_map(|event| if let EventKind::Acted(act) = &event.kind { Some(&**act) } else { None }).collect();
    assert!(acts.len() <= 1, "an entry has one author");
    acts.first().copied()
}

/// Applies a command with Anna as its author, and returns its audit entry as text.
fn told(world: &mut World, command: Command<'static>) -> String {
    let applied = world.apply(command.by(Some(anna())));
    let AuditEntry { who, action, result } = act(&applied).expect("it is recorded");
    let result = match result {
        AuditResult::Done => "done".to_owned(),
        AuditResult::Unchanged => "unchanged".to_owned(),
        AuditResult::Refused(refusal) => refusal.to_string(),
    };
    format!("{who}: {action} ({result})")
}

fn set(if_version: u64, bytes: &[u8]) -> SetPolicy {
    SetPolicy { if_version, bytes: bytes.to_vec(), action: AuditAction::new("key create", "shop.1", "role=shop") }
}

/// Sets the policy with Anna as the author. Returns the outcome, and whether the audit log records the command as carried out.
fn set_by_anna(world: &mut World, set: SetPolicy) -> (Result<PolicySet, PolicyRefusal>, bool) {
    let applied = world.apply(set.by(anna()));
    let result = act(&applied).expect("it is recorded").result;
    match applied.outcome {
        CommandOutcome::Policy(outcome) => {
            assert_eq!(outcome.err().map(AuditRefusal::Policy), result.refusal());
            (outcome, result == AuditResult::Done)
        }
        other => panic!("{other:?}"),
    }
}

fn adjust(sku: SkuId, delta: i64) -> Command<'static> {
    Command::AdjustStock(AdjustStock { sku, delta, reason: "broken".into(), reference: None, key: delta.to_string().into() })
}

fn drain(node: u64) -> Command<'static> {
    Command::Member(MemberCommand::Set { node: NodeId(node), change: RecordChange::Drained(true) })
}

#[test]
fn history_tells_who_did_what_and_what_came_of_it() {
    let (mut world, sku) = raised();
    let create = CreateSku { name: SkuName::new("mug").expect("a name"), stock: 5, settings: SettingsPatch::default() };
    let settings = SettingsPatch {
        title: Some(Some("A tee".into())),
        opens_at: Some(Some(Stamp(1_700_000_000_000))),
        per_buyer_limit: Some(None),
        ..SettingsPatch::default()
    };
    let patch = PatchSku { sku, if_version: Version(1), settings };
    let acts = [
        (Command::CreateSku(create.clone()), "sku create mug: stock=5 (done)"),
        (Command::CreateSku(create), "sku create mug: stock=5 (the name is taken)"),
        (
            Command::patch_sku(patch, MoreSettings { max_hold_ttl: Some(Some(Millis(900_000))) }),
            "sku change tee: opens_at=2023-11-14T22:13:20.000Z, per_buyer_limit=null, max_hold_ttl_ms=900000, title=A tee (done)",
        ),
        (adjust(sku, -5), "sku adjust tee: -5, broken (done)"),
        (adjust(sku, -5), "sku adjust tee: -5, broken (unchanged)"),
        (adjust(SkuId(9), 5), "sku adjust #9: +5, broken (there is no such SKU)"),
        (Command::SetSale { sku, open: true }, "sku open tee (unchanged)"),
        (Command::SetSale { sku, open: false }, "sku close tee (done)"),
        (Command::RemoveSku { sku: SkuId(1), if_version: None }, "sku remove mug (done)"),
        (drain(2), "member drain 2 (done)"),
        (drain(2), "member drain 2 (unchanged)"),
        (Command::Member(MemberCommand::Set { node: NodeId(1), change: RecordChange::Weight(7) }), "member weight 1: 7 (done)"),
        (
            Command::Member(MemberCommand::Remove { node: NodeId(5) }),
            "member remove 5 (node 5 is not a member: 'holdfast member list' shows the ids)",
        ),
        (Command::RaiseLevel { to: Level::L3_ACCESS }, "level raise 3 (unchanged)"),
    ];
    for (command, expected) in acts {
        assert_eq!(told(&mut world, command), format!("anna.1: {expected}"));
    }
}

/// Applies the same commands to two clusters, with and without an author. Both must end in the same state, because an author affects only
/// history.
#[test]
fn a_command_has_the_same_outcome_with_and_without_an_author() {
    let ((mut plain, sku), (mut authored, _)) = (raised(), raised());
    let create = CreateSku { name: SkuName::new("mug").expect("a name"), stock: 5, settings: SettingsPatch::default() };
    let commands = [
        Command::CreateSku(create.clone()),
        Command::CreateSku(create),
        adjust(sku, 7),
        adjust(sku, 7),
        adjust(sku, -1_000),
        Command::SetSale { sku, open: false },
        drain(1),
        Command::RemoveSku { sku: SkuId(1), if_version: Some(Version(1)) },
        Command::Member(MemberCommand::Remove { node: NodeId(9) }),
    ];
    for command in commands {
        let (one, other) = (plain.apply(command.clone()), authored.apply(command.by(Some(anna()))));
        assert_eq!((&one.outcome, &one.touched, act(&one)), (&other.outcome, &other.touched, None));
        assert_eq!(other.events.iter().filter(|event| !matches!(event.kind, EventKind::Acted(_))).count(), one.events.len());
        assert_ne!(plain.state.digest(), authored.state.digest(), "the digest covers the act");
    }
    assert_eq!(plain.state.skus().map(|sku| (sku.stock, sku.pool)).collect::<Vec<_>>(), [(107, 107)]);
    assert_eq!(authored.state.skus().map(|sku| (sku.stock, sku.pool)).collect::<Vec<_>>(), [(107, 107)]);
    assert_eq!(plain.state.member_records(), authored.state.member_records());
}

#[test]
fn below_the_level_an_author_s_command_has_no_effect_and_leaves_no_trace() {
    let (mut world, sku) = with_members();
    let before = (world.state.member_records().clone(), world.state.sku(sku).cloned());
    let refused = [
        (adjust(sku, 5).by(Some(anna())), CommandOutcome::Sku(Err(SkuRefusal::OutOfBounds))),
        (drain(1).by(Some(anna())), CommandOutcome::Member(Err(MemberRefusal::Level))),
        (Command::RaiseLevel { to: Level::L3_ACCESS }.by(Some(anna())), CommandOutcome::Done),
        (set(0, b"{}").by(Who::anyone()), CommandOutcome::Policy(Err(PolicyRefusal::Level))),
    ];
    for (command, expected) in refused {
        let applied = world.apply(command);
        assert_eq!((applied.outcome, applied.events), (expected, vec![]));
    }
    assert_eq!((world.state.member_records().clone(), world.state.sku(sku).cloned()), before);
    assert_eq!((world.state.level(), world.state.policy()), (Level::L2_MEMBERS, &Policy::default()));
}

#[test]
fn a_policy_replaces_the_one_that_its_author_has_seen() {
    let (mut world, _) = raised();
    let version = |version| Ok(PolicySet { version });
    assert_eq!(set_by_anna(&mut world, set(1, b"early")), (Err(PolicyRefusal::VersionStale { version: 0 }), false));
    assert_eq!(set_by_anna(&mut world, set(0, b"one")), (version(1), true));
    assert_eq!(set_by_anna(&mut world, set(0, b"one")), (version(1), false), "the answer may have been lost");
    assert_eq!(set_by_anna(&mut world, set(0, b"two")), (Err(PolicyRefusal::VersionStale { version: 1 }), false));
    assert_eq!(set_by_anna(&mut world, set(1, b"two")), (version(2), true));
    assert_eq!(set_by_anna(&mut world, set(0, b"one")), (Err(PolicyRefusal::VersionStale { version: 2 }), false));
    for wrong in [0, MAX_POLICY_BYTES + 1] {
        assert_eq!(set_by_anna(&mut world, set(2, &vec![b' '; wrong])), (Err(PolicyRefusal::OutOfBounds), false));
    }
    assert_eq!(set_by_anna(&mut world, set(2, &vec![b' '; MAX_POLICY_BYTES])), (version(3), true));
    assert_eq!((world.state.policy().version, world.state.policy().bytes.len()), (3, MAX_POLICY_BYTES));
}

#[test]
fn a_snapshot_has_the_policy_once_there_is_one() {
    let (mut world, _) = raised();
    let kind_of_policy = |state: &Inventory| {
        let (bytes, mut at) = (bytes(state), 6);
        let mut kinds = Vec::new();
        while at < bytes.len() {
            let length = u64::from_le_bytes(bytes[at..at + 8].try_into().expect("a length"));
            kinds.push(bytes[at + 8]);
            at += 8 + usize::try_from(length).expect("a length");
        }
        kinds.into_iter().filter(|kind| *kind == 16).count()
    };
    assert_eq!(kind_of_policy(&world.state), 0);
    assert!(set_by_anna(&mut world, set(0, b"{}")).1);
    assert_eq!(kind_of_policy(&world.state), 1);
    let (mut one, mut two) = (world.state.clone(), through_bytes(&world.state));
    assert_eq!((two.policy(), bytes(&two)), (one.policy(), bytes(&one)));
    for index in (one.last_index().0 + 1..).take(9) {
        let tick = Entry::Command(Stamp(world.clock), Command::Tick);
        one.apply(LogIndex(index), &tick);
        two.apply(LogIndex(index), &tick);
    }
    assert_eq!(one.digest(), two.digest());
}

/// No outcome depends on the policy, so without the digest a replica with a different policy would go unnoticed.
#[test]
fn the_digest_covers_the_policy() {
    let digest = |policy: &[u8]| {
        let (mut world, _) = raised();
        assert!(set_by_anna(&mut world, set(0, policy)).1);
        world.state.digest()
    };
    assert_eq!(digest(b"one"), digest(b"one"));
    assert_ne!(digest(b"one"), digest(b"two"));
}

#[test]
fn long_texts_are_cut_so_that_an_act_fits_a_page() {
    let (mut world, sku) = raised();
    let long = "é".repeat(100_000);
    let adjust = AdjustStock { sku, delta: 1, reason: long.as_str().into(), reference: None, key: "k".into() };
    let named = SetPolicy {
        action: AuditAction { what: long.as_str().into(), on: long.as_str().into(), detail: long.as_str().into() },
        ..set(0, b"{}")
    };
    for command in [Command::AdjustStock(adjust).by(Some(Who::new(&long))), named.by(Who::new(&long))] {
        let applied = world.apply(command);
        let event = applied.events.last().expect("it is recorded");
        assert!(codec::encode(event).len() < 3_200);
    }
}

#[test]
fn only_commands_of_operators_get_an_author_and_none_gets_two() {
    for command in [Command::Tick, Command::CloseSession { session: SessionId(3) }, Command::Grant(vec![]), drain(1).by(Some(anna()))] {
        assert_eq!(command.clone().by(Some(Who::anyone())), command);
    }
    assert_eq!(drain(1).by(None), drain(1));
    let less = adjust(SkuId(0), -5);
    assert_eq!(less.clone().by(Some(anna())).adjustment(), less.adjustment());
    assert!(less.adjustment().is_some() && drain(1).adjustment().is_none());
}

/// A build must fail to decode an audited command that raises the level beyond what the build knows. Otherwise it would go on applying the
/// entries after that command.
#[test]
fn an_act_that_raises_the_level_beyond_this_build_is_not_read() {
    let newer = Command::RaiseLevel { to: Level(Level::NEWEST.0 + 1) }.by(Some(anna()));
    assert!(matches!(codec::read_command(&codec::encode(&newer)), Err(codec::CodecError::Level(_))));
}

/// One command of each variant of `Command`, in the order of the variants' serialized numbers.
fn all_commands() -> Vec<Command<'static>> {
    let (sku, session, more) = (SkuId(0), SessionId(1), MoreSettings { max_hold_ttl: Some(None) });
    let settings = || SettingsPatch { title: Some(Some("t".repeat(MAX_TITLE_CHARS).into())), ..SettingsPatch::default() };
    let create = || CreateSku { name: SkuName::new("tee").expect("a plain name"), stock: 1, settings: settings() };
    let patch = || PatchSku { sku, if_version: Version(1), settings: settings() };
    vec![
        Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([1; 16]) }),
        Command::CreateSku(create()),
        Command::PatchSku(patch()),
        Command::AdjustStock(AdjustStock { sku, delta: 1, reason: "found".into(), reference: None, key: "k".repeat(100).into() }),
        Command::SetSale { sku, open: true },
        Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) }),
        Command::CloseSession { session },
        Command::Batch(Batch { session, seq: Seq(1), requests: Vec::new() }),
        Command::Grant(Vec::new()),
        Command::SetMode { skus: Vec::new(), mode: Mode::Pooled },
        Command::Tick,
        Command::RaiseLevel { to: Level::NEWEST },
        Command::CreateSkuWith { create: create(), more },
        Command::PatchSkuWith { patch: patch(), more },
        Command::RemoveSku { sku, if_version: None },
        Command::RaiseWithMembers { to: Level::NEWEST, records: Vec::new() },
        Command::Member(MemberCommand::Remove { node: NodeId(1) }),
        set(0, b"{}").by(anna()),
        Command::Line(LineCommand::End { sku }),
        Command::Operate(Box::new(OperatorCommand::CreateSkuWith { create: create(), options: more.into() })),
        Command::SkipTime { until: Stamp(1) },
    ]
}

/// Adding an author must never lower the level that a command needs. Otherwise a node would propose the command to members that cannot
/// decode it.
#[test]
fn every_command_has_at_least_its_own_level_with_an_author() {
    let commands = all_commands();
    let kinds: Vec<usize> = commands.iter().map(|command| codec::encode(command)[0].into()).collect();
    assert_eq!(kinds, (0..commands.len()).collect::<Vec<_>>());
    let unknown = codec::read_entry(&codec::stamp_entry(Stamp(1), &[127])).unwrap_err().to_string();
    assert!(unknown.contains(&format!("0 <= i < {}", commands.len())), "add the new kind of command to the list: {unknown}");
    for command in commands {
        let authored = command.clone().by(Some(anna()));
        let least = if matches!(authored, Command::By { .. }) { command.level().max(Level::L3_ACCESS) } else { command.level() };
        assert!(authored.level() >= least && authored.level().is_known(), "{authored:?} has level {}", authored.level());
    }
}

/// Before the bootstrap, a command on a SKU is refused as `NotBootstrapped`, but as `OutOfBounds` if it has an author. This difference must
/// stay, because the digest covers outcomes.
#[test]
fn every_command_has_an_outcome_before_the_bootstrap_and_after_it() {
    let first = |command| Inventory::default().apply(LogIndex(1), &Entry::Command(Stamp(1), command)).outcome;
    let mut on_skus = 0;
    for command in all_commands() {
        let (without, with) = (first(command.clone()), first(command.clone().by(Some(anna()))));
        if matches!(without, CommandOutcome::Sku(_)) {
            on_skus += 1;
            assert_eq!([without, with], [SkuRefusal::NotBootstrapped, SkuRefusal::OutOfBounds].map(|why| CommandOutcome::Sku(Err(why))));
        } else {
            assert_eq!(without, with, "{command:?}");
        }
        World::new(Params::default()).apply(command);
    }
    assert_eq!(on_skus, 9);
}
