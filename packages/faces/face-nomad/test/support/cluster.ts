import { setMaxListeners } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { type Clock, silentLogger } from "@revoada/fabric";
import { memoryCatalog, memoryFaceContext, seededRandom } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { servedFace } from "@revoada/face-nomad";
import { defaultFormats } from "@revoada/format";
import { nodeAgent, type NodeAgent, type NodeAgentOptions, processRuntime } from "@revoada/workload/agent";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { expect, onTestFinished } from "vitest";
import { start } from "../../src/controller.ts";
import { readyNode } from "./jobs.ts";

/** The face and its controller over a catalog in memory. Everything stops with the test. */
export class Cluster {
  readonly directory = mkdtempSync(join(tmpdir(), "nomad-"));
  readonly catalog = memoryCatalog();
  readonly context;
  /** Errors in the log. The test fails if any is left at its end. */
  readonly problems: unknown[] = [];
  readonly audited: object[] = [];
  url = "";
  token = "";
  #agent: NodeAgent | undefined;

  constructor(clock: Clock = systemClock()) {
    const stop = new AbortController();
    const { problems } = this;
    setMaxListeners(0, stop.signal);
    this.context = memoryFaceContext({
      directory: this.directory,
      catalog: this.catalog,
      clock,
      random: seededRandom(1),
      formats: defaultFormats(),
      signal: stop.signal,
      logger: {
        ...silentLogger,
        error: (...line) => problems.push(line),
        warn: (...line) => line[0].startsWith("reconcile") && problems.push(line),
      },
      audit: { record: (event) => this.audited.push(event) },
      agents: { open: (_node, call) => this.#agent!.open(call) },
    });
    onTestFinished(() => {
      stop.abort();
      rmSync(this.directory, { recursive: true, force: true });
      expect(problems).toEqual([]);
    });
  }

  async start(settings: Record<string, unknown> = { acl: "off" }) {
    await this.serve(settings);
    await start(this.context);
    return this;
  }

  /** Starts another face, and sends requests there from now on. */
  async serve(settings: Record<string, unknown> = { acl: "off" }) {
    const face = await servedFace({ listen: "127.0.0.1:0", ...settings }).start(this.context);
    onTestFinished(async () => face[Symbol.asyncDispose]());
    this.url = (face.endpoints[0] as { url: string }).url;
  }

  /** Adds a node that runs real processes. Returns a function that restarts its agent. */
  async addProcessNode(runsAsNodeUser = true) {
    const { objects, node } = this.context;
    const runtime = await processRuntime({
      directory: join(this.directory, "run"),
      address: "127.0.0.1",
      users: { allowNodeUser: runsAsNodeUser },
      controlGroups: false,
    });
    const restart = async (options: Partial<NodeAgentOptions> = {}) => {
      await this.#agent?.[Symbol.asyncDispose]();
      this.#agent = nodeAgent({
        node: { ...node, address: "127.0.0.1" },
        objects,
        runtimes: [runtime],
        directory: join(this.directory, "pods"),
        runsAsNodeUser,
        loadWorker: () => import("../../src/worker.ts"),
        ...options,
      });
    };
    onTestFinished(async () => {
      await this.#agent?.[Symbol.asyncDispose]();
      await runtime.shutdown({ graceMs: 0 });
    });
    await this.store(readyNode(node.name, node.id));
    await restart();
    return restart;
  }

  async store(object: any) {
    await this.context.objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
    await this.settle();
  }

  async remove(object: any) {
    await this.context.objects.write({ writes: [{ type: "delete", ref: refOf(object) }] });
    await this.settle();
  }

  async objects(kind: string): Promise<any[]> {
    return (await this.context.objects.list({ kind })).items.map((item) => objectOf(item));
  }

  /** The catalog in memory needs no I/O, so the controller is idle after a turn without a write. */
  async settle() {
    for (let seen = -1; seen !== this.catalog.revision(); await setImmediate()) seen = this.catalog.revision();
  }

  fetch(path: string, init: RequestInit = {}) {
    return fetch(`${this.url}/v1/${path}`, { headers: { "x-nomad-token": this.token }, ...init });
  }

  /** Returns the body of the response. Rejects with `STATUS: text` if it is an error. */
  async call(method: string, path: string, body?: unknown): Promise<any> {
    const response = await this.fetch(path, { method, ...(body === undefined ? {} : { body: JSON.stringify(body) }) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${response.status}: ${text}`);
    await this.settle();
    return response.headers.get("content-type") === "application/json" ? JSON.parse(text) : text;
  }

  get = (path: string) => this.call("GET", path);
  put = (path: string, body?: unknown) => this.call("PUT", path, body);
  run = (Job: object) => this.put("jobs", { Job });

  /** Repeats a blocking query until `find` returns something. */
  async until(path: string, find: (body: any) => any): Promise<any> {
    for (let index = "0"; ;) {
      const response = await this.fetch(`${path}?index=${index}`);
      const found = find(await response.json());
      if (found) return found;
      index = response.headers.get("x-nomad-index")!;
    }
  }
}
