import { apiAudience, serviceAccountUser, tokenIssuer, tokenLifetime } from "@revoada/workload/internal/controller";
import { timestamp } from "@revoada/workload/internal/objects";
import { negotiate } from "../api/accept.ts";
import { forbidden, invalid } from "../api/field-error.ts";
import { isMap, type Json, listAt, mapAt, numberAt, textAt } from "../api/object.ts";
import { badRequest, invalidObject } from "../api/status.ts";
import { builtinKind } from "../kinds/builtin.ts";
import type { Store } from "../store/store.ts";
import { type ResourceCall, type ResourceDependencies, targetOf } from "./resources.ts";

const defaultSeconds = 3600;
const minSeconds = 600;
const maxSeconds = 2 ** 32;

/** Serves TokenRequest. A token is revoked by deleting its account or its bound pod or Secret. */
export async function serveTokenRequest(call: ResourceCall, parts: ResourceDependencies): Promise<void> {
  const { exchange, info, kind } = call;
  const format = negotiate(exchange.header("accept"));
  const type = { group: "authentication.k8s.io", version: "v1", kind: "TokenRequest" };
  const request = await parts.reader.plain(exchange, type);
  const spec = request["spec"];
  const seconds = numberAt(spec, ["expirationSeconds"], defaultSeconds);
  checkSeconds(seconds);
  if (Object.keys(mapAt(spec, "attestations")).length > 0)
    throw invalidObject(type.group, type.kind, "", [
      forbidden("spec.attestations", "is not supported on this cluster"),
    ]);
  const account = await parts.store.require(kind, info, exchange.signal);
  const { name = "", uid = "" } = account.metadata;
  const audiences = listAt(spec, "audiences").map(String);
  const bound = isMap(spec) && isMap(spec["boundObjectRef"]) ? spec["boundObjectRef"] : undefined;
  const aud = audiences.length === 0 ? [apiAudience] : audiences;
  const binding = bound === undefined ? {} : await boundClaims(call, parts.store, bound);
  const nowMs = parts.nowMs();
  const isForPod = "pod" in binding && aud.every((audience) => audience === apiAudience);
  const { ttlMs, claims: extension } = tokenLifetime({ ttlMs: seconds * 1000, isForPod, nowMs });
  const claims = {
    iss: tokenIssuer,
    sub: serviceAccountUser(info.namespace, name).name,
    aud,
    "kubernetes.io": { namespace: info.namespace, serviceaccount: { name, uid }, ...binding, ...extension },
  };
  const isDryRun = exchange.query.has("dryRun");
  const object = {
    kind: "TokenRequest",
    apiVersion: "authentication.k8s.io/v1",
    spec: { audiences: claims.aud, expirationSeconds: seconds, boundObjectRef: bound ?? null },
  };
  await parts.admission.reviewCreation(targetOf(call), object, isDryRun);
  const issued = isDryRun ? undefined : await parts.access.issueToken(claims, { ttlMs });
  exchange.send(
    201,
    {
      ...object,
      metadata: { name, namespace: info.namespace, creationTimestamp: timestamp(nowMs) },
      status: {
        token: issued?.token ?? "",
        expirationTimestamp: timestamp(nowMs + seconds * 1000),
      },
    },
    format,
  );
}

async function boundClaims({ exchange, info }: ResourceCall, store: Store, reference: Json): Promise<Json> {
  const type = textAt(reference, "kind");
  const name = textAt(reference, "name");
  const uid = textAt(reference, "uid");
  if (type !== "Pod" && type !== "Secret")
    throw badRequest(`cannot bind token for serviceaccount ${JSON.stringify(info.name)} to object of type ${type}`);
  const found = await store.require(builtinKind("", type), { namespace: info.namespace, name }, exchange.signal);
  const actual = found.metadata.uid ?? "";
  if (uid !== "" && uid !== actual)
    throw badRequest(`the UID in the bound object reference (${uid}) does not match the UID in record (${actual})`);
  const node = type === "Pod" ? await nodeClaim(store, textAt(found, "spec", "nodeName"), exchange.signal) : {};
  return { [type.toLowerCase()]: { name, uid: actual }, ...node };
}

/** Names the node of a pod. The token does not depend on that Node's existence. */
async function nodeClaim(store: Store, name: string, signal: AbortSignal): Promise<Json> {
  if (name === "") return {};
  const uid = (await store.get(builtinKind("", "Node"), "", name, { signal }))?.object.metadata.uid;
  return { node: { name, ...(uid === undefined ? {} : { uid }) } };
}

function checkSeconds(seconds: number): void {
  const path = "spec.expirationSeconds";
  const type = ["authentication.k8s.io", "TokenRequest", ""] as const;
  if (seconds < minSeconds)
    throw invalidObject(...type, [invalid(path, seconds, "may not specify a duration less than 10 minutes")]);
  if (seconds > maxSeconds)
    throw invalidObject(...type, [invalid(path, seconds, "may not specify a duration larger than 2^32 seconds")]);
}
