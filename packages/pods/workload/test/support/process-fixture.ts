import { chmodSync, constants, copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { RunSpec } from "@revoada/fabric";
import { type PodRuntimeFixture, realTime } from "@revoada/fabric/contract/pod-runtime";
import { systemClock } from "@revoada/fabric/node";
import { type ProcessRuntime, processRuntime, type ProcessRuntimeOptions } from "@revoada/workload/agent";
import { isReachable } from "../../src/agent/processes/access-rights.ts";
import { candidateIds, namespaceIds } from "../../src/core/agent/namespace-ids.ts";
import { defaultUserPolicy } from "../../src/core/agent/user-policy.ts";

/** Control groups and other users take root. */
export const isRoot: boolean = process.getuid?.() === 0;

/** A program of a test that runs a shell script. */
export function shell(name: string, script: string): RunSpec {
  return {
    name,
    run: 0,
    command: ["sh", "-c", script],
    args: [],
    environment: {},
    limits: {},
    mounts: [],
    stdin: false,
    exclusive: false,
  };
}

/** Processes of the machine that have `text` in their command line. That is empty during `execve`, so poll for a process that has just started. */
export function processesWith(text: string): number {
  return readdirSync("/proc").filter((name) => /^\d+$/.test(name) && commandLineOf(name).includes(text)).length;
}

function commandLineOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "latin1");
  } catch {
    return "";
  }
}

let nodeCopy: string | undefined;

/** A Node.js that the pods' user can run. The one that runs the tests may be inside root's home directory. */
export function nodeForPods(): string {
  if (!isRoot || isReachable(process.execPath, defaultUserPolicy.defaultUser)) return process.execPath;
  if (nodeCopy !== undefined) return nodeCopy;
  nodeCopy = join(temporaryDirectory(), "node");
  chmodSync(dirname(nodeCopy), 0o755);
  copyFileSync(process.execPath, nodeCopy, constants.COPYFILE_FICLONE);
  return nodeCopy;
}

const echoServer = `require("node:net").createServer((socket) => socket.pipe(socket))
  .listen(process.env.PORT, () => console.log("listening"))`;

/** Opens a process runtime in a new directory, as the user that may run the tests. */
function openRuntime(directory: string, options: Partial<ProcessRuntimeOptions> = {}): Promise<ProcessRuntime> {
  const users = { allowNodeUser: !isRoot };
  return processRuntime({ directory, address: "127.0.0.1", users, ...options });
}

function temporaryDirectory(): string {
  return mkdtempSync(join(tmpdir(), "revoada-runtime-"));
}

/** A process runtime and its supervisor, for several fixtures one after the other. */
export class SharedRuntime implements AsyncDisposable {
  readonly directory: string = temporaryDirectory();
  readonly #options: Partial<ProcessRuntimeOptions>;
  #runtime: ProcessRuntime | undefined;

  constructor(options: Partial<ProcessRuntimeOptions> = {}) {
    this.#options = options;
  }

  async open(): Promise<ProcessRuntime> {
    await this.#runtime?.[Symbol.asyncDispose]();
    this.#runtime = await openRuntime(this.directory, this.#options);
    return this.#runtime;
  }

  async fixture(): Promise<PodRuntimeFixture & { readonly runtime: ProcessRuntime }> {
    let runtime = this.#runtime ?? (await this.open());
    return {
      time: realTime(systemClock(), 15_000),
      get runtime() {
        return runtime;
      },
      shell,
      echo: (name) => ({ ...shell(name, ""), command: [nodeForPods(), "-e", echoServer] }),
      reopen: async () => (runtime = await this.open()),
      processes: processesWith,
      async [Symbol.asyncDispose]() {
        for (const { pod } of await runtime.pods()) await runtime.remove(pod.id);
        await runtime.extendSession(0n);
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#runtime?.shutdown({ graceMs: 0 });
    if (nodeCopy !== undefined) rmSync(dirname(nodeCopy), { recursive: true });
    nodeCopy = undefined;
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** The id of the user and the group of a namespace's processes. */
export function idOfNamespace({ namespace }: { readonly namespace: string }): number {
  return candidateIds(namespace, namespaceIds).next().value as number;
}
