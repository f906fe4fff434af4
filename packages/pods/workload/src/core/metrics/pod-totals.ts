import type { ContainerSample, Usage } from "./samples.ts";

const summed = ["memory", "workingSet", "rss", "cache", "swap", "processes", "threads"] as const;

/** Adds up the containers of a pod, which has no cgroup of its own. Its CPU time must never fall: Prometheus would count the rest anew. */
export class PodTotals {
  /** By container, its last reading. */
  readonly #seen = new Map<string, { readonly runId: string; readonly seconds: number }>();
  #cpuSeconds: number | undefined;

  /** `hasEndedRuns`: an earlier daemon may have counted runs that are gone, so the counter begins at 0. */
  add(containers: readonly Pick<ContainerSample, "name" | "runId" | "usage">[], hasEndedRuns: boolean): Usage {
    const isBaseline = this.#cpuSeconds === undefined && hasEndedRuns;
    for (const { name, runId, usage } of containers) {
      if (usage.cpuSeconds === undefined) continue;
      const seen = this.#seen.get(name);
      const spent = isBaseline ? 0 : usage.cpuSeconds - (seen?.runId === runId ? seen.seconds : 0);
      this.#cpuSeconds = (this.#cpuSeconds ?? 0) + Math.max(0, spent);
      this.#seen.set(name, { runId, seconds: usage.cpuSeconds });
    }
    const sums = summed
      .filter((key) => containers.every(({ usage }) => usage[key] !== undefined))
      .map((key) => [key, containers.reduce((sum, { usage }) => sum + (usage[key] ?? 0), 0)] as const);
    return { ...Object.fromEntries(sums), cpuSeconds: this.#cpuSeconds };
  }
}
