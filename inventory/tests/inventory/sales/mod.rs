//! Tests sales: single cases here, and the waiting line of a sale against a model in `choices`. The random tests in `against_the_model`
//! cover sales and presales too.

mod choices;

use holdfast_inventory::*;

use crate::world::{World, order, through_bytes};

const NEVER: Stamp = Stamp(u64::MAX);
const ARRIVAL: LineTerms = LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 3, max_places: 9_000 };

fn fans(opens_at: u64) -> Presale {
    Presale { name: "fans".into(), opens_at: Stamp(opens_at), closes_at: None, up_to: None, per_buyer_limit: None }
}

fn opening(at: u64) -> SettingsPatch {
    SettingsPatch { opens_at: Some(Some(Stamp(at))), ..SettingsPatch::default() }
}

fn refused(refusal: SaleRefusal) -> Result<SkuId, SkuRefusal> {
    Err(refusal.into())
}

impl World {
    fn for_sales(params: Params) -> Self {
        let mut world = Self::new(params);
        world.raise(Level::L7_SALES);
        world
    }

    /// Applies an operator's command, and returns the SKU that it affected. Checks that a refused command changes no SKU.
    fn done(&mut self, command: Command<'_>) -> Result<SkuId, SkuRefusal> {
        let applied = self.apply(command);
        let CommandOutcome::Sku(result) = applied.outcome else { panic!("not the outcome of a SKU") };
        assert!(result.is_ok() || applied.touched.is_empty());
        result.map(|done| done.sku)
    }

    fn add(&mut self, stock: u64, settings: SettingsPatch, options: impl IntoIterator<Item = SkuOption>) -> Result<SkuId, SkuRefusal> {
        let name = SkuName::new(&format!("sku-{}", self.state.sku_numbers())).expect("a name");
        self.done(Command::create_sku(CreateSku { name, stock, settings }, options.into_iter().collect::<SkuOptions>()))
    }

    fn add_sale(&mut self, stock: u64, sale: Option<SkuId>) -> Result<SkuId, SkuRefusal> {
        self.add(stock, SettingsPatch::default(), [SkuOption::IsSale, SkuOption::InSale(sale)])
    }

    fn add_goods(&mut self, stock: u64, sale: SkuId) -> Result<SkuId, SkuRefusal> {
        self.add(stock, SettingsPatch::default(), [SkuOption::InSale(Some(sale))])
    }

    fn change(&mut self, sku: SkuId, settings: SettingsPatch, option: Option<SkuOption>) -> Result<SkuId, SkuRefusal> {
        let if_version = self.state.sku(sku).expect("on sale").version;
        self.done(Command::patch_sku(PatchSku { sku, if_version, settings }, option.into_iter().collect::<SkuOptions>()))
    }

    fn put(&mut self, sku: SkuId, sale: Option<SkuId>) -> Result<SkuId, SkuRefusal> {
        self.change(sku, SettingsPatch::default(), Some(SkuOption::InSale(sale)))
    }

    fn set_line(&mut self, sku: SkuId, terms: LineTerms) -> Result<SkuId, SkuRefusal> {
        self.done(Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) }))
    }

    fn choose(&mut self, sku: SkuId, buyer: &str, quantity: u32, choices: &[SkuId]) -> Outcome {
        let join = Join { sku, buyer: buyer.to_owned().into(), quantity, confirm: false, apply_before: NEVER };
        self.request(1, Request::Join(join).with((!choices.is_empty()).then(|| OrderOption::Choices(choices.into())).into_iter().collect()))
    }
}

#[test]
fn below_its_level_there_is_no_sale() {
    let mut world = World::new(Params::default());
    world.raise(Level::L6_SAFEGUARDS);
    assert_eq!(world.add_sale(5, None), Err(SkuRefusal::OutOfBounds));
    let tee = world.create("tee", 5, opening(9_000));
    assert_eq!(world.change(tee, SettingsPatch::default(), Some(SkuOption::Presales(vec![fans(1)]))), Err(SkuRefusal::OutOfBounds));
    assert_eq!(Request::Order(order("ann", "k", &[(tee, 1)])).with(OrderOption::Presale("fans".into()).into()).level(), Level::L7_SALES);
}

#[test]
fn a_wrong_shape_is_refused_by_name() {
    let mut world = World::for_sales(Params::default());
    let tour = world.add_sale(9, None).unwrap();
    let floor = world.add_sale(9, Some(tour)).unwrap();
    let (adult, other) = (world.add_goods(9, floor).unwrap(), world.add_sale(9, None).unwrap());
    assert_eq!(world.add_sale(9, Some(floor)), refused(SaleRefusal::TooDeep));
    assert_eq!(world.add_goods(9, adult), refused(SaleRefusal::NotASale { sku: adult }));
    assert_eq!(world.add_goods(9, SkuId(77)), Err(SkuRefusal::Unknown));
    assert_eq!([tour, floor].map(|sale| world.put(tour, Some(sale))), [refused(SaleRefusal::Circle); 2]);
    assert_eq!([None, Some(other)].map(|sale| world.put(floor, sale)), [refused(SaleRefusal::SaleMoves); 2]);
    assert_eq!(world.change(adult, SettingsPatch::default(), Some(SkuOption::IsSale)), refused(SaleRefusal::KindFixed));
    let late = SettingsPatch { late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() };
    assert_eq!(world.change(tour, late, None), refused(SaleRefusal::HoldOfSale));
    assert_eq!(world.set_line(floor, ARRIVAL), refused(SaleRefusal::LineInSale));
    assert_eq!(world.done(Command::RemoveSku { sku: tour, if_version: None }), refused(SaleRefusal::NotEmpty { skus: 2 }));
    for sku in [adult, floor, tour] {
        assert_eq!(world.done(Command::RemoveSku { sku, if_version: None }), Ok(sku));
        through_bytes(&world.state);
    }
}

#[test]
fn a_sale_has_fewer_skus_while_its_line_runs_and_none_leave() {
    let mut world = World::for_sales(Params::default());
    let (tour, lined) = (world.add_sale(9, None).unwrap(), world.create("lined", 1, SettingsPatch::default()));
    let goods: Vec<_> = (0..MAX_LINE_SKUS).map(|_| world.add_goods(1, tour).unwrap()).collect();
    world.set_line(lined, ARRIVAL).unwrap();
    assert_eq!(world.put(lined, Some(tour)), refused(SaleRefusal::HasLine));
    world.set_line(tour, ARRIVAL).unwrap();
    assert_eq!(world.add_goods(1, tour), refused(SaleRefusal::TooManySkus { most: MAX_LINE_SKUS }));
    assert_eq!(world.put(goods[0], None), refused(SaleRefusal::LineRuns));
    assert_eq!(world.done(Command::RemoveSku { sku: goods[0], if_version: None }), refused(SaleRefusal::LineRuns));
    world.done(Command::Line(LineCommand::End { sku: tour })).unwrap();
    (MAX_LINE_SKUS..MAX_SALE_SKUS).for_each(|_| assert!(world.add_goods(1, tour).is_ok()));
    assert_eq!(world.add_goods(1, tour), refused(SaleRefusal::TooManySkus { most: MAX_SALE_SKUS }));
    assert_eq!(world.set_line(tour, ARRIVAL), refused(SaleRefusal::TooManySkus { most: MAX_LINE_SKUS }));
    assert_eq!(through_bytes(&world.state).skus_under(tour).len(), usize::from(MAX_SALE_SKUS));
}

#[test]
fn below_the_level_of_chains_a_presale_and_a_line_never_run_together() {
    let mut world = World::for_sales(Params::default());
    let tour = world.add(9, opening(5_000), [SkuOption::IsSale, SkuOption::Presales(vec![fans(2_000)])]).unwrap();
    assert_eq!(world.set_line(tour, ARRIVAL), refused(SaleRefusal::PresaleBeforeLine { until: Stamp(5_000) }));
    world.clock = 5_000;
    world.set_line(tour, ARRIVAL).unwrap();
    assert_eq!(world.change(tour, opening(9_000), None), refused(SaleRefusal::PresaleWithLine), "a later opening would revive it");
    assert_eq!(world.change(tour, opening(9_000), Some(SkuOption::Presales(Vec::new()))), Ok(tour));
}

