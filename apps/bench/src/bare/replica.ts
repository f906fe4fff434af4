/**
 * One of the three processes of the bare baseline: append, `fdatasync`, majority. It has no terms, elections or checks,
 * so it measures the minimum cost of a replicated log. Controlled by its parent over IPC.
 */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { type LoadOptions, type LoadResult, runCallers } from "../load.ts";
import { AppendLog } from "./append-log.ts";

let log: AppendLog | undefined;
let propose: ((payload: Uint8Array) => Promise<void>) | undefined;

/** A follower takes frames (sequence number, length, bytes), and answers with the sequence number that is durable. */
export async function follow(): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) => serve(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as { port: number }).port;
}

function serve(socket: Socket): void {
  let pending: Buffer = Buffer.alloc(0);
  socket.on("data", (chunk: Buffer) => {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    let offset = 0;
    let last = -1;
    const buffers: Uint8Array[] = [];
    while (pending.length - offset >= 12) {
      const length = pending.readUInt32BE(offset + 8);
      if (pending.length - offset - 12 < length) break;
      last = Number(pending.readBigUInt64BE(offset));
      buffers.push(pending.subarray(offset, offset + 12 + length));
      offset += 12 + length;
    }
    pending = pending.subarray(offset);
    if (last < 0) return;
    void log?.append(buffers).then(() => {
      const answer = Buffer.alloc(8);
      answer.writeBigUInt64BE(BigInt(last));
      socket.write(answer);
    });
  });
}

/**
 * The leader sends to both followers in parallel with its own flush, and commits entries stored on two of three nodes.
 */
export async function lead(ports: readonly number[]): Promise<void> {
  const durable = [0, 0, 0];
  const waiting: { readonly sequence: number; readonly resolve: () => void }[] = [];
  let head = 0;
  let sequence = 0;
  let turn: Buffer[] = [];
  const settle = (): void => {
    const committed = durable.toSorted((a, b) => b - a)[1] ?? 0;
    while (head < waiting.length && (waiting[head]?.sequence ?? Infinity) <= committed) waiting[head++]?.resolve();
    if (head > 10_000) {
      waiting.splice(0, head);
      head = 0;
    }
  };
  const sockets = await Promise.all(
    ports.map((port, index) =>
      dial(port, (acknowledged) => {
        durable[index + 1] = Math.max(durable[index + 1] ?? 0, acknowledged);
        settle();
      }),
    ),
  );
  const flush = (): void => {
    const batch = turn;
    const upTo = sequence;
    turn = [];
    const frames = Buffer.concat(batch);
    for (const socket of sockets) socket.write(frames);
    void log?.append([frames]).then(() => {
      durable[0] = Math.max(durable[0] ?? 0, upTo);
      settle();
    });
  };
  propose = (payload) =>
    new Promise((resolve) => {
      sequence += 1;
      const frame = Buffer.allocUnsafe(12 + payload.length);
      frame.writeBigUInt64BE(BigInt(sequence), 0);
      frame.writeUInt32BE(payload.length, 8);
      frame.set(payload, 12);
      waiting.push({ sequence, resolve });
      turn.push(frame);
      if (turn.length === 1) setImmediate(flush);
    });
}

async function dial(port: number, acknowledge: (sequence: number) => void): Promise<Socket> {
  const socket = connect({ port, host: "127.0.0.1", noDelay: true });
  let pending: Buffer = Buffer.alloc(0);
  socket.on("data", (chunk: Buffer) => {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    const whole = pending.length - (pending.length % 8);
    if (whole > 0) acknowledge(Number(pending.readBigUInt64BE(whole - 8)));
    pending = pending.subarray(whole);
  });
  await once(socket, "connect");
  return socket;
}

export async function beginLog(path: string): Promise<void> {
  const before = log;
  log = await AppendLog.open(path);
  await before?.discard();
}

export function load(options: LoadOptions): Promise<LoadResult> {
  return runCallers(options, propose ?? (() => Promise.reject(new Error("this replica does not lead"))));
}
