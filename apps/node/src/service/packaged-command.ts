import { dirname, join } from "node:path";

/**
 * The command of a `.deb` or a `.tar.gz`, which have their Node beside their modules; undefined for other installations. That of a `.deb` leads to
 * whichever release is installed.
 */
export function packagedCommand(node: string, module: string): string | undefined {
  const release = dirname(node);
  if (!module.startsWith(join(release, "node_modules/@revoada/"))) return undefined;
  return release.startsWith("/usr/lib/revoada/") ? "/usr/bin/revoada" : join(release, "revoada");
}
