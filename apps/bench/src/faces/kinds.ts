/** Writes of kinds that controllers act on, in a cluster that holds many of each, beside an empty one. */
import { ApiClient } from "../k8s/api-client.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { runCallers } from "../load.ts";
import type { Scope } from "../scope.ts";
import { figure, markdownTable, mebibytes, ratio, ratioOfRounds, words } from "../table.ts";
import { type Program, takeTurns } from "../turns.ts";
import { Daemons } from "./daemons.ts";
import { controllerFailoverMs, controllerNodeOf } from "./recovery.ts";

interface Sample {
  readonly apiVersion: string;
  readonly kind: string;
  readonly isClusterScoped?: boolean;
  fields(app: string): object;
}

const namespace = "crowded";
const fillBatch = 250;
/** No node matches, so pods stay pending and no program runs. */
const podSpec = { containers: [{ name: "main", image: "app" }], nodeSelector: { disk: "none" } };

const samples: readonly Sample[] = [
  { apiVersion: "v1", kind: "ServiceAccount", fields: () => ({}) },
  { apiVersion: "v1", kind: "Service", fields: (app) => ({ spec: { selector: { app }, ports: [{ port: 80 }] } }) },
  { apiVersion: "v1", kind: "Pod", fields: () => ({ spec: podSpec }) },
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    fields: (set) => ({
      spec: {
        replicas: 0,
        selector: { matchLabels: { set } },
        template: { metadata: { labels: { set } }, spec: podSpec },
      },
    }),
  },
  {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    fields: (app) => ({ spec: { maxUnavailable: 1, selector: { matchLabels: { app } } } }),
  },
  { apiVersion: "rbac.authorization.k8s.io/v1", kind: "ClusterRole", isClusterScoped: true, fields: () => ({}) },
];

function objectOf(sample: Sample, name: string): object {
  const { apiVersion, kind, isClusterScoped = false } = sample;
  const metadata = { name, labels: { app: name }, ...(!isClusterScoped && { namespace }) };
  return { apiVersion, kind, metadata, ...sample.fields(name) };
}

function pathOf({ apiVersion, kind, isClusterScoped = false }: Sample): string {
  const scope = isClusterScoped ? "" : `/namespaces/${namespace}`;
  return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}${scope}/${kind.toLowerCase()}s`;
}

function json(value: object): Buffer {
  return Buffer.from(JSON.stringify(value));
}

async function fill(daemons: Daemons, count: number): Promise<void> {
  const { face } = await (await daemons.fleet.leader()).daemon.client();
  await face.apply({
    format: "json",
    body: json({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }),
  });
  for (const sample of samples) {
    for (let first = 0; first < count; first += fillBatch) {
      const objects = Array.from({ length: fillBatch }, (_, at) => objectOf(sample, `app-${first + at}`));
      await face.apply({ format: "json", body: json(objects) });
    }
  }
  await daemons.untilIdle();
}

/** Each operation creates an object and deletes it, so the cluster keeps its size. */
function churn(name: string, daemons: Daemons, sample: Sample, totals: { all: number; failed: number }): Program {
  return {
    name,
    members: () => daemons.members(),
    async load(options) {
      // Sharing the controllers' event loop makes the callers wait for them. Otherwise a backlog would skip deleted objects.
      const holder = await controllerNodeOf(daemons.fleet);
      using api = new ApiClient(await holder.ask((node) => node.kubeconfig()));
      const result = await runCallers(options, async () => {
        const own = `new-${++totals.all}`;
        await api.call("POST", pathOf(sample), json(objectOf(sample, own)));
        await api.call("DELETE", `${pathOf(sample)}/${own}`);
      });
      totals.failed += result.failed;
      await daemons.untilIdle(500);
      return result;
    },
  };
}

export async function measure({ quick, say }: Scope): Promise<string> {
  await using stack = new AsyncDisposableStack();
  const form = async (count: number): Promise<Daemons> => {
    const { path } = stack.use(new TemporaryDirectory("kinds"));
    // Only a node with a runtime follows Services.
    const daemons = stack.use(new Daemons(path, ["--processes", "on", "--face", "kubernetes?listen=127.0.0.1:0"]));
    await daemons.form();
    await fill(daemons, count);
    say(`filled a cluster with ${figure(count)} of each kind`);
    return daemons;
  };
  const count = quick ? 1_000 : 10_000;
  const [empty, full] = [await form(0), await form(count)];
  const totals = { all: 0, failed: 0 };
  const load = { callers: 50, payloadBytes: 0, warmUpMs: 300, measureMs: quick ? 500 : 2_000 };
  const rounds = { rounds: quick ? 1 : 5, withinMs: 120_000, firstWarmUpMs: quick ? 500 : 4_000 };
  const rows: string[][] = [];
  for (const sample of samples) {
    const programs = [churn("empty", empty, sample, totals), churn("full", full, sample, totals)];
    const standing = (await takeTurns(programs, [load], rounds, say))[0]?.standings["full"];
    rows.push([
      sample.kind,
      figure(standing?.perSecond ?? 0),
      ratio(standing?.ratios["empty"]),
      ratioOfRounds(standing?.cpuRatios?.["empty"]),
    ]);
  }
  const notes = [`${figure(totals.failed)} of ${figure(totals.all)} operations failed.`];
  for (const [name, daemons] of Object.entries({ empty, full })) {
    const largest = Math.max(...(await daemons.members()).map(({ residentBytes }) => residentBytes));
    const role =
      (await controllerNodeOf(daemons.fleet)) === (await daemons.fleet.leader()).daemon ? "the leader" : "a follower";
    const failoverMs = await controllerFailoverMs(daemons.fleet);
    notes.push(
      `The ${name} cluster: controllers on ${role}; largest RSS ${mebibytes(largest)}; a new Deployment had a pod ${figure(failoverMs)} ms after that node was killed.`,
    );
  }
  const headings = [
    words(`${figure(count)} of each kind, 50 callers`),
    "created and deleted/s",
    "to an empty cluster",
    "CPU, to an empty cluster",
  ];
  return `${markdownTable(headings, rows)}\n\n${notes.join(" ")}`;
}
