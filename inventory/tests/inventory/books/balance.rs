//! The invariant of the books in random chains, against a shop that keeps the worth of every single unit.

use holdfast_inventory::books::{Account, Link};
use holdfast_inventory::*;
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::{hashes, link};

const CHAINS: usize = 1_000;

#[derive(Clone, Debug)]
enum Step {
    /// One unit goes back. The flag says that its money has left already.
    Return(Index, bool),
    /// An exchange for these lines, with a fee.
    Exchange(Vec<PricedLine>, u64),
    /// An exchange for the same lines that states no value, as when staff move a seat.
    Move,
}

#[derive(Default)]
struct Shop {
    orders: Vec<Link>,
    last: Option<RefundDue>,
    /// The worth of each unit that the buyer has. The last one of a SKU goes back first.
    units: Vec<(SkuId, u64)>,
    fees: u64,
    /// What is left of each payment, oldest first.
    payments: Vec<(OrderRef, u64)>,
}

impl Shop {
    fn value(&self) -> u64 {
        self.units.iter().map(|(_, worth)| worth).sum()
    }

    fn lines(&self) -> OrderLines {
        let line = |units: &[(SkuId, u64)]| OrderLine { sku: units[0].0, units: units.len().try_into().unwrap() };
        self.units.chunk_by(|one, next| one.0 == next.0).map(line).collect()
    }

    fn account(&self) -> Account {
        let (own, earlier) = self.orders.split_last().unwrap();
        let mut account = Account::new(earlier.to_vec(), own.clone(), true, Level::NEWEST, hashes());
        account.last = self.last.clone().filter(|_| account.needs_last_record()).map(Into::into);
        account
    }

    /// Gives the buyer these lines in place of hers, and returns the payment that she owes for that.
    fn sell(&mut self, lines: &[PricedLine], fee: u64) -> u64 {
        let before = self.value();
        self.units.clear();
        for &PricedLine { sku, units, amount } in lines {
            let (each, remainder) = (amount / u64::from(units), amount % u64::from(units));
            self.units.extend((0..units).map(|unit| (sku, if unit == 0 { each + remainder } else { each })));
        }
        self.fees += fee;
        self.value().saturating_sub(before) + fee
    }

    /// Adds an order for the buyer's units to the chain.
    fn place(&mut self, mut options: OrderOptions, paid: Option<Amounts>) {
        let (number, amount) = (self.orders.len(), paid.as_ref().map(|paid| paid.amount));
        options.extend(paid.into_iter().flat_map(|paid| [OrderOption::Payment(number.to_string().into()), OrderOption::Paid(paid.into())]));
        let order = link(number, Status::Confirmed, self.lines(), options);
        let books = self.orders.last().map(|_| self.account().for_exchange(&order.lines, &order.options));
        if let Some(old) = self.orders.last_mut() {
            old.status = Status::Cancelled;
        }
        // A record that comes with an exchange takes nothing from the surcharge of that exchange.
        let surcharge = amount.map(|amount| (order.at, amount));
        self.orders.push(order);
        self.refund(&books.unwrap_or_default(), amount.unwrap_or(0));
        self.payments.extend(surcharge);
    }

    /// Takes back the last unit of the SKU at `place`, or all units.
    fn take_back(&mut self, place: Option<usize>, is_settled: bool) {
        let returned = place.map(|place| [OrderLine { sku: self.units[place].0, units: 1 }]);
        let options = self.account().for_cancel(returned.as_ref().map(|lines| &lines[..]), is_settled.then_some(Settled::All));
        assert_eq!((options.payments().unwrap().doubt, options.sums().unwrap().settled.is_some()), (None, is_settled));
        match returned {
            Some([line]) => _ = self.units.remove(self.units.iter().rposition(|(sku, _)| *sku == line.sku).unwrap()),
            None => self.units.clear(),
        }
        self.orders.last_mut().unwrap().lines = self.lines();
        self.refund(&options, 0);
    }

    /// Pays the record in these options, if they have one, and checks the books. `beside` was paid in the same step.
    fn refund(&mut self, options: &OrderOptions, beside: u64) {
        let parts = options.sums().map_or(&[][..], |sums| sums.parts());
        let (paid, mut due) = (self.payments.iter().map(|(_, left)| left).sum::<u64>(), parts.iter().map(|part| part.amount).sum::<u64>());
        let kept = if self.units.is_empty() { 0 } else { self.value() + self.fees };
        assert_eq!(paid + beside, due + kept, "the books do not balance: {:?}", self.orders);
        let mut expected = Vec::new();
        for (order, left) in self.payments.iter_mut().rev() {
            let amount = due.min(*left);
            (due, *left) = (due - amount, *left - amount);
            expected.extend((amount > 0).then_some(Share { order: *order, amount }));
        }
        assert_eq!(parts, expected, "newest payment first, and no more than it has");
        if let Some(sums) = options.sums() {
            self.last =
                Some(RefundDue { sums: Some(sums.clone()), ..RefundDue::new(RefundId(0), self.orders[0].at, RefundReason::Return) });
        }
    }

    fn take(&mut self, step: &Step) {
        match step {
            Step::Return(place, is_settled) => self.take_back(Some(place.index(self.units.len())), *is_settled),
            Step::Exchange(lines, fee) => {
                let amount = self.sell(lines, *fee);
                self.place(
                    OrderOption::Value(lines.as_slice().into()).into(),
                    (amount > 0).then(|| Amounts { amount, ..Amounts::default() }),
                );
            }
            Step::Move => self.place(OrderOptions::NONE, None),
        }
    }
}

fn lines() -> impl Strategy<Value = Vec<PricedLine>> {
    btree_map(0_u32..4, (1_u32..5, 0_u64..1_000), 1..4)
        .prop_map(|lines| lines.into_iter().map(|(sku, (units, amount))| PricedLine { sku: SkuId(sku), units, amount }).collect())
}

fn fee() -> impl Strategy<Value = u64> {
    prop_oneof![Just(0), 1_u64..50]
}

#[test]
pub(super) fn payments_less_records_equal_the_goods_and_the_fees() {
    let step = prop_oneof![
        5 => (any::<Index>(), prop::bool::weighted(0.2)).prop_map(|(place, is_settled)| Step::Return(place, is_settled)),
        3 => (lines(), fee()).prop_map(|(lines, fee)| Step::Exchange(lines, fee)),
        1 => Just(Step::Move),
    ];
    let (chains, mut runner) = ((lines(), fee(), vec(step, 0..12)), TestRunner::deterministic());
    for _ in 0..CHAINS {
        let ((lines, fee, steps), mut shop) = (chains.new_tree(&mut runner).unwrap().current(), Shop::default());
        let amount = shop.sell(&lines, fee);
        shop.place(OrderOptions::NONE, Some(Amounts { amount, lines: lines.into_iter().collect() }));
        for step in &steps {
            if !shop.units.is_empty() {
                shop.take(step);
            }
        }
        if !shop.units.is_empty() {
            shop.take_back(None, false);
        }
    }
}
