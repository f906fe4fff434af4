/** Writes through the Kubernetes API that depend on other objects, beside patches that do not. */
import { Daemons } from "../faces/daemons.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { runCallers } from "../load.ts";
import type { Scope } from "../scope.ts";
import { figure, markdownTable, ratio, ratioOfRounds, words } from "../table.ts";
import { type Program, takeTurns } from "../turns.ts";
import { ApiClient } from "./api-client.ts";

type Operation = (caller: number, serial: number) => Promise<void>;

const callers = 50;
const baseline = "patch";
const namespaces = "/api/v1/namespaces";

function create(api: ApiClient, path: string, name: string, fields: object = {}): Promise<void> {
  return api.send("POST", path, { metadata: { name }, ...fields });
}

function operations(api: ApiClient): Readonly<Record<string, Operation>> {
  const patch =
    (namespace: string): Operation =>
    (caller, serial) =>
      api.send("PATCH", `${namespaces}/${namespace}/configmaps/caller-${caller}`, { data: { serial: String(serial) } });
  const churn =
    (collection: string, fields?: object): Operation =>
    async (_, serial) => {
      await create(api, `${namespaces}/${collection}`, `new-${serial}`, fields);
      await api.call("DELETE", `${namespaces}/${collection}/new-${serial}`);
    };
  const service = (type: string): Operation => churn("plain/services", { spec: { type, ports: [{ port: 80 }] } });
  return {
    [baseline]: patch("plain"),
    "patch under a quota": patch("limited"),
    "patch of one object by all": (_, serial) => patch("plain")(0, serial),
    "create and delete": churn("plain/configmaps"),
    "create and delete in `default`": churn("default/configmaps"),
    "create and delete under a quota": churn("limited/configmaps"),
    "create and delete a Service": service("ClusterIP"),
    "create and delete a NodePort Service": service("NodePort"),
  };
}

export async function measure({ quick, say }: Scope): Promise<string> {
  await using directory = new TemporaryDirectory("k8s-writes");
  await using daemons = new Daemons(directory.path, ["--face", "kubernetes?listen=127.0.0.1:0"]);
  await daemons.form();
  await daemons.untilIdle();
  const { daemon: leader } = await daemons.fleet.leader();
  using api = new ApiClient(await leader.ask((node) => node.kubeconfig()));
  for (const namespace of ["plain", "limited"]) {
    await create(api, namespaces, namespace);
    for (let caller = 0; caller < callers; caller++)
      await create(api, `${namespaces}/${namespace}/configmaps`, `caller-${caller}`);
  }
  await create(api, `${namespaces}/limited/resourcequotas`, "objects", { spec: { hard: { configmaps: "1000" } } });
  const totals = { all: 0, failed: 0 };
  const programs = Object.entries(operations(api)).map(([name, operation]): Program => ({
    name,
    members: () => daemons.members(),
    async load(options) {
      const result = await runCallers(options, (_, caller) => operation(caller, ++totals.all));
      totals.failed += result.failed;
      return result;
    },
  }));
  const load = { callers, payloadBytes: 0, warmUpMs: 300, measureMs: quick ? 500 : 2_000 };
  const rounds = { rounds: quick ? 1 : 7, withinMs: 300_000, firstWarmUpMs: quick ? 500 : 4_000 };
  const [comparison] = await takeTurns(programs, [load], rounds, say);
  const rows = Object.entries(comparison?.standings ?? {}).map(([name, { perSecond, ratios, cpuRatios }]) => [
    name,
    figure(perSecond),
    ratio(ratios[baseline]),
    ratioOfRounds(cpuRatios?.[baseline]),
  ]);
  const headings = [words(`${callers} callers`), "per second", "to patches", "CPU, to patches"];
  return `${markdownTable(headings, rows)}\n\n${figure(totals.failed)} of ${figure(totals.all)} operations failed.`;
}
