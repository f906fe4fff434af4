import type { App, AppsReport, ClusterId, ClusterOverview, FaceUser } from "@revoada/fabric";
import type { AppRow, ClusterTables } from "../src/protocol.ts";
import type { TestPage } from "./support.ts";

export const shop: App = {
  ...{ id: "team/shop", name: "team/shop", namespace: "team", isProject: false },
  ...{ state: "up", sinceMs: 1000, unchecked: [], isMuted: false, claims: [], nodes: [] },
  urls: [{ url: "https://shop.example.org", ingress: "shop", address: "192.0.2.100", status: 302 }],
  programs: [{ face: "kubernetes", kind: "Deployment", namespace: "team", name: "shop", pods: [] }],
  history: [{ atMs: 1000, state: "up" }],
  backup: { state: "saved", atMs: 2000 },
  survival: { state: "survives" },
};

/** A healthy node with these apps. Like the service, it has their details only for those who ask. */
export function overviewOf(report: (hasDetails: boolean) => AppsReport | undefined): ClusterOverview {
  return {
    health: async () => ({ clusterId: "c" as ClusterId, condition: "healthy", problems: [] }),
    incidents: async () => [],
    evidence: async () => undefined,
    backup: async () => undefined,
    addresses: async () => [],
    volumes: async () => [],
    async apps({ details = false } = {}) {
      const whole = report(details);
      if (details || whole === undefined) return whole;
      return { ...whole, apps: whole.apps.map(({ history: _h, backup: _b, survival: _s, ...app }) => app) };
    },
  };
}

/** Starts the page. On a busy host, the first message can precede the first read. */
export async function tablesOn(page: TestPage, user?: FaceUser): Promise<ClusterTables> {
  await page.start();
  for (;;) {
    const tables = await page.tables(user);
    if (tables.summary[0]?.unread.length === 0) return tables;
  }
}

export async function appsOn(page: TestPage, user?: FaceUser): Promise<readonly AppRow[]> {
  return (await tablesOn(page, user)).apps;
}
