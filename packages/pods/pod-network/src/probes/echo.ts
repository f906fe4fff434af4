/**
 * The probe is one UDP datagram: a magic, a type, a nonce, the responder's address, and padding. The answer is as long as the question, so it tests
 * the way back and amplifies nothing.
 */
import { randomBytes } from "node:crypto";
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import type { Clock } from "@revoada/fabric";
import { formatIpv4, ipv4Number, waitAtMost } from "@revoada/utils";

const magic = Buffer.from("RVP1");
const offsets = { type: 4, nonce: 5, responder: 13, end: 17 } as const;
const types = { question: 1, answer: 2 } as const;
/** Of IPv4 and UDP. */
const headerBytes = 28;
/** A question is sent this often. Counting the waits keeps a pause of this process from looking like a loss. */
const sendings = 4;
const resendMs = 500;

/** `small-only`: packets of full size are lost, as with a wrong MTU. */
export type EchoResult = "works" | "small-only" | "silent";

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

/** Takes at most two seconds. A path that works costs one packet each way. */
export async function ask(
  socket: Socket,
  send: (packet: Buffer) => void,
  { responder, mtu }: Question,
  context: Waiting,
): Promise<EchoResult> {
  const nonce = randomBytes(offsets.responder - offsets.nonce);
  const full = Buffer.alloc(Math.max(offsets.end, mtu - headerBytes));
  full.set([...magic, types.question, ...nonce]);
  const answered = Promise.withResolvers<void>();
  const state: { result: EchoResult } = { result: "silent" };
  const listener = (packet: Buffer): void => {
    if (!isOfType(packet, types.answer) || !nonce.equals(packet.subarray(offsets.nonce, offsets.responder))) return;
    if (formatIpv4(packet.readUInt32BE(offsets.responder)) !== responder || state.result === "works") return;
    state.result = packet.length === full.length ? "works" : "small-only";
    if (state.result === "works") answered.resolve();
  };
  socket.on("message", listener);
  try {
    for (let count = 0; count < sendings && state.result !== "works"; count += 1) {
      send(full);
      if (count > 0) send(full.subarray(0, offsets.end));
      await waitAtMost(resendMs, answered.promise, context);
    }
    return state.result;
  } finally {
    socket.off("message", listener);
  }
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
  return await ask(socket, (packet) => socket.send(packet, ignoreLoss), question, context);
}
