/**
 * Tells other nodes that a machine's programs still run while its daemon does not answer.
 *
 * The process that holds the programs listens on UDP at the daemon's peer address, and only while a program runs. A question has a magic, the node's
 * id and a nonce; the answer is the same with another magic. It is not authenticated: it can only delay a replacement, by a bounded time.
 */
import { randomBytes } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { isIPv6 } from "node:net";
import { ignore } from "@revoada/fabric/internal/util";
import { splitAddress } from "@revoada/fabric/util";

const questionMagic = Buffer.from("RVW1?");
const answerMagic = Buffer.from("RVW1!");
const nonceBytes = 8;

/** The node that a {@link Witness} answers for. */
export interface WitnessedNode {
  readonly id: string;
  /** `host:port`, with brackets around an IPv6 address. */
  readonly addresses: readonly string[];
}

/** `refused`: the machine is up, and nothing there listens. */
export type WitnessAnswer = "running" | "refused" | "silent";

/** Answers {@link askWitness}. It keeps no process alive. */
export class Witness {
  readonly #onError: (error: Error) => void;
  #sockets: readonly Socket[] = [];
  #current = "";

  /** `onError` is called for an address that cannot be used. */
  constructor(onError: (error: Error) => void) {
    this.#onError = onError;
  }

  /** Answers for `node` from now on; undefined closes the sockets. */
  answerFor(node: WitnessedNode | undefined): void {
    const next = node === undefined ? "" : [node.id, ...node.addresses].join(" ");
    if (next === this.#current) return;
    this.#current = next;
    for (const socket of this.#sockets) socket.close();
    this.#sockets = node?.addresses.map((address) => this.#listen(node.id, address)) ?? [];
  }

  #listen(id: string, address: string): Socket {
    const { host, port } = splitAddress(address);
    const expected = Buffer.concat([questionMagic, Buffer.from(id)]);
    // The process runtime and the container runtime each have a witness. The answer of either will do.
    const socket = createSocket({ type: isIPv6(host) ? "udp6" : "udp4", reuseAddr: true });
    socket.on("error", this.#onError).on("message", (message, from) => {
      if (from.port === 0 || message.length !== expected.length + nonceBytes) return;
      if (!message.subarray(0, expected.length).equals(expected)) return;
      answerMagic.copy(message);
      socket.send(message, from.port, from.address, () => undefined);
    });
    return socket.bind(port, host).unref();
  }
}

async function askAt(id: string, address: string, signal: AbortSignal): Promise<WitnessAnswer> {
  const { host, port } = splitAddress(address);
  const found = await lookup(host, { order: "ipv4first" });
  if (signal.aborted) return "silent";
  const body = Buffer.concat([Buffer.from(id), randomBytes(nonceBytes)]);
  const answer = Buffer.concat([answerMagic, body]);
  const { promise, resolve } = Promise.withResolvers<WitnessAnswer>();
  const socket = createSocket({ type: found.family === 6 ? "udp6" : "udp4", signal });
  // Only a connected socket is told of "port unreachable" (udp(7)).
  const fail = (error?: NodeJS.ErrnoException | null): void => {
    if (error) resolve(error.code === "ECONNREFUSED" ? "refused" : "silent");
  };
  socket.on("error", fail).on("close", () => resolve("silent"));
  socket.on("message", (message) => {
    if (message.equals(answer)) resolve("running");
  });
  socket.once("connect", () => socket.send(Buffer.concat([questionMagic, body]), fail));
  socket.connect(port, found.address);
  return promise;
}

/** Asks once at each address whether the node's programs run. Never rejects. */
export async function askWitness({ id, addresses }: WitnessedNode, timeoutMs: number): Promise<WitnessAnswer> {
  const over = new AbortController();
  const ended = new Promise<void>((resolve) => over.signal.addEventListener("abort", () => resolve()));
  // After a stall of this process, an answer that has arrived is read before the timeout counts.
  const timer = setTimeout(() => setImmediate(() => over.abort()), timeoutMs).unref();
  const answers = new Set<WitnessAnswer>();
  const questions = addresses.map(async (address) => {
    answers.add(await askAt(id, address, over.signal).catch(ignore("any failure is no answer", "silent" as const)));
    if (answers.has("running")) over.abort();
  });
  await Promise.race([Promise.all(questions), ended]);
  clearTimeout(timer);
  over.abort();
  return (["running", "refused"] as const).find((one) => answers.has(one)) ?? "silent";
}
