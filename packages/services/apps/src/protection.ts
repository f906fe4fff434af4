/** Each app's last backup, and whether it would survive the loss of a machine. */
import { type App, type AppBackup, overviewKey, risksKey, type ServiceHost } from "@revoada/fabric";
import { messageOf, waitAtMost } from "@revoada/utils";
import { backupOf } from "./protection/backup.ts";
import { readOutsideData } from "./protection/outside-data.ts";
import { survivalOf } from "./protection/survival.ts";

type ProtectionHost = Pick<ServiceHost, "service" | "objects" | "clock" | "signal">;

/** Also a caller that does not wait for a prediction gets the backups. */
const minReadMs = 1_000;

async function readBackups(host: ProtectionHost): Promise<(app: App) => AppBackup> {
  try {
    const claims = await host.service(overviewKey)?.claimBackups?.();
    if (claims === undefined) return () => ({ state: "unknown", why: "this node does not know the backups" });
    const byName = new Map(claims.map((claim) => [`${claim.namespace}/${claim.name}`, claim]));
    const paths = (await host.service(overviewKey)?.pathBackups?.()) ?? [];
    const outside = await readOutsideData(host);
    return (app) => backupOf(app, { claims: byName, paths }, outside);
  } catch (error) {
    return () => ({ state: "unknown", why: messageOf(error) });
  }
}

/** By the ids of the apps. Never rejects. */
export async function protectionOf(
  host: ProtectionHost,
  apps: readonly App[],
  waitMs: number,
): Promise<ReadonlyMap<string, Pick<App, "backup" | "survival">>> {
  const [report, backup] = await Promise.all([
    host.service(risksKey)?.report({ waitMs }),
    waitAtMost(Math.max(waitMs, minReadMs), readBackups(host), { clock: host.clock }),
  ]);
  const late: AppBackup = { state: "unknown", why: "the backups were not read in time" };
  return new Map(apps.map((app) => [app.id, { survival: survivalOf(app, report), backup: backup?.(app) ?? late }]));
}
