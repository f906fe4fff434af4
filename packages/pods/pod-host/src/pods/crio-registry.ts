import { chmod, mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "@revoada/fabric";
import { unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";

/**
 * Lets CRI-O pull from the node's registry at `location`, a host and port on loopback.
 *
 * Since 1.35, CRI-O speaks plain HTTP only to registries that `registries.conf` marks as insecure. It reads that at its start and on SIGHUP.
 */
export async function admitRegistry(
  location: string,
  logger: Logger,
  directory = "/etc/containers/registries.conf.d",
): Promise<void> {
  const file = join(directory, "revoada.conf");
  const entry = `# Written by revoada: its registry on loopback speaks plain HTTP.\n[[registry]]\nlocation = "${location}"\ninsecure = true\n`;
  try {
    if (((await readFile(file, "utf8").catch(unlessMissing)) ?? "") === entry) return;
    // The daemon's umask would hide the directory from rootless Podman, which then fails.
    const created = await mkdir(directory, { recursive: true });
    if (created !== undefined) await Promise.all([chmod(created, 0o755), chmod(directory, 0o755)]);
    await writeDurably(file, [Buffer.from(entry)], { mode: 0o644 });
    logger.warn("CRI-O 1.35 and newer must reload to pull from the cluster: run systemctl reload crio", { file });
  } catch (error) {
    logger.warn("failed to allow CRI-O to pull from the cluster", { file, location, error });
  }
}
