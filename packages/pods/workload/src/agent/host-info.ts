import { readFileSync } from "node:fs";
import { arch, release, type } from "node:os";
import { parseEnv } from "node:util";

/** Node selectors use Go's architecture names. */
const architectures: Readonly<Record<string, string>> = { x64: "amd64", ia32: "386" };

export function hostArchitecture(): string {
  return architectures[arch()] ?? arch();
}

function distribution(releaseFile: string): string | undefined {
  try {
    return parseEnv(readFileSync(releaseFile, "utf8"))["PRETTY_NAME"];
  } catch {
    return undefined;
  }
}

/** Empty if the file cannot be read. */
function firstLineOf(file: string): string {
  try {
    return readFileSync(file, "utf8").split("\n", 1).join("").trim();
  } catch {
    return "";
  }
}

/** This machine's part of a Node's `status.nodeInfo`. */
export function hostInfo(releaseFile = "/etc/os-release"): Readonly<Record<string, string>> {
  const machineId = firstLineOf("/etc/machine-id") || firstLineOf("/var/lib/dbus/machine-id");
  return {
    machineID: machineId,
    // Only root can read the firmware's id, and boards such as the Raspberry Pi have none.
    systemUUID: firstLineOf("/sys/class/dmi/id/product_uuid") || machineId,
    bootID: bootId(),
    kernelVersion: release(),
    operatingSystem: type().toLowerCase(),
    osImage: distribution(releaseFile) ?? type(),
    architecture: hostArchitecture(),
  };
}

/** Changes with every boot. Empty on systems other than Linux. */
export function bootId(): string {
  return firstLineOf("/proc/sys/kernel/random/boot_id");
}
