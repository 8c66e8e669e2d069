//! Suites with real nodes: each module is one.

/// Tests start in the order of their names. These keep others out, so they come first and in a row: later each would wait for all that run.
#[path = "."]
mod _alone {
    mod burst;
    mod chaos_smoke;
    mod half_broken;
    mod holds;
    mod idle;
    mod joined_calls;
    mod joined_faults;
    mod kill_in_sale;
    mod overload;
    mod pulled_cable;
    mod quiet_log;
}

/// Long ones, which would otherwise run last, beside idle cores.
#[path = "."]
mod _early {
    mod readme;
    mod verify_live;
    mod years;
}

mod access;
mod backup;
mod bad_input;
mod bench;
mod bridge;
mod buyer_limit;
mod call_off;
mod capacities;
mod catch_up;
mod changes_cli;
mod chaos_planted;
mod continuous_backup;
mod cut_off_node;
mod damage;
mod deleted_files;
mod dev;
mod digests;
mod disk_identity;
mod everyday;
mod feed_options;
mod full_disk;
mod graceful_stop;
mod hanging_disk;
mod hangup;
mod idempotency;
mod idle_follower;
mod init;
mod large_calls;
mod last_units;
mod level;
mod limited;
mod line;
mod lists;
mod load_balancer;
mod lost_answer;
mod members;
mod operator_truth;
mod order_import;
mod paused_node;
mod payments;
mod power_off;
mod refunds_cli;
mod refused_start;
mod released_data;
mod removing_stock;
mod replaced_nodes;
mod replacing;
mod rust_client;
mod sales;
mod seat_advice;
mod seats;
mod sellout;
mod sheets;
mod space;
mod starting_node;
mod stay_down;
mod successor;
mod test_clock;
mod unread_log;
mod unready_node;
mod uploads;
mod verify_data;
mod warehouse;

/// Three nodes of the program under test.
fn options() -> holdfast_tests::options::ClusterOptions {
    holdfast_tests::options::ClusterOptions::new(holdfast_tests::program!())
}
