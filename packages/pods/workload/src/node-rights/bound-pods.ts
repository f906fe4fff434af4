import { NodeRestrictedError } from "@revoada/fabric/internal";
import { tokenLifetime } from "../helpers/token-lifetime.ts";
import { objectOf } from "../helpers/objects.ts";
import type { Pod } from "../types/pod.ts";
import { isMirrorPod, PodUses, type PodUsesOptions } from "./pod-uses.ts";

const apiAudience = "https://kubernetes.default.svc";

interface TokenRequest {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly audience: string | undefined;
  readonly ttlMs: number;
}

type TokenGrant = { readonly claims: object; readonly ttlMs: number } | { readonly refusal: string };

/** What the pods that are bound to a node entitle it to. */
export interface PodEntitlements extends Pick<PodUses, "isUsedOn" | "podsOn"> {
  /** Resolves with the claims of a pod's service account token, or with the reason why the node gets none. */
  grantToken(node: string, request: TokenRequest, options: { readonly countsMirrors: boolean }): Promise<TokenGrant>;
}

/** Answers the key service and the node policy from one index of pods, which is built on first use. */
export function boundPods(options: PodUsesOptions): PodEntitlements {
  const { objects, clock } = options;
  const uses = new PodUses(options);
  return {
    isUsedOn: (...question) => uses.isUsedOn(...question),
    podsOn: (node) => uses.podsOn(node),
    async grantToken(nodeName, { namespace, name, uid, audience, ttlMs }, { countsMirrors }) {
      const stored = await objects.get({ kind: "Pod", namespace, name });
      const pod = stored && objectOf<Pod>(stored);
      if (pod?.metadata.uid !== uid || pod.spec.nodeName !== nodeName)
        return { refusal: `pod ${namespace}/${name} is not bound to this node` };
      // The node has written that pod itself, with any namespace and service account.
      if (isMirrorPod(pod) && !countsMirrors) throw new NodeRestrictedError("get a token for a static pod");
      const accountName = pod.spec.serviceAccountName || "default";
      const account = await objects.get({ kind: "ServiceAccount", namespace, name: accountName });
      if (account === undefined) return { refusal: `serviceaccount "${accountName}" not found` };
      // The uid that clients see for an account that was stored without one changes in a restore, which the pod outlasts.
      const serviceaccount = { name: accountName, uid: objectOf(account).metadata.uid };
      const storedNode = await objects.get({ kind: "Node", name: nodeName });
      const node = { name: nodeName, uid: storedNode && objectOf(storedNode).metadata.uid };
      const aud = audience || apiAudience;
      const lifetime = tokenLifetime({ ttlMs, isForPod: aud === apiAudience, nowMs: clock.wallMs() });
      const claims = {
        iss: "https://kubernetes.default.svc.cluster.local",
        sub: `system:serviceaccount:${namespace}:${accountName}`,
        aud: [aud],
        "kubernetes.io": { namespace, serviceaccount, pod: { name, uid }, node, ...lifetime.claims },
      };
      return { claims, ttlMs: lifetime.ttlMs };
    },
  };
}
