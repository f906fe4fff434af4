import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { servedFace } from "@revoada/face-bare-metal";
import { objectsOfFile } from "@revoada/face-bare-metal/files";
import { FabricError, type FaceEndpoint } from "@revoada/fabric";
import { realTime, servedFaceContract } from "@revoada/fabric/contract/served-face";
import { memoryCatalog, memoryFaceContext, seededRandom } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { defaultFormats } from "@revoada/format";
import { damageInTurn } from "@revoada/mutants";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { start as startController } from "../src/controller.ts";
import { assignmentAnnotation, reportAnnotation } from "../src/objects.ts";
import { initialReport } from "../src/process/state.ts";
import { podWorker } from "../src/worker.ts";
import { temporaryDirectory, testSignal } from "./support.ts";

const urlOf = (endpoint?: FaceEndpoint) =>
  new URL("/RPC2", endpoint?.type === "tcp" ? endpoint.url : "http://127.0.0.1:0");

function fixture() {
  const directory = temporaryDirectory();
  const passwordFile = join(directory, "password");
  writeFileSync(passwordFile, "secret\n");
  const catalog = memoryCatalog();
  const context = memoryFaceContext({
    directory,
    catalog,
    clock: systemClock(),
    random: systemRandom(),
    formats: defaultFormats(),
    signal: testSignal(),
  });
  const create = (endpoint?: FaceEndpoint, more = {}) =>
    servedFace({ listen: urlOf(endpoint).host, username: "admin", passwordFile, ...more });
  return { directory, catalog, context, create };
}

/** The face and its controller without a scheduler, so pods stay pending. */
async function serve() {
  const { directory, catalog, context, create } = fixture();
  const config = join(directory, "supervisord.conf");
  writeFileSync(config, "");
  await startController(context);
  const audited: object[] = [];
  const face = await create(undefined, { config }).start({ ...context, audit: { record: (one) => audited.push(one) } });
  onTestFinished(async () => face[Symbol.asyncDispose]());
  const post = (body: string, headers = {}) =>
    fetch(urlOf(face.endpoints[0]), {
      method: "POST",
      body,
      headers: { authorization: `Basic ${btoa("admin:secret")}`, ...headers },
    });
  const call = async (name: string, ...params: string[]) => {
    const values = params.map((value) => `<param><value>${value}</value></param>`).join("");
    const response = await post(
      `<methodCall><methodName>supervisor.${name}</methodName><params>${values}</params></methodCall>`,
    );
    return (await response.text()).replaceAll(/(?:<[^>]*>\s*)+/g, " ").trim();
  };
  const reread = (text: string) => {
    writeFileSync(config, text);
    return call("reloadConfig");
  };
  const list = async (kind: string) => (await context.objects.list({ kind })).items.map(({ value }) => value as any);
  const put = (object: any) =>
    context.objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
  return { audited, post, call, reread, list, put, catalog, objects: context.objects };
}

for (const { name, run } of servedFaceContract(async () => ({
  ...fixture(),
  time: realTime(systemClock()),
  askAnonymously: (endpoint) =>
    fetch(urlOf(endpoint), { headers: { connection: "close" } }).then(
      ({ status }) => (status === 401 ? "refused" : "answered"),
      () => "silent",
    ),
  [Symbol.asyncDispose]: async () => undefined,
})))
  test(name, run);

test("by default it listens only on a socket for its own user", async () => {
  const { context, directory } = fixture();
  await using face = await servedFace({}).start(context);
  const path = join(directory, "rpc.sock");
  await expect(servedFace({}).start(context)).rejects.toThrow("EADDRINUSE");
  expect([face.endpoints, statSync(path).mode & 0o777]).toEqual([[{ type: "unix", path }], 0o600]);
  expect(() => servedFace({ listen: "127.0.0.1:0" })).toThrow("passwordFile");
});

