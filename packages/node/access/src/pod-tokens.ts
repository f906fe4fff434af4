import type { Clock } from "@revoada/fabric";
import { isFromFuture } from "@revoada/utils";
import type { ClusterKeys } from "./cluster-access.ts";

const defaultSeconds = 3600;
/** The longest lifetime that Kubernetes accepts. */
const maxSeconds = 2 ** 32;
/** Like the kubelet, renew a token after 80 % of its lifetime. */
const renewalShare = 0.8;

interface CachedToken {
  readonly token: string;
  readonly issuedMs: number;
  readonly renewMs: number;
  readonly dropMs: number;
}

/** Resolves with the token for a `serviceAccountToken` source of a pod's projected volume. */
export type PodTokenIssuer = (
  pod: { readonly metadata: { readonly namespace?: string; readonly name: string; readonly uid?: string } },
  source: { readonly audience?: string; readonly expirationSeconds?: number | bigint },
) => Promise<string>;

/** Issues and caches the tokens of projected volumes. They are also renewed after a rotation of the token key. If a renewal fails, the previous token is used until it expires. */
export function podTokenIssuer(
  keys: Pick<ClusterKeys, "issuePodToken" | "isCurrentToken">,
  clock: Clock,
): PodTokenIssuer {
  const cache = new Map<string, CachedToken>();
  return async ({ metadata }, { audience, expirationSeconds = defaultSeconds }) => {
    const { namespace = "default", name, uid = "" } = metadata;
    const nowMs = clock.wallMs();
    for (const [key, { dropMs }] of cache) if (dropMs <= nowMs) cache.delete(key);
    const ttlMs = 1000 * Math.max(-maxSeconds, Math.min(Number(expirationSeconds), maxSeconds));
    const key = JSON.stringify([uid, audience, ttlMs]);
    const cached = cache.get(key);
    const isFresh = cached !== undefined && nowMs < cached.renewMs && !isFromFuture(cached.issuedMs, nowMs);
    if (isFresh && (await keys.isCurrentToken(cached.token))) return cached.token;
    try {
      const { token, expiresMs } = await keys.issuePodToken({ namespace, name, uid, audience, ttlMs });
      // An extended token lasts a year, which is too long to remember a pod that is gone.
      cache.set(key, {
        token,
        issuedMs: nowMs,
        renewMs: nowMs + renewalShare * ttlMs,
        dropMs: Math.min(expiresMs, nowMs + 2 * ttlMs),
      });
      return token;
    } catch (error) {
      if (cached === undefined) throw error;
      return cached.token;
    }
  };
}
