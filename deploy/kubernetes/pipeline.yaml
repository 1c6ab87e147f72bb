# Generated from deploy/helm/pipeline by: PIPELINE_WRITE_PAGES=1 ./dev test --slow plain_manifests
# See "Install without Helm" in docs/install/kubernetes.md.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pipeline-analysis
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
spec:
  # Neither a single replica nor a pod that isn't ready blocks the draining of a node.
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: pipeline
      app.kubernetes.io/instance: "pipeline"
      app.kubernetes.io/component: "analysis"
    matchExpressions:
      - { key: pipeline/host, operator: Exists }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pipeline-ingest
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
spec:
  # Neither a single replica nor a pod that isn't ready blocks the draining of a node.
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: pipeline
      app.kubernetes.io/instance: "pipeline"
      app.kubernetes.io/component: "ingest"
    matchExpressions:
      - { key: pipeline/host, operator: Exists }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pipeline-processors
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
spec:
  # Neither a single replica nor a pod that isn't ready blocks the draining of a node.
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: pipeline
      app.kubernetes.io/instance: "pipeline"
      app.kubernetes.io/component: "processors"
    matchExpressions:
      - { key: pipeline/host, operator: Exists }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: pipeline-image
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
data:
  image: "pipeline:0.6.0"
---
apiVersion: v1
kind: Service
metadata:
  name: pipeline-ingest
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
    pipeline/deployment: ingest
    pipeline/host: ingest
  ports:
    - { name: http, port: 8080, targetPort: 8080 }
---
apiVersion: v1
kind: Service
metadata:
  name: pipeline-processors
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
    pipeline/job: processors
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
    pipeline/host: processors
  ports:
    - { name: http, port: 8080, targetPort: 8080 }
---
apiVersion: v1
kind: Service
metadata:
  name: pipeline-processors-bb99e72002
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
    pipeline/host: processors
    pipeline/image: bb99e72002
  ports:
    - { name: http, port: 8080, targetPort: 8080 }
---
apiVersion: v1
kind: Service
metadata:
  name: pipeline-engines
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
    pipeline/engine: "true"
  ports:
    - { name: http, port: 8080, targetPort: 8080 }
    - { name: grpc, port: 50051, appProtocol: kubernetes.io/h2c }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pipeline-ingest
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
    pipeline/host: ingest
spec:
  replicas: 2
  # A build that crashes right after it is ready must not replace the running one.
  minReadySeconds: 5
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 25% }
  selector:
    matchLabels:
      app.kubernetes.io/name: pipeline
      app.kubernetes.io/instance: "pipeline"
      pipeline/deployment: "ingest"
  template:
    metadata:
      labels:
        app.kubernetes.io/component: ingest
        app.kubernetes.io/instance: pipeline
        app.kubernetes.io/name: pipeline
        pipeline/deployment: ingest
        pipeline/host: ingest
        pipeline/image: bb99e72002
      annotations:
        kubectl.kubernetes.io/default-container: pipeline
    spec:
      automountServiceAccountToken: false
      # Variables such as PIPELINE_INGEST_PORT would look like misspelled settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1654
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      # Makes the pause container process 1, which reaps orphaned processes.
      shareProcessNamespace: true
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: pipeline
              app.kubernetes.io/instance: "pipeline"
              app.kubernetes.io/component: "ingest"
      initContainers:
        - name: wait-for-processors
          command:
            - sh
            - -c
            - |
              #!/bin/sh
              # Delays a new build of Ingest until only processors of that build are left. An older processor could turn its events
              # into dead letters. The script compares addresses, not health, so an outage never keeps Ingest from starting.
              set -eu
              trap 'exit 1' TERM
              # A pod of the previous build must be able to restart during an upgrade.
              [ "$OWN_IMAGE" = "$CURRENT_IMAGE" ] || exit 0
              addresses() { getent ahosts "$1" | cut -d ' ' -f 1 | sort -u; }
              upgraded() {
                all=$(addresses "$ALL_PROCESSORS")
                current=$(addresses "$UPGRADED_PROCESSORS")
                # No address means either no processors or no DNS. Ingest's own Service always has one.
                [ -n "$all" ] || [ -n "$(addresses "$INGEST_SERVICE")" ] || return 1
                for address in $all; do
                  echo "$current" | grep -qxF "$address" || return 1
                done
              }
              echo "Waiting until all processors run $OWN_IMAGE."
              # Twice, so that one lost DNS response can't end the wait.
              until upgraded && upgraded; do sleep 1; done
          image: "pipeline:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              ephemeral-storage: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - { name: OWN_IMAGE, value: "pipeline:0.6.0" }
            - name: CURRENT_IMAGE
              valueFrom:
                configMapKeyRef: { name: pipeline-image, key: image }
            - { name: ALL_PROCESSORS, value: pipeline-processors }
            - { name: UPGRADED_PROCESSORS, value: pipeline-processors-bb99e72002 }
            - { name: INGEST_SERVICE, value: pipeline-ingest }
      containers:
        - name: pipeline
          args: [ingest]
          image: "pipeline:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              ephemeral-storage: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - name: "ENGINES_DNS_URL"
              value: "http://pipeline-engines:8080"
            - name: "PROCESSORS_URL"
              value: "http://pipeline-processors:8080"
            - name: "Pipeline__Auth__Mode"
              value: "Keys"
            - name: "Pipeline__Ingest__StopDelay"
              value: "00:00:05"
            - name: "Pipeline__Kafka__BootstrapServers"
              value: "kafka:9092"
            - name: "Pipeline__Postgres__MigrateAtStart"
              value: "false"
            - name: "XDG_DATA_HOME"
              value: "/run"
            - name: "Pipeline__Postgres__ConnectionString_FILE"
              value: "/run/pipeline/Pipeline__Postgres__ConnectionString"
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: secrets, mountPath: /run/pipeline, readOnly: true }
          ports:
            - { name: http, containerPort: 8080 }
          # A migration can take minutes.
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          # Liveness ignores the servers, because a restart doesn't end their outage.
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 3
            timeoutSeconds: 5
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: "pipeline"
                  items: [{ key: "postgres", path: "Pipeline__Postgres__ConnectionString" }]
              - secret:
                  name: "pipeline"
                  items: [{ key: "connector-key", path: connector.key }]
                  optional: true
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pipeline-analysis
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
    pipeline/host: processors
