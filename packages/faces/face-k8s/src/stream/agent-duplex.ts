import { Duplex } from "node:stream";
import { callbackify } from "node:util";
import type { AgentStream } from "@revoada/fabric";

async function* bytesOf(remote: AgentStream): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const { channel, bytes } of remote.receive()) {
    if (channel === "exit") return;
    if (channel === "stdout" && bytes.length > 0) yield bytes;
  }
}

/** Wraps a forwarded pod port as a byte stream. Destroying it closes the agent's stream. */
export function agentDuplex(remote: AgentStream): Duplex {
  const incoming = bytesOf(remote);
  const send = callbackify((bytes: Uint8Array) => remote.send({ channel: "stdin", bytes }));
  const close = callbackify(async () => await remote[Symbol.asyncDispose]());
  return new Duplex({
    read() {
      incoming.next().then(
        ({ value }) => this.push(value ?? null),
        (error: Error) => this.destroy(error),
      );
    },
    // An empty frame means end of input.
    write: (bytes: Uint8Array, _encoding, done) => (bytes.length === 0 ? done() : send(bytes, done)),
    final: (done) => send(new Uint8Array(), done),
    destroy: (error, done) => close(() => done(error)),
  });
}
