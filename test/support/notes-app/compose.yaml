services:
  web:
    image: node-runtime:24
    command: node /app/server.ts
    expose: [3000]
    environment:
      VALKEYCLI_AUTH: ${DB_PASSWORD}
      TITLE: ${TITLE}
    volumes:
      - ./server.ts:/app/server.ts:ro
      - ./uploads:/uploads
    depends_on:
      db: { condition: service_healthy }
    restart: unless-stopped
    healthcheck:
      test: wget -qO- http://127.0.0.1:3000/title
      interval: 20s
      start_period: 1m
      start_interval: 500ms
  db:
    image: valkey:9
    command: valkey-server --dir /data --appendonly yes --appendfsync always --requirepass ${DB_PASSWORD}
    environment:
      VALKEYCLI_AUTH: ${DB_PASSWORD}
    volumes:
      - db:/data
    restart: unless-stopped
    healthcheck:
      test: valkey-cli ping | grep PONG
      interval: 20s
      start_period: 1m
      start_interval: 500ms
volumes:
  db:
