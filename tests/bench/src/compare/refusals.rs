//! What a refusal and a read cost a node. `wrk` knows only that orders are refused: for what, the node that is asked says.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use holdfast_harness::buyer::Wanted;
use holdfast_harness::http::{self, Call};
use holdfast_harness::turn::Turn;

use super::cell::{Load, Measured, System};
use super::extra::{Extra, Pairs};
use super::holdfast::{Holdfast, SOLD_OUT};
use super::run::Compare;
use super::sides::{failed, nodes_us};
use super::subject::watch;
use super::wrk::Told;

/// Where a node counts them.
const SERIES: &str = "holdfast_problems_total{type=\"sold-out\"}";

/// The nodes' processor time for a sold-out refusal and for a read of availability, both at the leader.
pub async fn measure(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let holdfast = Holdfast::start(turn, &asked.holdfast).await?;
    let leader = holdfast.subject(System::Leader)?;
    let side = async |side: usize| match side {
        0 => sold_out(&holdfast, asked.seconds).await,
        _ => leader.measure(Load::Availability, asked.seconds).await,
    };
    let pairs = holdfast.with_testimony(Pairs::measure(asked.rounds, side).await).await?;
    let cost = |name, side: usize| Extra::new(name, pairs.0.iter().map(|pair| nodes_us(&pair[side])).collect(), None);
    let rows = vec![cost("µs for a sold-out refusal, all nodes", 0), cost("µs for a read of availability, all nodes", 1), failed(&pairs)];
    holdfast.end().await.map(|()| rows)
}

/// Refusals a second by the leader. Fails unless the SKU is sold out there, before and after.
async fn sold_out(holdfast: &Holdfast, seconds: u32) -> Result<Measured> {
    let (subject, admin) = (holdfast.subject(System::Leader)?, holdfast.admin());
    refuses(subject.targets[0]).await.context("before the refusals")?;
    let wrk = subject.wrk(Load::SoldOut, seconds);
    let measured = watch(&subject.watched, async {
        let before = counted(admin).await?;
        let told = wrk.run().await?;
        confirmed(told, counted(admin).await?.saturating_sub(before), wrk.connections)
    });
    let measured = measured.await?;
    refuses(subject.targets[0]).await.context("after the refusals")?;
    Ok(measured)
}

/// Fails unless an order at this node is refused since the SKU is sold out.
async fn refuses(node: SocketAddr) -> Result<()> {
    let refused = http::call(node, &order(&format!("probe-{}", rand::random::<u64>()))).await?;
    ensure!(refused.status == 409 && refused.problem().as_deref() == Some("sold-out"), "not sold out: {refused:?}");
    Ok(())
}

/// An order of it.
pub fn order(key: &str) -> Call {
    Wanted::one("first", key, SOLD_OUT).call()
}

async fn counted(admin: SocketAddr) -> Result<u64> {
    let told = http::call(admin, &Call::get("/metrics")).await?.sample(SERIES);
    told.with_context(|| format!("{admin} does not tell {SERIES}"))
}

/// What `wrk` took for refusals, of which the node gave `given` as sold out: what it gave no such answer to is another answer.
/// Fails if the node gave more than `wrk` can have left unread: then others ask too, and nothing is known of these.
fn confirmed(told: Told, given: u64, connections: u32) -> Result<Told> {
    let most = told.expected + told.unexpected + u64::from(connections);
    ensure!(given <= most, "wrk counted {} refusals, and the node says that it gave {given} of a SKU that is sold out", told.expected);
    let others = told.expected.saturating_sub(given);
    Ok(Told { expected: told.expected - others, unexpected: told.unexpected + others, ..told })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(expected: u64, unexpected: u64) -> Told {
        Told { expected, unexpected, seconds: 1.0, p50_ms: None, p99_ms: None }
    }

    #[test]
    fn only_what_the_node_gave_as_sold_out_is_a_refusal() {
        assert_eq!(confirmed(told(900, 0), 1_100, 256).unwrap(), told(900, 0), "some are on their way in the end");
        assert_eq!(confirmed(told(900, 2), 890, 256).unwrap(), told(890, 12));
        assert!(confirmed(told(900, 0), 1_157, 256).unwrap_err().to_string().contains("gave 1157"));
    }
}
