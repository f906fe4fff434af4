import { isFabricError, type ResourceDocument, type ResourceRef, type Revision } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import type { NodeClient } from "../../client.ts";
import { CliUsageError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { lossesOfDeletion } from "../deletion-losses.ts";
import { exitCodes } from "../exit-codes.ts";
import { firstKind } from "../kinds.ts";
import { askLastBackups } from "../last-backups.ts";
import { confirmLoss, yesFlag } from "../losses.ts";
import { manifestFlags, readManifests, withNames } from "../manifests.ts";
import { awaitDeletion, beginDeletion, deletesContent, isNamespaceRef } from "../namespace-deletion.ts";
import { renderError } from "../output.ts";
import { pluginsOf } from "../plugins.ts";
import { atItsPlace, firstFound, targetsOf } from "../resource-access.ts";
import { facesByGroup } from "../review.ts";
import { ignoreNotFound, resourceReader } from "../stored-resources.ts";
import {
  clientFlags,
  defaultNamespace,
  fenceFlag,
  fenceOf,
  kindArgument,
  namespaceFlag,
  numberFlag,
  outputOf,
  show,
  withNode,
} from "./common.ts";

const revisionFlag: FlagSpec = {
  name: "if-revision",
  value: "REVISION",
  summary: "only if the resource still has this revision",
};

interface Deleted {
  readonly ref: ResourceRef;
  readonly revision: Revision;
}

/** Deletes one resource. */
type Delete = (ref: ResourceRef) => Promise<Deleted>;

/** For each copy that `apply` may have stored of a resource, the places to look at in turn. */
type Copies = readonly (readonly ResourceRef[])[];

/** The copies of each resource of the files. */
async function fromFiles(invocation: Invocation, node: NodeClient): Promise<readonly Copies[]> {
  const read = resourceReader(node.face, { signal: invocation.io.signal });
  const manifests = await withNames(await readManifests(invocation), read);
  const namespace = invocation.value("namespace") ?? defaultNamespace;
  const facesOf = facesByGroup(await pluginsOf(invocation), { documents: [], read });
  const placesOf = async (document: ResourceDocument, isConverted = false): Promise<Copies> => {
    const { ref } = document;
    if (isConverted) return [ref.namespace === undefined ? [ref, { ...ref, namespace }] : [ref]];
    const named = ref.namespace === undefined ? [{ ...ref, namespace }, ref] : [ref];
    const faces = await facesOf(document);
    const known = await firstKind(faces, ({ group, kind }) => group === (ref.group ?? "") && kind === ref.kind);
    if (known === undefined) return [named];
    const { kind, group, storageGroup = group, isNamespaced } = known;
    const scope = isNamespaced && { namespace: ref.namespace ?? namespace };
    const own = { ...(storageGroup !== "" && { group: storageGroup }), kind, ...scope, name: ref.name };
    // Without a namespace, such a resource is another one than its namesake in `default`.
    if (known.isNamespaceOptional === true) return [named];
    // Release 0.5 and earlier stored a manifest under the group and namespace that it names, also if its kind has no namespaces.
    const distinct = new Map([own, ...named].map((place) => [formatResourceRef(place), place]));
    // A copy without a namespace does not belong to the one that `--namespace` names.
    if (isNamespaced && namespace !== defaultNamespace && ref.namespace === undefined) return [[...distinct.values()]];
    return Array.from(distinct.values(), (place) => [place]);
  };
  const places: Copies[] = [];
  for (const { documents, isConverted } of manifests)
    for (const document of documents) places.push(await placesOf(document, isConverted));
  return places;
}

/** Deletes each copy of a resource, and throws if there is none. */
async function removeCopies(copies: Copies, remove: Delete, onDeleted: (deleted: Deleted) => void): Promise<void> {
  const missing: unknown[] = [];
  for (const places of copies) {
    try {
      onDeleted(await firstFound(places, remove));
    } catch (error) {
      if (!isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
      missing.push(error);
    }
  }
  if (missing.length === copies.length) throw missing[0];
}

/** Deletes one resource of the command line, or of a file, through `remove`. */
type Step = (remove: Delete, onDeleted: (deleted: Deleted) => void) => Promise<void>;

async function stepsOf(invocation: Invocation, node: NodeClient): Promise<readonly Step[]> {
  if (invocation.has("file"))
    return (await fromFiles(invocation, node)).map((copies) => removeCopies.bind(undefined, copies));
  return targetsOf(invocation.arguments).map(
    (target) => async (remove, onDeleted) => onDeleted(await atItsPlace(invocation, node, target, remove)),
  );
}

/** For each step that deletes a Namespace with its content, that Namespace. */
async function namespacesOf(
  { io: { signal } }: Invocation,
  { face }: NodeClient,
  steps: readonly Step[],
): Promise<ReadonlyMap<Step, ResourceRef>> {
  const found = new Map<Step, ResourceRef>();
  for (const step of steps) {
    const look: Delete = async (ref) => {
      if (isNamespaceRef(ref) && (await deletesContent(face, ref, signal))) found.set(step, ref);
      return { ref, revision: 0 as Revision };
    };
    await step(look, () => undefined).catch(ignoreNotFound);
  }
  return found;
}

/** Asks once, before the first deletion, if any would take data along. */
async function confirmSteps(
  invocation: Invocation,
  node: NodeClient,
  steps: readonly Step[],
  namespaces: readonly ResourceRef[],
): Promise<void> {
  const { signal } = invocation.io;
  const read = resourceReader(node.face, { signal });
  const refs: ResourceRef[] = [];
  // Any other Namespace is damaged, and takes nothing along.
  const find: Delete = async (ref) => {
    if (isNamespaceRef(ref)) return { ref, revision: 0 as Revision };
    const found = await node.face.get(ref, { signal });
    refs.push(found.ref);
    return found;
  };
  const findAll = async (): Promise<readonly ResourceRef[]> => {
    for (const step of steps) await step(find, () => undefined).catch(ignoreNotFound);
    return refs;
  };
  const losses = await lossesOfDeletion(read, namespaces, findAll, () => askLastBackups(invocation, node));
  const notes = namespaces.map(({ name }) => `all apps and other objects in the namespace ${name} go with it`);
  if (losses.length > 0) await confirmLoss(invocation, { heading: "this loses", losses, notes }, "Delete?");
}

async function deleteAll(invocation: Invocation, node: NodeClient): Promise<number> {
  const ifRevision = numberFlag(invocation, "if-revision", { least: 0, most: Number.MAX_SAFE_INTEGER });
  const terms = {
    ...(ifRevision === undefined ? {} : { ifRevision: ifRevision as Revision }),
    ...fenceOf(invocation),
    signal: invocation.io.signal,
  };
  const remove: Delete = async (ref) => {
    if (!isNamespaceRef(ref)) return { ref, ...(await node.face.delete(ref, terms)) };
    return { ref, revision: await beginDeletion(node.face, ref, terms) };
  };
  const print = (deleted: Deleted): void =>
    show(invocation, deleted, () => `${formatResourceRef(deleted.ref)} deleted at revision ${deleted.revision}\n`);
  const steps = await stepsOf(invocation, node);
  const namespaces = await namespacesOf(invocation, node, steps);
  await confirmSteps(invocation, node, steps, [...namespaces.values()]);
  let exitCode: number = exitCodes.ok;
  // Namespaces come last, or their controller would be faster with what the files name in them.
  for (const step of [...steps.filter((one) => !namespaces.has(one)), ...namespaces.keys()]) {
    try {
      await step(remove, print);
    } catch (error) {
      // A missing resource does not stop the deletion of the others.
      if (steps.length === 1 || !isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
      invocation.io.stderr.write(renderError(error, outputOf(invocation)));
      exitCode = exitCodes.notFound;
    }
  }
  for (const ref of namespaces.values()) await awaitDeletion(node.face, ref, terms.signal);
  return exitCode;
}

/** `revoada delete`. */
export const deleteCommand: CommandSpec = {
  path: ["delete"],
  summary: "delete resources, by name or by the files that they were applied from",
  details: [
    "Asks first if a volume, the data of a claim, or a namespace's Secrets would go with them.",
    "A namespace is deleted with all that is in it.",
  ],
  arguments: [
    { ...kindArgument, required: false },
    { name: "NAME", required: false, repeatable: true },
  ],
  flags: [...manifestFlags, namespaceFlag, revisionFlag, fenceFlag, yesFlag, ...clientFlags],
  examples: [
    { command: "revoada delete deployment web -n shop", meaning: "exit code 4 if there is none" },
    { command: "revoada delete -f manifests/", meaning: "every resource of these files" },
  ],
  run: (invocation) => {
    const [first] = invocation.arguments;
    const isNamed = first !== undefined && targetsOf(invocation.arguments).every(({ name }) => name !== undefined);
    if (isNamed === invocation.has("file"))
      throw new CliUsageError("CLI_MISSING_ARGUMENT", "delete needs either KIND and NAME or -f FILE");
    return withNode(invocation, (node) => deleteAll(invocation, node));
  },
};
