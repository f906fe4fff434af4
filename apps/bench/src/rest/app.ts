/** The small app of which a home runs twelve: a database that writes a line every 5 s, and a web server that shows it. */
import { type Machine, testImage } from "@revoada/harness/machines";

export const appCount = 12;

export interface App {
  readonly name: string;
  /** The published port. */
  readonly port: number;
}

export const apps: readonly App[] = Array.from({ length: appCount }, (_, index) => ({
  name: `app${index + 1}`,
  port: 8001 + index,
}));

export const database = {
  command: ["sh", "-c", "trap exit TERM; while true; do date +%s >>/data/lines; sleep 5 & wait; done"],
  healthCheck: ["CMD-SHELL", "test -s /data/lines"],
  healthIntervalSeconds: 10,
} as const;

export const web = { command: ["httpd", "-f", "-p", "80", "-h", "/data"], port: 80 } as const;

/** A line that is older shows that the database has stopped. */
const maxLineAgeSeconds = 20;

export function composeFileOf({ port }: App): object {
  return {
    services: {
      db: {
        image: testImage,
        command: database.command,
        healthcheck: { test: database.healthCheck, interval: `${database.healthIntervalSeconds}s` },
        restart: "always",
        volumes: ["data:/data"],
      },
      web: {
        image: testImage,
        command: web.command,
        ports: [`${port}:${web.port}`],
        restart: "always",
        volumes: ["data:/data:ro"],
        depends_on: { db: { condition: "service_healthy" } },
      },
    },
    volumes: { data: {} },
  };
}

/** Rejects unless the app's web server shows a line that its database has just written. */
export async function visit(visitor: Machine, address: string, { name, port }: App): Promise<void> {
  const lines = await visitor.run("curl", "-fsS", "--max-time", "5", `http://${address}:${port}/lines`);
  const ageSeconds = Date.now() / 1_000 - Number(lines.trim().split("\n").at(-1));
  if (!(ageSeconds < maxLineAgeSeconds)) throw new Error(`the last line of ${name} is ${Math.round(ageSeconds)} s old`);
}
