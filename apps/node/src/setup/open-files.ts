/**
 * Containers inherit containerd's limit of open files; CRI has no field for it. Debian 13 gives it a billion, and a program that closes or
 * allocates for each possible file then takes minutes or gigabytes to start. The unit of containerd 2 gives it 1,024, too few for a server.
 */
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { writeDurably } from "@revoada/utils/node";
import { readIfPresent, unitProperty } from "../service/system.ts";
import type { Step } from "./step.ts";

const unit = "containerd.service";
/** What Debian 12 and k3s give containers. */
const openFiles = 1_048_576;

export const openFilesDropIn: string = `/etc/systemd/system/${unit}.d/revoada.conf`;

/** The soft limit that systemd gives a unit whose property `LimitNOFILESoft` has this value. */
function effectiveLimit(property: string): number {
  const most = Number(readIfPresent("/proc/sys/fs/nr_open") ?? openFiles);
  return property === "infinity" ? most : Math.min(Number(property), most);
}

/** The limit of containers, if containerd's package chose it and it is unfit. */
export function unfitOpenFiles(): number | undefined {
  const property = unitProperty(unit, "LimitNOFILESoft");
  if (!property || effectiveLimit(property) === effectiveLimit(String(openFiles))) return undefined;
  const files = ["FragmentPath", "DropInPaths"].flatMap((name) => unitProperty(unit, name)?.split(" ") ?? []);
  const isChosen = files.some(
    (file) => file.startsWith("/etc/") && /^\s*LimitNOFILE\s*=/m.test(readIfPresent(file) ?? ""),
  );
  return isChosen ? undefined : effectiveLimit(property);
}

/** containerd must be restarted after these. */
export function openFilesSteps(): readonly Step[] {
  if (unfitOpenFiles() === undefined) return [];
  const content = `# Written by revoada. Containers inherit this limit.\n[Service]\nLimitNOFILE=${openFiles}\n`;
  const run = async (): Promise<void> => {
    await mkdir(dirname(openFilesDropIn), { recursive: true });
    await writeDurably(openFilesDropIn, [Buffer.from(content)], { mode: 0o644 });
  };
  return [{ summary: `write ${openFilesDropIn}`, content, run }];
}