test("each call is audited, without passwords and input", async () => {
  const { post, call, audited } = await serve();
  await post("", { authorization: `Basic ${btoa("hidden:hidden")}` });
  await post("<hidden>");
  await call("sendProcessStdin", "web", "hidden");
  const part =
    "<value><struct><member><name>methodName</name><value>supervisor.getPID</value></member></struct></value>";
  const calls = `<param><value><array><data>${part}</data></array></value></param>`;
  await post(`<methodCall><methodName>system.multicall</methodName><params>${calls}</params></methodCall>`);
  expect(audited).toMatchObject([
    { caller: undefined, from: "127.0.0.1", outcome: "unauthenticated" },
    { caller: "admin", outcome: "failed", code: "400" },
    { verb: "supervisor.sendProcessStdin", resource: "web", code: "BAD_NAME" },
    { verb: "supervisor.getPID", outcome: "ok", revision: expect.toSatisfy((at) => at >= 0) },
  ]);
  expect(JSON.stringify(audited)).not.toContain("hidden");
});

test("bad requests are refused", async () => {
  const { post, call } = await serve();
  expect((await post("", { authorization: `Basic ${btoa("admin:wrong")}` })).status).toBe(401);
  expect((await post("", { origin: "http://localhost" })).status).toBe(403);
  expect((await post("<methodCall>")).status).toBe(400);
  expect(await call("nope")).toContain("UNKNOWN_METHOD");
  expect(await call("stopProcess")).toContain("INCORRECT_PARAMETERS");
});

test("reread and reload refuse what would have no effect, so that nothing of it can be added", async () => {
  const { call, reread, list } = await serve();
  expect(await reread("[progam:web]\ncommand=x")).toMatch(/CANT_REREAD.*unknown section \[progam:web\]/);
  expect(await reread("[program:web]\ncommand=x\nusr=www")).toMatch(/CANT_REREAD.*web: unknown option usr/);
  expect(await call("addProcessGroup", "web")).toContain("BAD_NAME");
  expect(await call("restart")).toContain("unknown option usr");
  expect(await list("Program")).toEqual([]);
});

test("a process without a node says so, and can be stopped and removed", async () => {
  const { call, reread, list } = await serve();
  expect(await reread("[program:web]\ncommand=x")).toBe("web");
  expect(await reread("[program:web]")).toContain("CANT_REREAD");
  expect(await call("addProcessGroup", "web")).toBe("1");
  expect(await call("getProcessInfo", "web")).toMatch(/STARTING.*waiting for a/);
  expect(await call("removeProcessGroup", "web")).toContain("STILL_RUNNING");
  expect([await call("stopProcess", "web"), await call("removeProcessGroup", "web")]).toEqual(["1", "1"]);
  await expect.poll(() => list("Pod")).toEqual([]);
});

test.for([
  ["NodeLost", /1000 .*UNKNOWN/],
  ["WaitingForSessionEnd", /10 .*STARTING/],
] as const)(
  "a process whose pod has the condition %s is not shown as running, and keeps its pod",
  async ([reason, state]) => {
    const { call, reread, list, put } = await serve();
    await reread("[program:web]\ncommand=x");
    await call("addProcessGroup", "web");
    const [{ metadata, spec, ...pod }] = await list("Pod");
    const report = JSON.stringify({ ...initialReport, state: "RUNNING", serial: 1, pid: 42 });
    const setReady = (condition: object) =>
      put({
        ...pod,
        metadata: { ...metadata, annotations: { ...metadata.annotations, [reportAnnotation]: report } },
        spec: { ...spec, nodeName: "n" },
        status: { conditions: [{ type: "Ready", ...condition }] },
      });
    await setReady({ status: "False", reason });
    await expect.poll(() => call("getProcessInfo", "web")).toContain("node n does not answer");
    expect(await call("getProcessInfo", "web")).toMatch(state);
    await setReady({ status: "True" });
    await expect.poll(() => call("getProcessInfo", "web")).toMatch(/RUNNING.*pid 42/);
  },
);

test("a reload that exceeds one transaction applies all groups and replaces all processes", async () => {
  const { call, reread, list, objects } = await serve();
  const reload = async (names: string[]) => {
    await reread(names.map((name) => `[program:${name}]\ncommand=x\n`).join(""));
    expect(await call("restart")).toBe("1");
    return list("Process");
  };
  const before = await reload(["a", "b", "c", "d"]);
  const write = objects.write.bind(objects);
  vi.spyOn(objects, "write").mockImplementation(async (transaction, options) => {
    if (transaction.writes.length > 3) throw new FabricError("CATALOG_TOO_LARGE", "too many operations");
    return write(transaction, options);
  });
  const after = await reload(["b", "c", "d", "e"]);
  expect(after.map(({ spec }) => spec.name)).toEqual(["b", "c", "d", "e"]);
  expect(new Set([...before, ...after].map(({ metadata }) => metadata.uid)).size).toBe(8);
});

