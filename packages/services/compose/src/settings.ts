/** Merges `x-revoada` keys, the flags of earlier runs and those of this one. */
import { posix } from "node:path";
import { hint, isRecord, suggest } from "@revoada/utils";
import type { Fields } from "./fields.ts";
import type { Project } from "./project.ts";
import { isSetting, type Scope, settingFault } from "./setting-rules.ts";
import type { Flags } from "./types.ts";

/** Valid values by path: `size`, `services.web.host`, `volumes../data.content`. */
export type Settings = ReadonlyMap<string, string>;

interface Entry {
  /** The flag or key that the user wrote. */
  readonly origin: string;
  readonly scope: Scope;
  readonly name: string;
  readonly key: string;
  readonly value: string;
}

const extension = "x-revoada";

const pathOf = ({ scope, name, key }: Entry): string => (scope === "project" ? key : `${scope}.${name}.${key}`);

/** One spelling for each volume: `./data/` is `./data`. */
export function volumeKey(text: string): string {
  if (!/^[./]/.test(text)) return text;
  const path = posix.normalize(text).replace(/(.)\/$/, "$1");
  return /^(\/|\.\.?(\/|$))/.test(path) ? path : `./${path}`;
}

function entriesAt(fields: Fields, scope: Scope, name = ""): readonly Entry[] {
  return fields
    .keys()
    .filter((key) => scope !== "project" || !["services", "volumes"].includes(key))
    .map((key) => ({ origin: fields.at(key), scope, name, key, value: fields.texts(key).join(",") }));
}

/** Compose accepts any key that begins with `x-`. One that is merely similar, such as `x-reload`, counts only if it holds a setting. */
function refuseMisspelt({ report }: Project, key: string, value: unknown, trail: readonly string[]): void {
  if (key === extension || !/^x-/i.test(key) || !isRecord(value) || suggest(key, [extension]) === undefined) return;
  const holdsSetting = Object.keys(value).some(isSetting) || isRecord(value["services"]) || isRecord(value["volumes"]);
  if (holdsSetting || /^x-rev/i.test(key))
    report.refuse([...trail, key].join("."), `did you mean ${extension}? If not, choose a name that is less like it`);
}

function refuseMisplaced(project: Project, value: unknown, trail: readonly string[]): void {
  if (!isRecord(value) && !Array.isArray(value)) return;
  const isPlace = trail.length === 2 && ["services", "jobs", "volumes"].includes(trail[0] ?? "");
  for (const [key, item] of Object.entries(value)) {
    if (key === extension && !isPlace)
      project.report.refuse([...trail, key].join("."), "belongs at the top level, in a service or in a named volume");
    refuseMisspelt(project, key, item, trail);
    if (!key.startsWith("x-")) refuseMisplaced(project, item, [...trail, key]);
  }
}

function* fileEntries(project: Project): Generator<Entry> {
  const { outline } = project;
  for (const key of outline.keys()) {
    refuseMisspelt(project, key, outline.peek(key), []);
    if (!key.startsWith("x-")) refuseMisplaced(project, outline.take(key), [key]);
  }
  const top = outline.child(extension);
  yield* entriesAt(top, "project");
  for (const scope of ["services", "volumes"] as const) {
    for (const [name, fields] of top.named(scope)) yield* entriesAt(fields, scope, volumeKey(name));
    for (const [name, fields] of outline.named(scope)) yield* entriesAt(fields.child(extension), scope, name);
  }
  for (const [name, fields] of outline.named("jobs")) yield* entriesAt(fields.child(extension), "services", name);
}

function onlyServiceOf({ services }: Project): string | undefined {
  const [first, ...others] = services.values().filter(({ isJob }) => !isJob);
  return others.length === 0 ? first?.name : undefined;
}

