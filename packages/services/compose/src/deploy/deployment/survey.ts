/** What a deployment reads and checks before it writes. */
import { networkInterfaces } from "node:os";
import type { Node } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { recordName } from "../../names.ts";
import type { ComposeProject, TranslateOptions, Translation } from "../../types.ts";
import { keyOf, type ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { checkNewerKeys } from "../cluster/node-support.ts";
import { belongsTo, containerNodes, type LiveWorkload, readLiveWorkloads } from "../cluster/workloads.ts";
import { warnOfLostImports } from "../data/await-standbys.ts";
import { localDirectoriesOf } from "../data/identity/local-directories.ts";
import type { ImageVolumes } from "../data/image-volumes.ts";
import { checkUnfinishedImport } from "../data/import/unfinished-import.ts";
import { deployedServices } from "../data/mounted-places.ts";
import { inspectReadOnlyCopies, type ReadOnlyCopy, withVersions } from "../data/read-only-copies/versions.ts";
import { findHistory } from "../history/project-history.ts";
import type { ComposeProgram } from "../local/compose-program.ts";
import type { LocalData } from "../local/local-data.ts";
import { translateProject, withScheduledJobs } from "../local/translation.ts";
import { isAccessObject, planAccessObjects, type PlannedAccess, readAccess } from "../network/access-objects.ts";
import { checkGuards } from "../network/guards.ts";
import { checkLoopbackPorts } from "../network/loopback-ports.ts";
import { checkLocalData, checkOwnDirectory, inactiveServices } from "./identity-checks.ts";
import type { DeployOptions } from "./options.ts";
import { checkReplacedCopies, openSource, planImports } from "./planned-imports.ts";
import { checkNamespace, checkNodes, checkSameApp } from "./preflight.ts";
import { selectForDeployment, type Selection } from "./selection.ts";
import { checkRoom, missingClasses, readStorageFacts } from "./storage-checks.ts";
import { checkOrphans, withoutUntouched } from "./untouched.ts";

/** What the checks have found. */
export interface Survey extends Selection {
  /** Without the objects of `untouched`, and those of `access`. */
  readonly translation: Translation;
  readonly access: PlannedAccess;
  /** With only the services of the enabled profiles. */
  readonly given: ComposeProject;
  readonly claims: readonly KubernetesObject[];
  readonly hasNamespace: boolean;
  readonly running: readonly LiveWorkload[];
  readonly nodes: readonly Node[];
  readonly classes: readonly KubernetesObject[];
  readonly whyNoPools?: string | undefined;
  readonly imports: readonly LocalData[];
  readonly followed: readonly ReadOnlyCopy[];
  /** The record of the last `up`. */
  readonly record: KubernetesObject | undefined;
}

/** The only node, or the one on this machine. */
function defaultNode(nodes: readonly Node[]): string | undefined {
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  const isHere = ({ status }: Node) => status?.addresses?.some(({ address }) => own.includes(address));
  const candidates = nodes.length === 1 ? nodes : containerNodes(nodes).filter(isHere);
  return candidates.length === 1 ? candidates[0]?.metadata.name : undefined;
}

/** The workloads that have left the file. */
export function obsoleteOf({ translation, untouched, running }: Survey): readonly LiveWorkload[] {
  const wanted = new Set(translation.objects.map(keyOf));
  return running.filter(({ workload }) => !wanted.has(keyOf(workload)) && !belongsTo(untouched, workload));
}

function checkAgainstNodes(api: ProjectApi, translation: Translation, nodes: readonly Node[]): void {
  checkNodes(api, translation, nodes);
  checkNewerKeys(translation, nodes);
}

/** Reads and checks, and changes nothing. */
export async function survey(
  api: ProjectApi,
  program: ComposeProgram,
  given: ComposeProject,
  options: DeployOptions & Pick<TranslateOptions, "isOneOff">,
  imageVolumes?: ImageVolumes,
): Promise<Survey> {
  const { flags, removesOrphans, isOneOff } = options;
  const hasNamespace = await checkNamespace(api);
  const [running, record, claims, nodes] = await Promise.all([
    readLiveWorkloads(api),
    api.get("ConfigMap", recordName),
    api.list("PersistentVolumeClaim"),
    api.list<Node>("Node").catch(unlessForbidden),
  ]);
  await checkOwnDirectory(record, given, program, options);
  const selection = await selectForDeployment(program, given, running, options);
  const { project, untouched } = selection;
  const inactive = await inactiveServices(program, project, record);
  const directories = await localDirectoriesOf(record, project);
  const wasRolledBack = record !== undefined && (await findHistory(api)).history?.lastRollback !== undefined;
  const source = await openSource(api.caller, project, { record, claims, running, wasRolledBack }, options);
  const foundAccess = await readAccess(api, nodes, source.access);
  const storage = await readStorageFacts(api, nodes);
  const facts = {
    ...storage,
    access: foundAccess,
    record,
    claims,
    directories,
    services: deployedServices(running),
    defaultNode: nodes && defaultNode(nodes),
  };
  const inputs = { flags, cluster: facts, untouched, inactive, isOneOff, imageVolumes, provided: source.provided };
  const whole = withScheduledJobs(await translateProject(api.caller, program, project, inputs));
  const selected = await withoutUntouched(api, whole, untouched, running);
  const followed = await inspectReadOnlyCopies(api.caller, selected, running);
  const translation = withVersions(
    { ...selected, objects: selected.objects.filter((one) => !isAccessObject(one)) },
    followed,
  );
  if (nodes !== undefined) checkAgainstNodes(api, translation, nodes);
  await checkGuards(api, translation, nodes, foundAccess.classes);
  checkOrphans(translation, untouched, running);
  if (!removesOrphans && !options.adopts && !flags?.rename) checkSameApp(translation, running);
  await checkLocalData(api, project, translation, { ...facts, wasRolledBack }, options);
  await checkLoopbackPorts(api, translation, running);
  const classes = missingClasses(translation, storage, claims);
  const imports = await planImports(api.caller, source, translation);
  await checkUnfinishedImport(api, project, imports, translation.volumes ?? [], untouched);
  warnOfLostImports(api, claims);
  checkReplacedCopies(imports, running, untouched);
  checkRoom(translation, [...imports, ...followed]);
  return {
    ...selection,
    given,
    claims,
    translation,
    access: await planAccessObjects(api, selected, foundAccess),
    hasNamespace,
    running,
    nodes: nodes ?? [],
    classes,
    whyNoPools: storage.whyNoPools,
    imports,
    followed,
    record,
  };
}
