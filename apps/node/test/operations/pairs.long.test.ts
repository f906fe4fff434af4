import { join } from "node:path";
import type { ClusterClient } from "@revoada/compose/deploy";
import { KeyedMutex } from "@revoada/utils";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { temporaryDirectory } from "../helpers.ts";
import { Gate, type Operation, operations, Project, request, type Stage, startStage } from "./stage.ts";

vi.setConfig({ testTimeout: 240_000, hookTimeout: 120_000, maxConcurrency: 24 });

const releases: (() => void | Promise<void>)[] = [];
const whole = (version: number, state = "running"): string => `db ${version} ${state}, web ${version} ${state}`;
const nameOf = (operation: Operation): string => (operation === "restore" ? "backup restore" : `compose ${operation}`);
const failureOf = (run: Promise<unknown>): Promise<unknown> =>
  run.then(
    () => "it has succeeded",
    (error: unknown) => error,
  );

/** What an operation makes of the services that it finds. */
function outcomeOf(operation: Operation, found: string): string {
  if (operation === "up") return whole(3);
  if (operation === "down") return "";
  if (operation === "rollback" || operation === "restore") return whole(1);
  if (operation === "stop") return found.replaceAll("running", "stopped");
  return operation === "start" || operation === "restart" ? found.replaceAll("stopped", "running") : found;
}

const goesBack = (operation: Operation): boolean => operation === "rollback" || operation === "restore";
const isQueued = (operation: Operation): boolean => operation === "run" || operation === "cp";
const pairs = operations.flatMap((first) => operations.map((second) => [first, second] as const));

