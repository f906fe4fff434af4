import type { ClusterNode, Metrics, ServiceProblem } from "@revoada/fabric";
import type { Claim } from "./core/claim.ts";
import { findingAt } from "./core/findings.ts";

/** The cluster's addresses at one moment. */
export interface AddressSample {
  readonly pool: readonly string[];
  /** The claims of the addresses in use. */
  readonly used: ReadonlyMap<string, Claim | undefined>;
  readonly alive: readonly ClusterNode[];
}

/** Reports the addresses that nobody holds or can reach. Any node can tell, whether or not it could hold them. */
export class AddressHealth {
  problems: readonly ServiceProblem[] = [];
  /** The addresses that fail health. */
  readonly unreachable: Set<string> = new Set();
  readonly #metrics: Pick<Metrics, "gauge">;
  /** For how many samples each address has had a finding. A pause of this process adds none. */
  #samples = new Map<string, number>();

  constructor(metrics: Pick<Metrics, "gauge">) {
    this.#metrics = metrics;
  }

  /** Call once a second. */
  sample({ pool, used, alive }: AddressSample): void {
    const samples = new Map<string, number>();
    const problems: ServiceProblem[] = [];
    for (const [address, claim] of used) {
      const finding = findingAt(address, pool.indexOf(address), claim, alive);
      const count = finding === undefined ? 0 : (this.#samples.get(address) ?? 0) + 1;
      samples.set(address, count);
      const hasLasted = finding !== undefined && count > finding.afterSeconds;
      if (hasLasted)
        problems.push({ subject: "address", message: finding.message, failsHealth: finding.isUnreachable });
      this.#measure(address, hasLasted && finding.isUnreachable);
    }
    for (const address of this.#samples.keys()) if (!used.has(address)) this.#measure(address, false);
    this.#samples = samples;
    this.problems = problems;
  }

  #measure(address: string, isUnreachable: boolean): void {
    if (isUnreachable) this.unreachable.add(address);
    else this.unreachable.delete(address);
    this.#metrics.gauge("revoada_address_unreachable", Number(isUnreachable), { address });
  }
}
