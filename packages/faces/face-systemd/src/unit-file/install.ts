import { busError, systemdError } from "../core/errors.ts";
import { readDefinition } from "./definition.ts";
import { baseName, type FileEntry, type FileSet } from "./file-set.ts";
import type { Settings } from "./settings.ts";
import { isTemplate, isUnitName, splitName, templateOf, withInstance } from "./unit-name.ts";

/** A file or link to create or, without an entry, to remove. */
export interface FileChange {
  readonly path: string;
  readonly entry?: FileEntry;
}

export interface InstallOptions {
  readonly layer: "etc" | "run";
  readonly force?: boolean;
}

function installSection(files: FileSet, name: string): Settings {
  return readDefinition(name, files.source(name).files).settings;
}

function hasRules({ WantedBy, RequiredBy, Alias }: Settings): boolean {
  return WantedBy.length + RequiredBy.length + Alias.length > 0;
}

/** The links of a layer that enable a unit; for a template, those of all its instances. */
function linksTo(files: FileSet, name: string, layer: string): string[] {
  return [...files.entries.keys()].filter((path) => {
    const link = files.linkAt(path);
    return (
      link !== undefined &&
      link !== "/dev/null" &&
      path.startsWith(`${layer}/`) &&
      [path, link].map(baseName).includes(name)
    );
  });
}

/** The answer of `systemctl is-enabled`; undefined when there is no such file. */
export function unitFileState(files: FileSet, name: string): string | undefined {
  if (files.canonicalName(name) !== name) return "alias";
  const [fragment] = files.source(name).files;
  if (fragment === undefined) return undefined;
  if (fragment.text === "") return fragment.path.startsWith("run/") ? "masked-runtime" : "masked";
  const { settings: install, loadState } = readDefinition(name, files.source(name).files);
  if (loadState === "error") return "bad";
  const ownNames = new Set([name, ...install.Alias, withInstance(name, install.DefaultInstance)]);
  const isEnabledIn = (layer: string): boolean =>
    linksTo(files, name, layer).some((path) => path !== fragment.path && ownNames.has(baseName(path)));
  if (isEnabledIn("etc")) return "enabled";
  if (isEnabledIn("run")) return "enabled-runtime";
  if (files.linkAt(fragment.path) !== undefined) return fragment.path.startsWith("run/") ? "linked-runtime" : "linked";
  if (linksTo(files, name, "etc").length > 0) return "indirect";
  if (hasRules(install)) return "disabled";
  return install.Also.length > 0 ? "indirect" : "static";
}

function checkName(name: string): string {
  if (!isUnitName(name)) throw busError("InvalidArgs", `Unit name ${name} is not valid.`);
  return name;
}

function existingPath(files: FileSet, name: string): string {
  const [fragment] = files.source(checkName(name)).files;
  if (fragment === undefined) throw systemdError("NoSuchUnit", `Unit file ${name} does not exist.`);
  if (fragment.text === "") throw systemdError("UnitMasked", `Unit file ${fragment.path} is masked.`);
  return files.linkAt(fragment.path) ?? fragment.path;
}

/** The units and, transitively, those that they name in `Also=`. */
function withAlso(files: FileSet, names: readonly string[]): string[] {
  const all = new Set(names.map((name) => files.canonicalName(checkName(name))));
  for (const name of all)
    for (const other of installSection(files, name).Also) if (files.find(other) !== undefined) all.add(other);
  return [...all];
}

function createLink(files: FileSet, path: string, link: string, force = false): FileChange[] {
  const current = files.linkAt(path);
  if (current !== undefined && baseName(current) === baseName(link)) return [];
  if (!files.entries.has(path)) return [{ path, entry: { link } }];
  if (force && current !== undefined) return [{ path }, { path, entry: { link } }];
  throw systemdError(
    "UnitExists",
    `File ${path} already exists${current === undefined ? "" : ` and is a symlink to ${current}`}.`,
  );
}

