//! The quick tier. Its tests need only Rust, no root and no quiet machine, and take seconds without optimization.

use crate::Definition;

/// The `included` tests, without the `excepted` ones.
pub const QUICK: Definition = Definition {
    included: &[
        "holdfast_inventory::",
        "holdfast_raft::",
        "holdfast_storage::",
        "inventory::",
        "protocol::nothing_is_ever_wrong_in_fresh_seeds",
        "protocol::three_",
        "protocol::what_a_seed_once_found",
        "system::buyer_limit::",
        "system::dev::dev_prints_ready",
        "system::dev::dev_tells_of_a_killed_child",
        "system::dev::the_demo_sells",
        "system::disk_identity::a_follower_with_a_wiped_disk",
        "system::idempotency::a_key_is_known",
        "system::last_units::three_units",
        "system::lost_answer::",
        "system::members::a_leader_hands_over",
        "system::power_off::every_acknowledged_order_outlives_a_kill",
        // The directories of the first release, and a backup of each later one.
        "system::released_data::a_backup_",
        "system::released_data::a_cluster_of_a_released_version_that_was_killed",
        "system::released_data::journals::a_continuous_backup",
        "system::released_data::the_backup_",
        "system::released_data::volumes::a_continuous_backup",
    ],
    excepted: &[
        ("judge a time", &["holdfast_storage::cpu_time::", "holdfast_storage::disk::watchdog::"]),
        (
            "take long without optimization",
            &[
                "holdfast_inventory::line::shuffle::tests::each_tenth_of_a_million",
                "holdfast_inventory::state::tables::gradual_map::tests::clones_and_what",
                "holdfast_inventory::membership_reconciler::way_out_tests::",
                "holdfast_storage::log::damage_tests::",
                "holdfast_storage::orders::read::marked_pages::tests::a_walk_finds_each_page_once",
                "holdfast_storage::orders::sealing_tests::a_power_cut",
                "holdfast_storage::orders::sealing_tests::damage::",
                "holdfast_storage::orders::sealing_tests::journals::a_power_cut",
                "inventory::against_the_model::a_snapshot_and_the_rest",
                "inventory::changes::bounds::the_fullest_entry",
                "inventory::changes::model::",
                "inventory::lines::model::",
                "inventory::members::removed_members_fill_the_records",
                "inventory::pains::holds_that_end_all_at_once",
                "inventory::sales::choices::the_line_of_a_sale_does_what",
                "inventory::seats::model::",
                "inventory::seats::moves::moves_in_a_full_",
                "inventory::seats::plans::plans_count_as_the_memory",
                "inventory::seats::room::a_railway_of_90_000_trains",
                "inventory::seats::total::",
                "inventory::membership_reconciler::what_is_wanted_is_reached",
                "inventory::total::",
                "inventory::years::fills::",
            ],
        ),
    ],
    packages: &["holdfast-inventory", "holdfast-raft", "holdfast-sim", "holdfast-storage", "holdfast-tests"],
};
