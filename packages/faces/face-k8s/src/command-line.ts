/** The kinds of Kubernetes as commands list, review and store them. */
import {
  type FaceKinds,
  type FaceKindsContext,
  isFabricError,
  type ListedKind,
  type ResourceDocument,
  type ResourceRef,
  type ResourceReview,
} from "@revoada/fabric";
import { suggest } from "@revoada/utils";
import { at } from "./api/object.ts";
import { builtinKinds, customKinds, type KubeObject, printerOf, reviewObject } from "./kinds.ts";
import { apiVersionOf, type Kind, refOf } from "./kinds/kind.ts";
import type { Manifests } from "./write/manifests.ts";

const definitions = { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition" };

export function faceKinds(context: FaceKindsContext): FaceKinds {
  let custom: Promise<readonly Kind[]> | undefined;
  const defined = (): Promise<readonly Kind[]> => (custom ??= definedKinds(context));
  let manifests: Promise<Manifests> | undefined;
  const namespaceOf = namespaceReader(context);
  return {
    kinds: builtinKinds.map(listed),
    definedKinds: async () => (await defined()).map(listed),
    review: async (document) => review(document, [...builtinKinds, ...(await defined())], namespaceOf, context.read),
    async complete(document, current, options) {
      if (typeof at(document.value, "apiVersion") !== "string") return undefined;
      const { kind, isExact } = kindOf(document, builtinKinds) ?? kindOf(document, await defined()) ?? {};
      // Nothing says how to convert a custom resource from a version that its definition lacks.
      if (kind === undefined || !kind.verbs.includes("update") || (kind.custom !== undefined && !isExact))
        return undefined;
      manifests ??= import("./write/manifests.ts").then(({ Manifests }) => new Manifests(context));
      return (await manifests).complete(kind, document, current, options?.isConditional ?? true);
    },
  };
}

function listed(kind: Kind): ListedKind {
  return {
    ...kind,
    get columns() {
      const printer = printerOf(kind);
      // A printer makes a whole row at once.
      let row: { readonly object: KubeObject; readonly cells: readonly unknown[] } | undefined;
      return printer.columns.map(({ name, priority }, index) => ({
        name,
        // Unlike kubectl, commands always show a pod's node.
        isWide: priority !== 0 && !(kind.kind === "Pod" && name === "Node"),
        cell(object: KubeObject, nowMs: number) {
          if (row?.object !== object) row = { object, cells: printer.cells(object, nowMs) };
          return row.cells[index];
        },
      }));
    },
  };
}

/** The kinds of the definitions that are about to be stored, and of those that are. A restricted node may not list the latter. */
async function definedKinds({ documents, read }: FaceKindsContext): Promise<readonly Kind[]> {
  const added = documents
    .filter(({ ref }) => ref.group === definitions.group && ref.kind === definitions.kind)
    .flatMap(({ value }) => {
      const definition = value as KubeObject & { readonly spec?: { readonly names?: unknown } };
      return customKinds({ ...definition, status: { acceptedNames: definition.spec?.names } });
    });
  const stored = await read(definitions).catch((error: unknown) => {
    if (isFabricError(error, "CLUSTER_NODE_RESTRICTED")) return [];
    throw error;
  });
  return [...added, ...stored.flatMap(({ value }) => customKinds(value as KubeObject))];
}

type NamespaceReader = (name: string | undefined) => Promise<KubeObject | undefined>;

/** Reads each Namespace once. One that is about to be stored goes first. */
function namespaceReader({ documents, read }: FaceKindsContext): NamespaceReader {
  const given = documents.filter(({ ref }) => ref.kind === "Namespace" && ref.group === undefined);
  const known = new Map<string, unknown>(given.map(({ ref, value }) => [ref.name, value]));
  return async (name) => {
    if (name === undefined) return undefined;
    if (!known.has(name)) known.set(name, (await read({ kind: "Namespace" }, name))[0]?.value);
    return known.get(name) as KubeObject | undefined;
  };
}

/** The kind of a document in its version, or else in the first that is served. */
function kindOf(
  { ref, value }: ResourceDocument,
  kinds: readonly Kind[],
): { readonly kind: Kind; readonly isExact: boolean } | undefined {
  const { apiVersion = "" } = value as KubeObject;
  const versions = kinds.filter(({ group, kind }) => group === (ref.group ?? "") && kind === ref.kind);
  const exact = versions.find(({ version }) => version === apiVersion.split("/").at(-1));
  const kind = exact ?? versions[0];
  return kind && { kind, isExact: exact !== undefined };
}

async function review(
  { ref, value }: ResourceDocument,
  kinds: readonly Kind[],
  namespaceOf: NamespaceReader,
  read: FaceKindsContext["read"],
): Promise<ResourceReview | undefined> {
  const { apiVersion = "" } = value as KubeObject;
  const { kind, isExact } = kindOf({ ref, value }, kinds) ?? {};
  if (kind === undefined) {
    const meant = nearMiss(ref, kinds);
    return (
      meant && { error: `nothing acts on ${apiVersion} ${ref.kind}; did you mean ${nameOf(meant)}?`, warnings: [] }
    );
  }
  const result = await reviewObject(kind, value as KubeObject, await namespaceOf(ref.namespace));
  const version = isExact ? [] : [`${apiVersion} is not served, so this is read as ${nameOf(kind)}`];
  const warnings = [...version, ...result.warnings];
  if (result.error !== undefined) return { ...result, warnings };
  const place = kind.isNamespaced ? ref : refOf(kind, "", ref.name);
  const change = await (await import("./write/review-change.ts")).reviewChange(kind, place, value as KubeObject, read);
  return { ...change, warnings: [...warnings, ...change.warnings] };
}

const nameOf = (kind: Kind): string => `${apiVersionOf(kind)} ${kind.kind}`;

/** The kind that an unknown one was probably meant to be. A group with a dot that is not built in is somebody's own. */
function nearMiss({ group = "", kind }: ResourceRef, kinds: readonly Kind[]): Kind | undefined {
  const ofGroup = kinds.filter((known) => known.group === group);
  const candidates = group.includes(".") && ofGroup.length === 0 ? [] : [...ofGroup, ...kinds];
  const named = (name: string | undefined): Kind | undefined =>
    candidates.find((known) => known.singular === name || known.plural === name);
  // Short names are too easily similar, such as Room and Role.
  const long = candidates.map(({ singular }) => singular).filter((name) => name.length > 6);
  const similar = suggest(kind, long);
  return named(kind.toLowerCase()) ?? (Math.abs(kind.length - (similar ?? "").length) > 1 ? undefined : named(similar));
}
