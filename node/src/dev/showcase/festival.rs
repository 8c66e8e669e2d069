//! A sale with invented buyers. History has the cluster's own times, so they really go through it.
//!
//! Its rush takes a few seconds before the demo opens: a presale, a draw, the public sale and a second batch of tickets. Each part waits
//! for the one before, so a slow machine only takes longer. Late buyers then keep coming until the sale closes.

use std::ops::Range;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use holdfast_client::api::{ConfirmOrder, NewPlace, Time};
use holdfast_client::{CancelOptions, ClientError, Holdfast, OrderDraft, WaitOptions};
use holdfast_node_cli::failure::Failure;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::sales::Sales;
use crate::limits::DEV_PATIENCE;

const TICKETS: &str = "SKU,Title,Stock
festival-weekend,Weekend pass,60
festival-saturday,Saturday,50
festival-sunday,Sunday,400
";
/// What the buyers want, in turn.
const WISHES: [&str; 7] = ["weekend", "saturday", "weekend", "sunday", "saturday", "weekend", "sunday"];
const NAMES: [&str; 11] = ["ada", "bruno", "chen", "dara", "emil", "farah", "greta", "hugo", "ines", "jonas", "kemal"];

/// The time in which the buyers of one part arrive.
const PART: Duration = Duration::from_secs(1);
/// The same for the late buyers.
const LATE_PART: Duration = Duration::from_mins(20);
/// The longest time that a late buyer takes to pay.
const LATE_PAYMENT: Duration = Duration::from_secs(90);
/// The hold time of those who will never pay.
const SHORT_HOLD: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, PartialEq)]
enum Way {
    Presale,
    Line,
    Public,
    Late,
}

/// Plays the rush and returns the late buyers, unless an earlier start has done so.
pub(super) async fn play(sales: &Sales) -> Result<JoinSet<Result<(), ClientError>>, Failure> {
    let run = async |words: String| sales.run(&words, &[], "").await;
    let create = format!("sale create festival --per-buyer-limit 4 --opens-at {} --title", after(Duration::from_hours(1)));
    if !sales.run(&create, &["Harbour Lights Festival"], "").await? {
        return Ok(JoinSet::new());
    }
    sales.run("sku import - --sale festival --apply", &[], TICKETS).await?;
    run(format!("presale set festival fans --any-name --opens-at {}", after(Duration::ZERO))).await?;
    let line = "line set festival --any-name --max-quantity 2 --per-second 40";
    // A slow machine may miss the time of the draw.
    if run(format!("{line} --draw-at {}", after(2 * PART))).await.is_err() {
        run(line.to_owned()).await?;
    }
    let waiting = crowd(&sales.holdfast, Way::Line, 400..480);
    crowd(&sales.holdfast, Way::Presale, 30..65).join_all().await;
    run(format!("sale set festival --opens-at {}", after(Duration::ZERO))).await?;
    waiting.join_all().await;
    crowd(&sales.holdfast, Way::Public, 65..175).join_all().await;
    sales.run("sku adjust festival-weekend --delta 15 --reason", &["Tickets that the sponsor gave back"], "").await?;
    crowd(&sales.holdfast, Way::Public, 175..220).join_all().await;
    run(format!("sale set festival --closes-at {}", after(LATE_PART))).await?;
    Ok(crowd(&sales.holdfast, Way::Late, 220..400))
}

pub(super) fn after(time: Duration) -> Time {
    Time((SystemTime::now() + time).duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis().try_into().unwrap_or_default()))
}

fn crowd(holdfast: &Holdfast, way: Way, numbers: Range<u32>) -> JoinSet<Result<(), ClientError>> {
    numbers.map(|number| visit(holdfast.clone(), way, number)).collect()
}

/// One buyer. A refusal ends the visit, and shows in the report.
async fn visit(holdfast: Holdfast, way: Way, number: u32) -> Result<(), ClientError> {
    let pick = |list: &[&'static str]| list[number as usize % list.len()];
    let wish = match way {
        // There are too few of these for all who join the draw.
        Way::Line => "weekend",
        Way::Late => "sunday",
        Way::Presale | Way::Public => pick(&WISHES),
    };
    let (buyer, sku) = (format!("{}.{number}", pick(&NAMES)), format!("festival-{wish}"));
    let (part, longest_payment) = if way == Way::Late { (LATE_PART, LATE_PAYMENT) } else { (PART, Duration::from_millis(600)) };
    let (quantity, walks_away) = (1 + u32::from(number % 3 == 1), way != Way::Line && [0, 5].contains(&(number % 13)));
    // Most come early.
    sleep(part * (number * 37 % 181).pow(2) / 181_u32.pow(2)).await;
    let order = if way == Way::Line {
        let (mut place, mut patience) = (NewPlace::new(buyer), WaitOptions::default());
        (place.quantity, place.choices, patience.timeout) = (quantity, vec![sku], Some(DEV_PATIENCE));
        let place = holdfast.lines().join("festival", &place).await?;
        let Some(offer) = holdfast.places().wait(&place.place.id, patience).await?.place.order else {
            // The public cannot order while a loser waits.
            return holdfast.places().leave(&place.place.id).await.map(drop);
        };
        offer.id
    } else {
        let draft = OrderDraft::new(buyer).line(sku, quantity).reference(format!("WEB-{}", 1_000 + number));
        let draft = if way == Way::Presale { draft.presale("fans") } else { draft };
        let mut draft = if walks_away { draft.held_for(SHORT_HOLD) } else { draft };
        holdfast.orders().create(&mut draft).await?.order.id
    };
    if walks_away {
        sleep(SHORT_HOLD).await;
        return Ok(());
    }
    sleep(longest_payment * (100 + number * 53 % 500) / 600).await;
    if number % 13 == 8 {
        return holdfast.orders().release(&order).await.map(drop);
    }
    holdfast.orders().confirm(&order, &ConfirmOrder::paid_by(&format!("pay-{}", 7_000 + number))).await?;
    if number % 41 == 2 {
        holdfast.orders().cancel(&order, CancelOptions::default()).await?;
    }
    Ok(())
}
