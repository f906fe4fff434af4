/** Reads the state of this machine. Nothing here changes it. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** The `PATH` that systemd gives a service. That of the operator's shell does not matter to the node. */
const servicePath = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];
const timeoutMs = 30_000;
/** The rules of thousands of Services fit. */
const maxBuffer = 256 * 2 ** 20;

export function hasProgram(name: string): boolean {
  return servicePath.some((directory) => existsSync(join(directory, name)));
}

/** The output of a program; undefined if it is missing or fails. */
export function outputOf(program: string, ...words: readonly string[]): string | undefined {
  const env = { PATH: servicePath.join(":") };
  const { status, stdout } = spawnSync(program, words, { env, encoding: "utf8", timeout: timeoutMs, maxBuffer });
  return status === 0 ? stdout.trim() : undefined;
}

export function readIfPresent(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}

export function hasSystemd(): boolean {
  return existsSync("/run/systemd/system");
}

export function unitProperty(unit: string, name: string): string | undefined {
  return hasSystemd() ? outputOf("systemctl", "show", "--value", "--property", name, unit) : undefined;
}

export function isActive(unit: string): boolean {
  return unitProperty(unit, "ActiveState") === "active";
}

/** True if a unit runs, and started after the last change of its configuration file. */
export function runsWith(unit: string, file: string): boolean {
  if (!isActive(unit)) return false;
  // Both are readings of CLOCK_MONOTONIC.
  const startedMs = Number(unitProperty(unit, "ExecMainStartTimestampMonotonic")) / 1e3;
  const runningMs = Number(process.hrtime.bigint()) / 1e6 - startedMs;
  return statSync(file).mtimeMs <= Date.now() - runningMs;
}
