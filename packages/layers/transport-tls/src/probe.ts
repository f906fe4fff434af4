import { connect } from "node:net";
import type { Address, Clock, ProbeResult } from "@revoada/fabric";
import { parseAddress, Settlement } from "@revoada/utils";
import { systemCode } from "./errors.ts";
import type { SocketSet } from "./socket-set.ts";

export interface ProbeOptions {
  readonly clock: Clock;
  readonly sockets: SocketSet;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Opens a plain TCP connection to every address at once, and sends nothing.
 *
 * The result is `refused` only if every address refused: a silent one may be a partitioned host.
 */
export function probeAddresses(addresses: readonly Address[], options: ProbeOptions): Promise<ProbeResult> {
  const { clock, sockets, timeoutMs, signal } = options;
  return Settlement.run(signal, (wait) => {
    wait.onSettled(clock.schedule(timeoutMs, () => wait.resolve("unreachable")));
    let waiting = addresses.length;
    let refused = 0;
    for (const address of addresses) {
      const target = parseAddress(address);
      if (target === undefined) continue;
      const socket = connect(target);
      sockets.add(socket);
      wait.onSettled(() => socket.destroy());
      socket.once("connect", () => wait.resolve("open"));
      socket.once("error", (error) => {
        waiting -= 1;
        if (systemCode(error) === "ECONNREFUSED") refused += 1;
        if (waiting === 0) wait.resolve(refused === addresses.length ? "refused" : "unreachable");
      });
    }
  });
}
