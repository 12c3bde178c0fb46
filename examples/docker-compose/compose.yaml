# Two accounts on one machine: production produces, analytics only fetches. Each has its own network, and the
# control plane, which both connect to, is in both. What they share is the bucket, here a volume. It belongs to
# production, whose agent also deletes objects that are no longer needed.
name: isthmus

x-isthmus: &isthmus
  image: isthmus
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-healthcheck: &healthcheck
  test: [CMD, /usr/local/bin/isthmus, health, --http=127.0.0.1:7480, --timeout=2s]
  interval: 5s
  timeout: 3s
  retries: 12

services:
  control:
    <<: *isthmus
    build: {context: ../.., dockerfile: Dockerfile}
    command:
      - control
      - --cluster=main
      - --bucket=file:///bucket
      - --data-dir=/var/lib/isthmus
      - --secrets-key=/certs/secrets.key
      - --listen=0.0.0.0:7400
      - --http=127.0.0.1:7480
      - --tls-cert=/certs/control.crt
      - --tls-key=/certs/control.key
      - --client-ca=lab=/certs/ca.crt
    networks: [production, analytics]
    volumes: ["journal:/var/lib/isthmus", "bucket:/bucket", "./certs/control:/certs:ro"]
    healthcheck: *healthcheck
    restart: unless-stopped

  # On the control node's own loopback, where the first binding must be created.
  access:
    <<: *isthmus
    command:
      - apply
      - --file=/access.yaml
      - --control=127.0.0.1:7400
      - --control-ca=/certs/ca.crt
      - --login-cert=/certs/operator.crt
      - --login-key=/certs/operator.key
    network_mode: service:control
    volumes: ["./access.yaml:/access.yaml:ro", "./certs/operator:/certs:ro"]
    depends_on: {control: {condition: service_healthy}}
    restart: "no"

  producers:
    <<: *isthmus
    command:
      - agent
      - --group=prod
      - --roles=produce,jobs
      - --control=control:7400
      - --control-ca=/certs/ca.crt
      - --login=mtls
      - --login-cert=/certs/agent.crt
      - --login-key=/certs/agent.key
      - --kafka=0.0.0.0:9092
      - --kafka-logins=none
      - --advertise=localhost:9092
      - --http=127.0.0.1:7480
      - --insecure
    networks: [production]
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["bucket:/bucket", "./certs/producers:/certs:ro"]
    depends_on: {access: {condition: service_completed_successfully}}
    healthcheck: *healthcheck
    restart: unless-stopped
    # An agent drains for up to 50 seconds, and finishes its requests in 30 more.
    stop_grace_period: 90s

  consumers:
    <<: *isthmus
    command:
      - agent
      - --group=analytics
      - --roles=fetch
      - --control=control:7400
      - --control-ca=/certs/ca.crt
      - --login=mtls
      - --login-cert=/certs/agent.crt
      - --login-key=/certs/agent.key
      - --kafka=0.0.0.0:9192
      - --kafka-logins=none
      - --advertise=localhost:9192
      - --http=127.0.0.1:7480
      - --insecure
    networks: [analytics]
    ports: ["127.0.0.1:9192:9192"]
    volumes: ["bucket:/bucket:ro", "./certs/consumers:/certs:ro"]
    depends_on: {access: {condition: service_completed_successfully}}
    healthcheck: *healthcheck
    restart: unless-stopped
    stop_grace_period: 90s

networks:
  production: {}
  analytics: {}

volumes:
  journal: {}
  bucket: {}
