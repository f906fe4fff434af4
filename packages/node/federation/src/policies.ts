import { createHash } from "node:crypto";
import { InvalidValueError, type ResourceRef } from "@revoada/fabric";
import { parseResourceSelector } from "@revoada/fabric/internal";
import { isRecord } from "@revoada/utils";
import { checkOptions } from "./options.ts";

/** Chooses the member of a resource. It must give the same answer for the same reference, in every process. */
export interface RoutingPolicy {
  /**
   * Returns a member's name, or undefined if there is no route. `group` is empty for the core group. `namespace` is `default` for a resource without
   * one, and a Namespace's own name for a Namespace.
   */
  (ref: Required<ResourceRef>): string | undefined;
  /** The names that it may return, which `federate` checks. */
  readonly members?: readonly string[];
}

/** Routes everything to one member. It is named, so that the order of the members does not matter. */
export function first(member: string): RoutingPolicy {
  return Object.assign(() => member, { members: [member] });
}

/** Routes by exact namespace. Other namespaces go to `defaultMember`, and have no route without it. */
export function byNamespace(routes: Readonly<Record<string, string>>, defaultMember?: string): RoutingPolicy {
  if (!isRecord(routes) || routes instanceof Map)
    throw new InvalidValueError("routes", routes, "a plain object with members by namespace");
  const table = new Map(Object.entries(routes));
  if (table.has("")) throw new InvalidValueError("routes", "", `a namespace; "default" covers resources without one`);
  for (const namespace of table.keys()) parseResourceSelector({ namespace }, "routes");
  const policy: RoutingPolicy = ({ namespace }) => table.get(namespace) ?? defaultMember;
  return Object.assign(policy, { members: [...table.values()].concat(defaultMember ?? []) });
}

/** Spreads resources, or whole namespaces, evenly over these members, in whatever order they are named. */
export function spread(
  members: readonly string[],
  options: { readonly by?: "resource" | "namespace" } = {},
): RoutingPolicy {
  checkOptions("spread", options, ["by"]);
  const { by = "resource" } = options;
  if (!["resource", "namespace"].includes(by)) throw new InvalidValueError("spread.by", by, "resource or namespace");
  if (!Array.isArray(members) || members.length === 0)
    throw new InvalidValueError("spread", members, "a list of at least one member's name");
  const names = Array.from<string>(members);
  const policy: RoutingPolicy = ({ group, kind, namespace, name }) => {
    const key = by === "namespace" ? [namespace] : [group, kind, namespace, name];
    // Rendezvous hashing. Stored resources are found by these bytes, so they must never change.
    const score = (member: string): string =>
      createHash("sha256")
        .update([member, ...key].join("\0"))
        .digest("hex");
    return names.reduce((best, member) => (score(member) > score(best) ? member : best));
  };
  return Object.assign(policy, { members: names });
}
