/** Decides which paths of machines a backup copies. */
import { podSecurityViolation } from "@revoada/workload/internal/controller";
import type { KubernetesObject } from "@revoada/workload/objects";
import { type Choices, verdictOn } from "../choices.ts";
import { liesIn } from "../data-names.ts";
import type { PathEntry, VolumeEntry } from "../manifest.ts";
import type { BackupState } from "../types.ts";
import type { PathUse } from "./uses.ts";

/** A larger path is copied only if its owner asks for that. */
export const maxUnchosenBytes = 10_000_000_000;

export interface PathView {
  readonly namespaces: ReadonlyMap<string, KubernetesObject>;
  readonly members: ReadonlySet<string>;
  readonly volumes: readonly VolumeEntry[];
  readonly choices: Choices;
  readonly copies: BackupState["copies"];
  /** True if an admission policy or a webhook judges pods. Only a pod then shows that its namespace may have a path. */
  readonly hasPodPolicies: boolean;
}

function allowsHostPaths(namespace: KubernetesObject | undefined): boolean {
  const spec = { containers: [], volumes: [{ name: "data", hostPath: { path: "/" } }] };
  return podSecurityViolation(spec, namespace, "enforce") === undefined;
}

/** True for a policy or a configuration of webhooks whose rules may cover pods. */
export function judgesPods(policy: KubernetesObject): boolean {
  return /"resources":\[[^\]]*"(pods|\*|\*\/\*)"/.test(JSON.stringify(policy));
}

function entryOf(name: string, uses: readonly PathUse[], view: PathView): PathEntry | readonly [] {
  const { node, path, external } = uses[0] as PathUse;
  const namespaces = [...new Set(uses.map(({ namespace }) => namespace))].toSorted();
  const { includedBy, ...verdict } = verdictOn({ name, node }, namespaces, view.choices);
  const entry: PathEntry = { volume: "", uid: name, name, node, path, namespaces, ...verdict };
  const isSaved = view.copies?.[name] !== undefined;
  if (node !== undefined && !view.members.has(node) && !isSaved) return [];
  // The copy of that volume has it, or is left out with it.
  if (view.volumes.some((one) => one.node === node && liesIn(path, one.path))) return [];
  if (verdict.excluded !== undefined) return entry;
  if (external !== undefined) return { ...entry, excluded: external, isUnchosen: true };
  const isProven = isSaved || includedBy === "cluster" || uses.some(({ isAdmitted }) => isAdmitted);
  if (view.hasPodPolicies && !isProven)
    return { ...entry, excluded: "no pod has it now, and an admission policy may forbid it", isUnchosen: true };
  return { ...entry, includedBy, ...(uses.some(({ isServed }) => isServed) && { isLive: true }) };
}

/** One entry for each path or share, also if several namespaces write to it. */
export function pathEntries(uses: readonly PathUse[], view: PathView): readonly PathEntry[] {
  const allowed = uses.filter(
    ({ isAdmitted, namespace }) => isAdmitted || allowsHostPaths(view.namespaces.get(namespace)),
  );
  return [...Map.groupBy(allowed, ({ name }) => name)]
    .flatMap(([name, same]) => entryOf(name, same, view))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1));
}
