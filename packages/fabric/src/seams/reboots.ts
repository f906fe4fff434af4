import { type ServiceKey, serviceKey } from "./service-key.ts";

/** The machine whose turn it is in a run of reboots. */
export interface PresentReboot {
  /** Its name. */
  readonly node: string;
  /** When its apps began to move away. */
  readonly sinceMs: number;
}

/** What other services must know of ordered reboots. It answers from memory, and only on a node with a replica. */
export interface Reboots {
  /** Undefined between two machines, and once a step has outlasted the run's timeout. */
  present(): PresentReboot | undefined;
  /** A run that has stopped and awaits its owner. `id` differs for each stop, and `reason` is a lower-case sentence. */
  stopped(): { readonly id: string; readonly reason: string } | undefined;
}

/** Offered by `reboots()` of `@revoada/reboot`. */
export const rebootsKey: ServiceKey<Reboots> = serviceKey("revoada.reboots");
