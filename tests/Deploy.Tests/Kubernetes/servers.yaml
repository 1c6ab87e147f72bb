# The servers of the tests on a real cluster. NAMESPACE, RELEASE and IMAGE are replaced. Pods labeled `optional` are
# created only for the test that needs them.
apiVersion: v1
kind: Service
metadata: { name: servers }
spec:
  # Gives each pod the name HOSTNAME.servers.NAMESPACE.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { server: "true" }
---
apiVersion: v1
kind: Pod
metadata: { name: postgres, labels: { server: "true" } }
spec:
  hostname: postgres
  subdomain: servers
  terminationGracePeriodSeconds: 0
  containers:
    - name: postgres
      image: postgres:17
      # Without a request, a server gets almost no CPU time while the hosts start.
      resources: { requests: { cpu: 200m } }
      # A test stops the server, and keeps it stopped while /tmp/stopped exists.
      command: [sh, -c, "while sleep 1; do [ -e /tmp/stopped ] || docker-entrypoint.sh -c max_connections=400; done"]
      env: [{ name: POSTGRES_USER, value: pipeline }, { name: POSTGRES_PASSWORD, value: secret }]
      readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 2 }
---
apiVersion: v1
kind: Pod
metadata: { name: kafka, labels: { server: "true" } }
spec:
  hostname: kafka
  subdomain: servers
  terminationGracePeriodSeconds: 0
  enableServiceLinks: false
  containers:
    - name: kafka
      image: apache/kafka:4.2.0
      resources: { requests: { cpu: 200m } }
      env:
        - { name: KAFKA_NODE_ID, value: "1" }
        - { name: KAFKA_PROCESS_ROLES, value: "broker,controller" }
        - { name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: "1@localhost:9093" }
        - { name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER }
        - { name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092,CONTROLLER://:9093" }
        - { name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://kafka.servers.NAMESPACE:9092" }
        - { name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data }
        - { name: KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR, value: "1" }
        - { name: KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS, value: "1" }
        - { name: KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS, value: "0" }
        - { name: KAFKA_AUTO_CREATE_TOPICS_ENABLE, value: "false" }
        - { name: KAFKA_OPTS, value: "-XX:TieredStopAtLevel=1" }
      readinessProbe: { tcpSocket: { port: 9092 }, periodSeconds: 2 }
---
apiVersion: v1
kind: Pod
metadata: { name: rabbitmq, labels: { server: "true", optional: "true" } }
spec:
  hostname: rabbitmq
  subdomain: servers
  terminationGracePeriodSeconds: 0
  containers:
    - name: rabbitmq
      image: rabbitmq:4
      env:
        - { name: RABBITMQ_DEFAULT_USER, value: pipeline }
        - { name: RABBITMQ_DEFAULT_PASS, value: secret }
        - { name: RABBITMQ_NODENAME, value: rabbit@localhost }
      readinessProbe: { tcpSocket: { port: 5672 }, periodSeconds: 2 }
---
apiVersion: v1
kind: Pod
metadata: { name: influx, labels: { server: "true", optional: "true" } }
spec:
  hostname: influx
  subdomain: servers
  terminationGracePeriodSeconds: 0
  containers:
    - name: influx
      image: influxdb:2.7
      env:
        - { name: DOCKER_INFLUXDB_INIT_MODE, value: setup }
        - { name: DOCKER_INFLUXDB_INIT_USERNAME, value: pipeline }
        - { name: DOCKER_INFLUXDB_INIT_PASSWORD, value: secret-password }
        - { name: DOCKER_INFLUXDB_INIT_ORG, value: pipeline }
        - { name: DOCKER_INFLUXDB_INIT_BUCKET, value: efficiency_events }
        - { name: DOCKER_INFLUXDB_INIT_ADMIN_TOKEN, value: secret-token }
      readinessProbe: { tcpSocket: { port: 8086 }, periodSeconds: 2 }
---
# `kubectl port-forward` sticks to one pod. This relay sends each request to Ingest's Service on a new connection.
apiVersion: v1
kind: Pod
metadata: { name: relay }
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: relay
      image: IMAGE
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 }
      command:
        - python3
        - -c
        - |
          import contextlib, http.client, http.server

          class Relay(http.server.BaseHTTPRequestHandler):
              protocol_version = "HTTP/1.1"

              def forward(self) -> None:
                  body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                  try:
                      with contextlib.closing(http.client.HTTPConnection("pipeline-ingest.RELEASE", 8080)) as ingest:
                          ingest.request(self.command, self.path, body or None, dict(self.headers))
                          response = ingest.getresponse()
                          status, body = response.status, response.read()
                  except (OSError, http.client.HTTPException) as error:
                      status, body = 503, repr(error).encode()
                  if status != 200:
                      self.log_message("%s %s", status, body[:200])
                  self.send_response_only(status)
                  self.send_header("Content-Length", str(len(body)))
                  self.end_headers()
                  self.wfile.write(body)

              do_GET = do_POST = forward

          http.server.ThreadingHTTPServer(("", 8080), Relay).serve_forever()
