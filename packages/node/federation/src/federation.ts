import {
  type AppliedResource,
  type Clock,
  type FaceReadOptions,
  InvalidValueError,
  type ResourceRef,
  type ResourceSelector,
  type Revision,
  type StoredResource,
} from "@revoada/fabric";
import { parseResourceSelector } from "@revoada/fabric/internal";
import { systemClock } from "@revoada/fabric/node";
import { parseResourceRef } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { type ApplyInput, applyRouted } from "./apply.ts";
import type { FromMember } from "./errors.ts";
import { type FederatedList, listMerged, type ListOptions } from "./list.ts";
import { type Member, Members } from "./members.ts";
import { checkOptions } from "./options.ts";
import type { RoutingPolicy } from "./policies.ts";
import { Router } from "./router.ts";
import { type FederatedEvent, watchMerged, type WatchOptions } from "./watch.ts";

/** The clusters of a federation, and how resources are routed to them. */
export interface FederationOptions {
  /** The clusters by name. The caller starts and stops them. */
  readonly members: Readonly<Record<string, Member>>;
  /** Places new resources. */
  readonly policy: RoutingPolicy;
  /** Policies under which resources were placed before, or are placed by other handles. Such a resource stays on its member. */
  readonly otherPolicies?: readonly RoutingPolicy[];
  /** The deadline of each call to a member. Default: 10,000. */
  readonly timeoutMs?: number;
  /** Default: the system clock. */
  readonly clock?: Clock;
}

/** Several clusters behind one handle. `apply`, `get` and `delete` reject with a {@link MemberError} if their member fails. */
export interface Federation {
  /** Writes each document to its member, and answers in the order of the body. Not atomic: see {@link ApplyIncompleteError}. */
  apply(
    input: ApplyInput,
    options?: { readonly signal?: AbortSignal },
  ): Promise<readonly FromMember<AppliedResource>[]>;
  get(ref: ResourceRef, options?: FaceReadOptions): Promise<FromMember<StoredResource>>;
  /** Lists all members, whatever the policy. Check the `failures` of every page. */
  list(selector: ResourceSelector, options?: ListOptions): Promise<FederatedList>;
  /** Deletes the resource that `get` finds. */
  delete(
    ref: ResourceRef,
    options?: { readonly ifRevision?: Revision; readonly signal?: AbortSignal },
  ): Promise<FromMember<{ readonly ref: ResourceRef }>>;
  /** Gives the state of all members, then their changes. A member's failure is an event, and does not end the watch. */
  watch(selector: ResourceSelector, options?: WatchOptions): AsyncIterable<FederatedEvent>;
}

/** Makes a handle. It holds no state and contacts no member yet. Throws `FABRIC_INVALID_VALUE`. */
export function federate(settings: FederationOptions): Federation {
  checkOptions("federate", settings, ["members", "policy", "otherPolicies", "timeoutMs", "clock"]);
  const { policy, otherPolicies = [], timeoutMs = 10_000, clock = systemClock() } = settings;
  const members = new Members(settings.members, clock, timeoutMs);
  const router = new Router(members, [policy].concat(otherPolicies));
  return {
    async apply(input, options = {}) {
      checkOptions("apply", options, ["signal"]);
      return applyRouted(members, router, input, options.signal);
    },
    async get(ref, options = {}) {
      checkRead("get", options, ["consistency"]);
      return router.find(refOf(ref), options);
    },
    async list(selector, options = {}) {
      checkRead("list", options, ["consistency", "limit", "next"]);
      return listMerged(members, selectorOf(selector), options);
    },
    async delete(given, options = {}) {
      checkOptions("delete", options, ["ifRevision", "signal"]);
      const { ref, member } = await router.find(refOf(given), { ...(options.signal && { signal: options.signal }) });
      await members.call(member, "write", options.signal, (owner, signal) => owner.delete(ref, { ...options, signal }));
      return { ref, member };
    },
    watch(selector, options = {}) {
      checkRead("watch", options, ["from"]);
      return watchMerged(members, selectorOf(selector), options);
    },
  };
}

/** A caller's mistake must not look like the failure of every member. */
function checkRead(verb: string, options: FaceReadOptions, more: readonly string[]): void {
  checkOptions(verb, options, ["format", "signal", ...more]);
  const { format, consistency = "linearizable" } = options;
  if (format !== undefined) defaultFormats().get(format);
  if (!["linearizable", "stale"].includes(consistency))
    throw new InvalidValueError(`${verb}.consistency`, consistency, "linearizable or stale");
}

function refOf(ref: ResourceRef): ResourceRef {
  checkOptions("resource", ref, ["group", "kind", "namespace", "name"]);
  return parseResourceRef(ref);
}

function selectorOf(selector: ResourceSelector): ResourceSelector {
  checkOptions("selector", selector, ["group", "kind", "namespace"]);
  return parseResourceSelector(selector);
}
