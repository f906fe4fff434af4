import { type Clock, isFabricError } from "@revoada/fabric";
import { RecentFailures } from "@revoada/utils/node";
import { RateLimitError, Upstream, type UpstreamRequest, type UpstreamResponse } from "./upstream.ts";

const avoidMs = 30_000;

/** The registries that serve the images of one host. They are asked in order, those that have lately failed last. */
export class UpstreamList {
  readonly #upstreams: ReadonlyMap<string, Upstream>;
  readonly #failures = new RecentFailures(avoidMs);

  constructor(urls: readonly string[], clock: Clock, signal: AbortSignal) {
    this.#upstreams = new Map(urls.map((url) => [url, new Upstream(url, clock, signal)]));
  }

  /** Rejects with `CONTENT_NOT_FOUND` only if all of them say so, and with a rate limit if any has one. */
  async request<T>(request: UpstreamRequest, use: (response: UpstreamResponse) => Promise<T>): Promise<T> {
    const rank = (url: string): number => Number(this.#failures.has(url));
    let failure: unknown;
    for (const [url, upstream] of [...this.#upstreams].toSorted(([one], [other]) => rank(one) - rank(other))) {
      try {
        return await upstream.request(request, use);
      } catch (error) {
        if (isFabricError(error, "CONTENT_NOT_FOUND")) failure ??= error;
        else if (isFabricError(error, "CONTENT_UPSTREAM_FAILED", "CONTENT_INVALID_IMAGE")) {
          this.#failures.add(url);
          if (!(failure instanceof RateLimitError)) failure = error;
        } else throw error;
      }
    }
    throw failure;
  }
}
