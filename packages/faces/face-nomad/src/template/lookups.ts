import { hash } from "node:crypto";
import { spend } from "@revoada/format";
import type { Indexed, ServiceRegistration, Variable } from "../state/records.ts";
import { entriesOf, listOf, ownField, type TemplateFunctions, textOf, Typed } from "./values.ts";

/** A service registration, as in Nomad's API. */
export interface TemplateService extends Omit<ServiceRegistration, keyof Indexed | "Tags"> {
  readonly Tags: readonly string[] | null;
}

/** What a template can read. The lists hold only what the task is allowed to see. */
export interface TemplateSources {
  readonly env: Readonly<Record<string, string>>;
  readonly nowMs: number;
  services(): readonly TemplateService[];
  variables(): readonly Variable[];
  file(path: string): string;
}

/** The template reads something that does not exist yet. The caller waits and renders again. */
export class MissingDependency extends Error {}

/** The functions that read the task's surroundings or keep state during one rendering. */
export function lookups(sources: TemplateSources): TemplateFunctions {
  const env = (name: unknown): unknown => ownField(sources.env, textOf(name));
  const variables = (query: unknown, matches: (path: string, asked: string) => boolean): Variable[] => {
    const [path = "", namespace] = textOf(query).trim().replace(/^\//, "").split("@");
    return sources
      .variables()
      .filter(({ Path, Namespace }) => matches(Path, path) && (namespace?.split(".")[0] ?? Namespace) === Namespace);
  };
  const variable = (query: unknown): Variable | undefined => variables(query, (path, asked) => path === asked)[0];
  const nomadVarList = (prefix: unknown = ""): unknown =>
    sortedBy(
      variables(prefix, (path, asked) => path.startsWith(asked)),
      ({ Path }) => Path,
    ).map(metadataOf);
  const pad = scratchPad();
  return {
    env: (name) => env(name) ?? "",
    envOrDefault: (name, fallback) => env(name) ?? fallback,
    mustEnv: (name) => {
      if (!env(name)) throw new Error(`required environment variable ${textOf(name)} is empty`);
      return env(name);
    },
    file: (path) => sources.file(textOf(path)),
    timestamp: (layout = "2006-01-02T15:04:05Z07:00") => formatTime(sources.nowMs, textOf(layout)),
    scratch: () => pad,
    nomadService: (...args) => instances(sources.services(), args),
    nomadServices: () =>
      sortedBy([...Map.groupBy(sources.services(), ({ ServiceName }) => ServiceName)], ([name]) => name).map(
        ([Name, all]) => ({
          Name,
          Tags: [...new Set(all.flatMap(({ Tags }) => Tags ?? []))].sort(),
        }),
      ),
    nomadVar: (path) => {
      const found = variable(path);
      if (found === undefined) throw new MissingDependency(`nomad.var.block(${textOf(path)})`);
      return itemsOf(found);
    },
    nomadVarExists: (path) => variable(path) !== undefined,
    nomadVarList,
    nomadVarListSafe: nomadVarList,
  };
}

function sortedBy<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  return items.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

/** `nomadService "tag.name"`, or `nomadService count key "name"`, which picks instances by rendezvous hashing. */
function instances(services: readonly TemplateService[], args: readonly unknown[]): unknown {
  if (args.length !== 1 && args.length !== 3) throw new Error("nomadService takes 1 or 3 arguments");
  const [, tag, name] = /^(?:([^@]+)\.)?([^.@]*)/.exec(textOf(args.at(-1))) ?? [];
  let found = services.filter(
    ({ ServiceName, Tags }) => ServiceName === name && (tag === undefined || Tags?.includes(tag)),
  );
  if (args.length === 3)
    found = sortedBy(found, ({ ID }) => hash("md5", textOf(args[1]) + ID)).slice(0, Number(args[0]));
  return sortedBy(found, ({ ID }) => ID).map(({ ID, NodeID, Address, Port, Datacenter, Tags, JobID, AllocID }) => ({
    ID,
    Name: name,
    Node: NodeID,
    Address,
    Port: BigInt(Port),
    Datacenter,
    Tags: Tags?.toSorted() ?? [],
    JobID,
    AllocID,
  }));
}

function metadataOf(variable: Variable): Typed {
  const { Items: _, ...metadata } = variable;
  return new Typed(metadata.Path, metadata);
}

function itemsOf(variable: Variable): Typed {
  spend(40 * Object.keys(variable.Items).length);
  const Tuples = entriesOf(variable.Items).map(([K, V]) => ({ K, V }));
  const owner = { Metadata: metadataOf(variable), Parent: variable };
  const items = Tuples.map(({ K, V }) => [K, new Typed(V, { Key: K, Value: V, String: V, ...owner })]);
  const members = {
    Keys: Tuples.map(({ K }) => K),
    Values: listOf(variable.Items),
    Tuples,
    ItemsMap: variable.Items,
    ...owner,
  };
  return new Typed(Object.fromEntries(items), members, new Typed("", { Key: "", Value: "", String: "" }));
}

function scratchPad(): Typed {
  const values = new Map<unknown, unknown>();
  const set = (key: unknown, value: unknown): string => {
    values.set(key, value);
    return "";
  };
  const methods: TemplateFunctions = {
    Key: (key) => values.has(key),
    Get: (key) => values.get(key),
    Set: set,
    SetX: (key, value) => set(key, values.get(key) ?? value),
    MapSet: (map, key, value) => set(map, { ...(values.get(map) as object), [textOf(key)]: value }),
    MapSetX: (map, key, value) => set(map, { [textOf(key)]: value, ...(values.get(map) as object) }),
    MapValues: (map) => listOf(values.get(map)),
  };
  return new Typed("scratch", methods);
}

/** Formats in UTC. Go layouts spell out the reference time, Mon Jan 2 15:04:05 MST 2006. */
function formatTime(nowMs: number, layout: string): string {
  if (layout === "unix") return String(Math.floor(nowMs / 1000));
  const date = new Date(nowMs);
  const [year, month, day, hour, minute, second] = date.toISOString().split(/\D/);
  const [Mon, , Jan] = date.toUTCString().split(/\W+/);
  const parts = {
    "2006": year,
    "01": month,
    "02": day,
    "15": hour,
    "04": minute,
    "05": second,
    Mon,
    Jan,
    MST: "UTC",
    "Z07:00": "Z",
    "-07:00": "+00:00",
    "-0700": "+0000",
  };
  return layout.replaceAll(new RegExp(Object.keys(parts).join("|"), "g"), (part) => textOf(ownField(parts, part)));
}