spec:
  replicas: 1
  # A build that crashes right after it is ready must not replace the running one.
  minReadySeconds: 5
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 100% }
  selector:
    matchLabels:
      app.kubernetes.io/name: pipeline
      app.kubernetes.io/instance: "pipeline"
      pipeline/deployment: "analysis"
  template:
    metadata:
      labels:
        app.kubernetes.io/component: analysis
        app.kubernetes.io/instance: pipeline
        app.kubernetes.io/name: pipeline
        pipeline/deployment: analysis
        pipeline/engine: "true"
        pipeline/host: processors
        pipeline/image: bb99e72002
      annotations:
        kubectl.kubernetes.io/default-container: pipeline
    spec:
      automountServiceAccountToken: false
      # Variables such as PIPELINE_INGEST_PORT would look like misspelled settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1654
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      # Makes the pause container process 1, which reaps orphaned processes.
      shareProcessNamespace: true
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: pipeline
              app.kubernetes.io/instance: "pipeline"
              app.kubernetes.io/component: "analysis"
      containers:
        - name: pipeline
          args: [processors]
          image: "pipeline:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 3Gi
            requests:
              cpu: 100m
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - name: "Pipeline__Analysis__GrpcAddress"
              value: "0.0.0.0:50051"
            - name: "Pipeline__Analysis__PythonWorkersMax"
              value: "2"
            - name: "Pipeline__Auth__Mode"
              value: "Keys"
            - name: "Pipeline__Kafka__BootstrapServers"
              value: "kafka:9092"
            - name: "Pipeline__Kafka__EventTopics__0__Name"
              value: "efficiency.events"
            - name: "Pipeline__Kafka__EventTopics__0__TrustHeaders"
              value: "true"
            - name: "Pipeline__Kafka__RequestTopics__0__Name"
              value: "analysis.requests"
            - name: "Pipeline__Kafka__RequestTopics__0__TrustHeaders"
              value: "true"
            - name: "Pipeline__Processors__Roles"
              value: "analysis"
            - name: "Pipeline__Processors__StopDelay"
              value: "00:00:05"
            - name: "Pipeline__Postgres__ConnectionString_FILE"
              value: "/run/pipeline/Pipeline__Postgres__ConnectionString"
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: secrets, mountPath: /run/pipeline, readOnly: true }
          ports:
            - { name: http, containerPort: 8080 }
          # A migration can take minutes.
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          # Liveness ignores the servers, because a restart doesn't end their outage.
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 3
            timeoutSeconds: 5
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: "pipeline"
                  items: [{ key: "postgres", path: "Pipeline__Postgres__ConnectionString" }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pipeline-processors
  labels:
    app.kubernetes.io/name: pipeline
    app.kubernetes.io/instance: "pipeline"
    pipeline/host: processors
spec:
  replicas: 2
  # A build that crashes right after it is ready must not replace the running one.
  minReadySeconds: 5
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 100% }
  selector:
    matchLabels:
      app.kubernetes.io/name: pipeline
      app.kubernetes.io/instance: "pipeline"
      pipeline/deployment: "processors"
  template:
    metadata:
      labels:
        app.kubernetes.io/component: processors
        app.kubernetes.io/instance: pipeline
        app.kubernetes.io/name: pipeline
        pipeline/deployment: processors
        pipeline/host: processors
        pipeline/image: bb99e72002
      annotations:
        kubectl.kubernetes.io/default-container: pipeline
    spec:
      automountServiceAccountToken: false
      # Variables such as PIPELINE_INGEST_PORT would look like misspelled settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1654
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      # Makes the pause container process 1, which reaps orphaned processes.
      shareProcessNamespace: true
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: pipeline
              app.kubernetes.io/instance: "pipeline"
              app.kubernetes.io/component: "processors"
      containers:
        - name: pipeline
          args: [processors]
          image: "pipeline:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - name: "Pipeline__Auth__Mode"
              value: "Keys"
            - name: "Pipeline__Kafka__BootstrapServers"
              value: "kafka:9092"
            - name: "Pipeline__Kafka__EventTopics__0__Name"
              value: "efficiency.events"
            - name: "Pipeline__Kafka__EventTopics__0__TrustHeaders"
              value: "true"
            - name: "Pipeline__Kafka__RequestTopics__0__Name"
              value: "analysis.requests"
            - name: "Pipeline__Kafka__RequestTopics__0__TrustHeaders"
              value: "true"
            - name: "Pipeline__Processors__Roles"
              value: "events-postgres,events-influx,failures,results-postgres,schedules"
            - name: "Pipeline__Postgres__ConnectionString_FILE"
              value: "/run/pipeline/Pipeline__Postgres__ConnectionString"
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: secrets, mountPath: /run/pipeline, readOnly: true }
          ports:
            - { name: http, containerPort: 8080 }
          # A migration can take minutes.
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          # Liveness ignores the servers, because a restart doesn't end their outage.
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 3
            timeoutSeconds: 5
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: "pipeline"
                  items: [{ key: "postgres", path: "Pipeline__Postgres__ConnectionString" }]
