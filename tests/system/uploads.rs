//! The console's files are read and written by the code of the command line, and no upload can stop a node.

use std::io::{Cursor, Write as _};
use std::time::Duration;

use anyhow::Result;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use holdfast_client::api::limits::MAX_UPLOAD_BYTES;
use holdfast_client::api::paths;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::ask;
use holdfast_tests::http::{self, Call, Connection};
use holdfast_tests::operator;
use holdfast_tests::sale::{Sale, SalePlan};
use serde_json::{Value, json};
use zip::write::SimpleFileOptions;

/// Longer than a node lets its child work.
const ANSWERED_WITHIN: Duration = Duration::from_mins(1);

const HALL: &str = "zone,row,seats,category\nStalls,A..B,1..6,front\nStalls,C,1..6,rear\n";

async fn upload(cluster: &Cluster, path: &str, file: impl AsRef<[u8]>, options: &[&str]) -> Result<(u16, Value)> {
    let call = Call::post(path, &json!({ "file": STANDARD.encode(file), "options": options }));
    let answer = Connection::to(cluster.admin(1)).send(&call, ANSWERED_WITHIN).await?;
    Ok((answer.status, answer.expect(answer.status)?))
}

/// A workbook that keeps every bound of the reader, and whose 14 million empty texts take a third of a gigabyte there.
fn crafted() -> Result<Vec<u8>> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let parts = [
        ("_rels/.rels", r#"<Relationships><Relationship Type="/relationships/officeDocument" Target="xl/workbook.xml"/></Relationships>"#),
        ("xl/workbook.xml", "<workbook/>"),
        ("xl/sharedStrings.xml", "<sst>"),
    ];
    for (name, text) in parts {
        archive.start_file(name, SimpleFileOptions::default())?;
        archive.write_all(text.as_bytes())?;
    }
    let texts = "<si><t/></si>".repeat(100_000);
    (0..140).try_for_each(|_| archive.write_all(texts.as_bytes()))?;
    Ok(archive.finish()?.into_inner())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upload_gives_the_plans_of_an_import_and_a_bad_one_harms_nothing() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let file = cluster.dir().join("hall.csv").display().to_string();
    std::fs::write(&file, HALL)?;
    ask(&cluster, 1, &["sale", "create", "gala", "--json"]).await?.json()?;
    let imported = ask(&cluster, 1, &["plan", "import", &file, "--sale", "gala", "--apply", "--json"]).await?.json()?;
    let (_, preview) = upload(&cluster, paths::PLAN_PREVIEW, HALL, &[]).await?;
    assert_eq!([&preview["categories"][1]["id"], &preview["picture"]["id"]], [&imported["skus"][1]["plan"], &imported["picture"]]);
    assert!(ask(&cluster, 1, &["sale", "show", "gala"]).await?.stdout.contains(imported["picture"].as_str().unwrap()));

    // A file with only further seats must not replace the picture of the whole hall.
    std::fs::write(&file, "zone,row,seats,category\nStalls,D,1..6,extra\n")?;
    let more = ask(&cluster, 1, &["plan", "import", &file, "--sale", "gala", "--apply"]).await?.stdout;
    assert!(more.contains("the picture of gala stays"), "{more}");
    std::fs::write(&file, format!("{HALL}Stalls,D,1..6,extra\n"))?;
    let whole = ask(&cluster, 1, &["plan", "import", &file, "--sale", "gala", "--apply"]).await?.stdout;
    assert!(whole.contains("has a new picture") && whole.contains(imported["picture"].as_str().unwrap()), "{whole}");

    let (status, refused) = upload(&cluster, paths::PLAN_PREVIEW, "Rank,Chairs\nA,1..3", &[]).await?;
    assert_eq!((status, &refused["outline"]["headings"]), (200, &json!(["Rank", "Chairs"])), "{refused}");
    for option in ["--apply", "/etc/passwd", "--help", "--encoding=klingon"] {
        assert_eq!(upload(&cluster, paths::PLAN_PREVIEW, HALL, &[option]).await?.0, 400, "{option}");
    }
    for file in [vec![b'\n'; MAX_UPLOAD_BYTES + (1 << 16)], crafted()?] {
        let (status, refused) = upload(&cluster, paths::ITEMS_PREVIEW, file, &[]).await?;
        assert!(status == 413 && refused["detail"].as_str().unwrap().contains("`holdfast sku import`"), "{refused}");
    }
    assert_eq!(upload(&cluster, paths::ITEMS_PREVIEW, "EU 41, 80", &[]).await?.1["entries"][0]["sku"], "eu-41");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pages_of_an_export_are_the_file_of_the_command() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "tee", 5_000).await?;
    operator::create_sku(cluster.admin(1), "=cap", 0).await?;
    Sale::begin(cluster.apis(), SalePlan::new("tee", 1_100).at_once(64)).finish().await?;
    ask(&cluster, 1, &["line", "set", "=cap", "--json"]).await?.json()?;
    ask(&cluster, 1, &["line", "join", "=cap", "--buyer", "ann", "--json"]).await?.json()?;
    let exported = async |path: &str, query: &str| -> Result<String> {
        let (mut text, mut cursor) = (String::new(), String::new());
        loop {
            let page =
                http::call(cluster.admin(1), &Call::get(format!("{path}?separator=semicolon&{query}{cursor}"))).await?.expect(200)?;
            text += page["csv"].as_str().unwrap();
            let Some(next) = page["next"].as_str() else { return Ok(text) };
            cursor = format!("&cursor={next}");
        }
    };
    for (path, query, command) in [
        (paths::ORDERS_EXPORT, "time_zone=Europe/Berlin", &["order", "export", "--time-zone", "Europe/Berlin"][..]),
        (paths::PLACES_EXPORT, "sku=%3Dcap", &["line", "export", "=cap"]),
    ] {
        let file = cluster.dir().join(command[0]).display().to_string();
        assert_eq!(ask(&cluster, 1, &[command, &["--separator", "semicolon", "--out", &file]].concat()).await?.code, Some(0));
        assert_eq!(exported(path, query).await?, std::fs::read_to_string(&file)?);
    }
    for path in [paths::ORDERS_EXPORT, paths::PLACES_EXPORT, paths::STOCK_EXPORT] {
        assert_eq!(http::call(cluster.admin(1), &Call::get(format!("{path}?sku="))).await?.expect(400)?["pointer"], "query/sku");
    }
    let stock = exported(paths::STOCK_EXPORT, "sku=%3Dcap").await?;
    assert_eq!(stock.lines().skip(1).collect::<Vec<_>>(), [r#""'=cap";"";"0";"0";"0";"""#]);
    let hall = cluster.dir().join("hall.csv").display().to_string();
    std::fs::write(&hall, HALL)?;
    ask(&cluster, 1, &["sale", "create", "gala", "--json"]).await?.json()?;
    ask(&cluster, 1, &["plan", "import", &hall, "--sale", "gala", "--kinds", "adult,child", "--apply", "--json"]).await?.json()?;
    let all = exported(paths::STOCK_EXPORT, "").await?;
    assert_eq!(all.lines().filter_map(|row| row.split('"').nth(5)?.parse::<u64>().ok()).collect::<Vec<_>>(), [5_000, 0, 12, 6]);
    cluster.end().await
}
