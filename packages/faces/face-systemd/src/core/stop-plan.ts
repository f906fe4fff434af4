/** The manager needs a quorum. So that a service also stops properly without one, its shim is told the steps in advance. */
import type { CommandKey } from "../unit-file/settings.ts";
import { commandVariables, killSignals } from "./service-rules.ts";
import type { ShimCommand } from "./shim-link.ts";
import { isDown, type Unit } from "./unit.ts";

function commands(unit: Unit, key: CommandKey): readonly ShimCommand[] {
  const { control } = unit.state;
  const variables = commandVariables(unit, key).filter((one) => key === "ExecStop" || !one.startsWith("MAINPID="));
  return unit.settings[key]
    .slice(control?.key === key ? control.index + 1 : 0)
    .map((command) => ({ op: "spawn", role: "control", command, variables, isStart: false, sockets: [] }));
}

function kills({ settings }: Unit, signals: readonly number[]): readonly ShimCommand[] {
  const { KillMode, SendSIGKILL, FinalKillSignal } = settings;
  if (KillMode === "none") return [];
  const first = { op: "kill", whom: KillMode === "control-group" ? "all" : "tracked", signals } as const;
  if (!SendSIGKILL) return [first];
  return [first, { op: "kill", whom: KillMode === "process" ? "tracked" : "all", signals: [FinalKillSignal] }];
}

/** What is left of stopping a unit. After each step, the shim waits for the processes that it has started or signalled. */
export function stopPlanOf(unit: Unit): readonly ShimCommand[] {
  const { sub } = unit.state;
  if (unit.type !== "service" || isDown(unit.active) || sub === "auto-restart" || sub.startsWith("final")) return [];
  const awaitControl = { op: "kill", whom: "control", signals: [] } as const;
  const post = commands(unit, "ExecStopPost");
  if (sub === "stop-post") return [awaitControl, ...post];
  if (sub.startsWith("stop-")) return [...kills(unit, []), ...post];
  const rest = [...kills(unit, killSignals(unit.settings, unit.settings.KillSignal)), ...post];
  return unit.active === "activating" ? rest : [awaitControl, ...commands(unit, "ExecStop"), ...rest];
}
