/** The lifetime in the token volume that admission adds. Kubernetes chose an odd number to tell it from a user's request. */
const defaultVolumeTtlMs = 3_607_000;
const extendedTtlMs = 365 * 86_400_000;

/**
 * How long a service account token lasts, and what to add to its claim `kubernetes.io`.
 *
 * Like kube-apiserver, it extends a pod's default token to a year, for programs that read the file once. `isForPod`: the token is bound to a pod and
 * meant for the API only.
 */
export function tokenLifetime(request: {
  readonly ttlMs: number;
  readonly isForPod: boolean;
  readonly nowMs: number;
}): { readonly ttlMs: number; readonly claims: { readonly warnafter?: number } } {
  const { ttlMs, isForPod, nowMs } = request;
  if (!isForPod || ttlMs !== defaultVolumeTtlMs) return { ttlMs, claims: {} };
  return { ttlMs: extendedTtlMs, claims: { warnafter: Math.floor((nowMs + ttlMs) / 1000) } };
}
