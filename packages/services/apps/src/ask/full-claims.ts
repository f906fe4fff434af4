/** Finds the volumes that are full. An app on one still serves its pages, and fails every write. */
import { podAccessKey } from "@revoada/fabric/internal";
import { ignore } from "@revoada/utils";
import { askAgent } from "@revoada/workload/internal/controller";
import type { AppsHost } from "../host.ts";

/** A file system refuses writes before its last blocks are taken. */
const minFree = { share: 0.01, bytes: 32 * 2 ** 20 };
const series = /^kubelet_volume_stats_(\w+)\{namespace="([^"]*)",persistentvolumeclaim="([^"]*)"\} (\S+)$/gm;

function fullClaimsIn(page: string): ReadonlySet<string> {
  const claims = Map.groupBy(page.matchAll(series), ([, , namespace, name]) => `${namespace}/${name}`);
  const full = [...claims].filter(([, lines]) => {
    const valueOf = (stat: string): number => Number(lines.find(([, name]) => name === stat)?.[4]);
    const neededBytes = Math.min(minFree.bytes, minFree.share * valueOf("capacity_bytes"));
    return valueOf("available_bytes") < neededBytes || valueOf("inodes_free") === 0;
  });
  return new Set(full.map(([claim]) => claim));
}

export class FullClaims {
  readonly #host: Pick<AppsHost, "nodes" | "service" | "clock">;
  /** By the names of the nodes. */
  #full: ReadonlyMap<string, ReadonlySet<string>> = new Map();

  constructor(host: Pick<AppsHost, "nodes" | "service" | "clock">) {
    this.#host = host;
  }

  get isAnyFull(): boolean {
    return this.#full.values().some(({ size }) => size > 0);
  }

  isFull(claim: string, node: string): boolean {
    return this.#full.get(node)?.has(claim) === true;
  }

  /** Asks these nodes. One that does not answer keeps its last result. */
  async measure(names: ReadonlySet<string>): Promise<void> {
    const { nodes, service, clock } = this.#host;
    const agents = service(podAccessKey)?.agents;
    if (agents === undefined) return;
    const asking = nodes
      .list()
      .filter(({ name, isAlive }) => isAlive && names.has(name))
      .map(async ({ id, name }) => {
        const asked = askAgent({ agents, clock }, id, { verb: "metrics", path: "/metrics" });
        const page = await asked.catch(ignore("the node is restarting"));
        const full = page === undefined ? this.#full.get(name) : fullClaimsIn(Buffer.from(page).toString());
        return [name, full ?? new Set<string>()] as const;
      });
    this.#full = new Map(await Promise.all(asking));
  }
}