describe("the operations of a project", { concurrent: true }, () => {
  let stage: Stage;
  const backedUp = new Map<string, Project>();
  /** A cluster runs one restore at a time. */
  const turns = new KeyedMutex();
  const inTurn = <T>(involved: readonly Operation[], work: () => Promise<T>): Promise<T> =>
    involved.includes("restore") ? turns.run("restore", work) : work();

  beforeAll(async () => {
    stage = await startStage(temporaryDirectory((release) => releases.push(release)));
    releases.unshift(async () => stage[Symbol.asyncDispose]());
    const restored = pairs.filter((pair) => pair.includes("restore")).map((pair) => pair.join("-"));
    for (const name of [...restored, "restore", "given-up-restore"]) backedUp.set(name, new Project(stage, name));
    await Promise.all(Array.from(backedUp.values(), (project) => project.create()));
    const repository = { location: join(stage.directory, "backups"), password: "throw-away" };
    await stage.backups.configure({ repository });
    await stage.backups.create();
  });

  afterAll(async () => {
    for (const release of releases) await release();
  });

  /** It has version 2. If its name has a way back, that leads to version 1. */
  async function updated(name: string, next?: Operation): Promise<Project> {
    const project = backedUp.get(name) ?? new Project(stage, name);
    const hasPast = /rollback|restore/.test(name);
    if (!backedUp.has(name)) await project.create(hasPast ? 1 : 2);
    if (hasPast) await project.run("up", { version: 2 });
    if (next === "start") await project.run("stop");
    return project;
  }

  /** Resolves once the operation waits. `ended` resolves with its error. */
  async function waiting(project: Project, operation: Operation, options: Parameters<Project["run"]>[1] = {}) {
    const gate = new Gate();
    const ended = failureOf(project.run(operation, { ...options, gate }));
    expect(await Promise.race([gate.reached, ended])).toBeUndefined();
    const open = (): void => {
      stage.pullGates.delete(project.name);
      gate.open();
    };
    return { ended, open };
  }

  test.for(operations)(
    "while %s waits, the others name it and change nothing, and it ends as it says",
    async (first, context) => {
      const project = await updated(first, first);
      const before = await project.state();
      await inTurn([first], async () => {
        const { ended, open } = await waiting(project, first);
        const refused = operations.filter((one) => !goesBack(one) && !(isQueued(first) && isQueued(one)));
        const message = expect.stringMatching(`^${nameOf(first)} \\(started by \\S.* at \\d{4}-.*--take-over`);
        for (const error of await Promise.all(refused.map((second) => failureOf(project.run(second)))))
          expect(error).toMatchObject({ code: "COMPOSE_BUSY", message });
        const said: string[] = [];
        const queued = isQueued(first) ? [project.run("run", { said }), project.run("cp")] : [];
        if (isQueued(first)) await context.expect.poll(() => said.join()).toContain(`waiting for ${nameOf(first)}`);
        open();
        expect(await ended).toBe("it has succeeded");
        await Promise.all(queued);
      });
      expect(await project.state()).toBe(outcomeOf(first, before));
    },
  );

  test.for(pairs)("%s is taken over by %s, and writes no more", async ([first, second]) => {
    const project = await updated(`${first}-${second}`, first);
    await inTurn([first, second], async () => {
      const { ended, open } = await waiting(project, first);
      const found = await project.state();
      const said: string[] = [];
      const isCancelled = first === "restore" && second === "restore";
      if (isCancelled) {
        expect(await failureOf(project.run(second, { said }))).toMatchObject({ code: "BACKUP_BUSY" });
        await stage.backups.cancel();
      }
      const taking = failureOf(project.run(second, { said, takesOver: !goesBack(second) }));
      // The cluster ends its own work. A command's request is let through only after its successor has ended.
      if (goesBack(first)) await ended.then(open);
      const outcome = await taking;
      const written = await project.fingerprint();
      open();
      expect(await ended).toMatchObject({ code: isCancelled ? "BACKUP_CANCELLED" : "COMPOSE_TAKEN_OVER" });
      expect(said.join("\n")).toContain(`${nameOf(first)} (started by `);
      // Half of a down, or of a stop, leaves no container to copy into.
      const isRefused = second === "cp" && !found.includes("web 2 running");
      expect(outcome).toEqual(isRefused ? expect.objectContaining({ code: "COMPOSE_REFUSED" }) : "it has succeeded");
      expect(written, "two holders").toEqual(expect.arrayContaining([...(await project.fingerprint())]));
      expect(await project.state(), "two holders").toBe(outcomeOf(second, found));
    });
    await request(stage.admin, `/api/v1/namespaces/${project.name}`, { method: "DELETE" });
  });

  test.for([
    ["rollback", "an interrupt"],
    ["rollback", "its timeout"],
    ["restore", "an interrupt"],
  ] as const)(
    "a %s that is given up by %s frees the project at once, and never strikes",
    async ([operation, cause]) => {
      const isInterrupted = cause === "an interrupt";
      const project = await updated(isInterrupted ? `given-up-${operation}` : "late-rollback");
      await inTurn([operation], async () => {
        const interrupt = new AbortController();
        const said: string[] = [];
        const options = { said, signal: interrupt.signal, ...(!isInterrupted && { timeoutMs: 10_000 }) };
        const { ended, open } = await waiting(project, operation, options);
        if (isInterrupted) interrupt.abort(new Error("interrupted"));
        said.push(String(await ended));
        if (operation === "rollback") expect(said.join()).toMatch(/Nothing was rolled back|The rollback is given up/);
        open();
      });
      // Its point waits for the end of all earlier requests.
      const said: string[] = [];
      await project.run("down", { said });
      expect(said.join()).not.toMatch(/waiting for compose|took over/);
      const path = `/apis/history.revoada.dev/v1/namespaces/${project.name}/apphistories/${project.name}`;
      const { status } = await request<{ status: { lastRollback?: unknown } }>(stage.admin, path);
      expect([status.lastRollback, await project.state()]).toEqual([undefined, ""]);
    },
  );

  test("a killed rollback does not commit, and the next command goes on by itself whatever its clock shows", async (context) => {
    const project = await updated("killed-rollback");
    let isDead = false;
    const { anna } = stage;
    const mortal: ClusterClient = {
      origin: anna.origin,
      open: (...given) => anna.open(...given),
      exec: (...given) => anna.exec(...given),
      call(path, given) {
        if (isDead) return new Promise(() => undefined);
        const { spec } = (given.body ?? {}) as { spec?: { renewTime?: string } };
        if (spec?.renewTime !== undefined) spec.renewTime = "2099-01-01T00:00:00.000000Z";
        return anna.call(path, given);
      },
    };
    const { open } = await waiting(project, "rollback", { client: mortal });
    isDead = true;
    const said: string[] = [];
    const next = project.run("restart", { said });
    await context.expect.poll(() => said.join()).toContain("which does not answer");
    open();
    await next;
    expect(said.join()).toMatch(/took over from compose rollback \(started by anna@\S+ at 20[^9]/);
    expect(await project.state()).toBe(whole(2));
  });

  test("of two first ups, the one that has found no namespace does not write over the other", async () => {
    const project = new Project(stage, "new");
    const gate = new Gate();
    const { admin } = stage;
    const slow: ClusterClient = {
      origin: admin.origin,
      open: (...given) => admin.open(...given),
      exec: (...given) => admin.exec(...given),
      async call(path, given) {
        if (given.method === "PATCH" && path === "/api/v1/namespaces/new") await gate.pass();
        return admin.call(path, given);
      },
    };
    const late = failureOf(project.run("up", { client: slow }));
    await gate.reached;
    await project.run("up", { client: admin, version: 1 });
    gate.open();
    expect([await late, await project.state()]).toMatchObject([{ code: "COMPOSE_BUSY" }, whole(1)]);
  });

  test("the API cuts off the command in a container of an operation that has lost its lease", async () => {
    const project = await updated("stream");
    const { anna } = stage;
    const leases = "/apis/coordination.k8s.io/v1/namespaces/stream/leases";
    const body = { metadata: { name: "revoada-compose" }, spec: { holderIdentity: "mine" } };
    await request(anna, leases, { method: "POST", body });
    const pods = `/api/v1/namespaces/${project.name}/pods`;
    const { items } = await request<{ items: { metadata: { name: string } }[] }>(anna, pods);
    const exec = (composeOperation: string) =>
      anna.exec(
        `${pods}/${items[0]?.metadata.name}`,
        { container: "db", command: ["cat"], stdin: true, tty: false, query: { composeOperation } },
        new AbortController().signal,
      );
    await expect(exec("stream")).rejects.toThrow("expected NAMESPACE/ID");
    await expect(exec("stream/other")).rejects.toMatchObject({ code: "FACE_CONFLICT" });
    using stream = await exec("stream/mine");
    await request(anna, `${leases}/revoada-compose`, { method: "DELETE" });
    const frames = await Array.fromAsync(stream.receive()).catch(() => []);
    expect(frames.map(({ channel }) => channel)).not.toContain("exit");
  });
});
