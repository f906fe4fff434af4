import { isFabricError, type ResourceDocument, type ResourceRef, type Revision } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/objects";
import type { NodeClient } from "../../client.ts";
import { CliUsageError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { firstKind } from "../kinds.ts";
import { manifestFlags, readManifests, withNames } from "../manifests.ts";
import { renderError } from "../output.ts";
import { pluginsOf } from "../plugins.ts";
import { atItsPlace, firstFound, type Target, targetsOf } from "../resource-access.ts";
import { facesByGroup } from "../review.ts";
import { resourceReader } from "../stored-resources.ts";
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

/** For each resource of the files, the references under which `apply` may have stored it. */
async function fromFiles(invocation: Invocation, node: NodeClient): Promise<readonly (readonly ResourceRef[])[]> {
  const read = resourceReader(node.face, { signal: invocation.io.signal });
  const manifests = await withNames(await readManifests(invocation), read);
  const namespace = invocation.value("namespace") ?? defaultNamespace;
  const facesOf = facesByGroup(await pluginsOf(invocation), { documents: [], read });
  const placesOf = async (document: ResourceDocument, isConverted = false): Promise<readonly ResourceRef[]> => {
    const { ref } = document;
    if (isConverted) return ref.namespace === undefined ? [ref, { ...ref, namespace }] : [ref];
    const named = ref.namespace === undefined ? [{ ...ref, namespace }, ref] : [ref];
    const faces = await facesOf(document);
    const known = await firstKind(faces, ({ group, kind }) => group === (ref.group ?? "") && kind === ref.kind);
    if (known === undefined) return named;
    const { kind, group, storageGroup = group, isNamespaced } = known;
    const scope = isNamespaced && { namespace: ref.namespace ?? namespace };
    return [...named, { ...(storageGroup !== "" && { group: storageGroup }), kind, ...scope, name: ref.name }];
  };
  const places: (readonly ResourceRef[])[] = [];
  for (const { documents, isConverted } of manifests)
    for (const document of documents) places.push(await placesOf(document, isConverted));
  return places;
}

async function deleteAll(invocation: Invocation, node: NodeClient): Promise<number> {
  const ifRevision = numberFlag(invocation, "if-revision", { least: 0, most: Number.MAX_SAFE_INTEGER });
  const terms = {
    ...(ifRevision === undefined ? {} : { ifRevision: ifRevision as Revision }),
    ...fenceOf(invocation),
    signal: invocation.io.signal,
  };
  const remove: Delete = async (ref) => ({ ref, ...(await node.face.delete(ref, terms)) });
  const named = (target: Target) => () => atItsPlace(invocation, node, target, remove);
  const steps = invocation.has("file")
    ? (await fromFiles(invocation, node)).map((places) => () => firstFound(places, remove))
    : targetsOf(invocation.arguments).map(named);
  let exitCode: number = exitCodes.ok;
  for (const step of steps) {
    try {
      const deleted = await step();
      show(invocation, deleted, () => `${formatResourceRef(deleted.ref)} deleted at revision ${deleted.revision}\n`);
    } catch (error) {
      // A missing resource does not stop the deletion of the others.
      if (steps.length === 1 || !isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
      invocation.io.stderr.write(renderError(error, outputOf(invocation)));
      exitCode = exitCodes.notFound;
    }
  }
  return exitCode;
}

/** `revoada delete`. */
export const deleteCommand: CommandSpec = {
  path: ["delete"],
  summary: "delete resources, by name or by the files that they were applied from",
  arguments: [
    { ...kindArgument, required: false },
    { name: "NAME", required: false, repeatable: true },
  ],
  flags: [...manifestFlags, namespaceFlag, revisionFlag, fenceFlag, ...clientFlags],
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
