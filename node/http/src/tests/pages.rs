//! The tests of the built-in web pages that need no browser.

use super::{Shop, get, json};

#[tokio::test]
async fn every_file_of_the_console_is_served_by_the_admin_listener_only() {
    let shop = Shop::selling(1);
    let top = concat!(env!("CARGO_MANIFEST_DIR"), "/src/pages/console");
    let mut unseen = vec![std::path::PathBuf::from(top)];
    while let Some(file) = unseen.pop() {
        if file.is_dir() {
            unseen.extend(std::fs::read_dir(file).unwrap().map(|entry| entry.unwrap().path()));
            continue;
        }
        let path = match file.strip_prefix(top).unwrap().to_str().unwrap() {
            "types.d.ts" | "mod.rs" => continue,
            "index.html" => "/console".to_owned(),
            name => format!("/console/{name}"),
        };
        let (reply, text) = (shop.get(&path).await, std::fs::read_to_string(&file).unwrap());
        assert_eq!(reply.body, text, "{path}");
        assert!(reply.header("content-security-policy").contains("frame-ancestors 'none'"));
        assert!(!text.contains("innerHTML"), "{path}: titles may contain markup");
        assert_eq!(shop.api(get(&path)).await.problem(), "not-found");
    }
}

#[tokio::test]
async fn only_a_browser_is_shown_the_way() {
    let shop = Shop::selling(1);
    let browse = |method| json(method, "/", &[("accept", "text/html,*/*;q=0.8")], "");
    assert_eq!(shop.admin(browse("GET")).await.header("location"), "/console");
    assert!(shop.api(browse("GET")).await.header("content-type").starts_with("text/html"));
    for reply in [shop.api(get("/")).await, shop.get("/").await, shop.api(browse("POST")).await] {
        assert_eq!(reply.problem(), "not-found");
    }
}
