import type { App, AppFault } from "@revoada/fabric";
import { expect, test } from "vitest";
import { appsOn, overviewOf, shop, tablesOn } from "./app-reports.ts";
import { anna, TestPage } from "./support.ts";

const row = ["pods", "deployments"];
const labels = { app: "shop" };
const template = { metadata: { labels }, spec: { containers: [{ name: "main", command: ["true"] }] } };
const problems = ["nodes", "pods", "persistentvolumes"];

/** What anna sees of an app, with rights in `team` and in the whole cluster. */
async function seen(app: App, inTeam: readonly string[], inCluster: readonly string[] = []) {
  const page = new TestPage({ overview: overviewOf(() => ({ apps: [app] })) });
  const place = { namespace: "team", name: "shop" };
  await page.put(
    { group: "apps", kind: "Deployment", ...place },
    { spec: { selector: { matchLabels: labels }, template } },
  );
  await page.put(
    { group: "networking.k8s.io", kind: "Ingress", ...place },
    { spec: { rules: [{ host: "shop.example.org" }], tls: [{ secretName: "shop" }] } },
  );
  await page.put({ group: "systemd.revoada.dev", kind: "Unit", name: "mail.service" }, {});
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "shop", uid: "1", controller: true }];
  await page.put({ kind: "Pod", ...place }, { metadata: { ownerReferences }, spec: template.spec });
  await page.allow(inTeam, "team");
  await page.allow(inCluster);
  return (await appsOn(page, anna))[0];
}

/** Checks that the rights suffice, and that none of them can be left out. */
async function expectNeeds(
  app: App,
  shows: (sent: string) => boolean,
  inTeam: readonly string[],
  inCluster: readonly string[] = [],
): Promise<void> {
  const without = (all: readonly string[], one: string) => all.filter((other) => other !== one);
  const rights = [...new Set([...inTeam, ...inCluster])];
  const verdicts = await Promise.all(
    ["", ...rights].map(async (one) => {
      const sent = JSON.stringify((await seen(app, without(inTeam, one), without(inCluster, one))) ?? null);
      return shows(sent) ? [`without ${one || "nothing"}`] : [];
    }),
  );
  expect(verdicts.flat()).toEqual(["without nothing"]);
}

const has = (text: string) => (sent: string) => sent.includes(text);

test("a row needs its pods and programs, and its URLs the Ingresses", async () => {
  await expectNeeds(shop, has("team/shop"), row);
  await expectNeeds(shop, has("example.org"), [...row, "ingresses"]);
  await expectNeeds({ ...shop, programs: [] }, has("team/shop"), ["pods", "ingresses"]);
  // As without a quorum.
  await expectNeeds({ ...shop, programs: [], urls: [] }, has("team/shop"), [...row, "ingresses"]);
});

test("all rights in a namespace show no app of another namespace or face", async () => {
  const programs = [{ face: "systemd", kind: "unit", namespace: "", name: "mail.service", pods: [] }];
  const mail = { ...shop, id: "systemd:mail.service", namespace: "", urls: [], programs };
  expect(await seen({ ...shop, namespace: "other" }, ["*"])).toBeUndefined();
  expect(await seen(mail, ["*"])).toBeUndefined();
  await expectNeeds(mail, has("mail.service"), [], ["pods", "units"]);
});

test.for<[Omit<AppFault, "message">, readonly string[], (readonly string[])?]>([
  [{ link: "pod" }, []],
  [{ link: "pod", cause: "node/b" }, [], ["nodes"]],
  [{ link: "job" }, ["jobs"]],
  [{ link: "volume" }, ["persistentvolumeclaims"]],
  [{ link: "service" }, ["services", "endpointslices"]],
  [{ link: "certificate" }, ["secrets"]],
  [{ link: "proxy" }, ["services"], [...problems, "ingressclasses"]],
  [{ link: "address" }, [], [...problems, "services"]],
])("the fault %j also needs %j, and %j in the cluster", async ([link, inTeam, inCluster]) => {
  const app: App = { ...shop, state: "down", fault: { ...link, message: "hidden" } };
  await expectNeeds(app, has("hidden"), [...row, "ingresses", ...inTeam], inCluster);
  expect(await seen(app, row)).toMatchObject({ state: "down", why: "your roles do not let you see why" });
});

test("the reasons of earlier outages need the rights to every link", async () => {
  const history = [{ atMs: 1, state: "down", why: "hidden" } as const, ...(shop.history ?? [])];
  expect(await seen({ ...shop, history }, ["*"], ["nodes"])).toMatchObject({ history: [{ state: "down" }, {}] });
  expect(JSON.stringify(await seen({ ...shop, history }, ["*"], ["nodes"]))).not.toContain("hidden");
  expect(JSON.stringify(await seen({ ...shop, history }, [], ["*"]))).toContain("hidden");
});

test("what is not checked needs the route to the app, and a planned change the machines", async () => {
  const route = [...row, "ingresses", "services", "endpointslices"];
  await expectNeeds({ ...shop, unchecked: ["hidden"] }, has("hidden"), route);
  await expectNeeds({ ...shop, planned: "the reboot of hidden" }, has("hidden"), row, ["nodes"]);
});

test("backup and survival need claims and volumes or machines, and their reasons all problems", async () => {
  const claims = [...row, "persistentvolumeclaims"];
  await expectNeeds(shop, has("saved"), claims, ["persistentvolumes"]);
  await expectNeeds(shop, has("survives"), claims, ["nodes"]);
  const reasons: App = {
    ...shop,
    backup: { state: "partial", why: "hidden" },
    survival: { state: "at-risk", why: "hidden" },
  };
  await expectNeeds(reasons, has("hidden"), claims, problems);
  expect(JSON.stringify(await seen(reasons, ["*"], ["nodes", "persistentvolumes"]))).not.toContain("hidden");
});

test("an incident says that an app does not answer, and why only with the rights to every link", async () => {
  const program = { namespace: "team", name: "shop", pod: "shop-1", state: "waiting", check: "failed" } as const;
  const programs = [{ ...program, reason: "hidden" }];
  const incidents = async () => [
    { id: "1", kind: "node", state: "repairing", nodes: [], blocks: [], programs } as const,
  ];
  const page = new TestPage({ overview: { ...overviewOf(() => undefined), incidents } });
  await page.allow(problems);
  expect((await tablesOn(page, anna)).incidents[0]?.programs).toEqual([program]);
  expect((await page.tables()).incidents[0]?.programs).toEqual(programs);
});

test("why no state is known needs the machines", async () => {
  const page = new TestPage({ overview: overviewOf(() => ({ unknown: "node-2 is silent", apps: [] })) });
  expect((await tablesOn(page, anna)).summary[0]?.appsUnknown).toBe("the cluster cannot tell");
  expect((await page.tables()).summary[0]?.appsUnknown).toBe("node-2 is silent");
});
