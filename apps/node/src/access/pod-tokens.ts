import type { Clock } from "@revoada/fabric";
import type { NodeAgentOptions } from "@revoada/workload/agent";
import type { ClusterKeys } from "./cluster-access.ts";
import type { IssuedToken } from "./key-service.ts";

const defaultSeconds = 3600;
/** Like the kubelet, renew a token after 80 % of its lifetime. */
const renewalShare = 0.8;

/** Issues and caches the tokens of projected volumes. If a renewal fails, the previous token is used until it expires. */
export function podTokenIssuer(
  keys: Pick<ClusterKeys, "issuePodToken">,
  clock: Clock,
): NonNullable<NodeAgentOptions["issueToken"]> {
  const cache = new Map<string, IssuedToken & { readonly renewMs: number }>();
  return async ({ metadata }, { audience, expirationSeconds = defaultSeconds }) => {
    const { namespace = "default", name, uid = "" } = metadata;
    const nowMs = clock.wallMs();
    for (const [key, { expiresMs }] of cache) if (expiresMs <= nowMs) cache.delete(key);
    const key = JSON.stringify([uid, audience, expirationSeconds]);
    const cached = cache.get(key);
    if (cached !== undefined && nowMs < cached.renewMs) return cached.token;
    const ttlMs = expirationSeconds * 1000;
    try {
      const issued = await keys.issuePodToken({ namespace, name, uid, audience, ttlMs });
      cache.set(key, { ...issued, renewMs: nowMs + renewalShare * ttlMs });
      return issued.token;
    } catch (error) {
      if (cached === undefined) throw error;
      return cached.token;
    }
  };
}
