import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { suggest } from "@revoada/utils";
import { ConfigInvalidError } from "../errors.ts";
import type { FileValue, NodeConfig } from "./node-config.ts";
import {
  dataDirectoryVariable,
  defaultAdminListen,
  defaultDataDirectory,
  looksLikeFile,
  type Setting,
  type SettingName,
  settings,
  type SettingValue,
  UnfitSetting,
  variableOf,
} from "./settings.ts";
import { applyVoteOnly } from "./vote-only.ts";

export interface ConfigSources {
  /** Text of a flag by its long name. */
  readonly flag: (name: string) => string | undefined;
  /** All values of a repeatable flag. Defaults to the single value of `flag`. */
  readonly flags?: (name: string) => readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly workingDirectory: string;
}

/** A raw value and its source. */
interface Found {
  readonly value: unknown;
  readonly layer: "file" | "environment" | "flag";
  readonly source: string;
  /** The base for relative paths. */
  readonly folder: string;
  /** Positions of nested fields, for values from a file. */
  readonly placeOf?: FileValue["placeOf"];
}

/** A setting's effective value and its source. */
export interface ExplainedSetting {
  readonly name: SettingName;
  /** Absent if unset and without a default. */
  readonly value?: unknown;
  readonly layer: "default" | Found["layer"];
  /** `--zone`, `REVOADA_ZONE`, or file, line and column; absent for defaults. */
  readonly source?: string;
}

/**
 * Layers defaults, the file of `--config` or `$REVOADA_CONFIG`, the environment (`REVOADA_…`) and flags, the later over the earlier.
 *
 * Rejects with `CONFIG_INVALID`, saying which flag, variable, or file, line and column is wrong, or `CLI_FILE_UNAVAILABLE`.
 */
export async function loadConfig(sources: ConfigSources): Promise<NodeConfig> {
  return assemble(await finderOf(sources), sources.workingDirectory);
}

/** Every setting with its value and the layer that it comes from. Rejects as {@link loadConfig} does. */
export async function explainConfig(sources: ConfigSources): Promise<readonly ExplainedSetting[]> {
  const find = await finderOf(sources);
  const config: Readonly<Record<string, unknown>> = { ...assemble(find, sources.workingDirectory) };
  return (Object.keys(settings) as SettingName[]).map((name) => {
    const found = find(name);
    const value = name === "strategy" && typeof config[name] === "object" ? found?.value : config[name];
    const known = value === undefined ? {} : { value };
    return found === undefined
      ? { name, ...known, layer: "default" }
      : { name, ...known, layer: found.layer, source: found.source };
  });
}

/** Refuses variables whose name comes close to that of a setting. Others that begin with `REVOADA_` may be those of another program. */
function checkVariables(environment: ConfigSources["environment"]): void {
  const prefix = "REVOADA_";
  const known = [...(Object.keys(settings) as SettingName[]).map(variableOf), `${prefix}CONFIG`];
  const names = known.map((name) => name.slice(prefix.length).toLowerCase());
  for (const name of Object.keys(environment)) {
    if (!name.startsWith(prefix) || known.includes(name)) continue;
    const meant = suggest(name.slice(prefix.length), names);
    if (meant === undefined) continue;
    const variable = `${prefix}${meant.toUpperCase()}`;
    throw new ConfigInvalidError(name, `there is no such setting (did you mean ${variable}?)`);
  }
}

async function finderOf(sources: ConfigSources): Promise<(name: SettingName) => Found | undefined> {
  const { environment, workingDirectory } = sources;
  checkVariables(environment);
  const path = sources.flag("config") ?? nonEmpty(environment["REVOADA_CONFIG"]);
  const file =
    path === undefined
      ? new Map<SettingName, FileValue>()
      : await (await import("./config-file.ts")).readConfigFile(path, resolve(workingDirectory, path));
  const folder = path === undefined ? workingDirectory : dirname(resolve(workingDirectory, path));
  return (name: SettingName): Found | undefined => {
    const flag = settings[name].flag.name;
    const given = sources.flag(flag);
    const all = settings[name].flag.repeatable === true ? sources.flags?.(flag) : undefined;
    if (given !== undefined)
      return { value: all ?? given, layer: "flag", source: `--${flag}`, folder: workingDirectory };
    const variable = nonEmpty(environment[variableOf(name)]);
    if (variable !== undefined)
      return { value: variable, layer: "environment", source: variableOf(name), folder: workingDirectory };
    const said = file.get(name);
    return said === undefined ? undefined : { ...said, layer: "file", folder };
  };
}