test("a start that the cluster cannot store is a spawn error with the reason", async () => {
  const { call, reread, objects } = await serve();
  await reread("[program:web]\ncommand=x\nautostart=false");
  await call("addProcessGroup", "web");
  vi.spyOn(objects, "write").mockRejectedValue(new Error("no quorum"));
  for (const answer of [await call("startProcess", "web"), await call("startAllProcesses")])
    expect(answer).toMatch(/ 50 .*SPAWN_ERROR: no quorum/);
});

test("applying a Program replaces only changed processes, and an invalid one changes nothing", async () => {
  const { list, put, reread } = await serve();
  const program = (command: string) =>
    objectsOfFile("a.conf", `[group:g]\nprograms=a,b\n[program:a]\ncommand=x\n[program:b]\ncommand=${command}`)[0];
  const commands = async () => (await list("Pod")).flatMap(({ spec }) => spec.containers[0].command);
  await put(program("old"));
  await expect.poll(commands).toEqual(["x", "old"]);
  const [kept] = await list("Pod");
  await put(program("new"));
  await expect.poll(commands).toEqual(["x", "new"]);
  expect(await reread("")).toBe("");
  await put({ ...program("new"), spec: 1 });
  await expect
    .poll(() => list("Program"))
    .toMatchObject([{ status: { error: expect.stringContaining("expected a name") } }]);
  expect((await list("Pod"))[0]).toEqual(kept);
});

test("a process that its namespace refuses gets no pod, and says why", async () => {
  const { call, reread, list, put } = await serve();
  const metadata = { name: "q", namespace: "default" };
  await put({ apiVersion: "v1", kind: "ResourceQuota", metadata, spec: { hard: { pods: "1" } } });
  await reread("[program:web]\ncommand=x\nnumprocs=2\nprocess_name=%(process_num)d");
  await call("addProcessGroup", "web");
  await expect.poll(() => call("getAllProcessInfo")).toContain("forbidden in namespace default: exceeded quota: q");
  expect(await list("Pod")).toHaveLength(1);
});

test("a worker starts nothing from an assignment that its Process does not have", async () => {
  const { call, reread, list, objects } = await serve();
  await reread("[program:web]\ncommand=x");
  await call("addProcessGroup", "web");
  const [pod] = structuredClone(await list("Pod"));
  const { annotations } = pod.metadata;
  annotations[assignmentAnnotation] = annotations[assignmentAnnotation].replace('"command":"x"', '"command":"y"');
  const start = vi.fn();
  const context = { ...fixture().context, directory: temporaryDirectory(), objects, start, report() {}, event() {} };
  const worker = podWorker({ ...context, pod: () => pod, runs: () => new Map() } as never);
  worker.update(pod);
  await expect.poll(() => worker.annotations?.()[reportAnnotation]).toContain("does not belong to a process");
  expect(start).not.toHaveBeenCalled();
});

test("a damaged Program, Process or pod is skipped, and other programs are added and listed", async () => {
  const { call, list, put, catalog, objects } = await serve();
  const add = async (name: string): Promise<void> => {
    await put(objectsOfFile("a.conf", `[program:${name}]\ncommand=true`)[0]);
    await expect.poll(() => call("getAllProcessInfo"), { interval: 1, message: name }).toContain(name);
  };
  await add("victim");
  await expect.poll(async () => (await objects.list({ kind: "Pod" })).items).toHaveLength(1);
  const options = { catalog, objects, random: seededRandom(1), mutantsPerObject: 25 };
  let count = 0;
  for await (const _ of damageInTurn((await objects.list({})).items, options)) await add(`other${(count += 1)}`);
  const reported = async () => (await list("Event")).map(({ involvedObject }) => involvedObject.kind);
  await expect.poll(reported).toEqual(expect.arrayContaining(["Process", "Program"]));
});
