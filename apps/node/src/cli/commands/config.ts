import type { ClusterDeclaration } from "@revoada/cluster";
import { FabricError, isFabricError } from "@revoada/fabric";
import { dataPaths } from "@revoada/host/client";
import { toPlain } from "@revoada/utils";
import { type ConfigSources, explainConfig, type ExplainedSetting, loadConfig } from "../../config/config.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { configSchema } from "../../config/schema.ts";
import { settings } from "../../config/settings.ts";
import { declare, foundingOperators } from "../../daemon/declare.ts";
import { ConfigInvalidError } from "../../errors.ts";
import { facePlugin } from "../../face-packages.ts";
import { packageService } from "../../service-packages.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { outputFlag, renderTable, type Cell } from "../output.ts";
import { show, sourcesOf } from "./common.ts";

/** The flag that names the file of settings. */
const configFlag: FlagSpec = {
  name: "config",
  value: "FILE",
  summary: "settings as YAML or JSON (default: $REVOADA_CONFIG)",
  completes: "file",
};

/** The flags of all settings. */
export const settingFlags: readonly FlagSpec[] = [
  ...Object.values(settings).map(({ flag }): FlagSpec => flag),
  configFlag,
];

function shown(value: unknown): string {
  if (value === undefined) return "-";
  return typeof value === "string" ? value : JSON.stringify(value);
}

function rowOf(setting: ExplainedSetting, withOrigin: boolean): readonly Cell[] {
  const row: readonly Cell[] = [setting.name, shown(setting.value)];
  if (!withOrigin) return row;
  const style = setting.layer === "default" ? ("dim" as const) : ("green" as const);
  return [...row, { text: setting.source ?? setting.layer, style }];
}

const showCommand: CommandSpec = {
  path: ["config", "show"],
  summary: "show the effective settings",
  details: [
    "Flags override REVOADA_… variables, which override the file, which overrides defaults. Join tokens are redacted.",
  ],
  flags: [{ name: "origin", summary: "also show the source of each value" }, ...settingFlags, outputFlag],
  examples: [
    { command: "revoada config show --origin --config revoada.yaml", meaning: "which layer set each value" },
    { command: "revoada config show -o json", meaning: "as JSON, always with sources" },
  ],
  run: async (invocation) => {
    const explained = (await explainConfig(sourcesOf(invocation))).map((setting) =>
      setting.name === "join" && setting.value !== undefined
        ? { ...setting, value: hiddenToken(setting.value) }
        : setting,
    );
    const withOrigin = invocation.has("origin");
    show(invocation, { settings: toPlain(explained) }, (paint) =>
      renderTable(
        ["SETTING", "VALUE", ...(withOrigin ? ["ORIGIN"] : [])],
        explained.map((each) => rowOf(each, withOrigin)),
        paint,
      ),
    );
  },
};

/** Redacts a token, but not a path. */
function hiddenToken(value: unknown): unknown {
  return typeof value === "string" && value.trimStart().startsWith("rvd") ? "(a token)" : value;
}

/** The declaration that a founder would make. An unknown topology is reported with the place that names it. */
async function declaredBy(sources: ConfigSources): Promise<ClusterDeclaration> {
  const config = await loadConfig(sources);
  try {
    return await declare(config);
  } catch (error) {
    if (!isFabricError(error, "TOPOLOGY_UNKNOWN")) throw error;
    const source = (await explainConfig(sources)).find(({ name }) => name === "topology")?.source;
    throw source === undefined ? error : new FabricError(error.code, `${source}: ${error.message}`, { cause: error });
  }
}

/** Creates each face as the node does, without starting it. */
async function checkFaces(sources: ConfigSources): Promise<void> {
  const { faces = [] } = await loadConfig(sources);
  for (const face of faces) {
    try {
      await (await facePlugin(face)).serve?.();
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const source = (await explainConfig(sources)).find(({ name }) => name === "faces")?.source;
      throw new ConfigInvalidError(source ?? "--face", error.message);
    }
  }
}

/** Loads each service with its settings, without creating it. */
async function checkServices(sources: ConfigSources): Promise<void> {
  const { services = [] } = await loadConfig(sources);
  try {
    for (const service of services) await packageService(service);
  } catch (error) {
    const source = (await explainConfig(sources)).find(({ name }) => name === "services")?.source;
    throw new ConfigInvalidError(source ?? "--service", (error as Error).message);
  }
}

/** The checks with which `up` begins. Tokens and keys may be on the node's machine only, so a missing file is a warning. */
async function checkStart({ io }: Invocation, config: NodeConfig): Promise<void> {
  const { checkExpectation, parseJoinToken, readNodeFile } = await import("@revoada/host/internal");
  const { checkCombination, checkMember } = await import("../../daemon/check-settings.ts");
  const { discoveryOf, entranceOf } = await import("../../daemon/node-options.ts");
  checkCombination(config);
  const warn = (error: unknown): undefined => {
    const isClosed = (error as NodeJS.ErrnoException).code === "EACCES";
    if (!isClosed && !isFabricError(error, "CLI_FILE_UNAVAILABLE")) throw error;
    io.stderr.write(`warning: not checked: ${(error as Error).message}\n`);
  };
  const { declaration, expect, join } = (await entranceOf(config).catch(warn)) ?? {};
  const member = await readNodeFile(dataPaths(config.dataDir)).catch(warn);
  if (member !== undefined) return checkMember(config, member, join === undefined ? undefined : parseJoinToken(join));
  if (declaration !== undefined) await foundingOperators(config, declaration).catch(warn);
  if (expect !== undefined) checkExpectation(expect, discoveryOf(config).length > 0);
}

const validateCommand: CommandSpec = {
  path: ["config", "validate"],
  summary: "check the settings; exits with 2 if one is invalid",
  details: [
    "A topology and a strategy are checked together, and each face and service checks its own settings. Mistakes are reported with file, line and column.",
    "If the data directory has a node, the settings must fit it. Whether the machine fits them is for revoada doctor to tell.",
  ],
  flags: [...settingFlags, outputFlag],
  examples: [{ command: "revoada config validate --config revoada.yaml", meaning: "before it is rolled out" }],
  run: async (invocation) => {
    const sources = sourcesOf(invocation);
    const declared = await declaredBy(sources);
    await checkFaces(sources);
    await checkServices(sources);
    await checkStart(invocation, await loadConfig(sources));
    const declaration = declared.id();
    show(invocation, { ok: true, declaration }, () => `valid; a founder would declare ${declaration}\n`);
  },
};

const schemaCommand: CommandSpec = {
  path: ["config", "schema"],
  summary: "print the JSON Schema of revoada.yaml, for editors",
  flags: [],
  examples: [{ command: "revoada config schema", meaning: "the same as the schema file that the package ships" }],
  run: async ({ io }) => {
    io.stdout.write(`${JSON.stringify(configSchema(), undefined, 2)}\n`);
  },
};

/** The commands of `revoada config`. */
export const configCommands: readonly CommandSpec[] = [showCommand, validateCommand, schemaCommand];
