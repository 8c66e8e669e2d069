//! Credentials and policies together: keys live as long as the policy says, and tokens made by `PyJWT` are judged as the manual says.

use holdfast_api::{AccessSecret, GivenKeyInfo, NewKey, PatchAccess, ProblemType, RotateKey, Time};

use super::*;
use crate::limits::{MAX_ENDED_KEYS, MAX_KEYS, MAX_REFUSED_BUYERS, MAX_REPLACED_SECRETS};

/// The time at which the tokens were made.
const NOW: u64 = 1_797_626_345_000;

fn root() -> Root {
    Root::of(&[7; 32])
}

fn create(policy: &PolicyDoc, name: &str, role: Role) -> (PolicyDoc, GivenKeyInfo) {
    policy.create_key(&NewKey::new(name, role), Some(&root()), NOW).unwrap()
}

/// `shop-web.1` was replaced by `shop-web.2` a moment ago and is still valid for a minute. `ops.3` is an operator.
fn policy() -> (PolicyDoc, [GivenKeyInfo; 3]) {
    let (policy, first) = create(&PolicyDoc::default(), "shop-web", Role::Shop);
    let rotate = RotateKey { number: None, grace_ms: Some(60_000) };
    let (policy, second) = policy.rotate_key("shop-web", &rotate, Some(&root()), NOW).unwrap();
    let (policy, ops) = create(&policy, "ops", Role::Operator);
    let patch = PatchAccess { mode: Some(Mode::Keys), refuse_buyers: vec!["mallory".into()], ..PatchAccess::default() };
    (policy.patch(&patch, Some(&root())).unwrap(), [first, second, ops])
}

fn identify(keyring: &Keyring, credential: &str, now_ms: u64) -> Result<Identity, Refused> {
    keyring.identify(Some(format!("Bearer {credential}").as_bytes()), now_ms)
}

fn token(wanted: &str) -> &'static str {
    let lines = include_str!("tests/tokens.txt").lines().filter_map(|line| line.split_once(' '));
    lines.filter(|(name, _)| *name == wanted).map(|(_, token)| token).next().unwrap()
}

fn buyer(shop: &str, standing: Option<u32>) -> Identity {
    Identity::Buyer { shop: shop.into(), buyer: "ann".into(), standing, presale: None, sale: None, tag: None }
}

/// Uses a credential once a second in these seconds after `NOW`, and returns the replaced keys that are then in use.
fn in_use(keyring: &Keyring, credential: &str, seconds: std::ops::RangeInclusive<u64>) -> Vec<(String, bool)> {
    seconds.clone().for_each(|second| drop(identify(keyring, credential, NOW + second * 1_000)));
    keyring.replaced_in_use(NOW + seconds.end() * 1_000).iter().map(|key| (key.name.to_string(), key.has_ended)).collect()
}

#[test]
fn a_replaced_key_in_use_is_named_late_in_its_grace_and_after_it_until_its_use_ends() {
    let (policy, [first, ..]) = policy();
    for credential in [first.key.reveal(), token("good")] {
        let keyring = Keyring::new(&policy, Some(&root()));
        assert_eq!(in_use(&keyring, credential, 0..=29), []);
        assert_eq!(in_use(&keyring, credential, 30..=59), [("shop-web.1".into(), false)]);
        assert_eq!(in_use(&keyring, credential, 60..=62), [], "a last request is no lock-out");
        assert_eq!(in_use(&keyring, credential, 63..=80), [("shop-web.1".into(), true)]);
        assert_eq!(keyring.replaced_in_use(NOW + 381_000), []);
    }
}

#[test]
fn a_buyers_token_is_no_call_of_the_shops_servers() {
    let (policy, [first, ..]) = policy();
    let keyring = Keyring::new(&policy, Some(&root()));
    identify(&keyring, first.key.reveal(), NOW).unwrap();
    identify(&keyring, token("good"), NOW + 20_000).unwrap();
    assert_eq!(keyring.shop_keys_idle_ms(NOW + 20_000), [("shop-web".into(), 20_000), ("shop-web (tokens)".into(), 0)].into());
}

