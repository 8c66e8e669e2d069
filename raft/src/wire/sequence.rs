//! Numbers the frames of a connection, so that each is accepted once, in order, and from its sender only.
//!
//! TCP repeats nothing, but a proxy or middlebox between two peers may. The checksums of a repeated frame are right. If it is a response,
//! every later request gets the response to the one before. A leader that was paused would then take an old heartbeat response for a new
//! one, and believe that it still has a quorum.
//!
//! The number is not sent. It goes into the checksums, together with a key that both sides derive from the handshake.

/// The frame counter of one direction of a connection. It yields the mask that ties each frame's checksums to the frame's number.
#[derive(Debug)]
pub(crate) struct Sequence {
    /// A hasher that is seeded with bytes unique to this connection and direction.
    origin: crc32fast::Hasher,
    number: u64,
}

impl Sequence {
    /// Starts at zero. `origin` is unique to this connection and direction.
    pub(crate) fn new(origin: &[u8]) -> Self {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(origin);
        Self { origin: hasher, number: 0 }
    }

    /// The mask for the checksums of the current frame. Consecutive frames always have different masks; any other two are equal once in
    /// four billion.
    pub(crate) fn mask(&self) -> u32 {
        let mut hasher = self.origin.clone();
        hasher.update(&self.number.to_le_bytes());
        hasher.finalize()
    }

    /// Moves on to the next frame.
    pub(crate) fn advance(&mut self) {
        self.number = self.number.wrapping_add(1);
    }
}
