import type { Random, Revision } from "@revoada/fabric";
import { KeyedMutex } from "@revoada/utils";
import { nodePortBlock, nodePortRange, refOf } from "@revoada/workload/internal/objects";
import { type FieldError, invalid } from "../api/field-error.ts";
import { at, isMap, type Json, type KubeObject, listAt, textAt, untyped } from "../api/object.ts";
import { internalError, invalidObject } from "../api/status.ts";
import type { Informer, Lookup } from "../store/informer.ts";
import type { Store } from "../store/store.ts";
import { metered } from "../write/metered.ts";
import { type Commit, commitWithShared } from "../write/shared-state.ts";
import type { WriteTarget } from "../write/target.ts";
import type { AdmissionPlugin, AdmissionRequest } from "./admission.ts";
import { isExposed, writesService } from "./service-addresses.ts";

const { first, count } = nodePortRange;
const outOfRange = `provided port is not in the valid range. The range of valid ports is ${first}-${first + count - 1}`;

/** Chooses node ports during admission, and makes sure that they are still free when the Service commits. */
export class NodePorts implements AdmissionPlugin {
  readonly #services: Informer;
  readonly #byPort: Lookup;
  readonly #store: Store;
  readonly #random: Random;
  /** This server's allocations in one block would otherwise keep conflicting with each other. */
  readonly #lock = new KeyedMutex();

  constructor(services: Informer, store: Store, random: Random) {
    this.#services = services;
    this.#byPort = services.groupBy((service) => nodePortsOf(service).map(String));
    this.#store = store;
    this.#random = random;
  }

  mutate({ target, object, previous }: AdmissionRequest & { readonly object: KubeObject }): void {
    if (!writesService(target)) return;
    const ports = listAt(object, "spec", "ports");
    if (!isExposed(textAt(object, "spec", "type"))) {
      // Only a change of type drops node ports; validation refuses them otherwise.
      if (isExposed(textAt(previous, "spec", "type")))
        for (const port of ports) if (isMap(port)) delete port["nodePort"];
      return;
    }
    const held = new Set(nodePortsOf(previous));
    // One Service may use a port for both TCP and UDP, so its own ports only count for random allocation.
    const own = new Set([...held, ...nodePortsOf(object)]);
    const oldPorts = listAt(previous, "spec", "ports");
    const names = new Set(ports.map((port) => at(port, "name")));
    const renamed = oldPorts.filter((old) => !names.has(at(old, "name")));
    const errors: FieldError[] = [];
    for (const [index, port] of ports.entries()) {
      if (!isMap(port)) continue;
      const path = `spec.ports[${index}].nodePort`;
      if (port["nodePort"] === undefined && at(object, "spec", "allocateLoadBalancerNodePorts") === false) continue;
      const wanted = port["nodePort"] ?? metered(target, () => inheritedPort(port, ports, oldPorts, renamed));
      if (typeof wanted !== "number" || wanted === 0) port["nodePort"] = this.#choose(target, own);
      else if (!held.has(wanted) && this.#isTaken(target, wanted))
        errors.push(invalid(path, wanted, "provided port is already allocated"));
      else if (wanted < first || wanted >= first + count) errors.push(invalid(path, wanted, outOfRange));
      else port["nodePort"] = wanted;
    }
    if (errors.length > 0) throw invalidObject("", "Service", target.name, errors);
  }

  /** Calls `commit` with the writes that guard a Service's new ports. Resolves with undefined if another Service has taken one since admission. */
  reserve(
    target: WriteTarget,
    object: KubeObject | undefined,
    previous: KubeObject | undefined,
    commit: Commit,
  ): Promise<Revision | undefined> {
    if (!writesService(target)) return commit([]);
    const added = [...new Set(nodePortsOf(object)).difference(new Set(nodePortsOf(previous)))];
    if (added.length === 0) return commit([]);
    const { signal } = target;
    const blocks = new Map(added.map(nodePortBlock).map((block) => [block.metadata.name, block]));
    return this.#lock.run([...blocks.keys()].join(), () =>
      commitWithShared(
        (freshness) =>
          Promise.all(
            blocks.values().map(async (block) => {
              const ref = refOf(block);
              return { ref, revision: await this.#store.revisionOf(ref, freshness, signal), block };
            }),
          ),
        async (stored) => {
          await this.#services.synced(Math.max(...stored.map(({ revision }) => revision)), signal);
          if (added.some((port) => this.#isTaken(target, port))) return undefined;
          return commit(stored.map(({ ref, revision, block }) => ({ ref, expect: revision, object: untyped(block) })));
        },
      ),
    );
  }

  #isTaken({ name, namespace }: WriteTarget, port: number): boolean {
    return this.#byPort(String(port)).some(
      ({ metadata }) => metadata.name !== name || metadata.namespace !== namespace,
    );
  }

  /** Returns a free port, and adds it to `own`. */
  #choose(target: WriteTarget, own: Set<number>): number {
    const start = this.#random.uint32();
    for (let offset = 0; offset < count; offset += 1) {
      const port = first + ((start + offset) % count);
      if (own.has(port) || this.#isTaken(target, port)) continue;
      own.add(port);
      return port;
    }
    throw internalError("failed to allocate a nodePort: range is full");
  }
}

/** The node port that a Service port had before, or else that of the same port number under another protocol. */
export function inheritedPort(
  port: Json,
  ports: readonly unknown[],
  oldPorts: readonly unknown[],
  renamed: readonly unknown[],
): unknown {
  const withSame = (field: string, list: readonly unknown[]): readonly unknown[] =>
    list.filter((other) => at(other, field) === port[field]);
  const taken = withSame("protocol", ports).map((other) => at(other, "nodePort"));
  return [...withSame("name", oldPorts), ...withSame("port", withSame("protocol", renamed)), ...withSame("port", ports)]
    .map((other) => at(other, "nodePort"))
    .find((nodePort) => nodePort !== undefined && !taken.includes(nodePort));
}

function nodePortsOf(service: KubeObject | undefined): readonly number[] {
  return listAt(service, "spec", "ports")
    .map((port) => at(port, "nodePort"))
    .filter((port): port is number => typeof port === "number" && port !== 0);
}
