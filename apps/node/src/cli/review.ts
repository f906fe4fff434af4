/** Checks resources before `apply` stores them, with the code of the faces that will act on them. */
import {
  type CatalogObject,
  type Face,
  formatResourceRef,
  isFabricError,
  type ObjectValue,
  parseResourceRef,
  type ResourceDocument,
  type ResourceRef,
  type ResourceSelector,
  type StoredResource,
} from "@revoada/fabric";
import type { Kind, KubeObject, Review } from "@revoada/face-k8s/kinds";
import { ambiguousScalars, writeJson } from "@revoada/format";
import type { Manifest } from "./file-formats.ts";
import { listAll, valueOf } from "./resource-access.ts";
import { suggest } from "./suggest.ts";

/** What a review found, each beginning with its file. */
export interface Findings {
  readonly errors: string[];
  readonly warnings: string[];
}

const maxAmbiguousScalars = 10;
const fine: Review = { warnings: [] };

/** The `apiVersion` of a resource that is written as Kubernetes' are. */
export function apiVersionOf({ value }: ResourceDocument): string | undefined {
  const { apiVersion } = (value ?? {}) as ObjectValue;
  return typeof apiVersion === "string" ? apiVersion : undefined;
}

const nameOf = ({ group, version, kind }: Kind): string => `${group === "" ? "" : `${group}/`}${version} ${kind}`;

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

async function reviewUnitFile({ spec }: ObjectValue): Promise<Review> {
  const { isUnitFile, warningsOfFile } = await import("@revoada/face-systemd/files");
  const { path, text, link } = (spec ?? {}) as ObjectValue;
  if (typeof link === "string") return fine;
  if (typeof path === "string" && typeof text === "string" && /^(etc|run|lib)\//.test(path) && isUnitFile(path))
    return { warnings: warningsOfFile(path, text) };
  return { error: "expected spec.text, and a spec.path such as lib/web.service", warnings: [] };
}

class Reviewer {
  readonly #face: Pick<Face, "get" | "list">;
  readonly #kinds: readonly Kind[];
  readonly #signal: AbortSignal;
  /** Those among the resources, and those that were read. */
  readonly #namespaces = new Map<string, KubeObject | undefined>();

  constructor(
    face: Pick<Face, "get" | "list">,
    kinds: readonly Kind[],
    manifests: readonly Manifest[],
    signal: AbortSignal,
  ) {
    this.#face = face;
    this.#kinds = kinds;
    this.#signal = signal;
    for (const { ref, value } of manifests.flatMap(({ documents }) => documents))
      if (ref.kind === "Namespace" && ref.group === undefined) this.#namespaces.set(ref.name, value as KubeObject);
  }

  /** Undefined for a resource of the user's own kind. */
  async review(document: ResourceDocument, isConverted: boolean): Promise<Review | undefined> {
    const { ref, value } = document;
    const apiVersion = apiVersionOf(document);
    if (apiVersion === undefined) return undefined;
    const ofFace = await this.#reviewForFace(document, isConverted);
    if (ofFace !== undefined) return ofFace;
    const versions = this.#kinds.filter(({ group, kind }) => group === (ref.group ?? "") && kind === ref.kind);
    const exact = versions.find(({ version }) => version === apiVersion.split("/").at(-1));
    const kind = exact ?? versions[0];
    if (kind === undefined) {
      const meant = nearMiss(ref, this.#kinds);
      return meant && { warnings: [`nothing acts on ${apiVersion} ${ref.kind}; did you mean ${nameOf(meant)}?`] };
    }
    const { reviewObject } = await import("@revoada/face-k8s/kinds");
    const review = await reviewObject(kind, value as KubeObject, await this.#namespace(ref.namespace));
    const version = exact === undefined ? [`${apiVersion} is not served, so this is read as ${nameOf(kind)}`] : [];
    return { ...review, warnings: [...version, ...review.warnings] };
  }

  /** The files of systemd and supervisor were checked when they were converted. */
  async #reviewForFace({ ref, value }: ResourceDocument, isConverted: boolean): Promise<Review | undefined> {
    switch (`${ref.kind}.${ref.group}`) {
      case "Job.nomad.revoada.dev":
        return (await import("@revoada/face-nomad/files")).reviewJob(value as object, (...which) =>
          this.#read(...which),
        );
      case "Program.supervisor.revoada.dev":
        return isConverted
          ? fine
          : (await import("@revoada/face-bare-metal/files")).reviewProgram(ref, value as ObjectValue);
      case "UnitFile.systemd.revoada.dev":
        return isConverted ? fine : reviewUnitFile(value as ObjectValue);
      default:
        return undefined;
    }
  }

  async #namespace(name: string | undefined): Promise<KubeObject | undefined> {
    if (name === undefined) return undefined;
    if (!this.#namespaces.has(name))
      this.#namespaces.set(name, (await this.#read({ kind: "Namespace" }, name))[0]?.value as KubeObject | undefined);
    return this.#namespaces.get(name);
  }

  async #read(selector: ResourceSelector, name?: string): Promise<readonly CatalogObject[]> {
    const options = { consistency: "stale", format: "json", signal: this.#signal } as const;
    const objectOf = (one: StoredResource): CatalogObject =>
      ({ ref: one.ref, revision: one.revision, value: valueOf(one) }) as CatalogObject;
    if (name === undefined) return (await listAll(this.#face, selector, options, objectOf)).items;
    try {
      return [objectOf(await this.#face.get(parseResourceRef({ ...selector, name }), options))];
    } catch (error) {
      if (isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) return [];
      throw error;
    }
  }
}

/** A kind with a schema refuses a value of the wrong type. In one without, `country: no` would change silently. */
function ambiguityWarnings({ source, yaml }: Manifest, own: ReadonlySet<string>): readonly string[] {
  if (yaml === undefined || own.size === 0) return [];
  return ambiguousScalars(yaml, (ref) => own.has(formatResourceRef(ref)), maxAmbiguousScalars).map(
    ({ line, text, value }) =>
      `${source}:${line}: ${text} is read as ${writeJson(value)}, as kubectl reads it; put it in quotes if it is text`,
  );
}

/** Reviews all resources. `kinds`: those of Kubernetes, and the custom ones. */
export async function reviewManifests(
  face: Pick<Face, "get" | "list">,
  kinds: readonly Kind[],
  manifests: readonly Manifest[],
  signal: AbortSignal,
): Promise<Findings> {
  const reviewer = new Reviewer(face, kinds, manifests, signal);
  const findings: Findings = { errors: [], warnings: [] };
  for (const manifest of manifests) {
    const own = new Set<string>();
    for (const document of manifest.documents) {
      const name = formatResourceRef(document.ref);
      const review = await reviewer.review(document, manifest.isConverted === true);
      if (review === undefined) own.add(name);
      if (review?.error !== undefined) findings.errors.push(`${manifest.source}: ${name}: ${review.error}`);
      for (const warning of review?.warnings ?? []) findings.warnings.push(`${manifest.source}: ${name}: ${warning}`);
    }
    findings.warnings.push(...ambiguityWarnings(manifest, own));
  }
  return findings;
}
