//! Older calls for waiting lines.

use std::time::Duration;

use holdfast_api::{Board, JoinLine, Place, Roll, SetLine};

use crate::{Client, ClientError};

/// Kept for programs written against earlier releases.
impl Client {
    /// Older form of [`put_line`](Self::put_line), without the format of the beacon.
    pub async fn set_line(&self, sku: &str, settings: &SetLine) -> Result<Board, ClientError> {
        self.put_line(sku, &settings.clone().into()).await.map(|shown| shown.board)
    }

    /// Older form of [`enter_number`](Self::enter_number), without the choices of a sale.
    pub async fn draw_line(&self, sku: &str, number: &str) -> Result<Board, ClientError> {
        self.enter_number(sku, number).await.map(|shown| shown.board)
    }

    /// Older form of [`line_board`](Self::line_board), without the format of the beacon, the shortest offer, and the choices of a sale.
    pub async fn board(&self, sku: &str) -> Result<Board, ClientError> {
        self.line_board(sku).await.map(|shown| shown.board)
    }

    /// Older form of [`roll_page`](Self::roll_page), without what became of each ticket.
    pub async fn roll(&self, sku: &str, from: u32) -> Result<Roll, ClientError> {
        self.roll_page(sku, from).await.map(|page| page.roll)
    }

    /// Older form of [`take_place`](Self::take_place), without the choices that the line of a sale needs.
    pub async fn join_line(&self, sku: &str, join: &JoinLine) -> Result<Place, ClientError> {
        self.take_place(sku, &join.clone().into()).await.map(|shown| shown.place)
    }

    /// Older form of [`read_place`](Self::read_place), without what became of the place, its choices, and whether it has lost.
    pub async fn line_place(&self, id: &str, wait: Duration) -> Result<Place, ClientError> {
        self.read_place(id, wait).await.map(|shown| shown.place)
    }

    /// Older form of [`leave_place`](Self::leave_place), without the place's choices and what became of it.
    pub async fn leave_line(&self, id: &str) -> Result<Place, ClientError> {
        self.leave_place(id).await.map(|shown| shown.place)
    }
}
