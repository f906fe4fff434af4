/** Gives a cluster its objects, and reads back all that it has. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import type { Answer, Side } from "./sides.ts";

export const namespace = "shop";

export const givenObjects: readonly any[] = parseAllDocuments(
  readFileSync(join(import.meta.dirname, "objects.yaml"), "utf8"),
).map((document) => document.toJS());

export interface Resource {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
}

const rootOf = (apiVersion: string) => (apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`);

/** The resources of all served versions, without subresources. */
export async function resourcesOf(side: Side): Promise<readonly Resource[]> {
  const { groups } = (await side.call("/apis")).body;
  const versions: string[] = groups.flatMap((group: any) => group.versions.map((one: any) => one.groupVersion));
  const resources: Resource[] = [];
  for (const apiVersion of ["v1", ...versions])
    for (const resource of (await side.call(rootOf(apiVersion))).body.resources)
      if (!resource.name.includes("/")) resources.push({ ...resource, apiVersion });
  return resources;
}

/** Where an object like this one is created. */
export function collectionOf(resources: readonly Resource[], { apiVersion, kind }: any): string {
  const { name, namespaced } = resources.find((one) => one.apiVersion === apiVersion && one.kind === kind)!;
  return `${rootOf(apiVersion)}${namespaced ? `/namespaces/${namespace}` : ""}/${name}`;
}

export async function create(side: Side, collection: string, object: object): Promise<void> {
  const { status, body } = await side.call(collection, "POST", object);
  if (status !== 201) throw new Error(`POST ${collection}: ${body.message}`);
}

/** Every object of the cluster, in each version that serves it. */
export async function everythingIn(side: Side): Promise<readonly any[]> {
  const objects = [];
  for (const { apiVersion, kind, name, verbs } of await resourcesOf(side)) {
    if (!verbs.includes("list")) continue;
    const { status, body } = await side.call(`${rootOf(apiVersion)}/${name}`);
    if (status !== 200) throw new Error(`cannot list ${name}: ${body.message}`);
    objects.push(...body.items.map((item: object) => ({ ...item, apiVersion, kind })));
  }
  return objects;
}

/** The paths of all fields below a value. */
function pathsIn(value: unknown): readonly (readonly string[])[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => [[key], ...pathsIn(item).map((path) => [key, ...path])]);
}

/** A change of one field, as an operation of a JSON patch. */
interface Change {
  readonly op: "remove" | "replace";
  readonly path: readonly string[];
  readonly value?: unknown;
}

const parentIn = (root: any, path: readonly string[]) => path.slice(0, -1).reduce((value, key) => value[key], root);

/** Removes each field in turn, and gives it each of the values that `valuesFor` proposes. */
function changesOf(object: any, valuesFor: (value: unknown) => readonly unknown[]): readonly Change[] {
  return pathsIn(object)
    .filter(([first]) => first !== "apiVersion" && first !== "kind")
    .flatMap((path) => {
      const parent = parentIn(object, path);
      const replacements = valuesFor(parent[path.at(-1)!]).map((value): Change => ({ op: "replace", path, value }));
      return Array.isArray(parent) ? replacements : [{ op: "remove", path }, ...replacements];
    });
}

function wrongValuesFor(value: unknown): readonly unknown[] {
  // Both clusters have only IPv4.
  if (value === "IPv4") return ["IPv6", "Not valid!"];
  if (value === "PreferDualStack") return ["RequireDualStack", "Not valid!"];
  if (typeof value === "string") return ["Not valid!"];
  return typeof value === "number" ? [-1, 0] : [];
}

function otherValuesFor(value: unknown): readonly unknown[] {
  if (typeof value === "string") return ["other"];
  if (typeof value === "number") return [value + 1];
  return typeof value === "boolean" ? [!value] : [];
}

/** A dry run of a write. */
export interface Probe {
  readonly description: string;
  readonly method: "POST" | "PATCH";
  readonly path: string;
  readonly body: object;
}

function describe(verb: string, { kind, metadata }: any, { path, value }: Change): string {
  const change =
    value === undefined ? `without ${path.join(".")}` : `with ${path.join(".")} = ${JSON.stringify(value)}`;
  return `${verb} ${kind} ${metadata.name} ${change}`;
}

/** Creates each given object with one field missing or invalid. */
export function createProbes(resources: readonly Resource[]): readonly Probe[] {
  return givenObjects.flatMap((object) =>
    changesOf(object, wrongValuesFor).map((change): Probe => {
      const body = structuredClone(object);
      parentIn(body, change.path)[change.path.at(-1)!] = change.value;
      const path = collectionOf(resources, object);
      return { description: describe("create", object, change), method: "POST", path, body };
    }),
  );
}

/** Changes one field of each given object, which finds what is immutable. */
export function updateProbes(resources: readonly Resource[]): readonly Probe[] {
  return givenObjects.flatMap((object) =>
    changesOf(object, otherValuesFor)
      .filter(({ path }) => path[0] !== "metadata" && path[0] !== "stringData")
      .map((change): Probe => {
        const pointer = change.path.map((key) => `/${key.replaceAll("/", "~1")}`).join("");
        const path = `${collectionOf(resources, object)}/${object.metadata.name}`;
        const body = [{ ...change, path: pointer }];
        return { description: describe("update", object, change), method: "PATCH", path, body };
      }),
  );
}

/** The answers by description. */
export async function answersTo(side: Side, probes: readonly Probe[]): Promise<ReadonlyMap<string, Answer>> {
  const answers = new Map<string, Answer>();
  const remaining = probes.values();
  const work = async () => {
    for (const { description, method, path, body } of remaining)
      answers.set(description, await side.call(`${path}?dryRun=All`, method, body));
  };
  await Promise.all([work(), work()]);
  return answers;
}
