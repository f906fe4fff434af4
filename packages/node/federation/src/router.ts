import {
  FabricError,
  type FaceReadOptions,
  InvalidValueError,
  type ResourceRef,
  type StoredResource,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { defaultFormats } from "@revoada/format";
import { isRecord } from "@revoada/utils";
import { type FromMember, MemberError, unlessMissing } from "./errors.ts";
import type { Member, Members } from "./members.ts";
import type { RoutingPolicy } from "./policies.ts";

/** Finds the member that has a resource, or is to get it. A member's health never changes the answer. */
export class Router {
  readonly #members: Members;
  readonly #policies: readonly RoutingPolicy[];

  /** The first policy places new resources. */
  constructor(members: Members, policies: readonly RoutingPolicy[]) {
    for (const policy of policies) {
      if (typeof policy !== "function") throw new InvalidValueError("policy", policy, "a function");
      for (const name of policy.members ?? []) members.get(name, "policy");
    }
    this.#members = members;
    this.#policies = policies;
  }

  /** The member to write to. Members are asked only where the policies disagree. */
  async owner(ref: ResourceRef, signal: AbortSignal | undefined): Promise<string> {
    const [home, ...others] = this.#routes(ref);
    const found = others.length === 0 ? undefined : await unlessMissing(this.find(ref, { ...(signal && { signal }) }));
    const owner = found?.member ?? home;
    if (owner === undefined) throw noRoute(ref);
    return owner;
  }

  /** Reads a resource. A member that may have it and does not answer fails the read. */
  async find(ref: ResourceRef, options: FaceReadOptions): Promise<FromMember<StoredResource>> {
    const names = this.#routes(ref).filter((name) => name !== undefined);
    if (names[0] === undefined) throw noRoute(ref);
    for (const name of names) {
      const found = await this.#members.call(name, "read", options.signal, (member, signal) =>
        read(member, ref, { ...options, signal }),
      );
      if (found !== undefined) return { ...found, member: name };
    }
    throw new MemberError(
      names[0],
      new FabricError("FACE_RESOURCE_NOT_FOUND", `${formatResourceRef(ref)} does not exist`),
    );
  }

  #routes({ group = "", kind, name, namespace = "default" }: ResourceRef): readonly (string | undefined)[] {
    // A member may store a resource without a namespace in `default`, so both must take one route.
    const key = Object.freeze({
      group,
      kind,
      name,
      namespace: group === "" && kind === "Namespace" ? name : namespace,
    });
    const routes = this.#policies.map((policy) => {
      const route = policy(key);
      if (route !== undefined) this.#members.get(route, "policy");
      // Catches a function that rotates, after which a get would miss its apply.
      if (policy(key) !== route)
        throw new InvalidValueError("policy", route, `one member for ${kind} ${name} at every call`);
      return route;
    });
    return [...new Set(routes)];
  }
}

function noRoute(ref: ResourceRef): FabricError {
  return new FabricError("FEDERATION_NO_ROUTE", `the policy has no member for ${formatResourceRef(ref)}`);
}

/** As with kubectl, no namespace and `default` name the same object. For resources without an `apiVersion` they are two. */
async function read(member: Member, ref: ResourceRef, options: FaceReadOptions): Promise<StoredResource | undefined> {
  const { namespace, ...bare } = ref;
  const exact = await unlessMissing(member.get(ref, options));
  if (exact !== undefined || (namespace ?? "default") !== "default") return exact;
  const other = await unlessMissing(
    member.get(namespace === undefined ? { ...bare, namespace: "default" } : bare, options),
  );
  const value = other && defaultFormats().get(other.format).decode(other.body, formatResourceRef(ref))[0]?.value;
  return isRecord(value) && "apiVersion" in value ? other : undefined;
}
