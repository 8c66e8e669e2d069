//! Pins what this crate writes, byte for byte, and the digests of a fixed sequence of entries. `fixtures/written.txt` holds them by name.
//!
//! Logs, snapshots and order logs of earlier builds hold these bytes, and replicas of different builds compare these digests. So no line of
//! the fixture ever changes: a new format adds lines.

mod access;
mod books;
mod catch_up;
mod chains;
mod changes;
mod gaps;
mod line_record;
mod lines;
mod members;
mod mishaps;
mod options;
mod paying;
mod phases;
mod run;
mod sales;
mod seats;
mod shops;
mod taking_back;
mod values;
mod years;

use holdfast_inventory::{SnapshotReader, codec};

const FIXTURE: &str = include_str!("../../fixtures/written.txt");

/// One line of a fixture file: a name, and the bytes that are expected under that name.
type Line = (String, Vec<u8>);

fn line(name: &str, bytes: Vec<u8>) -> Line {
    (name.to_owned(), bytes)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |text, byte| text + &format!("{byte:02x}"))
}

fn pinned() -> Vec<(&'static str, Vec<u8>)> {
    let unhex = |text: &str| (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).expect("hex")).collect();
    FIXTURE.lines().map(|line| line.split_once(": ").expect("a name and bytes")).map(|(name, bytes)| (name, unhex(bytes))).collect()
}

#[test]
fn every_byte_and_digest_is_as_it_always_was() {
    let released = run::run();
    let written = [
        values::all(),
        run::parts("", &released.state),
        run::digests("", released),
        shops::all(),
        members::all(),
        access::all(),
        lines::all(),
    ]
    .concat();
    let pinned = pinned();
    for ((name, bytes), (pinned_name, pinned_bytes)) in written.iter().zip(&pinned) {
        assert_eq!((name.as_str(), hex(bytes)), (*pinned_name, hex(pinned_bytes)));
    }
    let new: Vec<String> = written.iter().skip(pinned.len()).map(|(name, bytes)| format!("{name}: {}", hex(bytes))).collect();
    assert!(new.is_empty(), "formats that the fixture does not have yet:\n{}", new.join("\n"));
    assert_eq!(written.len(), pinned.len());
}

#[test]
fn every_command_and_event_that_was_ever_written_is_read() {
    for (name, bytes) in pinned() {
        match name.split_once(' ') {
            Some(("command" | "request", _)) => {
                let command = codec::read_command(&bytes).expect(name);
                assert_eq!(codec::encode(&command), bytes, "{name}");
            }
            Some(("event", _)) => {
                let event = codec::decode(&bytes).expect(name);
                let mut again = Vec::new();
                codec::encode_event_onto(&event, &mut again);
                assert_eq!((&again, codec::encode(&event)), (&bytes, bytes.clone()), "{name}");
            }
            _ => {}
        }
    }
}

#[test]
fn a_snapshot_of_pinned_parts_gives_the_state_and_the_same_bytes() {
    let runs = [("part ", 3, run::run()), ("raised part ", 4, shops::run()), ("member part ", 4, members::run())];
    for (prefix, version, run) in runs.into_iter().chain([("governed part ", 4, access::run()), ("lined part ", 4, lines::run())]) {
        let mut bytes = vec![b'H', b'F', b'I', b'S', version, 0];
        for (_, part) in pinned().into_iter().filter(|(name, _)| name.starts_with(prefix)) {
            bytes.extend((part.len() as u64).to_le_bytes());
            bytes.extend(part);
        }
        let mut reader = SnapshotReader::new();
        reader.push(&bytes).expect("it is read");
        let state = reader.finish().expect("it is whole");
        assert!(state.snapshot().flatten().eq(bytes), "it gives other bytes");
        assert_eq!(state.digest(), run.state.digest());
    }
}
