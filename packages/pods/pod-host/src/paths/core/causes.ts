/** The likely cause of a failing path between pod networks, and its remedy. */
import type { PathOutcome, PodPaths } from "@revoada/workload/internal/objects";

export interface Diagnosis {
  readonly cause: string;
  readonly remedy: string;
}

/** What the cause of a failure is read from. */
export interface PathFacts {
  readonly paths: PodPaths;
  /** True if the daemons of the two nodes do not reach each other either. */
  areDaemonsCut(one: string, other: string): boolean;
}

const byOutcome: Readonly<Record<Exclude<PathOutcome, "works" | "lossy" | "local">, Diagnosis>> = {
  "small-only": {
    cause: "small packets pass and full-size ones are lost",
    remedy: "lower the MTU of the machines' links to what the network between them carries, and restart revoada",
  },
  direct: {
    cause: "the network between the machines seems to drop packets with the addresses of pods",
    remedy: "on each node, set podNetwork: vxlan in /etc/revoada.yaml, then run: systemctl restart revoada",
  },
  vxlan: {
    cause: "VXLAN does not get through",
    remedy: "open UDP port 4789 between the machines, or set podNetwork: wireguard on all nodes",
  },
  unrouted: {
    cause: "only one of the two nodes uses WireGuard, or one lacks a signed key",
    remedy: "give all nodes the same podNetwork, and restart revoada on them",
  },
  wireguard: { cause: "WireGuard does not get through", remedy: "open UDP port 7398 between the machines" },
};

export function diagnoseForwarding(paths: PodPaths, node: string): Diagnosis {
  const note = paths.reportOf(node)?.note;
  return {
    cause: `${node} does not forward the packets of pods${note === undefined ? "" : `: ${note}`}`,
    remedy: `run revoada doctor on ${node}`,
  };
}

export function diagnose(
  facts: PathFacts,
  from: string,
  to: string,
  outcome: Exclude<PathOutcome, "works">,
): Diagnosis {
  const { paths } = facts;
  const dropping = [to, from].find((node) => paths.dropsLocally(node));
  if (dropping !== undefined || outcome === "local") return diagnoseForwarding(paths, dropping ?? from);
  if (outcome === "lossy")
    return {
      cause: `the path loses ${paths.lossPercent(from, to)}% of its packets, there and back`,
      remedy: "check the cables, switch ports and wireless links between the machines",
    };
  if (outcome === "small-only" || outcome === "unrouted") return byOutcome[outcome];
  if (facts.areDaemonsCut(from, to))
    return {
      cause: "the machines do not reach each other",
      remedy: "check the cables, routes and firewalls between them",
    };
  // A firewall may pass packets within the bridge, and drop those from other links.
  const suspect = [to, from].find((node) => paths.reportOf(node)?.note !== undefined);
  return suspect === undefined ? byOutcome[outcome] : diagnoseForwarding(paths, suspect);
}
