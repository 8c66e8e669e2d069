---
# Source: holdfast/templates/network.yaml
# Every pod may reach the api listener, and only the nodes may reach the peer listener.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: holdfast }
  ingress:
    - ports: [{ port: 7110 }]
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: holdfast }
    - ports: [{ port: 7111 }]
      from:
        - podSelector:
            matchLabels: { holdfast-admin: "true" }

---
# Source: holdfast/templates/nodes.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast }
---
# Source: holdfast/templates/job.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: holdfast-job
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast-job
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
---
# Source: holdfast/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: holdfast-config
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
data:
  # The options of each pod.
  holdfast-1: "--node 1"
  holdfast-2: "--node 2"
  holdfast-3: "--node 3"
  cluster.toml: |
    [access]
    required = true
    secret_file = "access.secret"

    [cluster]
    bind_host = "::"
    name = "holdfast"

    [orders]
    max_orders = 10000000

    [tls]
    certificate = "tls.crt"
    key = "tls.key"
    only = true

    [[members]]
    id = 1
    api = "holdfast-1.holdfast-nodes:7110"
    admin = "holdfast-1.holdfast-nodes:7111"
    peer = "holdfast-1.holdfast-nodes:7112"

    [[members]]
    id = 2
    api = "holdfast-2.holdfast-nodes:7110"
    admin = "holdfast-2.holdfast-nodes:7111"
    peer = "holdfast-2.holdfast-nodes:7112"

    [[members]]
    id = 3
    api = "holdfast-3.holdfast-nodes:7110"
    admin = "holdfast-3.holdfast-nodes:7111"
    peer = "holdfast-3.holdfast-nodes:7112"

---
# Source: holdfast/templates/job.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: holdfast-job
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast-job
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
rules:
  # Kubernetes cannot limit `create` to names.
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
  - { apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [holdfast, holdfast-ca] }
  - { apiGroups: [""], resources: [secrets], verbs: [get, patch], resourceNames: [holdfast-founding, holdfast-tls, holdfast-keys] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [holdfast] }
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - { apiGroups: [""], resources: [pods], verbs: [delete], resourceNames: [holdfast-1, holdfast-2, holdfast-3] }
  - { apiGroups: [""], resources: [pods/eviction], verbs: [create], resourceNames: [holdfast-1, holdfast-2, holdfast-3] }
---
# Source: holdfast/templates/job.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: holdfast-job
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast-job
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-job }
subjects:
  - { kind: ServiceAccount, name: holdfast-job }
---
# Source: holdfast/templates/network.yaml
# Gives each pod its name.
apiVersion: v1
kind: Service
metadata:
  name: holdfast-nodes
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
spec:
  clusterIP: None
  # A node is ready only after it has found the others.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: holdfast }
  ports:
    - { name: admin, port: 7111 }
    - { name: peer, port: 7112 }
---
# Source: holdfast/templates/network.yaml
# For shops: the nodes that can sell.
apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
spec:
  selector: { app.kubernetes.io/name: holdfast }
  ports:
    - { name: api, port: 7110, targetPort: 7110 }
