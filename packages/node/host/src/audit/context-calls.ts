import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import type {
  Auditor,
  ClusterAccess,
  KeySpace,
  ObjectCatalog,
  ServedFace,
  ServedFaceContext,
  StartedFace,
} from "@revoada/fabric";
import { auditAgentCall, auditFields, fieldOf, joinWords } from "@revoada/utils";
import type { Recorder, Rule } from "./call.ts";
import { faceRules, keyRules, leaseRules, ofName, ofRef, refNames, revisionOf } from "./facts.ts";
import { HttpRequests } from "./http-requests.ts";
import { audited, auditedMethods, overlay } from "./intercept.ts";

const objectRules: Partial<Record<keyof ObjectCatalog, Rule>> = {
  get: {
    input: ofRef,
    result: (found) =>
      found === undefined ? { outcome: "failed", code: "FACE_RESOURCE_NOT_FOUND" } : revisionOf(found),
  },
  list: { input: ofRef, result: revisionOf },
  watch: faceRules.watch,
  write: {
    input(transaction) {
      const writes = fieldOf(transaction, "writes");
      const isDeletion =
        Array.isArray(writes) && writes.length > 0 && writes.every((one) => fieldOf(one, "type") === "delete");
      return { verb: isDeletion ? "delete" : "write", resource: refNames(writes) };
    },
    result: (result) =>
      fieldOf(result, "succeeded") === true ? revisionOf(result) : { outcome: "failed", code: "CATALOG_CONFLICT" },
  },
};

const spaceRules = {
  ...keyRules,
  grant: leaseRules.grant,
  revoke: leaseRules.revoke,
  dropHistory: { verb: "keys.compact" },
};
const order: Rule = { input: (verb, node) => ({ ...ofName(node), verb: `node.${joinWords([verb])}` }) };
const open: Rule = { input: (_, call) => auditAgentCall(call) };
const accessRules: Partial<Record<keyof ClusterAccess, Rule>> = {
  issueToken: { input: auditFields("sub", "groups") },
  signClient: { input: (_, user) => auditFields("name", "groups")(user) },
};

/** Starts a face that does not record its requests, and records its use of the context instead. */
export async function startObserved(
  face: ServedFace,
  context: ServedFaceContext,
  auditor: Auditor,
): Promise<StartedFace> {
  const { objects, keys, space, nodes, access, agents, clock, signal } = context;
  const requests = new HttpRequests(auditor);
  const recorder = (): Recorder => ({ auditor, clock, ...requests.attribute() });
  const started = await face.start({
    ...context,
    objects: audited<ObjectCatalog>(objects, objectRules, recorder),
    keys: audited<typeof keys>(keys, keyRules, recorder),
    ...(space && { space: audited<KeySpace>(space, spaceRules, recorder) }),
    nodes: audited<typeof nodes>(nodes, { order }, recorder),
    agents: audited<typeof agents>(agents, { open }, recorder),
    access: overlay(access, { ...auditedMethods(access, accessRules, recorder), ...checks(access, requests, auditor) }),
  });
  requests.follow(started.endpoints, signal);
  return started;
}

/** A credential names the caller of the request that carries it. Any other check is a record of its own. */
function checks(access: ClusterAccess, requests: HttpRequests, auditor: Auditor): Partial<ClusterAccess> {
  const note = (...[isCarried, user]: Parameters<HttpRequests["identify"]>): void => {
    if (!requests.identify(isCarried, user))
      auditor.record({ caller: user?.name, verb: "authenticate", outcome: user ? "ok" : "unauthenticated" });
  };
  return {
    async verifyToken(token) {
      const claims = await access.verifyToken(token);
      note(
        ({ rawHeaders }) => rawHeaders.some((text) => text.includes(token)),
        claims && { name: joinWords([claims["sub"]]) },
      );
      return claims;
    },
    async verifyClient(certificate) {
      const isValid = (await access.verifyClient?.(certificate)) ?? true;
      note(
        ({ socket }) =>
          (socket as Partial<TLSSocket>).authorized === true &&
          (socket as TLSSocket).getPeerCertificate()?.raw?.equals(certificate),
        isValid ? { name: commonName(certificate) } : undefined,
      );
      return isValid;
    },
  };
}

function commonName(certificate: Uint8Array): string | undefined {
  try {
    // The text of `subject` escapes its values.
    return [new X509Certificate(certificate).toLegacyObject().subject.CN].flat()[0];
  } catch {
    return undefined;
  }
}
