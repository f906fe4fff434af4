import type { RebootOptions } from "@revoada/reboot";
import type { NodeConfig } from "../config/node-config.ts";

/** The daemon's process. */
export interface DaemonProcess {
  readonly pid: number;
  readonly uid: number | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

const ownProcess: DaemonProcess = { pid: process.pid, uid: process.getuid?.(), environment: process.env };

/**
 * How this machine is rebooted. Only a service of systemd is sure to start again after the boot. A daemon that was started from a shell or by a
 * test may have inherited the variable, but not with its own pid.
 */
export function rebootOptionsOf(
  { rebootCommand }: Pick<NodeConfig, "rebootCommand">,
  { pid, uid, environment }: DaemonProcess = ownProcess,
): RebootOptions {
  const isService = environment["SYSTEMD_EXEC_PID"] === String(pid);
  if (rebootCommand !== undefined) return { command: [rebootCommand], heedsInhibitors: isService };
  return isService && uid === 0 ? { command: ["systemctl", "reboot"], heedsInhibitors: true } : {};
}
