/** Each app's last backup, and whether it would survive the loss of a machine. */
import { type App, risksKey, type ServiceHost } from "@revoada/fabric";

/** By the ids of the apps. Never rejects. */
export async function protectionOf(
  host: Pick<ServiceHost, "service">,
  apps: readonly App[],
  waitMs: number,
): Promise<ReadonlyMap<string, Pick<App, "backup" | "survival">>> {
  const report = await host.service(risksKey)?.report({ waitMs });
  const survival = { state: "unknown", why: report?.summary } as const;
  return new Map(
    apps.map(({ id, claims }) => [id, { survival, backup: { state: claims.length === 0 ? "no-data" : "unknown" } }]),
  );
}
