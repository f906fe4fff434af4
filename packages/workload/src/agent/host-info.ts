import { readFileSync } from "node:fs";
import { arch, release, type } from "node:os";
import { parseEnv } from "node:util";

/** Node selectors use Go's architecture names. */
const architectures: Readonly<Record<string, string>> = { x64: "amd64", ia32: "386" };

function distribution(releaseFile: string): string | undefined {
  try {
    return parseEnv(readFileSync(releaseFile, "utf8"))["PRETTY_NAME"];
  } catch {
    return undefined;
  }
}

/** This machine's part of a Node's `status.nodeInfo`. */
export function hostInfo(releaseFile = "/etc/os-release"): Readonly<Record<string, string>> {
  return {
    bootID: bootId(),
    kernelVersion: release(),
    operatingSystem: type().toLowerCase(),
    osImage: distribution(releaseFile) ?? type(),
    architecture: architectures[arch()] ?? arch(),
  };
}

/** Changes with every boot. Empty on systems other than Linux. */
export function bootId(): string {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return "";
  }
}
