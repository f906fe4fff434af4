import type { KeyObject } from "node:crypto";
import { connect } from "node:tls";
import type { Address, Clock, NodeId, Random } from "@revoada/fabric";
import { parseAddress, Settlement } from "@revoada/utils";
import { loadPrivateKey, proofOf, selfSigned } from "./certificate.ts";
import { systemCode } from "./errors.ts";
import { alpnOfChannel } from "./wire.ts";

/** The options of {@link keyProbe}. */
export interface KeyProbeOptions {
  /** This node's key. Listeners require a client certificate. */
  readonly privateKey: Uint8Array | KeyObject;
  readonly clock: Clock;
  readonly random: Random;
}

/** The key that was proven at an address, or the reason for the failure. */
export type KeyAnswer = { readonly peer: NodeId } | { readonly why: string };

/** Connects to an address once to learn its key. Rejects only if the signal aborts. */
export type KeyProbe = (
  address: Address,
  options: { readonly timeoutMs: number; readonly signal?: AbortSignal },
) => Promise<KeyAnswer>;

const validityMs = 60 * 60_000;

/**
 * Creates a probe that identifies the node at an address, such as one from DNS. It completes a TLS handshake on the
 * join channel and sends nothing.
 */
export function keyProbe(options: KeyProbeOptions): KeyProbe {
  const { clock, random } = options;
  const key = loadPrivateKey(options.privateKey);
  return (address, { timeoutMs, signal }) => {
    const target = parseAddress(address);
    if (target === undefined) return Promise.resolve({ why: "not an address" });
    const nowMs = clock.wallMs();
    return Settlement.run(signal, (wait) => {
      const socket = connect({
        ...target,
        ...selfSigned(key, nowMs - validityMs, 2 * validityMs, random.bytes(16)),
        ALPNProtocols: [alpnOfChannel.join],
        minVersion: "TLSv1.3",
        rejectUnauthorized: false,
        checkServerIdentity: () => undefined,
      });
      wait.onSettled(() => socket.destroy());
      let why = `no answer within ${timeoutMs} ms`;
      // The handshake has the first packets of full size.
      socket.once("connect", () => (why = `the port is open, but the handshake gets ${why}; check the MTU`));
      wait.onSettled(clock.schedule(timeoutMs, () => wait.resolve({ why })));
      socket.once("secureConnect", () => {
        const proof = proofOf(socket);
        wait.resolve(proof.ok ? { peer: proof.peer } : { why: proof.why });
      });
      socket.on("error", (error) => wait.resolve({ why: systemCode(error) }));
      socket.once("close", () => wait.resolve({ why: "closed during the handshake" }));
    });
  };
}
