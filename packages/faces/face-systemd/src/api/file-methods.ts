import { readFileSync, statSync } from "node:fs";
import type { Methods } from "../bus/objects.ts";
import { busError, CallError, systemdError } from "../core/errors.ts";
import { maxFileBytes } from "../names.ts";
import { isUnitName } from "../unit-file/unit-name.ts";
import { baseName, FileSet } from "../unit-file/file-set.ts";
import { matchesAny } from "../unit-file/glob.ts";
import {
  addDependency,
  disable,
  enable,
  type FileChange,
  hasInstallRules,
  type InstallOptions,
  mask,
  missingTargets,
  revert,
  unitFileState,
  unmask,
} from "../unit-file/install.ts";
import type { ClusterView } from "./cluster-view.ts";
import { reviewChanges } from "./review-files.ts";

type Plan = (files: FileSet, names: readonly string[], options: InstallOptions) => FileChange[];

function applied(files: FileSet, changes: readonly FileChange[]): FileSet {
  const entries = new Map(files.entries);
  for (const { path, entry } of changes) {
    if (entry === undefined) entries.delete(path);
    else entries.set(path, entry);
  }
  return new FileSet(entries);
}

const reenable: Plan = (files, names, options) => {
  const removals = disable(files, names, options).filter(({ path }) => files.entries.get(path)?.text === undefined);
  return [...removals, ...enable(applied(files, removals), names, options)];
};

/** Other machines cannot follow a link to this one's disk, so the link carries a copy of the file. */
const link: Plan = (files, paths, { layer }) =>
  paths.flatMap((target) => {
    const path = `${layer}/${baseName(target)}`;
    if (!target.startsWith("/") || !isUnitName(baseName(target)))
      throw busError("InvalidArgs", `${target} is not the absolute path of a unit file.`);
    const status = statSync(target, { throwIfNoEntry: false });
    if (status?.isFile() !== true) throw systemdError("NoSuchUnit", `Unit file ${target} does not exist.`);
    if (status.size > maxFileBytes) throw busError("LimitsExceeded", `${target} is larger than ${maxFileBytes} bytes.`);
    if (files.entries.has(path) && files.linkAt(path) !== target)
      throw systemdError("UnitExists", `File ${path} already exists.`);
    const entry = { text: readFileSync(target, "utf8"), link: target };
    return entry.text === files.entries.get(path)?.text ? [] : [{ path, entry }];
  });

const linkAndEnable: Plan = (files, names, options) => {
  const links = link(
    files,
    names.filter((name) => name.includes("/")),
    options,
  );
  return [...links, ...enable(applied(files, links), names.map(baseName), options)];
};

async function change(
  view: ClusterView,
  plan: Plan,
  names: string[],
  isRuntime = false,
  force = false,
): Promise<[string[][]]> {
  const { mirror } = view;
  try {
    const changes = plan(view.table.files, names, { layer: isRuntime ? "run" : "etc", force });
    reviewChanges(view.table.files, changes);
    await view.changeFiles(changes);
    return [
      changes.map(({ path, entry }) =>
        entry?.link !== undefined
          ? ["symlink", mirror.localize(path), mirror.localize(entry.link)]
          : ["unlink", mirror.localize(path), ""],
      ),
    ];
  } catch (error) {
    throw error instanceof CallError ? new CallError(error.busName, mirror.localize(error.message)) : error;
  }
}

async function enableFiles(
  view: ClusterView,
  plan: Plan,
  paths: string[],
  isRuntime: boolean,
  force: boolean,
): Promise<unknown[]> {
  const { mirror } = view;
  const names = paths.map(baseName);
  const transient = names.find((name) => view.table.get(name)?.isTransient === true);
  if (transient !== undefined)
    throw systemdError("UnitGenerated", mirror.localize(`Unit transient/${transient} is transient or generated.`));
  const [changes] = await change(view, plan, paths, isRuntime, force);
  const notes = missingTargets(view.table.files, names).map(([target, path]) => [
    "destination not present",
    target,
    mirror.localize(path),
  ]);
  return [hasInstallRules(view.table.files, names), [...changes, ...notes]];
}