#[test]
fn an_invented_key_and_a_revoked_one_are_never_named() {
    let (policy, [first, second, _]) = policy();
    let named = |policy: &PolicyDoc, credential: &str| in_use(&Keyring::new(policy, Some(&root())), credential, 60..=90).len();
    assert_eq!(named(&policy, &second.key.reveal().replace("shop-web.2", "shop-web.1")), 0);
    assert_eq!(named(&policy.revoke_key("shop-web.1").unwrap(), first.key.reveal()), 0);
    assert_eq!(named(&policy.revoke_key("shop-web").unwrap(), second.key.reveal()), 0);
    let (at_once, _) = policy.rotate_key("shop-web", &RotateKey::default(), Some(&root()), NOW + 1).unwrap();
    assert_eq!(named(&at_once, second.key.reveal()), 1, "a rotation without grace locks out too");
    assert_eq!(named(&at_once.revoke_key("shop-web.2").unwrap(), second.key.reveal()), 0);
}

#[test]
fn a_key_is_known_with_its_role_until_it_ends() {
    let (policy, [first, second, ops]) = policy();
    let keyring = Keyring::new(&policy, Some(&root()));
    let shop = |name: &str| Ok(Identity::Key { name: name.into(), role: Role::Shop });
    assert_eq!(identify(&keyring, first.key.reveal(), NOW + 59_999), shop("shop-web.1"));
    assert_eq!(identify(&keyring, first.key.reveal(), NOW + 60_000), Err(Refused::Revoked));
    assert_eq!(identify(&keyring, second.key.reveal(), NOW + 60_000), shop("shop-web.2"));
    assert_eq!(identify(&keyring, ops.key.reveal(), NOW), Ok(Identity::Key { name: "ops.3".into(), role: Role::Operator }));
    assert_eq!(second.earlier_ends_at, Some(Time(NOW + 60_000)));

    let revoked = Keyring::new(&policy.revoke_key("shop-web").unwrap(), Some(&root()));
    for key in [&first, &second] {
        assert_eq!(identify(&revoked, key.key.reveal(), 0), Err(Refused::Revoked), "whatever the clock says");
    }
    let one = Keyring::new(&policy.revoke_key("shop-web.1").unwrap(), Some(&root()));
    assert_eq!(identify(&one, first.key.reveal(), NOW), Err(Refused::Revoked));
    assert_eq!(identify(&one, second.key.reveal(), NOW), shop("shop-web.2"));
}

#[test]
fn a_header_is_read_or_refused() {
    let (policy, [key, ..]) = policy();
    let keyring = Keyring::new(&policy, Some(&root()));
    let key = key.key.reveal();
    let ask = |header: &str| keyring.identify(Some(header.as_bytes()), NOW);
    assert_eq!(keyring.identify(None, NOW), Ok(Identity::Nobody));
    assert!(ask(&format!("bearer   {key} ")).is_ok(), "the scheme has no case (RFC 9110)");
    for bad in ["", "Bearer", "Bearer ", "Basic YTpi", key, "Bearer x", "Bearer a.b"] {
        assert_eq!(ask(bad), Err(Refused::Malformed), "{bad}");
    }
    for bad in ["Bearer ..", "Bearer a.b.c", "Bearer a.1.b.c"] {
        assert_eq!(ask(bad), Err(Refused::Unreadable), "{bad}");
    }
    assert_eq!(ask(&format!("Bearer {}", "x.".repeat(3_000))), Err(Refused::TooLarge));
    assert_eq!(keyring.identify(Some(b"Bearer \xff.1.x"), NOW), Err(Refused::Malformed));
    assert_eq!(ask(&format!("Bearer {}", &key[..key.len() - 1])), Err(Refused::BadProof));
    assert_eq!(ask(&format!("Bearer {}", key.replace("web.1", "web.2"))), Err(Refused::BadProof));
    assert_eq!(ask(&format!("Bearer {}", key.replace("web.1", "web.01"))), Err(Refused::UnknownKey));
    assert_eq!(ask(&format!("Bearer {}", key.replace("shop", "stop"))), Err(Refused::UnknownKey));
}

#[test]
fn tokens_of_py_jwt_are_accepted() {
    let keyring = Keyring::new(&policy().0, Some(&root()));
    assert_eq!(identify(&keyring, token("good"), NOW), Ok(buyer("shop-web.1", None)));
    assert_eq!(identify(&keyring, token("rich"), NOW), Ok(buyer("shop-web.1", Some(3))));
    assert!(matches!(identify(&keyring, token("of-a-long-name"), NOW), Ok(Identity::Buyer { buyer, .. }) if buyer.len() > 64));
    assert_eq!(identify(&keyring, token("replaced-key"), NOW + 899_000), Ok(buyer("shop-web.2", None)));
}

#[test]
fn a_token_that_is_not_as_it_should_be_is_refused() {
    let keyring = Keyring::new(&policy().0, Some(&root()));
    for (name, refused) in [
        ("hs512", Refused::Algorithm),
        ("none", Refused::Algorithm),
        ("of-another-secret", Refused::BadProof),
        ("without-kid", Refused::NoKeyName),
        ("of-unknown-key", Refused::UnknownKey),
        ("of-an-operator", Refused::NotAShop),
        ("critical", Refused::Critical),
        ("without-exp", Refused::NoExpiry),
        ("in-milliseconds", Refused::TooLong),
        ("too-early", Refused::NotYet),
        ("for-others", Refused::Audience),
        ("without-sub", Refused::NoBuyer),
        ("of-a-refused-buyer", Refused::Unwanted),
    ] {
        assert_eq!(identify(&keyring, token(name), NOW), Err(refused), "{name}");
    }
    assert_eq!(identify(&keyring, token("replaced-key"), NOW + 900_000), Err(Refused::Expired));
    assert_eq!(identify(&keyring, token("good"), NOW + 60_000), Err(Refused::Revoked), "it ends with the key that signed it");
}

/// Every change of one character is refused, also one that keeps a part readable.
#[test]
fn an_altered_token_is_refused() {
    let (policy, _) = policy();
    let keyring = Keyring::new(&policy, Some(&root()));
    let good = token("good");
    for at in 0..good.len() {
        let other = if good.as_bytes()[at] == b'A' { "B" } else { "A" };
        let altered = [&good[..at], other, &good[at + 1..]].concat();
        assert!(identify(&keyring, &altered, NOW).is_err(), "character {at}");
    }
    // The claims of one token under the signature of another.
    let parts = |name| token(name).split('.').collect::<Vec<_>>();
    let mixed = [parts("good")[0], parts("rich")[1], parts("good")[2]].join(".");
    assert_eq!(identify(&keyring, &mixed, NOW), Err(Refused::BadProof));
}

#[test]
fn whoever_has_the_secret_is_never_locked_out() {
    let key = root().key(&KeyName::root(NOW / 1_000 + 60));
    let operator = Ok(Identity::Key { name: "root".into(), role: Role::Operator });
    let (policy, [shop, ..]) = policy();
    let other = Root::of(&[8; 32]);
    for keyring in
        [Keyring::new(&policy, Some(&root())), Keyring::new(&PolicyDoc::default(), Some(&root())), Keyring::closed(Some(&root()))]
    {
        assert_eq!(identify(&keyring, key.reveal(), NOW), operator);
        assert_eq!(identify(&keyring, key.reveal(), NOW + 60_000), Err(Refused::Expired));
        assert_eq!(identify(&keyring, other.key(&KeyName::root(u64::MAX)).reveal(), NOW), Err(Refused::BadProof));
    }
    // A node with another secret knows the keys made from its own, and no other.
    let keyring = Keyring::new(&policy, Some(&other));
    assert_eq!(keyring.secret(), AccessSecret::Other);
    assert_eq!(identify(&keyring, other.key(&KeyName::root(NOW / 1_000 + 60)).reveal(), NOW), operator);
    for credential in [key.reveal(), shop.key.reveal(), token("good")] {
        assert_eq!(identify(&keyring, credential, NOW), Err(Refused::NoSecret));
        assert_eq!(identify(&Keyring::new(&policy, None), credential, NOW), Err(Refused::NoSecret));
    }
    assert!(Refused::NoSecret.is_nodes_fault() && !Refused::BadProof.is_nodes_fault());
}

#[test]
fn a_lost_answer_is_given_again_and_leaves_a_trace() {
    let (policy, first) = create(&PolicyDoc::default(), "shop-web", Role::Shop);
    let (again, second) = create(&policy, "shop-web", Role::Shop);
    assert_eq!(first, second);
    assert_ne!(policy, again, "the audit log shows who fetched a key");
    let error = policy.create_key(&NewKey::new("shop-web", Role::Operator), Some(&root()), NOW).unwrap_err();
    assert_eq!((error.kind(), error.pointer()), (ProblemType::KeyExists, None));

    let rotate = RotateKey { number: Some(1), grace_ms: None };
    let (policy, second) = policy.rotate_key("shop-web", &rotate, Some(&root()), NOW).unwrap();
    assert_eq!((second.number, second.earlier_ends_at), (2, None));
    let (policy, again) = policy.rotate_key("shop-web", &rotate, Some(&root()), NOW).unwrap();
    assert_eq!(again, second, "no third key");
    assert_eq!(identify(&Keyring::new(&policy, Some(&root())), first.key.reveal(), 0), Err(Refused::Revoked));
    let revoked = policy.revoke_key("shop-web").unwrap();
    assert_eq!(revoked.revoke_key("shop-web").unwrap(), revoked, "there is nothing left to write");
    assert_eq!(create(&revoked, "shop-web", Role::Viewer).1.number, 3, "a revoked key stays dead");
}

#[test]
fn a_change_that_makes_no_sense_is_refused() {
    let (policy, _) = policy();
    let create = |name: &str| policy.create_key(&NewKey::new(name, Role::Shop), Some(&root()), NOW).unwrap_err();
    assert_eq!((create("Shop").pointer(), create("root")), (Some("/name"), PolicyRefusal::Reserved));
    assert_eq!(policy.revoke_key("shop-wbe").unwrap_err().kind(), ProblemType::UnknownKey);
    assert_eq!(policy.revoke_key("shop-web.7").unwrap_err().kind(), ProblemType::UnknownKey);
    let rotate = |name: &str, rotate| policy.rotate_key(name, &rotate, Some(&root()), NOW).unwrap_err();
    assert_eq!(rotate("nobody", RotateKey::default()), PolicyRefusal::Unknown { name: "nobody".into() });
    assert_eq!(rotate("ops", RotateKey { number: Some(4), grace_ms: None }), PolicyRefusal::Unknown { name: "ops.4".into() });
    assert_eq!(rotate("ops", RotateKey { number: None, grace_ms: Some(u64::MAX) }), PolicyRefusal::Grace);
    let refuse = |buyer: &str| PatchAccess { refuse_buyers: vec![buyer.into()], ..PatchAccess::default() };
    assert_eq!(policy.patch(&refuse("a b"), None), Err(PolicyRefusal::Buyer));
    let observe = PatchAccess { mode: Some(Mode::Observe), ..PatchAccess::default() };
    assert_eq!(PolicyDoc::default().patch(&observe, None), Err(PolicyRefusal::NoSecret));
    assert_eq!(policy.patch(&observe, Some(&Root::of(&[8; 32]))), Err(PolicyRefusal::OtherSecret));
    let open = PatchAccess { mode: Some(Mode::Open), accept_buyers: vec!["mallory".into()], ..PatchAccess::default() };
    let opened = policy.patch(&open, None).unwrap();
    assert_eq!((opened.mode(), opened.describe(1).refused_buyers.len()), (Mode::Open, 0), "opening needs no secret");
}

#[test]
fn a_new_secret_ends_all_keys() {
    let (policy, [shop, ..]) = policy();
    let (patch, other) = (PatchAccess { new_secret: true, ..PatchAccess::default() }, Root::of(&[8; 32]));
    assert_eq!(policy.patch(&patch, Some(&root())).unwrap(), policy, "it is the cluster's already");
    let renewed = policy.patch(&patch, Some(&other)).unwrap();
    let keyring = Keyring::new(&renewed, Some(&other));
    assert_eq!((keyring.mode(), keyring.secret()), (Mode::Keys, AccessSecret::Right));
    assert_eq!(identify(&keyring, shop.key.reveal(), NOW), Err(Refused::UnknownKey));
    let (_, key) = renewed.create_key(&NewKey::new("shop-web", Role::Shop), Some(&other), NOW).unwrap();
    assert_eq!(key.number, 4, "numbers are never used again");
}

#[test]
fn a_replaced_secret_opens_nothing_and_never_returns() {
    let (patch, secrets) = (PatchAccess { new_secret: true, ..PatchAccess::default() }, [7, 8, 9].map(|byte| Root::of(&[byte; 32])));
    let root_key = |root: &Root| root.key(&KeyName::root(NOW / 1_000 + 60));
    let renewed = policy().0.patch(&patch, Some(&secrets[1])).unwrap().restored(Some(&secrets[2]), 0).unwrap();
    let renewed = PolicyDoc::read(&renewed.write().unwrap()).unwrap();
    for old in &secrets[..2] {
        let keyring = Keyring::new(&renewed, Some(old));
        assert_eq!(identify(&keyring, root_key(old).reveal(), NOW), Err(Refused::ReplacedSecret));
        assert_eq!(identify(&keyring, root_key(&secrets[2]).reveal(), NOW), Err(Refused::NoSecret), "the client asks another node");
        assert_eq!(renewed.patch(&patch, Some(old)), Err(PolicyRefusal::ReplacedSecret));
        assert_eq!(renewed.restored(Some(old), 0), Err(PolicyRefusal::ReplacedSecret));
    }
    let often = (10..99).fold(renewed, |policy, byte| policy.patch(&patch, Some(&Root::of(&[byte; 32]))).unwrap());
    assert!(often.replaced_checks.len() == MAX_REPLACED_SECRETS && often.has_replaced(&Root::of(&[97; 32])));
}

