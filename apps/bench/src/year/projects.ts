/** The Compose projects of the year, and their images. */
import type { ImageRecipe } from "@revoada/harness/machines";
import { hostOf } from "../home/home-app.ts";
import { web } from "../home/images.ts";
import type { AppName } from "./plan.ts";

/** `sensors` has no host, and answers at this published port. */
export const publishedPort = 8080;

/** What the owner has written into a project's file. */
export interface Edition {
  /** Of the image. `photos` names the tag `latest` instead, which moves. */
  readonly release: number;
  /** The value of a setting, which the app shows in its version. */
  readonly edit: number;
}

/** What the app says when it runs the image and the setting of this edition. */
export function versionOf({ release, edit }: Edition): string {
  return `${release}.${edit}`;
}

export function hasHost(app: AppName): boolean {
  return app !== "sensors";
}

export function followsTag(app: AppName): boolean {
  return app === "photos";
}

function imageNameOf(app: AppName, release: number): string {
  return `home/${app}:${followsTag(app) ? "latest" : release}`;
}

export function goodImage(app: AppName, release: number): ImageRecipe {
  return { ...web(release), name: imageNameOf(app, release) };
}

/** Its migration destroys the records, and fails. */
export function badImage(app: AppName, release: number): ImageRecipe {
  const { config, ...rest } = goodImage(app, release);
  const migration = `rm -rf /data/records; [ -z "$PGHOST" ] || psql -qc 'drop table records'; exit 1`;
  return { ...rest, config: { ...config, Cmd: ["sh", "-c", migration] } };
}

/** In the keys that the earlier release had too, which wants a size. `photos` keeps its records in PostgreSQL, and `recipes` on one machine. */
export function composeFileOf(app: AppName, { release, edit }: Edition, { hasSize }: { hasSize: boolean }): object {
  const entrance = hasHost(app)
    ? { expose: [8080], "x-revoada": { host: hostOf(app), "tls-secret": `${app}-tls` } }
    : { ports: [`${publishedPort}:8080`] };
  const server = {
    image: imageNameOf(app, release),
    restart: "always",
    environment: { EDITION: `.${edit}` },
    volumes: ["files:/data"],
    ...entrance,
  };
  const storage = app === "recipes" ? { "storage-class": "local-path" } : { "max-loss": "1m" };
  const project = { name: app, "x-revoada": { ...(hasSize && { size: "256Mi" }), ...storage } };
  if (app !== "photos") return { ...project, services: { web: server }, volumes: { files: {} } };
  const db = {
    image: "postgres",
    restart: "always",
    environment: { POSTGRES_USER: "web", POSTGRES_PASSWORD: "${PASSWORD}" },
    healthcheck: { test: ["CMD", "pg_isready", "-U", "web", "-h", "localhost"], interval: "10s" },
    volumes: ["database:/var/lib/postgresql/data"],
  };
  const client = {
    ...server,
    environment: { ...server.environment, PGHOST: "db", PGUSER: "web", PGPASSWORD: "${PASSWORD}" },
    depends_on: { db: { condition: "service_healthy" } },
  };
  return { ...project, services: { web: client, db }, volumes: { files: {}, database: {} } };
}
