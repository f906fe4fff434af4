import type { KeyObject } from "node:crypto";
import { connect } from "node:tls";
import type { Address, Clock, NodeId, Random } from "@revoada/fabric";
import { parseAddress } from "@revoada/fabric/util";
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
    if (signal?.aborted === true) return Promise.reject(signal.reason as Error);
    const nowMs = clock.wallMs();
    return new Promise((resolve, reject) => {
      const socket = connect({
        ...target,
        ...selfSigned(key, nowMs - validityMs, 2 * validityMs, random.bytes(16)),
        ALPNProtocols: [alpnOfChannel.join],
        minVersion: "TLSv1.3",
        rejectUnauthorized: false,
        checkServerIdentity: () => undefined,
      });
      const finish = (settle: () => void): void => {
        cancel();
        signal?.removeEventListener("abort", onAbort);
        socket.destroy();
        settle();
      };
      const cancel = clock.schedule(timeoutMs, () =>
        finish(() => resolve({ why: `no answer within ${timeoutMs} ms` })),
      );
      const onAbort = (): void => finish(() => reject(signal?.reason as Error));
      signal?.addEventListener("abort", onAbort, { once: true });
      socket.once("secureConnect", () => {
        const proof = proofOf(socket);
        finish(() => resolve(proof.ok ? { peer: proof.peer } : { why: proof.why }));
      });
      socket.on("error", (error) => finish(() => resolve({ why: systemCode(error) })));
      socket.once("close", () => finish(() => resolve({ why: "closed during the handshake" })));
    });
  };
}
