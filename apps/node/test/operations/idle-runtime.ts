import type { AgentFrame, AgentStream, PodRuntime, RunStatus } from "@revoada/fabric";
import { unlessAborted } from "@revoada/utils";

const imageId = `docker.io/library/app@sha256:${"a".repeat(64)}`;
const unexpected = (): never => {
  throw new Error("not expected");
};

/** Every script takes its path for a directory. One with input runs until that ends. */
function script(hasInput: boolean): AgentStream {
  const ended = Promise.withResolvers<void>();
  return {
    send: async ({ bytes }) => (bytes.length === 0 ? ended.resolve() : undefined),
    async *receive(): AsyncGenerator<AgentFrame> {
      yield { channel: "stdout", bytes: Buffer.from("directory\n/tmp") };
      if (hasInput) await ended.promise;
      yield { channel: "exit", bytes: Buffer.from('{"code":0}') };
    },
    [Symbol.asyncDispose]: async () => ended.resolve(),
  };
}

/** A container runtime whose containers do nothing. `beforePull` can delay the pulls that a rollback or a restore asks for. */
export function idleRuntime(
  directory: string,
  beforePull: (namespace: string) => Promise<void> | undefined,
): PodRuntime {
  const runs = new Map<string, RunStatus>();
  const listeners = new Set<(status: RunStatus) => void>();
  const diskBytes = 2 ** 40;
  return {
    manifest: { name: "cri", images: true, dockerOptions: true, memoryLimits: true, containment: true, sessions: true },
    refusal: () => undefined,
    prepare: async () => ({ address: "127.0.0.1", ports: [] }),
    async start(pod, { name, run }) {
      const status = { pod, program: name, run, state: "running", startedMs: Date.now(), notes: [], imageId } as const;
      runs.set(`${pod} ${name}`, status);
      return status;
    },
    async stop(pod, program) {
      const run = runs.get(`${pod} ${program}`);
      if (run === undefined) return;
      for (const listener of listeners) listener({ ...run, state: "exited", exitCode: 0, finishedMs: Date.now() });
    },
    onExit(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    exec: async (_pod, _program, { stdin }) => script(stdin),
    storage: {
      directory,
      layers: async () => [],
      images: async () => [],
      reclaim: async () => undefined,
      stock: {
        space: async () => ({ capacityBytes: diskBytes, availableBytes: diskBytes }),
        has: async ({ namespace }) => beforePull(namespace) === undefined,
        fetch: ({ namespace }, { signal }) => unlessAborted(beforePull(namespace) ?? Promise.resolve(), signal),
        keep: () => undefined,
      },
    },
    pods: async () => [],
    statistics: async () => [],
    release: async () => undefined,
    remove: async () => undefined,
    extendSession: async () => undefined,
    [Symbol.asyncDispose]: async () => undefined,
    ...{ signal: unexpected, logs: unexpected, attach: unexpected, forward: unexpected },
  };
}