function* hostEntries(project: Project, texts: readonly string[]): Generator<Entry> {
  const { report } = project;
  const onlyService = onlyServiceOf(project);
  const hosts = new Map<string, readonly string[]>();
  for (const text of texts) {
    const [, name = onlyService, port = "", host] = /^(?:([^:=]+)(:\d+)?=)?([^=,]+)$/.exec(text) ?? [];
    if (name === undefined || host === undefined)
      report.refuse("--host", `expected SERVICE[:PORT]=HOST, got "${text}"`);
    else hosts.set(name, [...(hosts.get(name) ?? []), host === "none" ? host : host + port]);
  }
  for (const [name, list] of hosts)
    yield { origin: "--host", scope: "services", name, key: "host", value: list.join(",") };
}

function* checkEntries(project: Project, texts: readonly string[]): Generator<Entry> {
  for (const text of texts) {
    // The query of a path may have = too.
    const [, name = onlyServiceOf(project), value = text] = /^([^/=]+)=(.*)$/.exec(text) ?? [];
    if (name === undefined) project.report.refuse("--check", `expected SERVICE=PATH or SERVICE=off, got "${text}"`);
    else yield { origin: "--check", scope: "services", name, key: "check", value };
  }
}

function* flagEntries(project: Project, flags: Flags): Generator<Entry> {
  const { size, maxLoss, history, storageClass, pullSecret, address } = flags;
  const plain = {
    size,
    "max-loss": maxLoss,
    history,
    "storage-class": storageClass,
    "pull-secret": pullSecret,
    address,
  };
  for (const [key, value] of Object.entries(plain))
    if (value !== undefined) yield { origin: `--${key}`, scope: "project", name: "", key, value };
  yield* hostEntries(project, flags.host ?? []);
  yield* checkEntries(project, flags.check ?? []);
  for (const text of flags.node ?? []) {
    const [, name = "", value = text] = /^(.+)=(.*)$/.exec(text) ?? [];
    yield { origin: "--node", scope: name === "" ? "project" : "services", name, key: "node", value };
  }
  for (const text of flags.volume ?? []) {
    const [, name, key = "", value = ""] = /^(.+?):([\w-]+)=(.*)$/.exec(text) ?? [];
    if (name === undefined) project.report.refuse("--volume", `expected VOLUME:KEY=VALUE, got "${text}"`);
    else yield { origin: "--volume", scope: "volumes", name: volumeKey(name), key, value };
  }
}

/** Returns the settings, and brings `kept` up to date with the flags. Those of `ofLabels` keep the value `none`, which overrides a label. */
export function resolveSettings(
  project: Project,
  flags: Flags,
  kept: Map<string, string>,
  volumes: readonly string[],
  { ofLabels, inactive }: { readonly ofLabels: readonly string[]; readonly inactive: readonly string[] | undefined },
): Settings {
  const { report } = project;
  const names = { project: [""], services: [...project.services.keys()], volumes };
  const checked = (entries: Iterable<Entry>): Map<string, string> => {
    const values = new Map<string, string>();
    for (const entry of entries) {
      const { origin, scope, name, key, value } = entry;
      const fault = settingFault(scope, key, value);
      if (fault === undefined) values.set(pathOf(entry), value);
      else report.refuse(origin, fault);
      if (names[scope].includes(name) || (value === "none" && kept.has(pathOf(entry)))) continue;
      const message = `"${name}" is not among the project's ${scope}${hint(name, names[scope])}`;
      // The file may speak of a profile that is off. A misspelt name must not leave a service without its guard.
      if (origin.startsWith("--") || (["login", "allow"].includes(key) && !inactive?.includes(name)))
        report.refuse(origin, message);
      else report.warn(origin, `has no effect: ${message}`);
    }
    return values;
  };
  const ofFile = checked(fileEntries(project));
  for (const [path, value] of checked(flagEntries(project, flags))) kept.set(path, value);
  for (const [path, value] of kept) {
    const written = ofFile.get(path) ?? "none";
    if (value === written && (ofFile.has(path) || !ofLabels.includes(path))) kept.delete(path);
    else if (written !== "none")
      report.warn(
        extension,
        `${path} is ${value}, as a flag has set it; pass ${written} once to follow the file again`,
      );
  }
  return new Map(
    [...new Map([...ofFile, ...kept])].filter(([path, value]) => value !== "none" || ofLabels.includes(path)),
  );
}
