import { ignore } from "@revoada/utils";
import { EventWriter } from "@revoada/workload/internal/controller";
import { objectOf } from "@revoada/workload/objects";
import type { PodHostNeeds } from "../needs.ts";
import type { AddressState } from "./core/offers.ts";

/** A node that failed with an address leaves it to the others for this long. */
const failureMs = 15_000;

const reasons: Partial<Record<AddressState, string>> = {
  held: "AddressAnnounced",
  conflict: "AddressConflict",
  unwitnessed: "WitnessUnreachable",
  failed: "AddressFailed",
};

interface Entry {
  readonly state: AddressState;
  readonly message: string;
  readonly sinceMs: number;
}

/** The state of each address on this node. A change is logged, counted, and recorded as an event of the address's Services. */
export class AddressLog implements Disposable {
  readonly #context: PodHostNeeds;
  readonly #events: EventWriter;
  readonly #entries = new Map<string, Entry>();

  constructor(context: PodHostNeeds) {
    this.#context = context;
    this.#events = new EventWriter(context.objects, context.clock, context.logger);
  }

  stateOf(address: string): AddressState {
    const { state = "idle", sinceMs = 0 } = this.#entries.get(address) ?? {};
    return state === "failed" && this.#context.clock.monotonicMs() - sinceMs > failureMs ? "idle" : state;
  }

  problemOf(address: string): string | undefined {
    return ["idle", "held"].includes(this.stateOf(address)) ? undefined : this.#entries.get(address)?.message;
  }

  /** Returns true if the state has changed. */
  record(
    address: string,
    state: AddressState,
    detail: string,
    services: readonly { readonly namespace: string; readonly name: string }[],
  ): boolean {
    const { node, objects, clock, logger, metrics, signal } = this.#context;
    const before = this.stateOf(address);
    if (before === state || before === "failed") return false;
    const message = {
      idle: `${address} is not on node ${node.name}`,
      held: `${address} is on node ${node.name}`,
      unleased: `${address} is held without a quorum`,
      conflict: `${address} is in use by the host ${detail}`,
      unwitnessed: `the witness of the last holder of ${address} does not answer`,
      failed: detail,
    }[state];
    this.#entries.set(address, { state, message, sinceMs: clock.monotonicMs() });
    const isNormal = state === "held" || state === "idle";
    logger[isNormal ? "info" : "warn"](message);
    metrics.gauge("revoada_address_held", Number(state === "held" || state === "unleased"), { address });
    metrics.count("revoada_address_changes_total", 1, { state });
    const reason = reasons[state];
    if (reason === undefined) return true;
    const event = {
      type: isNormal ? "Normal" : "Warning",
      reason,
      message,
      component: "addresses",
      host: node.name,
    } as const;
    for (const { namespace, name } of services)
      objects
        .get({ kind: "Service", namespace, name }, { consistency: "stale", signal })
        .then(
          (service) => service && this.#events.record({ ...event, about: objectOf(service) }),
          ignore("the event is optional"),
        );
    return true;
  }

  [Symbol.dispose](): void {
    this.#events.close();
  }
}
