//! The stadium: 13 price levels, each a sale with its own seats and four kinds of tickets. Its phases are all set up before the first join.

use std::net::SocketAddr;
use std::ops::Range;

use anyhow::Result;
use holdfast_client::api::Time;
use holdfast_client::oracle::SeatBook;
use holdfast_client::{Holdfast, LineName};
use holdfast_harness::operator::create_sku_with;
use serde_json::{from_value, json};

use super::{Scale, now};
use crate::seats::plans::Shape;

pub(super) const SALE: &str = "cup";
pub(super) const PRESALE: &str = "fans";

/// Price levels, best first.
pub(super) const LEVELS: u32 = 13;

/// The presale sells only so many of the best levels.
pub(super) const FAN_LEVELS: u32 = 10;

/// Every offer is of the first kind.
pub(super) const KINDS: [&str; 4] = ["adult", "child", "senior", "student"];

pub(super) const ROW_SEATS: u32 = 20;

/// The limit per buyer.
pub(super) const LIMIT: u32 = 6;

/// The limit per buyer in the presale, and the largest party.
pub(super) const FAN_LIMIT: u32 = 4;

const OFFER_MS: u64 = 4_000;

/// The time that each phase gets beyond its joins, for a kill and a start.
const SPARE_MS: [u64; 2] = [2_000, 12_000];

/// Its size and its schedule. Each draw is made at the opening of its phase.
pub(super) struct Venue {
    pub(super) rows: u32,
    pub(super) presale_at: Time,
    pub(super) opens_at: Time,
}

pub(super) fn level_name(level: u32) -> String {
    format!("level-{level}")
}

pub(super) fn goods_name(level: u32, kind: &str) -> String {
    format!("level-{level}-{kind}")
}

impl Venue {
    pub(super) fn seats(&self) -> u32 {
        self.rows * ROW_SEATS
    }

    /// The seats that the presale may sell.
    pub(super) fn allotment(&self) -> u32 {
        self.seats() / 2
    }

    pub(super) fn rows_of(&self, level: u32) -> Range<u32> {
        self.rows * level / LEVELS..self.rows * (level + 1) / LEVELS
    }

    pub(super) async fn set_up(holdfast: &Holdfast, admin: SocketAddr, scale: Scale) -> Result<(Self, SeatBook)> {
        let mut venue = Self { rows: 400 * scale.percent / ROW_SEATS, presale_at: Time(0), opens_at: Time(0) };
        let book = venue.create(admin).await?;
        let ms_for = |calls: usize| calls as u64 * 1_000 / u64::from(scale.joins_per_second);
        venue.presale_at = Time(now().0 + SPARE_MS[0] + ms_for(scale.fans().len()));
        venue.opens_at = Time(venue.presale_at.0 + SPARE_MS[1] + ms_for(venue.allotment() as usize + scale.public().len()));

        let goods: Vec<_> = (0..FAN_LEVELS).map(level_name).collect();
        let presale = json!({
            "name": PRESALE, "opens_at": venue.presale_at, "up_to": venue.allotment(), "per_buyer_limit": FAN_LIMIT, "goods": goods,
        });
        let hours = from_value(json!({ "opens_at": venue.opens_at, "presales": [presale], "any_name": true }))?;
        let client = holdfast.client();
        client.change_sku(SALE, client.sku_info(SALE).await?.version, &hours).await?;

        // The pace keeps the shop, which shares the machine, from falling behind its offers.
        let mut terms = json!({
            "order": "draw", "draw_at": venue.presale_at, "any_name": true,
            "offer_ttl_ms": OFFER_MS, "per_second": scale.joins_per_second / 3, "max_quantity": FAN_LIMIT, "max_places": scale.public().end,
        });
        client.put_line(LineName::new(SALE, Some(PRESALE)), &from_value(terms.clone())?).await?;
        terms["joins_at"] = json!(venue.presale_at);
        terms["draw_at"] = json!(venue.opens_at);
        terms["waiting_list"] = json!({});
        client.put_line(SALE, &from_value(terms)?).await?;
        Ok((venue, book))
    }

    async fn create(&self, admin: SocketAddr) -> Result<SeatBook> {
        let mut book = SeatBook::default();
        create_sku_with(admin, &json!({ "sku": SALE, "kind": "sale", "per_buyer_limit": LIMIT })).await?;
        for level in 0..LEVELS {
            let (name, shape) = (level_name(level), Shape::block(self.rows_of(level), ROW_SEATS));
            let plan = shape.add(admin).await?;
            create_sku_with(admin, &json!({ "sku": name, "kind": "sale", "sale": SALE, "plan": plan })).await?;
            book.map(&name, &shape.plan(), &[]);
            for goods in KINDS.map(|kind| goods_name(level, kind)) {
                create_sku_with(admin, &json!({ "sku": goods, "sale": name })).await?;
                book.goods(&goods, &name);
            }
        }
        Ok(book)
    }
}
