import type { ClusterAccess, ServedFaceContext } from "@revoada/fabric";
import { WorkQueue } from "@revoada/workload/controller";
import { serviceAccountUser, tokenIssuer } from "@revoada/workload/internal/controller";
import { copy, equal, type Json, mapAt, textAt } from "../api/object.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { ignoreGone, type Writer } from "../write/writer.ts";
import type { Completion } from "./pending-objects.ts";
import { controllerOptions, controllerTarget } from "./system-user.ts";

const controller = "token-controller";
const tokenTtlMs = 10 * 365 * 86_400_000;
const missingAccountRetryMs = 2_000;

/** What a token Secret must match. */
interface Issuer {
  readonly keyId: unknown;
  /** In base64. */
  readonly authority: string;
}

async function issuerOf(access: ClusterAccess): Promise<Issuer> {
  const [{ keys }, authority] = await Promise.all([access.tokenKeys(), access.certificateAuthority()]);
  return { keyId: keys[0]?.["kid"], authority: btoa(authority) };
}

/** The header of the token that was issued for this Secret; undefined if it holds anything else, which is left alone. */
function ownTokenHeader(secret: unknown): Json | undefined {
  try {
    const [header, claims] = atob(textAt(secret, "data", "token"))
      .split(".", 2)
      .map((part) => JSON.parse(Buffer.from(part, "base64url").toString()) as Json);
    return textAt(claims, "kubernetes.io", "secret", "uid") === textAt(secret, "metadata", "uid") ? header : undefined;
  } catch {
    return undefined;
  }
}

function needsToken(secret: unknown, issuer: Issuer | undefined): boolean {
  if (textAt(secret, "data", "token") === "") return true;
  const header = ownTokenHeader(secret);
  return issuer !== undefined && header !== undefined && header["kid"] !== issuer.keyId;
}

function needsAuthority(secret: unknown, issuer: Issuer | undefined): boolean {
  if (issuer === undefined || textAt(secret, "data", "ca.crt") === issuer.authority) return false;
  return ownTokenHeader(secret) !== undefined;
}

/**
 * Fills Secrets of type `kubernetes.io/service-account-token`, and again after a rotation of the token key or the authority. Deleting the Secret or
 * the account revokes the token.
 */
export function tokenSecrets(cluster: Cluster, writer: Writer, context: ServedFaceContext): Completion {
  const { access, signal } = context;
  let issuer: Issuer | undefined;
  let hasSeenAny = false;
  const kind = builtinKind("", "Secret");
  return {
    kind,
    isPending(secret) {
      if (textAt(secret, "type") !== "kubernetes.io/service-account-token") return false;
      hasSeenAny = true;
      return needsToken(secret, issuer) || needsAuthority(secret, issuer);
    },
    onOutdated(listener) {
      const queue = new WorkQueue(context, async () => {
        const before = issuer;
        issuer = await issuerOf(access);
        if (hasSeenAny && !equal(before, issuer)) listener();
      });
      const unsubscribe = access.onChange?.(() => queue.add("issuer"));
      signal.addEventListener("abort", () => unsubscribe?.());
      queue.add("issuer");
    },
    async complete({ ref, object }) {
      const current = await issuerOf(access);
      const { namespace = "", name, uid, annotations } = object.metadata;
      const accountName = annotations?.["kubernetes.io/service-account.name"] ?? "";
      const account = await cluster.find("ServiceAccount", namespace, accountName);
      const isFilled = textAt(object, "data", "token") !== "";
      // A new token must not bring back one that ended with its account.
      if (isFilled && account?.metadata.uid !== annotations?.["kubernetes.io/service-account.uid"]) return undefined;
      if (account === undefined) return missingAccountRetryMs;
      const serviceaccount = { name: accountName, uid: account.metadata.uid ?? "" };
      const claims = {
        iss: tokenIssuer,
        sub: serviceAccountUser(namespace, accountName).name,
        "kubernetes.io": { namespace, serviceaccount, secret: { name, uid } },
      };
      const issued = needsToken(object, current) ? await access.issueToken(claims, { ttlMs: tokenTtlMs }) : undefined;
      const secret = copy(object);
      secret["data"] = {
        ...mapAt(secret, "data"),
        ...(issued === undefined ? {} : { token: btoa(issued.token) }),
        namespace: btoa(namespace),
        "ca.crt": current.authority,
      };
      secret.metadata.annotations = { ...annotations, "kubernetes.io/service-account.uid": serviceaccount.uid };
      const target = controllerTarget(controller, kind, ref, signal);
      await ignoreGone(writer.update(target, () => secret, controllerOptions(controller)));
      return undefined;
    },
  };
}