#[test]
fn a_presale_sells_past_a_draw_that_serves_the_rest_at_the_opening() {
    let mut world = World::for_sales(Params::default());
    world.apply(Command::RaiseLevel { to: Level::L12_CHAINS });
    let tour = world.add(2, opening(9_000), [SkuOption::IsSale]).unwrap();
    let tee = world.add_goods(9, tour).unwrap();
    let until = |end| Some(SkuOption::Presales(vec![Presale { closes_at: Some(Stamp(end)), ..fans(2_000) }]));
    let draw = LineTerms { order: LineOrder::Draw { at: Stamp(7_000), beacon: None }, ..ARRIVAL };
    // A presale and a waiting line may be set in either order.
    world.change(tour, SettingsPatch::default(), until(4_000)).unwrap();
    world.set_line(tour, draw).unwrap();
    world.change(tour, SettingsPatch::default(), until(5_000)).unwrap();
    for buyer in ["bob", "cy"] {
        assert!(matches!(world.choose(tour, buyer, 1, &[tee]), Outcome::Placed { .. }));
    }
    assert_eq!(world.change(tour, SettingsPatch::default(), until(6_000)), refused(SaleRefusal::PresaleWithLine));
    let mut buy = |clock, buyer, presale: &str| {
        world.clock = clock;
        world.request(1, Request::Order(order(buyer, "k", &[(tee, 1)])).with(OrderOption::Presale(presale.into()).into()))
    };
    let not_open = Outcome::Refused(Refusal::NotOpen { sku: tour, opens_at: Stamp(9_000) });
    assert_eq!(buy(3_000, "eve", "other"), not_open);
    assert!(matches!(buy(4_999, "ann", "fans"), Outcome::Accepted { .. }));
    assert_eq!(buy(5_000, "di", "fans"), not_open);
    assert_eq!(buy(9_000, "di", "fans"), Outcome::Refused(Refusal::InLine { sku: tour, waiting: 2 }));
    let board = through_bytes(&world.state).board(tour).unwrap();
    assert_eq!((board.frozen, board.served, board.waiting, board.available), (Some(2), 1, 1, 0));
}

#[test]
fn a_retry_with_another_token_is_the_same_order() {
    let mut world = World::for_sales(Params::default());
    let tee = world.add(9, opening(5_000), [SkuOption::Presales(vec![fans(1)])]).unwrap();
    let ask = || Request::Order(order("ann", "k", &[(tee, 1)]));
    let Outcome::Accepted { order, .. } = world.request(1, ask().with(OrderOption::Presale("fans".into()).into())) else { panic!() };
    assert_eq!(world.request(1, ask()), Outcome::Replayed { order });
}

#[test]
fn a_wrong_choice_is_refused_by_name() {
    let mut world = World::for_sales(Params::default());
    let [tour, other] = [(); 2].map(|()| world.add_sale(0, None).unwrap());
    let [own, strange] = [tour, other].map(|sale| world.add_goods(1, sale).unwrap());
    let plain = world.create("plain", 0, SettingsPatch::default());
    assert_eq!([tour, plain].map(|sku| world.set_line(sku, ARRIVAL)), [Ok(tour), Ok(plain)]);
    for (sku, choices, refusal) in [
        (tour, &[][..], Refusal::NoChoice { sku: tour }),
        (tour, &[own, strange], Refusal::NotAChoice { sku: strange, sale: tour }),
        (tour, &[tour], Refusal::NotGoods { sku: tour }),
        (tour, &[SkuId(77)], Refusal::UnknownSku { sku: SkuId(77) }),
        (tour, &[own, own], Refusal::UnknownOrder),
        (plain, &[plain], Refusal::NotAChoice { sku: plain, sale: plain }),
        (own, &[], Refusal::NoLine { sku: own }),
    ] {
        assert_eq!(world.choose(sku, "ann", 1, choices), Outcome::Refused(refusal));
    }
    assert_eq!(world.state.gauges().places, 0);
}