function assemble(find: (name: SettingName) => Found | undefined, workingDirectory: string): NodeConfig {
  const read = <Name extends SettingName>(name: Name): SettingValue<Name> | undefined => {
    const found = find(name);
    return found === undefined ? undefined : (parsed<unknown>(settings[name], found) as SettingValue<Name>);
  };
  const strategy = read("strategy");
  const strategyPlace = find("strategy");
  const join = read("join");
  const joinFolder = find("join")?.folder;
  const config = {
    ...Object.fromEntries((Object.keys(settings) as SettingName[]).map((name) => [name, read(name)])),
    dataDir: read("dataDir") ?? resolve(workingDirectory, defaultDataDirectory),
    bootstrap: read("bootstrap") ?? false,
    join: join !== undefined && looksLikePath(join) && joinFolder !== undefined ? resolve(joinFolder, join) : join,
    strategy:
      strategy === undefined || strategyPlace === undefined
        ? undefined
        : typeof strategy === "string"
          ? located(strategy, strategyPlace.folder)
          : {
              value: strategy,
              source: strategyPlace.source,
              placeOf: strategyPlace.placeOf ?? (() => strategyPlace.source),
            },
    adminListen: read("adminListen") ?? defaultAdminListen,
    logLevel: read("logLevel") ?? "info",
  };
  checkEntrances(config, find);
  const twice = whyListensTwice({ interface: read("interface"), listen: read("listen") });
  if (twice !== undefined) throw new ConfigInvalidError(find("listen")?.source ?? "--listen", twice);
  const auditSize = find("auditSize");
  if (auditSize !== undefined && read("audit") === "none")
    throw new ConfigInvalidError(auditSize.source, "there is no log to limit with --audit none");
  // Drop undefined values: the optional properties are exact.
  const exact = Object.fromEntries(Object.entries(config).filter(([, value]) => value !== undefined));
  return applyVoteOnly(exact as unknown as NodeConfig, (name) => find(name)?.source ?? name);
}

/** With `interface`, the setting `listen` gives only the port. */
export function whyListensTwice(config: {
  readonly interface?: string | undefined;
  readonly listen?: string | undefined;
}): string | undefined {
  if (config.interface === undefined || config.listen?.startsWith("0.0.0.0:") !== false) return undefined;
  return `listen fixes the address ${config.listen}, and interface follows that of ${config.interface}: remove one of them`;
}

/** Checks that at most one of bootstrap, bootstrap-expect and join is set. */
function checkEntrances(
  config: Pick<
    { readonly [Name in SettingName]?: unknown },
    "bootstrap" | "join" | "bootstrapExpect" | "expectPeers" | "expectSecret"
  >,
  find: (name: SettingName) => Found | undefined,
): void {
  const sourceOf = (name: SettingName): string => find(name)?.source ?? `--${settings[name].flag.name}`;
  const [one, other] = (["bootstrap", "bootstrapExpect", "join"] as const).filter(
    (name) => config[name] !== undefined && config[name] !== false,
  );
  if (one !== undefined && other !== undefined)
    throw new ConfigInvalidError(
      sourceOf(other),
      `a node founds a cluster or joins one: ${sourceOf(one)} is given too`,
    );
  for (const name of ["expectPeers", "expectSecret"] as const) {
    if ((config[name] === undefined) === (config.bootstrapExpect === undefined)) continue;
    const missing = config[name] === undefined ? name : "bootstrapExpect";
    const given = config[name] === undefined ? "bootstrapExpect" : name;
    throw new ConfigInvalidError(sourceOf(given), `--${settings[missing].flag.name} is needed with it`);
  }
}

function parsed<T>(setting: Setting<T>, found: Found): T {
  try {
    const value = setting.parse(found.value);
    if (setting.isPath !== true) return value;
    const absolute = (path: unknown): unknown => (typeof path === "string" ? resolve(found.folder, path) : path);
    return (Array.isArray(value) ? value.map(absolute) : absolute(value)) as T;
  } catch (error) {
    if (error instanceof UnfitSetting) throw new ConfigInvalidError(found.source, error.message);
    throw error;
  }
}

/** Tokens have a fixed prefix; anything else is a path. */
export function looksLikePath(join: string): boolean {
  return !/^\s*rvd\d{1,4}[A-Za-z0-9_-]/.test(join);
}

/** Resolves a strategy path against `folder`, and leaves names unchanged. */
function located(strategy: string, folder: string): string {
  return looksLikeFile(strategy) ? resolve(folder, strategy) : strategy;
}

function nonEmpty(value: string | undefined): string | undefined {
  return value === undefined || value === "" ? undefined : value;
}

/** The data directory that a flag or a variable names. */
export function namedDirectoryOf(sources: ConfigSources): string | undefined {
  return sources.flag("data-dir") ?? nonEmpty(sources.environment[dataDirectoryVariable]);
}

/** The data directory of a client command. `fallback` replaces a default directory that does not exist. */
export function dataDirectoryOf(sources: ConfigSources, fallback?: string): string {
  const { environment, workingDirectory } = sources;
  checkVariables(environment);
  const said = namedDirectoryOf(sources);
  const directory = resolve(workingDirectory, said ?? defaultDataDirectory);
  if (said !== undefined || fallback === undefined) return directory;
  return !existsSync(directory) && existsSync(fallback) ? fallback : directory;
}
