/** Writes through the Nomad API, beside native applies of Secrets. Variables are stored as Secrets. */
import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { until } from "@revoada/node/unstable/fleet";
import { Daemons } from "../faces/daemons.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { runCallers } from "../load.ts";
import type { Scope } from "../scope.ts";
import { figure, markdownTable, ratio, words } from "../table.ts";
import { type Program, takeTurns } from "../turns.ts";

const baseline = "native Secrets";
const TaskGroups = [{ Name: "g", Count: 0, Tasks: [{ Name: "t", Driver: "exec" }] }];

export async function measure({ quick, say }: Scope): Promise<string> {
  await using stack = new AsyncDisposableStack();
  const directory = stack.use(new TemporaryDirectory("nomad-writes")).path;
  const daemons = stack.use(new Daemons(directory, ["--face", "nomad?listen=127.0.0.1:0&acl=off"]));
  await daemons.form();
  const { daemon } = await daemons.fleet.leader();
  const url = await until("the Nomad API", 60_000, async () => (await daemon.status()).faces?.[0]?.endpoints[0]);
  const { face } = await daemon.client();
  const agent = stack.adopt(new Agent({ keepAlive: true }), (one) => one.destroy());
  const put = async (path: string, body: object): Promise<void> => {
    const sent = request(url + path, { method: "PUT", agent }).end(JSON.stringify(body));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const answer = await text(response);
    if (response.statusCode !== 200) throw new Error(`PUT ${path} failed: ${answer}`);
  };
  const totals = { all: 0, failed: 0 };
  const program = (name: string, write: (id: string, value: string) => Promise<unknown>): Program => ({
    name,
    members: () => daemons.members(),
    async load(options) {
      const result = await runCallers(options, (_, caller) => write(`item-${caller}`, String(++totals.all)));
      totals.failed += result.failed;
      await daemons.untilIdle(500);
      return result;
    },
  });
  const programs = [
    program(baseline, (name, value) => {
      const secret = {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name, namespace: "default" },
        data: { value: btoa(value) },
      };
      return face.apply({ format: "json", body: Buffer.from(JSON.stringify(secret)) });
    }),
    program("variables", (id, value) => put(`/v1/var/${id}`, { Items: { value } })),
    program("new jobs without allocations", (_, value) => put("/v1/jobs", { Job: { ID: `job-${value}`, TaskGroups } })),
  ];
  const loads = [1, 30].map((callers) => ({ callers, payloadBytes: 0, warmUpMs: 300, measureMs: quick ? 500 : 2_000 }));
  const results = await takeTurns(
    programs,
    loads,
    { rounds: quick ? 1 : 5, withinMs: 300_000, firstWarmUpMs: quick ? 500 : 4_000 },
    say,
  );
  const rows = programs.map(({ name }) => [
    name,
    ...results.flatMap(({ standings }) => [
      figure(standings[name]?.perSecond ?? 0),
      ratio(standings[name]?.ratios[baseline]),
    ]),
  ]);
  const headings = loads.flatMap(({ callers }) => [`writes/s, ${callers} at a time`, `to ${baseline}`]);
  const table = markdownTable([words("three daemons"), ...headings], rows);
  return `${table}\n\n${figure(totals.failed)} of ${figure(totals.all)} writes failed.`;
}
