//! A copy of what the state knows of its restores, for readers that may hold the state's lock already, or must not wait for it.
//!
//! It is updated before a change of the state becomes visible. So no reader of the state or of history sees an order before its public id
//! is known here.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use holdfast_inventory::{Inventory, OrderRef, Restores};

/// The [`Restores`] of a node's state. Clones share them.
#[derive(Clone, Default)]
pub struct SharedRestores(Arc<Shared>);

#[derive(Default)]
struct Shared {
    restores: RwLock<Arc<Restores>>,
    is_catching_up: AtomicBool,
    has_old_ids: AtomicBool,
}

impl SharedRestores {
    /// Takes over the restores of `state`. Call it after each change of the state, before anybody can read that.
    pub fn follow(&self, state: &Inventory) {
        let restores = state.restores();
        if !Arc::ptr_eq(&self.0.restores.read().unwrap_or_else(PoisonError::into_inner), restores) {
            *self.0.restores.write().unwrap_or_else(PoisonError::into_inner) = Arc::clone(restores);
            self.0.has_old_ids.store(restores.has_old_ids(), Ordering::Release);
            self.0.is_catching_up.store(restores.is_catching_up(), Ordering::Release);
        }
    }

    /// See [`Restores::is_catching_up`].
    #[inline]
    pub fn is_catching_up(&self) -> bool {
        self.0.is_catching_up.load(Ordering::Acquire)
    }

    /// See [`Restores::public`].
    #[inline]
    pub fn public(&self, order: OrderRef) -> OrderRef {
        self.translate(order, Restores::public)
    }

    /// See [`Restores::current`].
    #[inline]
    pub fn current(&self, public: OrderRef) -> OrderRef {
        self.translate(public, Restores::current)
    }

    #[inline]
    fn translate(&self, order: OrderRef, by: fn(&Restores, OrderRef) -> OrderRef) -> OrderRef {
        if !self.0.has_old_ids.load(Ordering::Acquire) {
            return order;
        }
        by(&self.0.restores.read().unwrap_or_else(PoisonError::into_inner), order)
    }
}