---
# Source: holdfast/templates/backup.yaml
# The continuous backup.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast-backup
  labels:
    app.kubernetes.io/component: backup
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast-backup
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
spec:
  serviceName: holdfast-backup
  replicas: 1
  # By default a pod that fails would never be replaced by a corrected one.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast-backup }
  template:
    metadata:
      labels:
        app.kubernetes.io/component: backup
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/name: holdfast-backup
        app.kubernetes.io/part-of: holdfast
        holdfast-admin: "true"
    spec:
      # They would set variables that begin with HOLDFAST_.
      enableServiceLinks: false
      securityContext: {"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}}
      automountServiceAccountToken: false
      containers:
        - name: holdfast
          image: registry.example/holdfast:0.9.0
          workingDir: /var/lib/holdfast
          command: [holdfast]
          args: ["backup","--follow","backups","--name","holdfast-backup"]
          env:
            - { name: HOLDFAST_API, value: "https://holdfast:7110" }
            - { name: HOLDFAST_ADMIN, value: "https://holdfast-1.holdfast-nodes:7111,https://holdfast-2.holdfast-nodes:7111,https://holdfast-3.holdfast-nodes:7111" }
            - { name: HOLDFAST_CA, value: /etc/holdfast/ca.crt }
            - { name: TMPDIR, value: /var/lib/holdfast }
            # The pod waits until the Job has made the key.
            - name: HOLDFAST_KEY
              valueFrom:
                secretKeyRef: { name: holdfast-keys, key: backup }
          resources: {"requests":{"cpu":"100m","memory":"256Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - secret: { name: holdfast-tls, items: [{ key: ca.crt, path: ca.crt }] }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 50Gi }

---
# Source: holdfast/templates/nodes.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
spec:
  serviceName: holdfast-nodes
  replicas: 3
  ordinals: { start: 1 }
  # By default the second pod would wait for the first to be ready, which waits for the second.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update stops a pod while another is down, and ignores the disruption budget. The Job restarts the pods instead.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast }
  template:
    metadata:
      # Changed settings make the Job restart the pods. A change of members needs no restart.
      labels:
        app.kubernetes.io/component: node
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/part-of: holdfast
      annotations:
        holdfast/settings: "9ed9ab52e46d99f4"
    spec:
      # They would set variables that begin with HOLDFAST_.
      enableServiceLinks: false
      securityContext: {"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
            topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: holdfast
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: DoNotSchedule
      automountServiceAccountToken: false
      # preStop, and then the longest clean stop, as in the systemd unit.
      terminationGracePeriodSeconds: 100
      containers:
        - name: holdfast
          image: registry.example/holdfast:0.9.0
          workingDir: /etc/holdfast
          command:
            - sh
            - -ec
            - |
              trap 'exit 0' TERM
              rm -rf "$TMPDIR"
              mkdir "$TMPDIR"
              if [ -n "$PAUSE" ]; then
                echo "no node runs while the ConfigMap holdfast-pause exists"
                sleep infinity & wait
              fi
              # Only once: a pod that waits must not use up a new id just before its volume is deleted.
              options=`cat "$POD"`
              joins() { echo "$options" | grep -q -e --join; }
              may_start() { [ -d /var/lib/holdfast/node ] || [ -e bootstrap ] || joins; }
              may_start || echo "the volume is empty, and no new cluster is permitted: replace this member, or restore a backup"
              until may_start; do sleep 1; done
              joins || [ ! -e bootstrap ] || options="$options --bootstrap"
              exec holdfast serve $options --data /var/lib/holdfast/node --stay-down
          env:
            - name: POD
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: HOLDFAST_CLUSTER_SECRET
              valueFrom:
                secretKeyRef: { name: holdfast, key: cluster-secret }
            # Exists only during a restore, which needs the volumes without their nodes.
            - name: PAUSE
              valueFrom:
                configMapKeyRef: { name: holdfast-pause, key: pause, optional: true }
            # Not an emptyDir, for which `kubectl drain` would refuse the pod.
            - { name: TMPDIR, value: /var/lib/holdfast/tmp }
            # For commands in the pod.
            - { name: HOLDFAST_API, value: "https://localhost:7110" }
            - { name: HOLDFAST_ADMIN, value: "https://localhost:7111" }
            - { name: HOLDFAST_CA, value: /etc/holdfast/ca.crt }
          ports:
            - { name: api, containerPort: 7110 }
            - { name: admin, containerPort: 7111 }
            - { name: peer, containerPort: 7112 }
          # There is no liveness probe: it would restart a node that stays down on purpose.
          readinessProbe:
            # The disruption budget must not count a replacement before it votes. The kubelet does not verify the certificate.
            httpGet: { path: "/readyz?voting=true", port: admin, scheme: HTTPS }
            periodSeconds: 1
            failureThreshold: 3
          # The Service sends new connections to a pod for some seconds after its deletion. The node sells until they have stopped.
          lifecycle:
            preStop:
              sleep: { seconds: 10 }
          resources: {"requests":{"cpu":"2","memory":"4Gi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
      volumes:
        # Mounted as a whole, without subPath, so that a renewed certificate reaches the running node.
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: { name: holdfast-config }
              - secret: { name: holdfast, items: [{ key: access-secret, path: access.secret }] }
              - secret: { name: holdfast-tls }
              # The Job removes this key after the founding, so that lost volumes never become a new, empty cluster.
              - secret: { name: holdfast-founding, items: [{ key: bootstrap, path: bootstrap }], optional: true }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }

---
# Source: holdfast/templates/job.yaml
# Creates the missing Secrets, records the founding, and restarts outdated pods one at a time.
# It is no hook: the pods wait for its Secrets, and it waits for the pods.
apiVersion: batch/v1
kind: Job
metadata:
  name: holdfast-job-c70d65af
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast-job
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
spec:
  # The program has waited and repeated already. A pod that was evicted or lost is replaced.
  podFailurePolicy:
    rules:
      - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }
      - { action: FailJob, onExitCodes: { operator: In, values: [1, 2] } }
  template:
    metadata:
      labels:
        app.kubernetes.io/component: job
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/name: holdfast-job
        app.kubernetes.io/part-of: holdfast
        holdfast-admin: "true"
    spec:
      # They would set variables that begin with HOLDFAST_.
      enableServiceLinks: false
      securityContext: {"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}}
      serviceAccountName: holdfast-job
      restartPolicy: Never
      # The program may be killed at any time.
      terminationGracePeriodSeconds: 1
      containers:
        - name: holdfast
          image: registry.example/holdfast:0.9.0
          command:
            - sh
            - -ec
            - |
              [ -z "$FOUNDED_ALONE$FOUNDED_IN_PARENT" ] || FOUNDED_AS=holdfast${FOUNDED_IN_PARENT:+-holdfast}
              if [ -z "$FOUNDED" ] && [ -n "$FOUNDED_AS" ] && [ "$FOUNDED_AS" != holdfast ]; then
                echo "this release has a cluster under another name: set fullnameOverride to $FOUNDED_AS, or furtherCluster"
                exit 1
              fi
              exec holdfast kubernetes-job "$@"
            - holdfast
          args:
            - --name=holdfast
            - --config=/etc/holdfast/cluster.toml
            - --patience=10m
            - "--dns-name=localhost"
            - "--dns-name=holdfast"
            - "--dns-name=holdfast.$(NAMESPACE)"
            - "--dns-name=holdfast.$(NAMESPACE).svc"
            - "--dns-name=*.holdfast-nodes.$(NAMESPACE).svc"
            - "--dns-name=holdfast.$(NAMESPACE).svc.cluster.local"
            - "--dns-name=*.holdfast-nodes.$(NAMESPACE).svc.cluster.local"
            - "--dns-name=holdfast-1.holdfast-nodes"
            - "--dns-name=holdfast-2.holdfast-nodes"
            - "--dns-name=holdfast-3.holdfast-nodes"
            - "--dns-name=holdfast-4.holdfast-nodes"
            - "--dns-name=holdfast-5.holdfast-nodes"
            - "--dns-name=holdfast-6.holdfast-nodes"
            - "--dns-name=holdfast-7.holdfast-nodes"
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            # It keeps copies of the secrets there, in memory.
            - { name: TMPDIR, value: /dev/shm }
            # Whether these names have a cluster.
            - { name: FOUNDED, valueFrom: { secretKeyRef: { name: holdfast-founding, key: cluster, optional: true } } }
            - { name: FOUNDED_ALONE, valueFrom: { secretKeyRef: { name: holdfast-founding, key: cluster, optional: true } } }
            - { name: FOUNDED_IN_PARENT, valueFrom: { secretKeyRef: { name: holdfast-holdfast-founding, key: cluster, optional: true } } }
            - { name: FOUNDED_AS, valueFrom: { secretKeyRef: { name: holdfast-holdfast-name, key: name, optional: true } } }
            - { name: HOLDFAST_JOB_CERTIFICATE_LIFE, value: 730d }
            - { name: HOLDFAST_JOB_LABELS, value: "{\"app.kubernetes.io/component\":\"node\",\"app.kubernetes.io/name\":\"holdfast\",\"app.kubernetes.io/part-of\":\"holdfast\"}" }
          resources: {"requests":{"cpu":"10m","memory":"64Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          volumeMounts:
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
      volumes:
        - name: config
          projected:
            sources:
              - configMap: { name: holdfast-config }
---
# Source: holdfast/templates/job.yaml
# Renews the certificate. Under `helm template` it also restarts outdated pods, because a revert names a Job that is complete already.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: holdfast-upkeep
  labels:
    app.kubernetes.io/component: upkeep
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast-upkeep
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
spec:
  schedule: "*/5 * * * *"
  # A run that cannot start must not block the corrected one.
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels: {"app.kubernetes.io/component":"upkeep","app.kubernetes.io/instance":"holdfast","app.kubernetes.io/name":"holdfast-upkeep","app.kubernetes.io/part-of":"holdfast"}
    spec:
      # The program has waited and repeated already. A pod that was evicted or lost is replaced.
      podFailurePolicy:
        rules:
          - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }
          - { action: FailJob, onExitCodes: { operator: In, values: [1, 2] } }
      template:
        metadata:
          labels:
            app.kubernetes.io/component: upkeep
            app.kubernetes.io/instance: holdfast
            app.kubernetes.io/name: holdfast-upkeep
            app.kubernetes.io/part-of: holdfast
            holdfast-admin: "true"
        spec:
          # They would set variables that begin with HOLDFAST_.
          enableServiceLinks: false
          securityContext: {"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}}
          serviceAccountName: holdfast-job
          restartPolicy: Never
          # The program may be killed at any time.
          terminationGracePeriodSeconds: 1
          containers:
            - name: holdfast
              image: registry.example/holdfast:0.9.0
              command:
                - sh
                - -ec
                - |
                  [ -z "$FOUNDED_ALONE$FOUNDED_IN_PARENT" ] || FOUNDED_AS=holdfast${FOUNDED_IN_PARENT:+-holdfast}
                  if [ -z "$FOUNDED" ] && [ -n "$FOUNDED_AS" ] && [ "$FOUNDED_AS" != holdfast ]; then
                    echo "this release has a cluster under another name: set fullnameOverride to $FOUNDED_AS, or furtherCluster"
                    exit 1
                  fi
                  exec holdfast kubernetes-job "$@"
                - holdfast
              args:
                - --name=holdfast
                - --config=/etc/holdfast/cluster.toml
                - --patience=3m
                - --upkeep
                - "--dns-name=localhost"
                - "--dns-name=holdfast"
                - "--dns-name=holdfast.$(NAMESPACE)"
                - "--dns-name=holdfast.$(NAMESPACE).svc"
                - "--dns-name=*.holdfast-nodes.$(NAMESPACE).svc"
                - "--dns-name=holdfast.$(NAMESPACE).svc.cluster.local"
                - "--dns-name=*.holdfast-nodes.$(NAMESPACE).svc.cluster.local"
                - "--dns-name=holdfast-1.holdfast-nodes"
                - "--dns-name=holdfast-2.holdfast-nodes"
                - "--dns-name=holdfast-3.holdfast-nodes"
                - "--dns-name=holdfast-4.holdfast-nodes"
                - "--dns-name=holdfast-5.holdfast-nodes"
                - "--dns-name=holdfast-6.holdfast-nodes"
                - "--dns-name=holdfast-7.holdfast-nodes"
              env:
                - name: NAMESPACE
                  valueFrom:
                    fieldRef: { fieldPath: metadata.namespace }
                # It keeps copies of the secrets there, in memory.
                - { name: TMPDIR, value: /dev/shm }
                # Whether these names have a cluster.
                - { name: FOUNDED, valueFrom: { secretKeyRef: { name: holdfast-founding, key: cluster, optional: true } } }
                - { name: FOUNDED_ALONE, valueFrom: { secretKeyRef: { name: holdfast-founding, key: cluster, optional: true } } }
                - { name: FOUNDED_IN_PARENT, valueFrom: { secretKeyRef: { name: holdfast-holdfast-founding, key: cluster, optional: true } } }
                - { name: FOUNDED_AS, valueFrom: { secretKeyRef: { name: holdfast-holdfast-name, key: name, optional: true } } }
                - { name: HOLDFAST_JOB_CERTIFICATE_LIFE, value: 730d }
                - { name: HOLDFAST_JOB_LABELS, value: "{\"app.kubernetes.io/component\":\"node\",\"app.kubernetes.io/name\":\"holdfast\",\"app.kubernetes.io/part-of\":\"holdfast\"}" }
              resources: {"requests":{"cpu":"10m","memory":"64Mi"}}
              securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
              volumeMounts:
                - { name: config, mountPath: /etc/holdfast, readOnly: true }
          volumes:
            - name: config
              projected:
                sources:
                  - configMap: { name: holdfast-config }
---
# Source: holdfast/templates/check.yaml
# The new image reads the new configuration before Helm changes anything. A rollback may lead to a revision that failed this check.
apiVersion: batch/v1
kind: Job
metadata:
  name: holdfast-check-c70d65af
  labels:
    app.kubernetes.io/component: check
    app.kubernetes.io/instance: holdfast
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: holdfast-check
    app.kubernetes.io/part-of: holdfast
    app.kubernetes.io/version: 0.9.0
    helm.sh/chart: holdfast-0.9.0
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # For an image that cannot be pulled.
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        app.kubernetes.io/component: check
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/name: holdfast-check
        app.kubernetes.io/part-of: holdfast
    spec:
      # They would set variables that begin with HOLDFAST_.
      enableServiceLinks: false
      securityContext: {"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: holdfast
          image: registry.example/holdfast:0.9.0
          command:
            - sh
            - -ec
            - |
              [ -z "$FOUNDED_ALONE$FOUNDED_IN_PARENT" ] || FOUNDED_AS=holdfast${FOUNDED_IN_PARENT:+-holdfast}
              if [ -z "$FOUNDED" ] && [ -n "$FOUNDED_AS" ] && [ "$FOUNDED_AS" != holdfast ]; then
                echo "this release has a cluster under another name: set fullnameOverride to $FOUNDED_AS, or furtherCluster"
                exit 1
              fi
              # The program refuses a wrong option before it reaches --help.
              echo "$OPTIONS" | while read -r options; do holdfast serve $options --help > /dev/null; done
              # No node runs before the Secrets exist. Argo CD runs this hook at the installation too.
              [ -e /etc/holdfast/access.secret ] && [ -e /etc/holdfast/tls.crt ] || exit 0
              cd /dev/shm
              ln -s /etc/holdfast/* .
              printenv CONFIG > cluster.toml
              exec holdfast config check
          env:
            # Whether these names have a cluster.
            - { name: FOUNDED, valueFrom: { secretKeyRef: { name: holdfast-founding, key: cluster, optional: true } } }
            - { name: FOUNDED_ALONE, valueFrom: { secretKeyRef: { name: holdfast-founding, key: cluster, optional: true } } }
            - { name: FOUNDED_IN_PARENT, valueFrom: { secretKeyRef: { name: holdfast-holdfast-founding, key: cluster, optional: true } } }
            - { name: FOUNDED_AS, valueFrom: { secretKeyRef: { name: holdfast-holdfast-name, key: name, optional: true } } }
            - { name: HOLDFAST_CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: holdfast, key: cluster-secret, optional: true } } }
            - name: OPTIONS
              value: |
                --node 1
                --node 2
                --node 3
            - name: CONFIG
              value: "[access]\nrequired = true\nsecret_file = \"access.secret\"\n\n[cluster]\nbind_host = \"::\"\nname = \"holdfast\"\n\n[orders]\nmax_orders = 10000000\n\n[tls]\ncertificate = \"tls.crt\"\nkey = \"tls.key\"\nonly = true\n\n[[members]]\nid = 1\napi = \"holdfast-1.holdfast-nodes:7110\"\nadmin = \"holdfast-1.holdfast-nodes:7111\"\npeer = \"holdfast-1.holdfast-nodes:7112\"\n\n[[members]]\nid = 2\napi = \"holdfast-2.holdfast-nodes:7110\"\nadmin = \"holdfast-2.holdfast-nodes:7111\"\npeer = \"holdfast-2.holdfast-nodes:7112\"\n\n[[members]]\nid = 3\napi = \"holdfast-3.holdfast-nodes:7110\"\nadmin = \"holdfast-3.holdfast-nodes:7111\"\npeer = \"holdfast-3.holdfast-nodes:7112\""
          resources: {"requests":{"cpu":"10m","memory":"64Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          volumeMounts:
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - secret: { name: holdfast, items: [{ key: access-secret, path: access.secret }], optional: true }
              - secret: { name: holdfast-tls, optional: true }

