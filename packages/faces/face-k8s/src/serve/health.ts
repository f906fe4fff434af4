import { messageOf } from "@revoada/utils";
import type { Exchange } from "../http/exchange.ts";
import type { Kind } from "../kinds/kind.ts";
import type { Store } from "../store/store.ts";

/** A health check. `run` resolves with the failure, if any. */
export interface HealthCheck {
  readonly name: string;
  run(signal: AbortSignal): Promise<string | undefined>;
  /** True if the check is excluded from `/livez`. */
  readonly isForReadiness: boolean;
}

/** Checks liveness and a linearizable read. */
export function healthChecks(store: Store, namespaces: Kind): readonly HealthCheck[] {
  return [
    { name: "ping", isForReadiness: false, run: async () => undefined },
    {
      name: "catalog",
      isForReadiness: true,
      async run(signal) {
        try {
          await store.get(namespaces, "", "default", { signal });
          return undefined;
        } catch (error) {
          return messageOf(error);
        }
      },
    },
  ];
}

const paths = new Set(["healthz", "livez", "readyz"]);

/** Answers `/healthz`, `/livez` and `/readyz`, whole or by check. Returns false for any other path. */
export async function serveHealth(exchange: Exchange, checks: readonly HealthCheck[]): Promise<boolean> {
  const [path = "", name, ...rest] = exchange.segments;
  if (!paths.has(path) || rest.length > 0) return false;
  const excluded = new Set(exchange.query.getAll("exclude"));
  const own = checks.filter(({ isForReadiness }) => path !== "livez" || !isForReadiness);
  const wanted = own.filter((check) => (name === undefined ? !excluded.has(check.name) : check.name === name));
  if (name !== undefined && wanted.length === 0) return false;
  const results = await Promise.all(
    wanted.map(async (check) => ({ name: check.name, fault: await check.run(exchange.signal) })),
  );
  const isGood = results.every(({ fault }) => fault === undefined);
  if (isGood && !exchange.query.has("verbose")) {
    exchange.sendText(200, "ok");
    return true;
  }
  const lines = results.map(({ name: one, fault }) =>
    fault === undefined ? `[+]${one} ok` : `[-]${one} failed: ${fault}`,
  );
  exchange.sendText(isGood ? 200 : 500, `${[...lines, `${path} check ${isGood ? "passed" : "failed"}`].join("\n")}\n`);
  return true;
}
