//! What a Desk does with orders in a sale or a presale.

use holdfast_inventory::*;

use crate::bench::Bench;
use crate::world::order;

const SIZES: [SkuId; 2] = [SkuId(0), SkuId(2)];
const SALE: SkuId = SkuId(1);

/// Creates a ready Desk and a sale of `capacity` units, with two sizes of 100 units each. If `up_to` is given, the sale opens in an hour,
/// and a presale with that unit limit is running.
fn sale(capacity: u64, up_to: Option<u64>) -> Bench {
    let mut bench = Bench::ready(100, 50);
    let records = [1, 2].map(|node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true }).into();
    bench.commit(&Command::RaiseWithMembers { to: Level::L7_SALES, records });
    let fans = up_to.map(|_| Presale { name: "fans".into(), opens_at: Stamp(0), closes_at: None, up_to, per_buyer_limit: None });
    let opens_at = Some(up_to.map(|_| bench.stamp() + Millis(3_600_000)));
    let settings = SettingsPatch { opens_at, per_buyer_limit: Some(Some(1)), ..SettingsPatch::default() };
    let options: SkuOptions = [SkuOption::IsSale, SkuOption::Presales(fans.into_iter().collect())].into_iter().collect();
    bench.commit(&Command::create_sku(CreateSku { name: SkuName::new("drop").unwrap(), stock: capacity, settings }, options));
    let create = CreateSku { name: SkuName::new("shoe-2").unwrap(), stock: 100, settings: SettingsPatch::default() };
    bench.commit(&Command::create_sku(create, SkuOption::InSale(Some(SALE))));
    bench.commit(&put(1, Some(SALE)));
    bench
}

fn put(version: u64, sale: Option<SkuId>) -> Command<'static> {
    Command::patch_sku(
        PatchSku { sku: SIZES[0], if_version: Version(version), settings: SettingsPatch::default() },
        SkuOption::InSale(sale),
    )
}

/// Admits an order for one unit. The first word of the idempotency key `key` is used as the buyer's name.
fn buy(bench: &mut Bench, key: &'static str, sku: SkuId, presale: Option<&str>) {
    let request = Request::Order(order(key.split(' ').next().unwrap(), key, &[(sku, 1)]));
    let request = request.with(presale.map(|name| OrderOption::Presale(name.into())).into_iter().collect());
    bench.admit(key, BuyerRequest::new(request, &Hashes::new(*bench.inventory.secret())));
}

fn answers(bench: &mut Bench) -> Vec<String> {
    let transcript = bench.transcript();
    let answers = transcript.lines().filter(|line| line.contains(": ") && !line.starts_with("propose"));
    answers.map(|line| line.split(" at ").next().unwrap().to_owned()).collect()
}

#[test]
fn the_refusals_of_a_sale_write_no_entry() {
    let mut bench = sale(1, None);
    buy(&mut bench, "ann", SIZES[0], None);
    buy(&mut bench, "bob", SIZES[1], None);
    bench.commit_proposal(0);
    buy(&mut bench, "ann again", SIZES[1], None);
    buy(&mut bench, "cas", SIZES[1], None);
    buy(&mut bench, "dee", SALE, None);
    bench.pass(100);
    let expected =
        ["ann: accepted", "bob: refused SoldOut", "ann again: refused BuyerLimit", "cas: refused SoldOut", "dee: refused NotGoods"];
    assert_eq!(answers(&mut bench), expected);
    assert_eq!((bench.proposed.len(), bench.desk.provisional(SALE)), (1, 0));
}

#[test]
fn provisional_units_count_against_the_ceiling_of_a_presale() {
    let mut bench = sale(50, Some(1));
    buy(&mut bench, "ann", SIZES[0], Some("fans"));
    buy(&mut bench, "bob", SIZES[1], Some("fans"));
    buy(&mut bench, "cas", SIZES[1], Some("club"));
    bench.commit_proposal(0);
    bench.pass(100);
    assert_eq!(answers(&mut bench), ["cas: refused NotOpen", "ann: accepted", "bob: refused PresaleFull"]);
    assert_eq!(bench.proposed.len(), 1);
}

#[test]
fn an_order_frees_what_it_claimed_although_its_goods_have_left_the_sale() {
    let mut bench = sale(1, None);
    buy(&mut bench, "ann", SIZES[0], None);
    assert_eq!(bench.desk.provisional(SALE), 1);
    bench.commit(&put(2, None));
    bench.commit_proposal(0);
    assert_eq!((answers(&mut bench), bench.desk.provisional(SALE)), (vec!["ann: accepted".to_owned()], 0));
}

#[test]
fn an_old_path_in_the_mirror_refuses_nothing() {
    let mut bench = sale(0, None);
    buy(&mut bench, "ann", SIZES[0], None);
    bench.commit_untold(&put(2, None));
    buy(&mut bench, "bob", SIZES[0], None);
    bench.pass(100);
    bench.commit_proposal(0);
    assert_eq!(answers(&mut bench), ["ann: refused SoldOut", "bob: accepted"]);
}