#[test]
fn restores_of_one_policy_give_different_keys_and_keep_the_old_ones() {
    let (policy, [_, kept, _]) = policy();
    let restores = [0, 1 << 20, u64::MAX].map(|random| policy.restored(Some(&root()), random).unwrap());
    let numbers = [&policy, &restores[0], &restores[1], &restores[2]].map(|policy| create(policy, "bob", Role::Viewer).1.number);
    assert_eq!(numbers, [4, 1_004, 1_004 + (1 << 20), 1_003 + (1 << 42)]);
    assert!(identify(&Keyring::new(&restores[2], Some(&root())), kept.key.reveal(), NOW).is_ok());
}

#[test]
fn a_credential_names_its_end() {
    let (policy, [first, second, _]) = policy();
    let keyring = Keyring::new(&policy, Some(&root()));
    let left = |credential: &str| keyring.ends_ms(format!("Bearer {credential}").as_bytes(), NOW).map(|ends| ends - NOW);
    let root_key = root().key(&KeyName::root(NOW / 1_000 + 5));
    assert_eq!([first.key.reveal(), second.key.reveal(), root_key.reveal()].map(left), [Some(60_000), None, Some(5_000)]);
    assert_eq!([token("good"), token("replaced-key")].map(left), [Some(60_000), Some(900_000)], "a token also ends with its key");
}

#[test]
fn long_ids_of_refused_buyers_leave_room_for_keys() {
    let refuse = |count: usize| PatchAccess { refuse_buyers: (0..count).map(|n| format!("{n:0>255}")).collect(), ..PatchAccess::default() };
    assert!(PolicyDoc::default().patch(&refuse(125), None).is_ok());
    assert_eq!(PolicyDoc::default().patch(&refuse(126), None), Err(PolicyRefusal::TooManyBuyerBytes));
}

#[test]
fn the_policy_is_bounded_and_its_fullest_document_can_be_written() {
    let mut policy = PolicyDoc::default();
    policy.replaced_checks = vec![Root::of(&[8; 32]).check_value(); MAX_REPLACED_SECRETS];
    policy.skip_numbers(u64::MAX);
    for _ in 0..3 * MAX_ENDED_KEYS {
        policy = create(&policy, "renewed", Role::Shop).0.revoke_key("renewed").unwrap();
    }
    assert!(policy.describe(1).keys.len() <= MAX_ENDED_KEYS + 1);
    for number in 0..MAX_KEYS {
        policy = create(&policy, &format!("{number:0>32}"), Role::Operator).0;
    }
    let one_more = NewKey::new("one-more", Role::Shop);
    assert_eq!(policy.create_key(&one_more, Some(&root()), NOW).unwrap_err(), PolicyRefusal::TooManyKeys);
    let refuse = |from: usize| {
        let buyers = (from..from + MAX_REFUSED_BUYERS).map(|number| format!("{number:0>64}")).collect();
        PatchAccess { refuse_buyers: buyers, ..PatchAccess::default() }
    };
    let policy = policy.patch(&refuse(0), None).unwrap();
    assert_eq!(policy.patch(&refuse(1), None), Err(PolicyRefusal::TooManyBuyers));
    let bytes = policy.write().unwrap();
    assert_eq!(PolicyDoc::read(&bytes).unwrap(), policy);
}

#[test]
fn no_secret_is_in_any_output() {
    let (policy, keys) = policy();
    let keyring = Keyring::new(&policy, Some(&root()));
    let written = String::from_utf8(policy.write().unwrap()).unwrap();
    let outputs = [written, format!("{policy:?} {keyring:?} {keys:?} {:?}", root()), format!("{:?}", policy.describe(1))].concat();
    for key in &keys {
        let proof = key.key.reveal().rsplit_once('.').unwrap().1;
        assert!(!outputs.contains(proof) && !outputs.contains(&proof[..12]), "{}", key.name);
    }
    assert!(!outputs.contains("[7, 7"));
}
