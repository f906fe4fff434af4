import type { Metrics, ServiceProblem } from "@revoada/fabric";
import { findingAt } from "./core/findings.ts";
import { someOf } from "./core/fit.ts";
import { type AddressSample, overlapsOf, subnetRemedy } from "./core/remedy.ts";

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
    const problems = new Map<string, ServiceProblem>();
    for (const [address, claim] of used) {
      const finding = findingAt(address, pool.indexOf(address), claim, alive);
      const count = finding === undefined ? 0 : (this.#samples.get(address) ?? 0) + 1;
      samples.set(address, count);
      const hasLasted = finding !== undefined && count > finding.afterSeconds;
      if (hasLasted)
        problems.set(address, { subject: "address", message: finding.message, failsHealth: finding.isUnreachable });
      this.#measure(address, hasLasted && finding.isUnreachable);
    }
    for (const address of this.#samples.keys()) if (!used.has(address)) this.#measure(address, false);
    this.#samples = samples;
    for (const [address, message] of overlapsOf(pool, alive))
      problems.set(address, { subject: "address", message, failsHealth: this.unreachable.has(address) });
    // One cause and one command, however many addresses it takes down.
    const moved = this.unreachable.size === 0 ? undefined : subnetRemedy({ pool, used, alive });
    const lost = moved?.addresses.filter((one) => problems.delete(one)) ?? [];
    // A notification cuts a long line, which would lose the command.
    const message = `no node can serve ${someOf(lost, 8)}: ${moved?.cause}. ${moved?.action}`;
    const common = lost.length === 0 ? [] : [{ subject: "address", message, failsHealth: true }];
    this.problems = [...common, ...problems.values()];
  }

  #measure(address: string, isUnreachable: boolean): void {
    if (isUnreachable) this.unreachable.add(address);
    else this.unreachable.delete(address);
    this.#metrics.gauge("revoada_address_unreachable", Number(isUnreachable), { address });
  }
}
