name: git
services:
  web:
    image: gitea/gitea
    restart: always
    environment:
      GITEA__server__ROOT_URL: https://git.example.org/
      GITEA__security__INSTALL_LOCK: "true"
      GITEA__database__DB_TYPE: postgres
      GITEA__database__HOST: db:5432
      GITEA__database__NAME: gitea
      GITEA__database__USER: gitea
      GITEA__database__PASSWD: ${DATABASE_PASSWORD}
    expose: [3000]
    volumes: ["data:/var/lib/gitea", "config:/etc/gitea"]
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres
    restart: always
    environment:
      POSTGRES_USER: gitea
      POSTGRES_PASSWORD: ${DATABASE_PASSWORD}
    healthcheck:
      test: [CMD, pg_isready, -U, gitea]
      interval: 10s
    volumes: ["database:/var/lib/postgresql/data"]
volumes:
  data:
  config:
  database:
