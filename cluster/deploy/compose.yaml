# One node that only this machine can reach. See docs/operations/deploy.md.
#
#   docker load --input journeyd-VERSION-amd64.oci.tar
#   docker compose up --detach --wait
#
# The console is at http://127.0.0.1:7702/console.
name: journeyd

services:
  journeyd:
    image: journeyd:0.5.0
    pull_policy: never
    command:
      - start
      # Published ports cannot reach the container's loopback address.
      - --listen=0.0.0.0:7701
      - --http-listen=0.0.0.0:7702
      - --public-listen=0.0.0.0:7704
      - --advertise=127.0.0.1:7701
      # Allows these addresses without TLS and tokens. Only the 127.0.0.1 below keeps other machines out, and only with
      # Docker Engine 28 or later. On earlier versions, enable TLS and tokens.
      - --insecure-listen
    ports:
      - 127.0.0.1:7701:7701
      - 127.0.0.1:7702:7702
      - 127.0.0.1:7704:7704
    # To enable TLS and tokens, run this command and uncomment the lines below:
    #   docker compose run --rm journeyd certs localhost,127.0.0.1
    # environment:
    #   JOURNEY__TLS__CERT_FILE: /var/lib/journeyd/certs/localhost.crt
    #   JOURNEY__TLS__KEY_FILE: /var/lib/journeyd/certs/localhost.key
    #   JOURNEY__TLS__CA_FILE: /var/lib/journeyd/certs/ca.crt
    #   JOURNEY__AUTH__ADMIN_TOKEN_FILE: /var/lib/journeyd/certs/admin.token
    #   JOURNEYCTL_ADDRESS: https://localhost:7701
    #   JOURNEYCTL_CA_FILE: /var/lib/journeyd/certs/ca.crt
    #   JOURNEYCTL_TOKEN_FILE: /var/lib/journeyd/certs/admin.token
    volumes:
      - data:/var/lib/journeyd
    healthcheck:
      test: [CMD, journeyctl, cluster, health]
      interval: 10s
      start_period: 60s
    restart: unless-stopped
    # Time to write changed customers to disk. The default is 10 seconds.
    stop_grace_period: 90s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  data:
