# An example of the output of: ironkeel config new my-cluster --compose
name: ironkeel-my-cluster-4f9a1c
services:
  a:
    image: ironkeel:local
    user: "1000:1000"
    restart: unless-stopped
    cap_drop: [ ALL ]
    security_opt: [ no-new-privileges:true ]
    volumes:
      - data-a:/data
      - ./config:/etc/ironkeel:ro
      - ./secrets/a:/run/secrets/ironkeel:ro
    stop_grace_period: 60s
    command:
      - serve
      - --config=/etc/ironkeel/cluster.yaml
      - --node=a
      - --key=/run/secrets/ironkeel/a.key
      - --data-dir=/data/node
      - --auto-join
      - --resp=0.0.0.0:6379
      - --resp-cert=/run/secrets/ironkeel/a-cert.pem
      - --resp-key=/run/secrets/ironkeel/a-key.pem
      - --metrics=0.0.0.0:9464
    networks:
      default:
        aliases: [ a ]
    ports: [ 127.0.0.1:6379:6379, 127.0.0.1:9464:9464 ]
  b:
    image: ironkeel:local
    user: "1000:1000"
    restart: unless-stopped
    cap_drop: [ ALL ]
    security_opt: [ no-new-privileges:true ]
    volumes:
      - data-b:/data
      - ./config:/etc/ironkeel:ro
      - ./secrets/b:/run/secrets/ironkeel:ro
    stop_grace_period: 60s
    command:
      - serve
      - --config=/etc/ironkeel/cluster.yaml
      - --node=b
      - --key=/run/secrets/ironkeel/b.key
      - --data-dir=/data/node
      - --auto-join
      - --resp=0.0.0.0:6379
      - --resp-cert=/run/secrets/ironkeel/b-cert.pem
      - --resp-key=/run/secrets/ironkeel/b-key.pem
      - --metrics=0.0.0.0:9464
    networks:
      default:
        aliases: [ b ]
    ports: [ 127.0.0.1:6380:6379, 127.0.0.1:9465:9464 ]
  c:
    image: ironkeel:local
    user: "1000:1000"
    restart: unless-stopped
    cap_drop: [ ALL ]
    security_opt: [ no-new-privileges:true ]
    volumes:
      - data-c:/data
      - ./config:/etc/ironkeel:ro
      - ./secrets/c:/run/secrets/ironkeel:ro
    stop_grace_period: 60s
    command:
      - serve
      - --config=/etc/ironkeel/cluster.yaml
      - --node=c
      - --key=/run/secrets/ironkeel/c.key
      - --data-dir=/data/node
      - --auto-join
      - --resp=0.0.0.0:6379
      - --resp-cert=/run/secrets/ironkeel/c-cert.pem
      - --resp-key=/run/secrets/ironkeel/c-key.pem
      - --metrics=0.0.0.0:9464
    networks:
      default:
        aliases: [ c ]
    ports: [ 127.0.0.1:6381:6379, 127.0.0.1:9466:9464 ]
  admin:
    image: ironkeel:local
    user: "1000:1000"
    restart: unless-stopped
    cap_drop: [ ALL ]
    security_opt: [ no-new-privileges:true ]
    volumes:
      - ./backups:/backups
      - ./config:/etc/ironkeel:ro
      - ./secrets/admin:/run/secrets/ironkeel:ro
    entrypoint: [ sh, -c, trap exit TERM; sleep infinity & wait ]
    environment:
      IRONKEEL_CONFIG: /etc/ironkeel/cluster.yaml
      IRONKEEL_KEY: /run/secrets/ironkeel/admin.key
    healthcheck: { disable: true }
  backup:
    image: ironkeel:local
    user: "1000:1000"
    restart: unless-stopped
    cap_drop: [ ALL ]
    security_opt: [ no-new-privileges:true ]
    volumes:
      - ./backups:/backups
      - ./config:/etc/ironkeel:ro
      - ./secrets/backup:/run/secrets/ironkeel:ro
    entrypoint:
      - sh
      - -c
      - trap exit TERM; while :; do ironkeel snapshot save --config=/etc/ironkeel/cluster.yaml --key=/run/secrets/ironkeel/backup.key --keep=7 /backups --if-older-than=24h; sleep 600 & wait $$!; done
    healthcheck: { disable: true }
volumes:
  data-a: {}
  data-b: {}
  data-c: {}
