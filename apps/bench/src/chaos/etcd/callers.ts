import { closely, until } from "@revoada/harness";
import { emptyValue, type Call } from "@revoada/simulation";
import type { Etcd3, IRangeResponse, IResponseHeader } from "etcd3";
import { pause } from "../../host.ts";
import type { EtcdOperation } from "./verdict.ts";

const registerCount = 4;
/** Pause between a caller's operations, which leaves the CPU to the daemons. */
const thinkMs = 15;

const valueIn = (range: IRangeResponse | undefined): string => range?.kvs[0]?.value.toString() ?? emptyValue;

async function send({ kv }: Etcd3, key: Buffer, call: Call): Promise<readonly [answer: string, IResponseHeader]> {
  if (call.kind === "get") {
    const range = await kv.range({ key });
    return [valueIn(range), range.header];
  }
  const put = { key, value: Buffer.from(call.value) };
  if (call.kind !== "compare-and-swap") return ["true", (await kv.put(put)).header];
  const { succeeded, responses, header } = await kv.txn({
    compare: [
      call.expected === emptyValue
        ? { key, result: "Equal", target: "Version", version: 0 }
        : { key, result: "Equal", target: "Value", value: Buffer.from(call.expected) },
    ],
    success: [{ request_put: put }],
    failure: [{ request_range: { key } }],
  });
  return [succeeded ? "true" : `false:${valueIn(responses[0]?.response_range)}`, header];
}

/** Records the operations of three callers for each client. One only reads, so that it goes on while writes hang. */
export class Callers implements AsyncDisposable {
  readonly history: EtcdOperation[] = [];
  readonly #random: () => number;
  readonly #running: readonly Promise<void>[];
  readonly #lastValues = new Map<string, string>();
  readonly #writes = new Map<Etcd3, number>();
  #calls = 0;
  #stopped = false;

  constructor(clients: readonly Etcd3[], random: () => number) {
    this.#random = random;
    this.#running = clients.flatMap((client) => [0.2, 0.2, 1].map((readShare) => this.#run(client, readShare)));
  }

  /** Resolves once each of these clients has had `count` more writes acknowledged. */
  async written(clients: readonly Etcd3[], count: number): Promise<void> {
    this.#writes.clear();
    const isDone = (client: Etcd3): boolean => (this.#writes.get(client) ?? 0) >= count;
    await until("writes through the etcd API", async () => clients.every(isDone) || undefined, closely(60_000));
  }

  async #run(client: Etcd3, readShare: number): Promise<void> {
    while (!this.#stopped) {
      const id = (this.#calls += 1);
      const key = `register-${Math.floor(this.#random() * registerCount)}`;
      const call = this.#random() < readShare ? ({ kind: "get" } as const) : this.#write(id, key);
      const operation = { id, key, call, invokedAt: performance.now() };
      try {
        const [answer, { revision }] = await send(client, Buffer.from(key), call);
        this.history.push({ ...operation, respondedAt: performance.now(), answer, revision: Number(revision) });
        if (call.kind !== "get" && answer === "true") {
          this.#lastValues.set(key, call.value);
          this.#writes.set(client, (this.#writes.get(client) ?? 0) + 1);
        }
      } catch {
        this.history.push({ ...operation, respondedAt: Infinity });
        await pause(5 * thinkMs);
      }
      await pause(thinkMs);
    }
  }

  #write(id: number, key: string): Call {
    // One length for all, so that no value is part of another one.
    const value = `value-${String(id).padStart(9, "0")}`;
    if (this.#random() < 0.4) return { kind: "put", value };
    return { kind: "compare-and-swap", expected: this.#lastValues.get(key) ?? emptyValue, value };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#running);
  }
}
