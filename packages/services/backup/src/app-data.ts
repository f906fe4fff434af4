/** Lists all that apps write, and what backups do with it. */
import type { CatalogObject } from "@revoada/fabric";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import { copyLabel, isMemberNode, type Node } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { byNamespace, chosenVolume } from "./core/choices.ts";
import { projectRecordName } from "./core/compose-project.ts";
import { selectorOf } from "./core/kinds.ts";
import type { PathEntry, VolumeEntry } from "./core/manifest.ts";
import { programKinds } from "./core/omitted.ts";
import { judgesPods, pathEntries } from "./core/paths/entries.ts";
import { bootAnnotation, unitGroup, usesOfUnits } from "./core/paths/units.ts";
import { choiceAnnotations, type Uses, usesOfPrograms, usesOfProject } from "./core/paths/uses.ts";
import type { BackupState } from "./core/types.ts";
import type { BackupHost } from "./host.ts";
import { listObjects, listVolumes } from "./objects.ts";

type Host = Pick<BackupHost, "objects">;

export interface AppData {
  readonly volumes: readonly VolumeEntry[];
  readonly paths: readonly PathEntry[];
}

const telling = ["hostPath", "nfs", "csi", bootAnnotation, ...Object.values(choiceAnnotations)];
const policyKinds = ["ValidatingAdmissionPolicy", "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"];

async function listPrograms(host: Host): Promise<readonly KubernetesObject[]> {
  const mayTell = (item: CatalogObject): boolean => telling.some((field) => item.mayHaveField?.(field) !== false);
  const lists = programKinds.map(selectorOf).map(({ kind, group }) => listObjects(host, kind, group, mayTell));
  return (await Promise.all(lists)).flat();
}

async function readUses(host: Host, namespaces: readonly KubernetesObject[], nodes: readonly Node[]): Promise<Uses> {
  const programs = await listPrograms(host);
  const inside = Map.groupBy(programs, ({ metadata }) => metadata.namespace);
  const units = await Promise.all(["UnitFile", "Unit"].map((kind) => listObjects(host, kind, unitGroup)));
  const all = [usesOfPrograms(programs, nodes), { uses: usesOfUnits([...units.flat(), ...programs]), choices: [] }];
  for (const { name: namespace, labels } of namespaces.map(({ metadata }) => metadata)) {
    const stored = await host.objects.get({ kind: "ConfigMap", namespace, name: projectRecordName });
    if (stored === undefined || storedFault(stored) !== undefined) continue;
    const found = usesOfProject(usableObject(stored), inside.get(namespace) ?? []);
    // The record of a copy names the paths of the original.
    all.push(labels?.[copyLabel] === undefined ? found : { ...found, uses: [] });
  }
  return { uses: all.flatMap(({ uses }) => uses), choices: all.flatMap(({ choices }) => choices) };
}

async function hasPodPolicies(host: Host): Promise<boolean> {
  const lists = await Promise.all(policyKinds.map((kind) => listObjects(host, kind, "admissionregistration.k8s.io")));
  return lists.flat().some(judgesPods);
}

/** `listed` are the volumes, if the caller has read them. Asks no node, so it does not know which paths exist, or how large they are. */
export async function listAppData(
  host: Host,
  { settings, copies }: BackupState,
  listed?: readonly VolumeEntry[],
): Promise<AppData> {
  const namespaces = await listObjects(host, "Namespace");
  const nodes = (await listObjects<Node>(host, "Node")).filter(isMemberNode);
  const { uses, choices: found } = await readUses(host, namespaces, nodes);
  const choices = { exclude: settings?.exclude, include: settings?.include, ofNamespaces: byNamespace(found) };
  const volumes = (listed ?? (await listVolumes(host))).map((volume) => chosenVolume(volume, choices));
  const paths = pathEntries(uses, {
    choices,
    copies,
    // One that backups skip, such as a volume without a claim, does not stand for the paths in it.
    volumes: volumes.filter(({ name, volume, excluded }) => excluded === undefined || name !== volume),
    namespaces: new Map(namespaces.map((one) => [one.metadata.name, one])),
    members: new Set(nodes.map(({ metadata }) => metadata.name)),
    hasPodPolicies: uses.some(({ isAdmitted }) => !isAdmitted) && (await hasPodPolicies(host)),
  });
  return { volumes, paths };
}
