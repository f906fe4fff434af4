/**
 * The probe is one UDP datagram: a magic, a type, a nonce, the responder's address, and padding. The answer is as long as the question, so it tests
 * the way back and amplifies nothing.
 */
import { randomBytes } from "node:crypto";
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import type { Clock } from "@revoada/fabric";
import { formatIpv4, ipv4Number, sleep, waitAtMost } from "@revoada/utils";

const magic = Buffer.from("RVP1");
const offsets = { type: 4, nonce: 5, responder: 13, end: 17 } as const;
const types = { question: 1, answer: 2 } as const;
/** Of IPv4 and UDP. */
const headerBytes = 28;
/** A question is sent this often. Counting the waits keeps a pause of this process from looking like a loss. */
const sendings = 4;
const resendMs = 500;
/** The packets are large, because a bad cable loses mostly those. Jumbo frames would fill the socket's buffer. */
const sampling = { steps: 10, stepMs: 100, packetsPerStep: 5, maxMtu: 1500 } as const;

/** `small-only`: packets of full size are lost, as with a wrong MTU. */
export type EchoResult = "works" | "small-only" | "silent";

/** What one probe has found. */
export interface Echo {
  readonly result: EchoResult;
  /** True if any of its packets was lost or late. */
  readonly hasGaps: boolean;
}

/** How many probes were sent, and how many of those did not come back. */
export interface LossSample {
  readonly sent: number;
  readonly lost: number;
}

/** An abort ends a probe at once, with a result that means nothing. */
export interface Waiting {
  readonly clock: Clock;
  readonly signal?: AbortSignal;
}

/** Who must answer, and how large a packet must get through. */
export interface Question {
  /** The address of the responder itself, which may differ from the one that is asked. */
  readonly responder: string;
  readonly mtu: number;
  /** How many small packets go along, so that a loss shows sooner. Default: none. */
  readonly extraPackets?: number;
}

function isOfType(packet: Buffer, type: number): boolean {
  return (
    packet.length >= offsets.end && magic.equals(packet.subarray(0, magic.length)) && packet[offsets.type] === type
  );
}

/** A failure to send is a lost packet. */
function ignoreLoss(): void {}

/** Answers the questions that arrive at a socket. */
export function answerQuestions(socket: Socket, responder: string): void {
  socket.on("message", (packet: Buffer, { address, port }: RemoteInfo) => {
    // `send` throws for port 0.
    if (!isOfType(packet, types.question) || port === 0) return;
    packet[offsets.type] = types.answer;
    packet.writeUInt32BE(ipv4Number(responder), offsets.responder);
    socket.send(packet, port, address, ignoreLoss);
  });
}

/** One series of questions, and the answers to it. */
class Exchange implements Disposable {
  readonly #socket: Socket;
  readonly #nonce = randomBytes(offsets.responder - offsets.nonce);
  readonly #listener: (packet: Buffer) => void;

  constructor(socket: Socket, responder: string, onAnswer: (packet: Buffer) => void) {
    this.#socket = socket;
    this.#listener = (packet) => {
      if (!isOfType(packet, types.answer) || !this.#nonce.equals(packet.subarray(offsets.nonce, offsets.responder)))
        return;
      if (formatIpv4(packet.readUInt32BE(offsets.responder)) === responder) onAnswer(packet);
    };
    socket.on("message", this.#listener);
  }

  /** A question that fills an IP packet of this size. */
  question(mtu: number): Buffer {
    const packet = Buffer.alloc(Math.max(offsets.end, mtu - headerBytes));
    packet.set([...magic, types.question, ...this.#nonce]);
    return packet;
  }

  [Symbol.dispose](): void {
    this.#socket.off("message", this.#listener);
  }
}

/** Takes at most two seconds. A path that works costs one full-size packet each way, and the `extraPackets`. */
export async function ask(
  socket: Socket,
  send: (packet: Buffer) => void,
  { responder, mtu, extraPackets = 0 }: Question,
  context: Waiting,
): Promise<Echo> {
  const answered = Promise.withResolvers<void>();
  const state: { result: EchoResult; missing: number } = { result: "silent", missing: 0 };
  using exchange = new Exchange(socket, responder, (packet) => {
    if (state.result === "works") return;
    state.missing -= 1;
    state.result = packet.length === full.length ? "works" : "small-only";
    if (state.result === "works") answered.resolve();
  });
  const full = exchange.question(mtu);
  const small = full.subarray(0, offsets.end);
  for (let count = 0; count < sendings && state.result !== "works"; count += 1) {
    // The full-size one goes last, so that the others have been answered when it is.
    const packets = [...Array.from({ length: count === 0 ? extraPackets : 1 }, () => small), full];
    state.missing += packets.length;
    for (const packet of packets) send(packet);
    await waitAtMost(resendMs, answered.promise, context);
  }
  return { result: state.result, hasGaps: state.missing > 0 };
}

/**
 * Sends up to 50 numbered questions within a second. One counts as lost only if a later one is answered, so a pause or a restart of either
 * daemon loses none.
 */
export async function sampleLoss(
  socket: Socket,
  send: (packet: Buffer) => void,
  { responder, mtu }: Question,
  context: Waiting,
): Promise<LossSample> {
  const answered = new Set<number>();
  let next = 0;
  using exchange = new Exchange(socket, responder, (packet) => {
    const number = packet[offsets.end];
    if (number !== undefined && number < next) answered.add(number);
  });
  let answersBefore = -1;
  for (let step = 0; step < sampling.steps && context.signal?.aborted !== true; step += 1) {
    // Full steps would overflow the socket of a daemon that is paused.
    const end = next + (answered.size > answersBefore ? sampling.packetsPerStep : 1);
    answersBefore = answered.size;
    for (; next < end; next += 1) {
      const packet = exchange.question(Math.min(mtu, sampling.maxMtu));
      packet[offsets.end] = next;
      send(packet);
    }
    await sleep(sampling.stepMs, context);
  }
  const sent = Math.max(-1, ...answered) + 1;
  return { sent, lost: sent - answered.size };
}

/** Asks from the machine's own address, as a visitor would, and as a new connection. Undefined if the machine has no route there, or has the address. */
export async function askFromHost(
  { host, port }: { readonly host: string; readonly port: number },
  question: Question,
  context: Waiting,
): Promise<EchoResult | undefined> {
  await using socket = createSocket("udp4").on("error", ignoreLoss);
  const error = await new Promise<unknown>((resolve) => {
    socket.once("error", resolve).connect(port, host, (...failure: readonly unknown[]) => resolve(failure[0]));
  });
  // An address lingers on its former holder, whose probes would not leave the machine. Linux then makes it their source too.
  if (error !== undefined || socket.address().address === host) return undefined;
  return (await ask(socket, (packet) => socket.send(packet, ignoreLoss), question, context)).result;
}