#[test]
fn the_offers_of_a_closed_draw_do_not_get_shorter_through_the_goods() {
    let mut world = World::for_sales(Params::default());
    let tour = world.add_sale(1, None).unwrap();
    let size = world.add_goods(1, tour).unwrap();
    let terms = LineTerms { order: LineOrder::Draw { at: Stamp(2_000), beacon: Some("lottery".into()) }, ..ARRIVAL };
    world.set_line(tour, terms.clone()).unwrap();
    world.choose(tour, "ann", 1, &[size]);
    world.clock = 2_000;
    world.apply(Command::Tick);
    let brief = SettingsPatch { hold_ttl: Some(Millis(1)), ..SettingsPatch::default() };
    assert_eq!(world.change(size, brief, None), Err(SkuRefusal::OfferShortened));
    assert_eq!(world.set_line(tour, LineTerms { offer_ttl: Some(Millis(1)), ..terms }), Err(SkuRefusal::OfferShortened));
}

#[test]
fn a_size_that_opens_later_wakes_the_line_of_its_sale() {
    let mut world = World::for_sales(Params::default());
    let tour = world.add_sale(9, None).unwrap();
    let late = world.add(1, opening(7_000), [SkuOption::InSale(Some(tour))]).unwrap();
    world.set_line(tour, ARRIVAL).unwrap();
    world.choose(tour, "ann", 1, &[late]);
    assert_eq!(world.state.next_deadline(), Some(Stamp(7_000)));
    world.clock = 7_000;
    world.apply(Command::Tick);
    assert_eq!(world.state.place(PlaceRef { sku: tour, ticket: Ticket(0) }).unwrap().goods, Some(late));
}

#[test]
fn counts_are_kept_for_the_limit_of_a_presale_and_forgotten_after_their_sale_has_closed() {
    let day = Millis(86_400_000);
    let mut world = World::for_sales(Params { buyer_retention: day, idempotency_ttl: day, ..Params::default() });
    let presale = Presale { per_buyer_limit: Some(1), ..fans(1) };
    let tour = world.add(9, opening(u64::MAX), [SkuOption::IsSale, SkuOption::Presales(vec![presale])]).unwrap();
    let limited = SettingsPatch { per_buyer_limit: Some(Some(1)), hold_ttl: Some(Millis(0)), ..SettingsPatch::default() };
    let size = world.add(9, limited, [SkuOption::InSale(Some(tour))]).unwrap();
    world.request(1, Request::Order(order("ann", "k", &[(size, 1)])).with(OrderOption::Presale("fans".into()).into()));
    let counts_after_a_week = |world: &mut World| {
        for _ in 0..7 * 24 {
            world.clock += day.0 / 24;
            world.apply(Command::Tick);
        }
        [tour, size].map(|sku| world.state.buyer_units(world.state.buyer_hash("ann"), sku))
    };
    assert_eq!(counts_after_a_week(&mut world), [1, 1]);
    world.apply(Command::SetSale { sku: tour, open: false });
    assert_eq!(counts_after_a_week(&mut world), [0, 0]);
}

#[test]
fn a_late_confirm_must_fit_its_own_presale_from_level_11_on() {
    for (level, expected) in [(Level::L10_SEATS, [true; 4]), (Level::L11_CHANGES, [true, false, true, true])] {
        let mut world = World::for_sales(Params::default());
        world.raise(level);
        let presales = vec![Presale { per_buyer_limit: Some(1), ..fans(1) }, Presale { name: "staff".into(), ..fans(1) }];
        let settings = SettingsPatch { hold_ttl: Some(Millis(1)), late_confirm: Some(LateConfirm::Reacquire), ..opening(u64::MAX) };
        let sku = world.add(9, settings, [SkuOption::Presales(presales)]).unwrap();
        let expired = ["fans", "fans", "staff", "staff"].map(|name| {
            let ask = Request::Order(order(name, &world.clock.to_string(), &[(sku, 1)])).with(OrderOption::Presale(name.into()).into());
            let Outcome::Accepted { order, .. } = world.request(1, ask) else { panic!("not held") };
            world.clock += 5_000;
            world.apply(Command::Tick);
            order
        });
        world.state = through_bytes(&world.state);
        let confirmed =
            expired.map(|order| matches!(world.request(1, Request::Confirm(world.step(order, true))), Outcome::Transitioned(_)));
        assert_eq!(confirmed, expected);
    }
}
