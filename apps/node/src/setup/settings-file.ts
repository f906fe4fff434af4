/** Works out the settings of a machine from its file, the command line and the defaults of a cluster of several machines. */
import { lstatSync, readFileSync, realpathSync, statSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { defaultPort } from "@revoada/host/internal/client";
import { splitAddress } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { type Document, parseAllDocuments, parseDocument, YAMLMap } from "yaml";
import { addressOnLink, fixedAddressOf, lanLinkOf, listenAt } from "../address/own-address.ts";
import { builtinFaces } from "../builtins.ts";
import { isBlank } from "../config/config-file.ts";
import {
  type ConfigSources,
  explainConfig,
  type ExplainedSetting,
  loadConfig,
  whyListensTwice,
} from "../config/config.ts";
import { parseFaces } from "../config/face-setting.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { foundingSettings, serviceConfigFile, serviceDataDirectory, type SettingName } from "../config/settings.ts";
import { textOf } from "../config/text-file.ts";
import { applyVoteOnly } from "../config/vote-only.ts";
import { topologyPackageOf } from "../daemon/topologies.ts";
import { ConfigInvalidError } from "../errors.ts";
import { chooseAddress, type HostAddress, hostAddresses } from "./host-address.ts";
import { flagsForOthers, unserved, withUnservedFaces } from "./vote-only.ts";

export const machineDefaults: Partial<NodeConfig> = {
  dataDir: serviceDataDirectory,
  containers: "auto",
  processes: "on",
  // The mirror has no credentials, so it holds only what anyone can pull from these.
  registryMirrors: ["docker.io", "ghcr.io", "quay.io", "registry.k8s.io", "gcr.io", "lscr.io", "public.ecr.aws"],
  faces: parseFaces("kubernetes?listen=0.0.0.0:6443"),
};

const voteOnlyDefaults: Partial<NodeConfig> = {
  dataDir: serviceDataDirectory,
  faces: unserved(machineDefaults.faces ?? []),
};

const secretWords = /password|secret|token/i;

export interface MachineSettings {
  readonly path: string;
  /** With `interface`, its `listen` has the address that the link has now. */
  readonly config: NodeConfig;
  /** What the file lacks. Nothing that it has is ever changed. */
  readonly additions: Partial<NodeConfig>;
  /** Explains an addition that the owner may not expect. */
  readonly note?: string;
  /** Why flags contradict the file. `config` has the values of the flags. */
  readonly conflict: ConfigInvalidError | undefined;
}

function valuesOf(explained: readonly ExplainedSetting[]): Partial<NodeConfig> {
  return Object.fromEntries(explained.map(({ name, value }) => [name, value]));
}

async function explicitSettings(sources: ConfigSources): Promise<readonly ExplainedSetting[]> {
  return (await explainConfig(sources)).filter(({ layer }) => layer !== "default");
}

/** A broken link, or a file in a closed directory, is no absent file: reading it says what is wrong. */
function isAbsent(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false;
  }
}

/** Where a new node listens, given addresses that it should share a network with. */
export function defaultListenOf(neighbours: readonly string[]): string | undefined {
  const address = chooseAddress(neighbours);
  return address && `${address}:${defaultPort}`;
}

/** An address that the owner has given stays fixed. One that was chosen for them on a LAN is followed. */
function addressDefaults(
  chosen: Partial<NodeConfig>,
  listen: string | undefined,
  addresses: readonly HostAddress[],
): Partial<NodeConfig> {
  if (chosen.listen !== undefined) return {};
  if (chosen.advertise !== undefined) return { listen: `0.0.0.0:${splitAddress(chosen.advertise).port}` };
  if (chosen.interface !== undefined || listen === undefined) return {};
  const { host, port } = splitAddress(listen);
  // Another listener at this address would fail after a move.
  const isNamed = JSON.stringify(chosen).includes(`"${host}:`);
  const link = isNamed || port !== defaultPort ? undefined : lanLinkOf(host, addresses);
  return link === undefined ? { listen } : { interface: link };
}

