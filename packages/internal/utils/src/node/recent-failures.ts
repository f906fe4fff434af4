import { setBounded } from "@revoada/fabric/internal/util";

const maxServers = 1_024;

/** Remembers for a while which servers have failed, so that not every request waits for them. */
export class RecentFailures {
  readonly #rememberMs: number;
  readonly #untilMs = new Map<string, number>();

  constructor(rememberMs: number) {
    this.#rememberMs = rememberMs;
  }

  add(server: string): void {
    setBounded(this.#untilMs, server, performance.now() + this.#rememberMs, maxServers);
  }

  has(server: string): boolean {
    return performance.now() < (this.#untilMs.get(server) ?? 0);
  }
}
