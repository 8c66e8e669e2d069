//! `SetParams`: changes parameters. The state reads them anew for each decision, so nothing else has to follow.

use std::sync::Arc;

use crate::state::Inventory;
use crate::{MoreParamsPatch, ParamsPatch, UpkeepDone, UpkeepRefusal};

impl Inventory {
    pub(in crate::state) fn set_params(&mut self, patch: &ParamsPatch, more: &MoreParamsPatch) -> Result<UpkeepDone, UpkeepRefusal> {
        let (params, more) = (self.params().patched(patch)?, self.more_params.patched(more)?);
        let changed = params != *self.params() || more != self.more_params;
        // Carry out.
        Arc::make_mut(&mut self.founding).params = params;
        self.more_params = more;
        Ok(UpkeepDone { changed, ..UpkeepDone::default() })
    }
}
