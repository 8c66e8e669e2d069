//! Generates the page of limits. Its values come from the `limits.rs` files of the crates.

use std::fs;
use std::path::{Path, PathBuf};

const HEAD: &str = "# Limits

These limits are fixed. [The configuration keys](config.md) set the others, such as the number of connections or of orders in memory.
One of them is a [share of a buyer](../buyers.md#what-one-buyer-can-take): `orders.max_orders_per_buyer`.
What fills up over time is listed under [capacities](capacities.md).
";

const TAIL: &str = "
## Internal limits

Every queue, buffer and retry has a limit too. These files list them with their reasons:

";

/// Crates in the order of the layers. The limits of `tests` concern the test harness only.
const CRATES: [&str; 6] = ["inventory", "storage", "raft", "api", "node", "client"];

/// The meaning of a limit, the folder whose `limits.rs` has it, and its name there.
type Limit = (&'static str, &'static str, &'static str);

/// Limits that users and operators encounter, by topic.
const TOPICS: [(&str, &[Limit]); 6] = [
    (
        "Orders and SKUs",
        &[
            ("Length of a SKU name", "api/src", "MAX_SKU_BYTES"),
            ("Length of a buyer id", "api/src", "MAX_BUYER_BYTES"),
            ("Length of an idempotency key", "api/src", "MAX_KEY_BYTES"),
            ("Length of a SKU's title, in characters", "api/src", "MAX_TITLE_CHARS"),
            ("Length of an order's reference, or of the reason or reference of an adjustment, in characters", "api/src", "MAX_TEXT_CHARS"),
            ("Size of an order's metadata, as JSON without spaces", "api/src", "MAX_METADATA_BYTES"),
            ("Levels of objects and lists in an order's metadata", "api/src", "MAX_METADATA_DEPTH"),
            ("Units of stock of one SKU", "api/src", "MAX_STOCK"),
            ("Lines in one order", "api/src", "MAX_LINES"),
            ("Units in one line", "api/src", "MAX_QUANTITY"),
            ("Refused payments of one order whose refund records history keeps", "inventory/src/books", "MAX_REFUSED_PAYMENTS"),
            ("An amount of money, in the shop's smallest unit", "api/src", "MAX_AMOUNT"),
            ("Orders in one batch call", "api/src", "MAX_BATCH_ORDERS"),
            ("Orders in one period of a rate limit", "api/src", "MAX_RATE_ORDERS"),
            ("SKUs that ask for a standing", "api/src", "MAX_STANDING_SKUS"),
            ("Places in all queues together", "api/src", "MAX_PLACES"),
            ("Units that one place asks for", "api/src", "MAX_PLACE_QUANTITY"),
            ("Length of a place's tag", "api/src", "MAX_TAG_BYTES"),
            ("Characters in the notice of a queue", "api/src", "MAX_NOTICE_CHARS"),
            ("Length of a raffle's beacon, or of its number", "api/src", "MAX_BEACON_BYTES"),
            ("Time that one read waits for a place's turn", "api/src", "MAX_WAIT_MS"),
            ("Entries on one page of a list", "api/src", "MAX_PAGE"),
            ("Entries on one page of a list if the request sets no limit", "api/src", "DEFAULT_PAGE"),
        ],
    ),
    (
        "Shares of a buyer",
        &[
            ("Unanswered requests of a buyer's tokens at one node", "node/http/src", "MAX_REQUESTS_OF_BUYER"),
            ("Those of them that wait for a place's turn", "node/http/src", "MAX_POLLS_OF_BUYER"),
            ("Open event streams of a buyer's tokens at one node", "node/http/src", "MAX_STREAMS_OF_BUYER"),
            ("Events that wait in a node for the client of one such stream", "node/http/src", "MAX_WAITING_BYTES"),
            ("Puzzles in a minute for one order, or for joining one queue", "node/http/src/throttle", "MAX_PUZZLES_OF_KEY"),
            ("Partial returns by a buyer's tokens whose keys are remembered", "inventory/src/state", "MAX_PARTS_OF_BUYER"),
            ("Tickets of one queue: one in so many of its `max_places`", "inventory/src/line", "TICKETS_PER_SHARE"),
            ("Fewest such tickets, unless that is more than half of the queue", "inventory/src/line", "LEAST_TICKET_SHARE"),
            ("Most such tickets", "inventory/src/line", "MOST_TICKET_SHARE"),
        ],
    ),
    (
        "Reads",
        &[
            ("SKUs under a sale above which its readers share one answer", "node/http/src", "MAX_INLINE_SKUS"),
            ("Length above which the answer to a read is large", "node/http/src", "LARGE_ANSWER_BYTES"),
            ("Large answers that a listener sends in a second, for each core", "node/http/src", "LARGE_ANSWER_BYTES_PER_SECOND"),
            ("Time that a read waits to be built, and again to be sent", "node/http/src", "READ_WAIT"),
        ],
    ),
    (
        "Cluster",
        &[
            ("Members of a cluster", "node/server/src", "MAX_MEMBERS"),
            ("Members that vote", "node/server/src", "MAX_VOTERS"),
            ("Shortest cluster secret", "node/server/src", "MIN_SECRET_BYTES"),
            (
                "File descriptors that a node reserves for itself, but at most half of all; clients get the rest",
                "node/server/src",
                "OWN_DESCRIPTORS",
            ),
            ("Log lines that wait to be written before further ones are dropped", "node/process/src", "LOG_LINES_WAITING"),
            ("Snapshots that a node keeps", "storage/src", "SNAPSHOTS_KEPT"),
            ("Time that a write to disk may take before the node stops", "storage/src", "STALL_LIMIT_MS"),
        ],
    ),
    (
        "Alarms of `holdfast status`",
        &[
            ("Log entries that a member is behind", "api/src/alarms", "ALARM_LAG_ENTRIES"),
            ("Error of a member's clock", "api/src/alarms", "ALARM_CLOCK_OFFSET_MS"),
            ("Free disk space, as a part of the data's size (alarm below this)", "api/src/alarms", "ALARM_FREE_SHARE"),
        ],
    ),
    (
        "Command line",
        &[
            ("Orders that `order list` prints and `verify --from` compares", "node/cli/src", "MAX_LISTED_ORDERS"),
            ("Orders in one run of `order cancel --sku`", "node/cli/src", "MAX_CANCELLED_ORDERS"),
            ("Free space that `verify --data` needs in `TMPDIR` beyond the size of the data", "node/src", "VERIFY_SPARE_BYTES"),
            ("Time that `verify --from` waits for a common log index", "node/cli/src", "VERIFY_WITHIN"),
        ],
    ),
];

/// The page of limits for the repository at `top`.
pub(crate) fn page(top: &Path) -> String {
    let mut page = HEAD.to_owned();
    for (heading, limits) in TOPICS {
        page.extend(["\n## ", heading, "\n\n| limit | value |\n|---|---|\n"]);
        for (meaning, folder, name) in limits {
            let file = top.join(folder).join("limits.rs");
            let text = fs::read_to_string(&file).expect("a crate has a limits.rs");
            let value = value(&text, name).unwrap_or_else(|| panic!("{} has no {name}: correct TOPICS", file.display()));
            page.extend(["| ", meaning, " | ", &value, " |\n"]);
        }
    }
    page.push_str(TAIL);
    for file in files(top) {
        let path = file.to_string_lossy();
        page.extend(["* [`", &path, "`](../../", &path, ")\n"]);
    }
    page
}

/// Every `limits.rs`, relative to `top`.
fn files(top: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for name in CRATES {
        let mut of_crate = Vec::new();
        walk(&top.join(name), &mut of_crate);
        of_crate.sort();
        assert!(!of_crate.is_empty(), "{name} has no limits.rs");
        found.extend(of_crate.into_iter().map(|file| file.strip_prefix(top).expect("the file is below the top").to_owned()));
    }
    found
}

fn walk(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(dir).expect("a source folder can be read").flatten() {
        let path = entry.path();
        if path.is_dir() {
            walk(&path, found);
        } else if path.ends_with("limits.rs") {
            found.push(path);
        }
    }
}

/// The value of the constant `name` in a source file, as text for people.
fn value(text: &str, name: &str) -> Option<String> {
    let line = text.lines().find_map(|line| line.strip_prefix("pub")?.split_once("const ")?.1.strip_prefix(name)?.strip_prefix(": "))?;
    Some(readable(name, line.split_once(" = ")?.1.strip_suffix(';')?))
}

/// Adds the unit: from the type of a duration, else from the end of the name.
fn readable(name: &str, value: &str) -> String {
    let inside = |start: &str| value.strip_prefix(start)?.strip_suffix(')');
    let durations = [("Duration::from_millis(", "ms"), ("Duration::from_secs(", "s"), ("Duration::from_mins(", "min")];
    if let Some((number, unit)) = durations.iter().find_map(|(start, unit)| Some((inside(start)?, unit))) {
        return format!("{} {unit}", digits(number));
    }
    match value.split_once(" << ") {
        Some((count, "10")) => return format!("{count} KiB"),
        Some((count, "20")) => return format!("{count} MiB"),
        _ => {}
    }
    if let Some(seconds) = value.strip_suffix("_000").filter(|_| name.ends_with("_MS")) {
        return format!("{} s", digits(seconds));
    }
    let unit = [("_BYTES", " bytes"), ("_MS", " ms")].into_iter().find(|(end, _)| name.ends_with(end)).map_or("", |(_, unit)| unit);
    digits(value) + unit
}

fn digits(number: &str) -> String {
    number.replace('_', ",")
}

#[test]
fn a_value_is_shown_with_its_unit() {
    let text = "/// Wait.\npub(super) const WAIT: Duration = Duration::from_secs(2);\npub const WAIT_MS: u64 = 1_500;\n";
    assert_eq!(value(text, "WAIT").as_deref(), Some("2 s"));
    assert_eq!(value(text, "WAIT_MS").as_deref(), Some("1,500 ms"));
    assert_eq!(value(text, "OTHER"), None);
    assert_eq!(
        [readable("ROOM_BYTES", "64 << 10"), readable("NAME_BYTES", "64"), readable("WAIT_MS", "60_000")],
        ["64 KiB", "64 bytes", "60 s"]
    );
}
