//! The program `holdfast` warns exactly if it is not optimized.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::process::Command;

const IS_UNOPTIMIZED: bool = matches!(env!("HOLDFAST_OPT_LEVEL").as_bytes(), b"0");
const WARNING: &str = "this program is not optimized";

/// Standard error of a command that fails. All addresses of its cluster are taken by servers that refuse every request.
fn errors_of(line: &str) -> String {
    let (room, [api, admin, peer]) = (tempfile::tempdir().unwrap(), [(); 3].map(|()| refusing_server()));
    let member = format!("{{ id = 1, api = '{api}', admin = '{admin}', peer = '{peer}' }}");
    std::fs::write(room.path().join("cluster.toml"), format!("cluster.name = 'test'\nlog.format = 'json'\nmembers = [{member}]")).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_holdfast"));
    command.env_clear().env("HOLDFAST_API", format!("http://{api}")).env("HOLDFAST_ADMIN", format!("http://{admin}"));
    let said = command.args(line.split(' ')).current_dir(&room).output().unwrap();
    assert!(!said.status.success() && !String::from_utf8_lossy(&said.stdout).contains(WARNING), "{line}: {said:?}");
    String::from_utf8(said.stderr).unwrap()
}

fn refusing_server() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let problem = r#"{"type":"urn:holdfast:problem:unauthorized","title":"No","status":401,"detail":"No."}"#;
    let answer = format!("HTTP/1.1 401 No\r\nconnection: close\r\ncontent-type: application/problem+json\r\n\r\n{problem}");
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            stream.read(&mut [0; 4096]).and_then(|_| stream.write_all(answer.as_bytes())).ok();
        }
    });
    address
}

#[test]
fn dev_bench_and_doctor_warn_and_other_commands_do_not() {
    for line in ["dev --data cluster.toml/data", "bench mix", "doctor"] {
        assert_eq!(errors_of(line).contains(WARNING), IS_UNOPTIMIZED, "{line}");
    }
    assert!(!errors_of("status").contains(WARNING));
}

#[test]
fn serve_warns_in_the_format_of_its_log() {
    let log = errors_of("serve --node 1 --data cluster.toml/data");
    let levels = log.lines().filter(|line| line.contains(WARNING)).map(|line| json(line)["level"].clone());
    assert_eq!(levels.collect::<Vec<_>>(), vec!["WARN"; usize::from(IS_UNOPTIMIZED)], "{log}");
}

#[test]
fn an_error_in_json_stays_one_value() {
    for line in ["bench mix --json", "doctor --json"] {
        assert!(json(&errors_of(line))["type"].is_string(), "{line}");
    }
}

fn json(text: &str) -> serde_json::Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}
