import { existsSync } from "node:fs";
import { loadConfig } from "../../config/config.ts";
import {
  foundingSettings,
  serviceConfigFile,
  serviceDataDirectory,
  type SettingName,
  settings,
} from "../../config/settings.ts";
import { type CheckName, checkNames, type NamedFinding } from "../../doctor/finding.ts";
import type { Subject } from "../../doctor/subject.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { oneLine, outputFlag, type Paint } from "../output.ts";
import { daemonDirectoryOf, show, sourcesOf } from "./common.ts";

const entrances: readonly SettingName[] = ["bootstrap", "join", "bootstrapExpect", "expectPeers", "expectSecret"];

/** Where a machine's defaults differ from those of `up`. */
const defaults: Partial<Record<SettingName, string>> = {
  dataDir: serviceDataDirectory,
  listen: "this machine's address, port 7400",
  interface: "on a LAN, the link of that address",
  processes: "on",
  faces: "kubernetes?listen=0.0.0.0:6443",
};

/** The flags that `doctor`, `init` and `join` share. */
export const machineFlags: readonly FlagSpec[] = [
  { name: "skip", value: "CHECK", summary: "leave a check out; repeatable", choices: checkNames, repeatable: true },
  { name: "config", value: "FILE", summary: `the node's settings (default: ${serviceConfigFile})`, completes: "file" },
  ...(Object.keys(settings) as SettingName[])
    .filter((name) => ![...entrances, ...foundingSettings].includes(name))
    .map((name) => {
      const { flag } = settings[name];
      const value = defaults[name];
      const summary = flag.summary.replace(/( \(default: .*)?$/, ` (default: ${value})`);
      return value === undefined ? flag : { ...flag, summary };
    }),
];

export function wantedChecks(invocation: Invocation): readonly CheckName[] {
  return checkNames.filter((name) => !invocation.values("skip").includes(name));
}

const styles = { ok: "green", warning: "yellow", failed: "red", skipped: "dim" } as const;

export function renderFindings(findings: readonly NamedFinding[], paint: Paint): string {
  const lines = findings.flatMap((finding) => [
    `${paint(styles[finding.state], finding.state.padEnd(9))}${finding.check.padEnd(12)}${oneLine(finding.detail)}\n`,
    ...(finding.state === "ok" ? [] : [`${" ".repeat(21)}remedy: ${oneLine(finding.remedy)}\n`]),
  ]);
  return lines.join("");
}

/** The node of the settings file; without one, a node that was started by hand, or else the one that `init` would set up. */
async function subjectOf(invocation: Invocation): Promise<Subject> {
  const { findSubject } = await import("../../doctor/examine.ts");
  const { defaultListenOf, machineSettings } = await import("../../setup/settings-file.ts");
  const { installedUnit } = await import("../../service/install.ts");
  const machine = { listen: defaultListenOf([]), hasService: installedUnit() !== undefined };
  const { config, path } = await machineSettings(sourcesOf(invocation), machine);
  if (existsSync(path)) return findSubject(config);
  const byHand = await findSubject({
    ...(await loadConfig(sourcesOf(invocation))),
    dataDir: daemonDirectoryOf(invocation),
  });
  const listen = byHand.status?.listen[0];
  return listen === undefined ? findSubject(config) : { ...byHand, config: { ...byHand.config, listen } };
}

async function doctor(invocation: Invocation): Promise<number> {
  const { examine } = await import("../../doctor/examine.ts");
  const checks = await examine(await subjectOf(invocation), wantedChecks(invocation));
  const ok = checks.every(({ state }) => state !== "failed");
  show(invocation, { ok, checks }, (paint) => renderFindings(checks, paint));
  return ok ? exitCodes.ok : exitCodes.failed;
}

/** `revoada doctor`. */
export const doctorCommand: CommandSpec = {
  path: ["doctor"],
  summary: "check this machine, and name a remedy for each problem",
  details: [
    "Checks for the settings of the installed service, or else for those that init would write. Changes nothing.",
    "Exits with 1 if a check fails; warnings do not count. Without root, some checks are skipped.",
  ],
  flags: [{ name: "json", summary: "as --output json" }, outputFlag, ...machineFlags],
  examples: [
    { command: "revoada doctor", meaning: "before init, or on a running node" },
    { command: "revoada doctor --containers off --json", meaning: "for a machine that runs only processes" },
  ],
  run: doctor,
};
