import { execFile } from "node:child_process";

const timeoutMs = 5_000;

/** True if systemd is rebooting or powering off the machine, rather than stopping only this daemon. */
export function isMachineShuttingDown(): Promise<boolean> {
  return new Promise((resolve) => {
    // The exit code is nonzero for every state but "running".
    execFile("systemctl", ["is-system-running"], { timeout: timeoutMs }, (_, state) =>
      resolve(state.trim() === "stopping"),
    );
  });
}
