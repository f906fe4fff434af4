import type { ClusterAccess } from "@revoada/fabric";
import { timestamp, tokenLifetime } from "@revoada/workload";
import { negotiate } from "../api/accept.ts";
import { invalid } from "../api/field-error.ts";
import { isMap, type Json, listAt, numberAt, textAt } from "../api/object.ts";
import { badRequest, invalidObject, notFound } from "../api/status.ts";
import { apiAudience } from "../access/authenticator.ts";
import { serviceAccountUser } from "../access/user.ts";
import { resourceName } from "../kinds/kind.ts";
import type { KindRegistry } from "../kinds/registry.ts";
import { type ResourceCall, type ResourceDependencies, targetOf } from "./resources.ts";

/** The `iss` claim. */
export const tokenIssuer = "https://kubernetes.default.svc.cluster.local";

const defaultSeconds = 3600;
const minSeconds = 600;
const maxSeconds = 2 ** 32;

/** Serves TokenRequest. A token is revoked by deleting its account or its bound pod or Secret. */
export class ServiceAccountTokens {
  readonly #access: Pick<ClusterAccess, "issueToken">;
  readonly #registry: KindRegistry;
  readonly #dependencies: ResourceDependencies;

  constructor(access: Pick<ClusterAccess, "issueToken">, registry: KindRegistry, parts: ResourceDependencies) {
    this.#access = access;
    this.#registry = registry;
    this.#dependencies = parts;
  }

  async serve(call: ResourceCall): Promise<void> {
    const { exchange, info, kind } = call;
    const format = negotiate(exchange.header("accept"));
    const type = { group: "authentication.k8s.io", version: "v1", kind: "TokenRequest" };
    const request = await this.#dependencies.reader.plain(exchange, type);
    const spec = request["spec"];
    const seconds = numberAt(spec, ["expirationSeconds"], defaultSeconds);
    checkSeconds(seconds);
    const account = await this.#dependencies.store.get(kind, info.namespace, info.name, { signal: exchange.signal });
    if (account === undefined) throw notFound(resourceName(kind), info.name);
    const { name = "", uid = "" } = account.object.metadata;
    const audiences = listAt(spec, "audiences").map(String);
    const bound = isMap(spec) && isMap(spec["boundObjectRef"]) ? spec["boundObjectRef"] : undefined;
    const aud = audiences.length === 0 ? [apiAudience] : audiences;
    const binding = bound === undefined ? {} : await this.#bound(call, bound);
    const nowMs = this.#dependencies.nowMs();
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
    await this.#dependencies.admission.reviewCreation(targetOf(call), object, isDryRun);
    const issued = isDryRun ? undefined : await this.#access.issueToken(claims, { ttlMs });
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

  async #bound({ exchange, info }: ResourceCall, reference: Json): Promise<Json> {
    const [type, name, uid] = ["kind", "name", "uid"].map((field) => textAt(reference, field)) as [
      string,
      string,
      string,
    ];
    const kind = type === "Pod" || type === "Secret" ? this.#registry.byKind("", "v1", type) : undefined;
    if (kind === undefined)
      throw badRequest(`cannot bind token for serviceaccount ${JSON.stringify(info.name)} to object of type ${type}`);
    const found = await this.#dependencies.store.get(kind, info.namespace, name, { signal: exchange.signal });
    if (found === undefined) throw notFound(resourceName(kind), name);
    const actual = found.object.metadata.uid ?? "";
    if (uid !== "" && uid !== actual)
      throw badRequest(`the UID in the bound object reference (${uid}) does not match the UID in record (${actual})`);
    const node = type === "Pod" ? await this.#nodeClaim(textAt(found.object, "spec", "nodeName"), exchange.signal) : {};
    return { [type.toLowerCase()]: { name, uid: actual }, ...node };
  }

  /** Names the node of a pod. The token does not depend on that Node's existence. */
  async #nodeClaim(name: string, signal: AbortSignal): Promise<Json> {
    const kind = this.#registry.byKind("", "v1", "Node");
    if (name === "" || kind === undefined) return {};
    const uid = (await this.#dependencies.store.get(kind, "", name, { signal }))?.object.metadata.uid;
    return { node: { name, ...(uid === undefined ? {} : { uid }) } };
  }
}

function checkSeconds(seconds: number): void {
  const path = "spec.expirationSeconds";
  const type = ["authentication.k8s.io", "TokenRequest", ""] as const;
  if (seconds < minSeconds)
    throw invalidObject(...type, [invalid(path, seconds, "may not specify a duration less than 10 minutes")]);
  if (seconds > maxSeconds)
    throw invalidObject(...type, [invalid(path, seconds, "may not specify a duration larger than 2^32 seconds")]);
}
