//! Pins the bytes of the sales, presales and choices of [`Level::L7_SALES`], by comparing them with `fixtures/sales.txt`.

use holdfast_inventory::*;

use super::run::{self, ask};
use super::values::{FAR, SKU, encoded};
use super::{Line as Written, hex, members};
use crate::world::through_bytes;

const FIXTURE: &str = include_str!("../../fixtures/sales.txt");

fn create(name: &str, stock: u64, settings: SettingsPatch, options: Vec<SkuOption>) -> Command<'static> {
    let create = CreateSku { name: SkuName::new(name).expect("a name"), stock, settings };
    Command::create_sku(create, options.into_iter().collect::<SkuOptions>()).by(Some(Who::new("ann.1")))
}

fn create_sale(opens_at: Stamp) -> Command<'static> {
    let fans =
        Presale { name: "fans".into(), opens_at: Stamp(7), closes_at: Some(Stamp(1 << 50)), up_to: Some(300), per_buyer_limit: Some(2) };
    let settings = SettingsPatch { opens_at: Some(Some(opens_at)), ..SettingsPatch::default() };
    create("drop", 3, settings, vec![SkuOption::IsSale, SkuOption::Presales(vec![fans])])
}

fn entitled(goods: SkuId) -> Request<'static> {
    Request::Order(ask("eve", "k-40", &[(goods, 1)], false)).with(OrderOption::Presale("fans".into()).into())
}

fn join(sale: SkuId, buyer: &'static str, choices: &[SkuId]) -> Request<'static> {
    let join = Join { sku: sale, buyer: buyer.into(), quantity: 1, confirm: false, apply_before: Stamp(u64::MAX) };
    Request::Join(join).with(OrderOption::Choices(choices.into()).into())
}

fn values() -> Vec<Written> {
    use SaleRefusal::*;
    let batch = |request| Command::Batch(Batch { session: SessionId(9), seq: Seq(1), requests: vec![request] });
    let commands = vec![
        ("create sale", create_sale(FAR)),
        ("create goods", create("size", 1, SettingsPatch::default(), vec![SkuOption::InSale(Some(SKU))])),
        ("order", batch(entitled(SKU))),
        ("join", batch(join(SKU, "ann", &[SkuId(300), SkuId(2)]))),
    ];
    let refusals = vec![
        ("not goods", Refusal::NotGoods { sku: SKU }),
        ("not a choice", Refusal::NotAChoice { sku: SKU, sale: SkuId(2) }),
        ("no choice", Refusal::NoChoice { sku: SKU }),
        ("presale full", Refusal::PresaleFull { sku: SKU, opens_at: FAR }),
    ];
    let of_shape =
        [NotASale { sku: SKU }, Circle, SaleMoves, TooDeep, TooManySkus { most: 256 }, HoldOfSale, KindFixed, NotEmpty { skus: 3 }];
    let of_hours = [HasLine, LineRuns, LineInSale, PresaleInSale, PresaleWithoutOpening, PresaleBeforeLine { until: FAR }, PresaleWithLine];
    let of_sales = of_shape.into_iter().chain(of_hours).map(|refusal| ("of a sale", SkuRefusal::Sale(refusal))).collect();
    [encoded("command", commands), encoded("refusal", refusals), encoded("sku refusal", of_sales)].concat()
}

fn state() -> Vec<Written> {
    let mut run = members::run();
    run.command(Command::RaiseLevel { to: Level::L7_SALES });
    run.command(Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(9), attempt: Attempt(1) }));
    run.digests.clear();
    let [sale, small, large] = [0, 1, 2].map(|later| SkuId(run.state.sku_numbers() + later));
    run.command(create_sale(Stamp(run.clock + 500)));
    for name in ["small", "large"] {
        run.command(create(name, 1, SettingsPatch::default(), vec![SkuOption::InSale(Some(sale))]));
    }
    run.batch(1, vec![entitled(small)]);
    let terms = LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 1, max_places: 9 };
    run.command(Command::Line(LineCommand::Set { sku: sale, terms, secret: DrawSecret([8; 32]) }));
    run.batch(1, vec![join(sale, "ann", &[small]), join(sale, "bob", &[small, large])]);
    (0..4).for_each(|_| run.command(Command::Tick));
    let board = through_bytes(&run.state).board(sale).expect("a line");
    assert_eq!((board.served, board.aside), (1, 1));
    let is_new = |(name, _): &Written| name.ends_with("of kind 19") || name.ends_with("of kind 17");
    let parts = run::parts("", &run.state).into_iter().filter(is_new).map(|(_, bytes)| ("part".into(), bytes)).collect();
    [parts, run::digests("", run)].concat()
}

#[test]
fn sales_are_written_as_they_always_were() {
    let written: Vec<String> = values().into_iter().chain(state()).map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(FIXTURE.lines()), "written is:\n{}", written.join("\n"));
}