/** A service that is installed gets no defaults: its operator may have removed them. */
export async function machineSettings(
  sources: ConfigSources,
  machine: { readonly listen: string | undefined; readonly hasService: boolean },
  addresses: readonly HostAddress[] = hostAddresses(),
): Promise<MachineSettings> {
  const { REVOADA_CONFIG: named, ...environment } = sources.environment;
  const path = resolve(sources.workingDirectory, sources.flag("config") ?? (named || serviceConfigFile));
  const file = isAbsent(path) ? undefined : path;
  const ofService = { flag: () => undefined, environment: { REVOADA_CONFIG: file }, workingDirectory: "/" };
  const stored = await explicitSettings(ofService);
  const explain = (hidden: readonly string[]): Promise<readonly ExplainedSetting[]> =>
    explicitSettings({
      ...sources,
      environment,
      flag: (name) => (hidden.includes(name) ? undefined : sources.flag(name)),
    });
  const forOthers = flagsForOthers(sources);
  const forVoter = await explain(["config", ...forOthers]);
  const isVoteOnly = valuesOf([...stored, ...forVoter]).voteOnly === true;
  const given = isVoteOnly ? withUnservedFaces(forVoter) : await explain(["config"]);
  const chosen = valuesOf([...stored, ...given]);
  const topologyPackage = topologyPackageOf(chosen.topology);
  const defaults = {
    ...(isVoteOnly ? voteOnlyDefaults : machineDefaults),
    ...addressDefaults(chosen, machine.listen, addresses),
    ...(topologyPackage === undefined ? {} : { topologyPackages: [topologyPackage] }),
  };
  const missing = Object.entries({
    ...(machine.hasService && file !== undefined ? {} : defaults),
    ...valuesOf(given),
  }).filter(([name]) => !stored.some((setting) => setting.name === name));
  // In the file, these would found a second cluster after a reset, or stop the node after a switch of its shape.
  const unstored: readonly SettingName[] = ["bootstrap", "join", ...foundingSettings];
  const config = applyVoteOnly(
    { ...(await loadConfig(ofService)), ...Object.fromEntries(missing), ...valuesOf(given) },
    (name) => [...given, ...stored].find((one) => one.name === name)?.source ?? name,
  );
  const twice = whyListensTwice(config);
  const followed = config.interface && addressOnLink(config.interface, fixedAddressOf(machine.listen), addresses);
  return {
    path,
    config: followed && twice === undefined ? { ...config, listen: listenAt(followed.address, config) } : config,
    ...(isVoteOnly &&
      forOthers.length > 0 && { note: `this machine only votes, and does without --${forOthers.join(", --")}` }),
    additions: Object.fromEntries(missing.filter(([name]) => !unstored.includes(name as SettingName))),
    conflict: conflictOf(stored, given) ?? (twice === undefined ? undefined : new ConfigInvalidError(path, twice)),
  };
}

/** A value much as a flag gives it, without secrets. */
function valueText(name: string, value: unknown): string {
  if (name === "join" || secretWords.test(name)) return "(hidden)";
  if (Array.isArray(value)) return `[${value.map((one) => valueText(name, one)).join(", ")}]`;
  if (typeof value !== "object" || value === null) return String(value);
  const { package: given, ...rest } = value as { readonly package?: string };
  const query = Object.entries(rest).map(([key, one]) => `${key}=${valueText(key, one)}`);
  if (given === undefined) return `{${query.join(", ")}}`;
  const short = builtinFaces.find((face) => face.package === given)?.name ?? given;
  return query.length === 0 ? short : `${short}?${query.join("&")}`;
}

function conflictOf(
  stored: readonly ExplainedSetting[],
  given: readonly ExplainedSetting[],
): ConfigInvalidError | undefined {
  for (const { name, value, source = name } of given) {
    const other = stored.find((setting) => setting.name === name && !isDeepStrictEqual(setting.value, value));
    if (other !== undefined)
      return new ConfigInvalidError(
        source,
        `${other.source} sets ${name} to ${valueText(name, other.value)}, not ${valueText(name, value)}. To change that, delete ${name} from the file and repeat this command; to keep it, leave ${source} out`,
      );
  }
  return undefined;
}

/** Adds settings to the text of a file, and keeps its comments. JSON stays JSON. */
export function withSettings(text: string, additions: Partial<NodeConfig>): string {
  const parsed = parseAllDocuments(text);
  // Only a single document keeps the comments of a file that has nothing else.
  const documents = parsed.length === 0 ? [parseDocument(text)] : parsed;
  const document: Document = documents.find((one) => !isBlank(one)) ?? (documents[0] as Document);
  if (isBlank(document))
    document.contents = Object.assign(new YAMLMap(), { commentBefore: document.contents?.comment });
  for (const [name, value] of Object.entries(additions)) document.set(name, value);
  if (/^\s*\{\s*["}]/.test(text)) return `${JSON.stringify(document, undefined, 2)}\n`;
  return documents.map((one) => one.toString({ lineWidth: 0 })).join("");
}

/** A new file is readable by all, for `revoada doctor`, unless the settings of a face or service may hold a secret. */
export async function addSettings(path: string, additions: Partial<NodeConfig>): Promise<void> {
  const present = isAbsent(path) ? undefined : textOf(readFileSync(path), path);
  const bytes = Buffer.from(withSettings(present ?? "", additions));
  const hasSecret = secretWords.test(JSON.stringify([additions.faces, additions.services]));
  const mode = (present === undefined ? 0o644 : statSync(path).mode) & (hasSecret ? 0o770 : 0o777);
  await mkdir(dirname(path), { recursive: true });
  await writeDurably(present === undefined ? path : realpathSync(path), [bytes], { mode });
}
