/** Puts all that nodes gossip about paths into one report. */
import type { ClusterNode, ClusterNodes } from "@revoada/fabric";
import { cutPairs, voterPaths } from "@revoada/utils";
import { PodPaths } from "@revoada/workload/internal/objects";
import { probeOf, probePortOf } from "../../addresses/core/probes.ts";
import type { NetworkReport, PathLine } from "../report.ts";
import { type Diagnosis, diagnose, diagnoseForwarding, type PathFacts } from "./causes.ts";

/** Up to this size, every node asks all others. */
const maxListedNodes = 7;

type Nodes = Pick<ClusterNodes, "list" | "formation">;

/** A floating address in use. */
export interface UsedAddress {
  readonly address: string;
  readonly position: number;
  readonly holder: string | undefined;
  /** It has been out of service for longer than its first use or a move takes. */
  readonly isOverdue?: boolean;
}

export function pathFacts(nodes: Nodes): PathFacts {
  return {
    paths: new PodPaths(nodes.list(), nodes.formation()),
    areDaemonsCut: (one, other) =>
      cutPairs(nodes).some((pair) => pair.nodes.every(({ name }) => name === one || name === other)),
  };
}

function whyNoResponder({ name, isAlive }: ClusterNode, paths: PodPaths): string | undefined {
  if (!isAlive) return `${name} is down or cut off`;
  const report = paths.reportOf(name);
  if (report === undefined) return `${name} has not started its pod network`;
  return report.responder === undefined ? `${name} answers no probes: ${report.note ?? "it is restarting"}` : undefined;
}

function podLine(facts: PathFacts, from: ClusterNode, to: ClusterNode): PathLine {
  const path = { kind: "pods", from: from.name, to: to.name } as const;
  const outcome = facts.paths.outcome(from.name, to.name);
  if (outcome === "works") return { ...path, result: outcome };
  const loss = outcome === "lossy" ? { lossPercent: facts.paths.lossPercent(from.name, to.name) } : {};
  if (outcome !== undefined)
    return { ...path, result: "fails", ...loss, ...diagnose(facts, from.name, to.name, outcome) };
  const cause = whyNoResponder(from, facts.paths) ?? whyNoResponder(to, facts.paths) ?? "probes have no result yet";
  return { ...path, result: "unknown", cause };
}

function diagnoseAddress({ paths }: PathFacts, holder: ClusterNode, probe: "silent" | "small-only"): Diagnosis {
  if (paths.dropsLocally(holder.name) || paths.reportOf(holder.name)?.note !== undefined)
    return diagnoseForwarding(paths, holder.name);
  if (probe === "small-only")
    return { cause: "small packets pass and full-size ones are lost", remedy: "give the machines' links the same MTU" };
  return {
    cause: `${holder.name} answers on the link, but not at this address`,
    remedy: `check that no other host has it, and that firewalls pass packets for it, also to UDP port ${probePortOf(holder)}`,
  };
}

function addressLines(facts: PathFacts, used: UsedAddress, members: readonly ClusterNode[]): readonly PathLine[] {
  const path = { kind: "address", to: used.address, holder: used.holder } as const;
  const holder = members.find(({ name }) => name === used.holder);
  if (holder === undefined && used.isOverdue === true)
    return [{ ...path, result: "fails", cause: "no node holds it", remedy: "see revoada address list" }];
  if (holder === undefined) return [{ ...path, result: "unknown", cause: "it waits for a holder" }];
  const lines = members.flatMap((asker): PathLine[] => {
    const probe = asker.isAlive && asker !== holder ? probeOf(asker, used.position) : undefined;
    if (probe === undefined) return [];
    if (probe === "works") return [{ ...path, from: asker.name, result: probe }];
    return [{ ...path, from: asker.name, result: "fails", ...diagnoseAddress(facts, holder, probe) }];
  });
  const cause = whyNoResponder(holder, facts.paths) ?? "no other machine on its link has a result";
  return lines.length > 0 ? lines : [{ ...path, result: "unknown", cause }];
}

/** `networked` names the nodes that have a part of the pod range. */
export function networkReport(
  nodes: Nodes,
  networked: ReadonlySet<string>,
  used: readonly UsedAddress[],
): NetworkReport {
  const members = nodes.list();
  const facts = pathFacts(nodes);
  const nameOf = (id: string): string => members.find((one) => one.id === id)?.name ?? id;
  const voters = voterPaths(nodes)
    .map(({ from, to, ...result }): PathLine => ({ kind: "voters", from: nameOf(from), to: nameOf(to), ...result }))
    .toSorted((one, other) => `${one.from} ${one.to}`.localeCompare(`${other.from} ${other.to}`));
  const routers = members.filter(({ name }) => networked.has(name) || facts.paths.reportOf(name) !== undefined);
  const isListed = (from: ClusterNode, to: ClusterNode): boolean =>
    routers.length <= maxListedNodes || from === to || facts.paths.outcome(from.name, to.name) !== undefined;
  const pods = routers.flatMap((from) =>
    routers.filter((to) => isListed(from, to)).map((to) => podLine(facts, from, to)),
  );
  return {
    paths: [...voters, ...pods, ...used.flatMap((one) => addressLines(facts, one, members))],
    unlisted: routers.length ** 2 - pods.length,
  };
}
