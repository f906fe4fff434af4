import type { Discovery } from "@revoada/fabric";
import { parseSeed } from "./core/seed.ts";
import { RepeatedLook, type SourceOptions } from "./repeated-look.ts";
import { refuseUnknownToSource } from "./source-options.ts";

export interface StaticSeedsOptions extends SourceOptions {
  /** `host:port`, or `id@host:port`. Host names are resolved at each connection. */
  readonly seeds: readonly string[];
}

/** Hints expire, so configured ones are repeated. */
const everyMs = 5 * 60_000;

/**
 * A source with configured addresses. Throws `DISCOVERY_INVALID_SOURCE`.
 *
 * @example
 * ```ts
 * const seeds = staticSeeds({ seeds: ["10.0.0.1:7400", "10.0.0.2:7400"], clock, random });
 * ```
 */
export function staticSeeds(options: StaticSeedsOptions): Discovery {
  refuseUnknownToSource("staticSeeds", options, ["seeds"]);
  const hints = options.seeds.map(parseSeed);
  const pace = { everyMs, retryMs: everyMs, maxRetryMs: everyMs };
  return new RepeatedLook({ ...options, name: "static", pace, look: async () => hints });
}