function enableOne(files: FileSet, given: string, { layer, force }: InstallOptions): FileChange[] {
  const target = existingPath(files, given);
  const name = isTemplate(given) ? withInstance(given, installSection(files, given).DefaultInstance) : given;
  const { WantedBy, RequiredBy, Alias } = installSection(files, name);
  const plain = [...WantedBy, ...RequiredBy].find((other) => splitName(other).instance === undefined);
  if (isTemplate(name) && plain !== undefined)
    throw systemdError("BadUnitSetting", `Destination unit ${plain} is a non-template unit.`);
  const aliases = Alias.filter((alias) => alias !== name && splitName(alias).type === splitName(name).type);
  return [
    ...aliases.map((alias) => (isTemplate(alias) ? withInstance(alias, splitName(given).instance ?? "") : alias)),
    ...WantedBy.map((other) => `${other}.wants/${name}`),
    ...RequiredBy.map((other) => `${other}.requires/${name}`),
  ].flatMap((path) => createLink(files, `${layer}/${path}`, target, force));
}

export function hasInstallRules(files: FileSet, names: readonly string[]): boolean {
  return withAlso(files, names).some((name) => hasRules(installSection(files, name)));
}

/** Units named in `WantedBy=` or `RequiredBy=` that do not exist, each with the file that names it. */
export function missingTargets(files: FileSet, names: readonly string[]): [string, string][] {
  return withAlso(files, names).flatMap((name) => {
    const { WantedBy, RequiredBy } = installSection(files, name);
    return [...WantedBy, ...RequiredBy]
      .filter((other) => files.source(other).files.length === 0)
      .map((other): [string, string] => [other, existingPath(files, name)]);
  });
}

export function enable(files: FileSet, names: readonly string[], options: InstallOptions): FileChange[] {
  return withAlso(files, names).flatMap((name) => enableOne(files, name, options));
}

export function disable(files: FileSet, names: readonly string[], { layer }: InstallOptions): FileChange[] {
  return withAlso(files, names).flatMap((name) => {
    const links = linksTo(files, name, layer);
    if (links.length === 0 && files.find(name) === undefined) existingPath(files, name);
    return links.map((path) => ({ path }));
  });
}

export function mask(files: FileSet, names: readonly string[], { layer, force }: InstallOptions): FileChange[] {
  return names.flatMap((name) => createLink(files, `${layer}/${checkName(name)}`, "/dev/null", force));
}

export function unmask(files: FileSet, names: readonly string[], { layer }: InstallOptions): FileChange[] {
  return names
    .map((name) => ({ path: `${layer}/${checkName(name)}` }))
    .filter(({ path }) => files.linkAt(path) === "/dev/null");
}

/** `systemctl add-wants` and `add-requires`. */
export function addDependency(
  files: FileSet,
  names: readonly string[],
  { target, relation, layer, force }: InstallOptions & { readonly target: string; readonly relation: string },
): FileChange[] {
  if (relation !== "Wants" && relation !== "Requires")
    throw busError("InvalidArgs", `Dependency type ${relation} is not valid.`);
  existingPath(files, target);
  const directory = `${layer}/${target}.${relation.toLowerCase()}`;
  return names.flatMap((name) => createLink(files, `${directory}/${name}`, existingPath(files, name), force));
}

/** Removes the drop-ins, masks and copies that override an applied file. */
export function revert(files: FileSet, names: readonly string[]): FileChange[] {
  return names.map(checkName).flatMap((name) =>
    ["etc", "run"].flatMap((layer) => {
      const own = `${layer}/${name}`;
      const dropIns = files.list(`${own}.d`);
      const isOverride =
        files.entries.has(own) && [name, templateOf(name)].some((one) => files.entries.has(`lib/${one}`));
      return [...dropIns, ...(dropIns.length > 0 ? [`${own}.d`] : []), ...(isOverride ? [own] : [])].map((path) => ({
        path,
      }));
    }),
  );
}
