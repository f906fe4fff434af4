import type { ServedFaceContext } from "@revoada/fabric";
import { serviceAccountUser } from "../access/user.ts";
import { copy, mapAt, textAt } from "../api/object.ts";
import type { Cluster } from "../cluster.ts";
import { tokenIssuer } from "../serve/service-account-tokens.ts";
import type { Completion } from "./pending-objects.ts";

const tokenTtlMs = 10 * 365 * 86_400_000;
const missingAccountRetryMs = 2_000;

/** Fills Secrets of type `kubernetes.io/service-account-token`. Deleting the Secret or the account revokes the token. */
export function tokenSecrets(cluster: Cluster, { access, signal }: ServedFaceContext): Completion {
  return {
    kind: cluster.kind("", "Secret"),
    isPending: (secret) =>
      textAt(secret, "type") === "kubernetes.io/service-account-token" && textAt(secret, "data", "token") === "",
    async complete({ ref, revision, object }) {
      const { namespace = "", name, uid, annotations } = object.metadata;
      const accountName = annotations?.["kubernetes.io/service-account.name"] ?? "";
      const account = await cluster.find("ServiceAccount", namespace, accountName);
      if (account === undefined) return missingAccountRetryMs;
      const serviceaccount = { name: accountName, uid: account.metadata.uid ?? "" };
      const claims = {
        iss: tokenIssuer,
        sub: serviceAccountUser(namespace, accountName).name,
        "kubernetes.io": { namespace, serviceaccount, secret: { name, uid } },
      };
      const { token } = await access.issueToken(claims, { ttlMs: tokenTtlMs });
      const secret = copy(object);
      secret["data"] = {
        ...mapAt(secret, "data"),
        token: btoa(token),
        namespace: btoa(namespace),
        "ca.crt": btoa(await access.certificateAuthority()),
      };
      secret.metadata.annotations = { ...annotations, "kubernetes.io/service-account.uid": serviceaccount.uid };
      await cluster.store.write([{ ref, expect: revision, object: secret }], signal);
      return undefined;
    },
  };
}