async function disableFiles(view: ClusterView, names: string[], isRuntime: boolean): Promise<unknown[]> {
  const { files } = view.table;
  const masked = names.filter((name) => unitFileState(files, name)?.startsWith("masked"));
  const [changes] = await change(view, disable, names, isRuntime);
  return [[...masked.map((name) => ["masked", view.mirror.localize(files.find(name) ?? ""), ""]), ...changes]];
}

function stateOf({ table }: ClusterView, name: string): string {
  const state = table.get(name)?.isTransient === true ? "transient" : unitFileState(table.files, name);
  if (state === undefined) throw busError("FileNotFound", "No such file or directory");
  return state;
}

function listFiles(view: ClusterView, states: string[] = [], patterns: string[] = []): [string[][]] {
  const { table, mirror } = view;
  const names = [...table.files.names(), ...table.all().flatMap(({ isTransient, name }) => (isTransient ? name : []))];
  const rows = names
    .filter((name) => matchesAny(patterns, name))
    .map((name) => [mirror.localize(table.files.find(name) ?? `transient/${name}`), stateOf(view, name)]);
  return [rows.filter(([, state = ""]) => states.length === 0 || states.includes(state))];
}

/** The methods of the Manager interface that concern unit files. */
export function fileMethods(view: ClusterView): Methods {
  const list = (states?: string[], patterns?: string[]) => listFiles(view, states, patterns);
  const changing = (plan: Plan) => (names: string[], isRuntime?: boolean, force?: boolean) =>
    change(view, plan, names, isRuntime, force);
  const enabling = (plan: Plan) => (names: string[], isRuntime: boolean, force: boolean) =>
    enableFiles(view, plan, names, isRuntime, force);
  const preset = (names: string[], mode: string, isRuntime: boolean, force: boolean) =>
    enabling(mode === "disable-only" ? () => [] : enable)(names, isRuntime, force);
  const add = (names: string[], target: string, relation: string, isRuntime: boolean, force: boolean) =>
    change(
      view,
      (files, _, options) => addDependency(files, names, { ...options, target, relation }),
      names,
      isRuntime,
      force,
    );
  const disableWithFlags = (names: string[], bits: number) => disableFiles(view, names, (bits & 1) !== 0);
  const disableWithInfo = async (names: string[], bits: number) => [
    hasInstallRules(view.table.files, names),
    ...(await disableWithFlags(names, bits)),
  ];
  const links = (name: string, isRuntime: boolean) => [
    disable(view.table.files, [name], { layer: isRuntime ? "run" : "etc" }).map(({ path }) =>
      view.mirror.localize(path),
    ),
  ];
  return {
    ListUnitFiles: ["", "a(ss)", list],
    ListUnitFilesByPatterns: ["asas", "a(ss)", list],
    GetUnitFileState: ["s", "s", (name: string) => [stateOf(view, name)]],
    GetUnitFileLinks: ["sb", "as", links],
    GetDefaultTarget: ["", "s", () => ["default.target"]],
    EnableUnitFiles: ["asbb", "ba(sss)", enabling(linkAndEnable)],
    EnableUnitFilesWithFlags: [
      "ast",
      "ba(sss)",
      (names: string[], bits: number) => enabling(linkAndEnable)(names, (bits & 1) !== 0, (bits & 2) !== 0),
    ],
    ReenableUnitFiles: ["asbb", "ba(sss)", enabling(reenable)],
    PresetUnitFiles: ["asbb", "ba(sss)", enabling(linkAndEnable)],
    PresetUnitFilesWithMode: ["assbb", "ba(sss)", preset],
    DisableUnitFiles: ["asb", "a(sss)", (names: string[], isRuntime: boolean) => disableFiles(view, names, isRuntime)],
    DisableUnitFilesWithFlags: ["ast", "a(sss)", disableWithFlags],
    // Not in systemd 252, but newer versions of `systemctl disable` call nothing else.
    DisableUnitFilesWithFlagsAndInstallInfo: ["ast", "ba(sss)", disableWithInfo],
    LinkUnitFiles: ["asbb", "a(sss)", changing(link)],
    MaskUnitFiles: ["asbb", "a(sss)", changing(mask)],
    UnmaskUnitFiles: ["asb", "a(sss)", changing(unmask)],
    RevertUnitFiles: ["as", "a(sss)", changing(revert)],
    AddDependencyUnitFiles: ["asssbb", "a(sss)", add],
  };
}
