//! Rewrites the commands that `doctor` suggests for a cluster on Kubernetes, which has neither systemd nor the files of `holdfast init`.

use holdfast_client::api::Member;

/// Replaces the commands in `fix` by their Kubernetes equivalents, if the members' addresses show that the Helm chart runs them.
pub(super) fn translated(fix: &str, members: &[Member]) -> String {
    let Some((release, _)) = members.iter().find_map(pod_of) else { return fix.to_owned() };
    let pod = |id: &str| members.iter().find(|member| member.id.to_string() == id).and_then(pod_of).map_or("POD", |(_, pod)| pod);
    let unit = |unit: &str| unit.strip_prefix("holdfast@").map_or("POD", pod);
    let command = |text: &str| match text.split(' ').collect::<Vec<_>>()[..] {
        ["journalctl", "-u", "holdfast-backup"] => format!("kubectl logs {release}-backup-0"),
        ["journalctl", "-u", "'holdfast-webhook@*'"] => format!("kubectl logs {release}-webhook-NAME-0"),
        ["journalctl", "-u", name] => format!("kubectl logs {}", unit(name)),
        ["systemctl", "start", name] => format!("kubectl describe pod {}", unit(name)),
        ["systemctl", "restart", name] => format!("kubectl delete pod {}", unit(name)),
        ["systemctl", "set-property", ..] => format!("helm upgrade {release} CHART --reuse-values --set resources.requests.memory=SIZE"),
        ["holdfast", "enroll", "--renew", _] => format!("helm upgrade {release} CHART --reuse-values"),
        // Changing members takes several commands on Kubernetes, so point to the manual.
        ["holdfast", "serve", "--join", "--replace", _] => "docs/operating/kubernetes.md#replace-a-lost-volume".to_owned(),
        ["holdfast", "enroll" | "setup", ..] => "docs/operating/kubernetes.md#add-or-remove-a-pod".to_owned(),
        _ => text.to_owned(),
    };
    fix.replace("` on its machine", "`").split('`').map(command).collect::<Vec<_>>().join("`")
}

/// Extracts the names of the Helm release and the pod from an address such as `stock-2.stock-nodes:7111`. `None` for other addresses.
fn pod_of(member: &Member) -> Option<(&str, &str)> {
    let (pod, service) = member.admin.rsplit_once(':')?.0.split_once('.')?;
    let (release, number) = pod.rsplit_once('-')?;
    (service.strip_suffix("-nodes") == Some(release) && number.parse::<u32>().is_ok()).then_some((release, pod))
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_fix_names_the_pod_only_in_a_cluster_of_the_chart() {
        let at = |admin: &str| -> [Member; 1] {
            [from_value(json!({ "id": 4, "role": "voter", "api": "", "admin": admin, "peer": "" })).unwrap()]
        };
        let fix = "`systemctl start holdfast@4` on its machine. Read `journalctl -u holdfast@ID` or `journalctl -u holdfast-backup`";
        assert_eq!(
            translated(fix, &at("stock-2.stock-nodes:7111")),
            "`kubectl describe pod stock-2`. Read `kubectl logs POD` or `kubectl logs stock-backup-0`"
        );
        for change in ["`holdfast serve --join --replace ID`", "`holdfast setup --join --vote HOST`"] {
            assert!(translated(change, &at("stock-2.stock-nodes:7111")).starts_with("`docs/operating/kubernetes.md#"));
        }
        for admin in ["10.0.0.1:7111", "stock-2.example:7111", ""] {
            assert_eq!(translated(fix, &at(admin)), fix);
        }
    }
}
