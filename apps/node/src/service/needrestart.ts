/** Keeps needrestart from restarting the daemon after a library's update. It would do so on all voters at once, where an upgrade takes turns. */
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { writeDurably } from "@revoada/utils/node";

const rule = String.raw`# Written by revoada, which restarts its daemons in turn. With 1 for 0, needrestart restarts this one whenever it likes.
$nrconf{override_rc}{qr(^revoada\.service$)} = 0;
`;

/** Where the rule is, below a root directory. */
export function needrestartRulePath(root: string): string {
  return join(root, "etc/needrestart/conf.d/revoada.conf");
}

/** Writes the rule, also if needrestart is not installed yet. A file that exists may have been edited, and stays. */
export async function exemptFromNeedrestart(root: string): Promise<void> {
  const path = needrestartRulePath(root);
  if (existsSync(path)) return;
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  await writeDurably(path, [Buffer.from(rule)], { mode: 0o644 });
}
